import { type Reach, StrongroomError } from '../../lib/index.ts';
import { containerAddress, containerCredentials } from './container-credentials.ts';
import { instanceAddress, instanceCredentials } from './instance-credentials.ts';
import type { Environment } from './metadata-service.ts';
import type { AwsCredentials } from './signed-request.ts';
import { webIdentityCredentials, webIdentityIn } from './web-identity.ts';

/** Where a program gets its credentials, by the names of AWS's configuration files. */
export const CREDENTIAL_SOURCES = ['Environment', 'EcsContainer', 'Ec2InstanceMetadata'] as const;
export type CredentialSource = (typeof CREDENTIAL_SOURCES)[number];

/**
 * The credentials of this program for AWS. They are read again for each login, because most end after some hours.
 *
 * @param source default: the environment, then the role of the pod, then the container. The metadata service of an EC2 instance is only
 *   asked if it is named, because elsewhere its address may belong to somebody else.
 * @throws StrongroomError
 */
export async function awsCredentials(
  environment: Environment,
  source?: CredentialSource,
): Promise<AwsCredentials> {
  if (source === 'Ec2InstanceMetadata')
    return await instanceCredentials(instanceAddress(environment));
  const own = source === 'EcsContainer' ? undefined : inVariables(environment);
  if (own !== undefined) return own;
  const web = source === undefined ? webIdentityIn(environment) : undefined;
  if (web !== undefined) return await webIdentityCredentials(web, environment);
  const address = source === 'Environment' ? undefined : containerAddress(environment);
  if (address !== undefined) return await containerCredentials(address, environment);
  throw new StrongroomError(
    'cli.usage',
    'Cannot log in with AWS: there are no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or on an EC2 instance credential_source=Ec2InstanceMetadata',
  );
}

/** Like `awsCredentials`, for a mount. A refusal of the node's identity is thrown at once, not as a rejection. */
export function nodeCredentials(
  reach: Reach,
  environment: Environment,
  source: CredentialSource | undefined,
): Promise<AwsCredentials> {
  reach.requireIdentity('aws');
  return awsCredentials(environment, source);
}

/** Whether the environment gives this program a role of its own, as in a container or pod. */
export function hasOwnRole(environment: Environment): boolean {
  return webIdentityIn(environment) !== undefined || containerAddress(environment) !== undefined;
}

function inVariables(environment: Environment): AwsCredentials | undefined {
  const { AWS_ACCESS_KEY_ID: accessKey = '', AWS_SECRET_ACCESS_KEY: secretKey = '' } = environment;
  if (accessKey === '' || secretKey === '') return undefined;
  return { accessKey, secretKey, sessionToken: environment['AWS_SESSION_TOKEN'] };
}
