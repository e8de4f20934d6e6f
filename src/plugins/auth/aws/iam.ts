import { type Principal, principalOf } from '../../../formats/principals/index.ts';
import { hasCode, invariant, StrongroomError } from '../../../lib/index.ts';
import {
  type AwsCredentials,
  type AwsEndpoint,
  AwsError,
  iamOf,
  nodeCredentials,
  partitionOf,
  queryRequest,
} from '../../../outbound/aws/index.ts';
import { type AccountRole, assumed } from './account-roles.ts';
import { type AwsCallOptions, callAws, unavailable } from './call-aws.ts';
import { type ClientConfig, retriesOf } from './client-config.ts';
import { isSamePrincipal } from './principal.ts';

const VERSION = '2010-05-08';

/** The result of looking up a role or user in IAM. */
export type LookUp =
  | { readonly kind: 'found'; readonly arn: string; readonly uniqueId: string }
  /** `why` is a message for operators. */
  | { readonly kind: 'failed'; readonly why: string };

/**
 * Looks up a role or user with the vault's own key, or with the role of the node.
 * @param role the role to assume in the account of the principal, if that is another one than the vault's.
 * @throws StrongroomError `aws.unavailable`
 */
export async function lookUp(
  config: ClientConfig,
  principal: Principal,
  role: AccountRole | undefined,
  callOptions: Omit<AwsCallOptions, 'retries'> & { readonly nowMs: number },
): Promise<LookUp> {
  const { partition, account, kind, name } = principal;
  const action = kind === 'role' ? 'GetRole' : 'GetUser';
  const iam = endpointOf(config, partition);
  if (iam === undefined) return failed(`the partition ${partition} is unknown: set iam_endpoint`);
  if (config.accessKey === '' && config.nodeIdentity === '')
    return failed(
      `the vault has no key for IAM: set access_key and secret_key in the method's config/client, or node_identity, with the permission iam:${action}`,
    );
  const own = await ownCredentials(config, callOptions);
  if (own === undefined) return failed('this node has no role in AWS: check node_identity');
  const credentials = role === undefined ? own : await assumed(config, own, role, callOptions);
  if (credentials === undefined)
    return failed(
      `AWS does not let the vault assume ${role?.stsRole}: its key needs the permission sts:AssumeRole, and the role must trust it`,
    );
  const request = queryRequest(
    iam.url,
    { region: iam.region, service: 'iam' },
    { Action: action, Version: VERSION, [kind === 'role' ? 'RoleName' : 'UserName']: name },
    credentials,
    callOptions,
  );
  const response = await callAws(iam.url, request, { ...callOptions, retries: retriesOf(config) });
  const { status, textAt, refusal } = response;
  if (refusal === 'NoSuchEntity') return failed(`IAM has no such ${kind}`);
  if (status !== 200)
    return failed(
      `IAM rejected the vault's key (${refusal || `status ${status}`}): it needs the permission iam:${action}`,
    );
  const [entity, id] = kind === 'role' ? ['Role', 'RoleId'] : ['User', 'UserId'];
  const result = `${action}Response/${action}Result/${entity}`;
  const arn = textAt(`${result}/Arn`);
  const uniqueId = textAt(`${result}/${id}`);
  if (arn === undefined || uniqueId === undefined) throw unavailable();
  // IAM looks in the account of the key, which may have a role of the same name.
  if (!isSamePrincipal(principalOf(arn), principal))
    return failed(
      `the vault's key does not belong to the account ${account}: set a role for it in config/sts/${account}`,
    );
  return { kind: 'found', arn, uniqueId };
}

/**
 * Returns the vault's own AWS credentials. Undefined if they should come from the node's role, and it has none.
 * @throws StrongroomError `aws.unavailable`
 */
async function ownCredentials(
  config: ClientConfig,
  { log, reach }: Pick<AwsCallOptions, 'log' | 'reach'>,
): Promise<AwsCredentials | undefined> {
  if (config.nodeIdentity === '') return config;
  const source = config.nodeIdentity === 'instance' ? 'Ec2InstanceMetadata' : undefined;
  try {
    return await nodeCredentials(reach, process.env, source);
  } catch (error) {
    if (hasCode(error, 'namespace.over-limit')) throw error;
    if (!(error instanceof StrongroomError || error instanceof AwsError)) throw error;
    log.warn({ error: error.message }, 'Cannot get the credentials of this node for AWS');
    if (error instanceof AwsError || hasCode(error, 'client.unreachable')) throw unavailable();
    return undefined;
  }
}

/** Returns the IAM endpoint in the same AWS partition as the configured STS. */
export function iamEndpoint(config: ClientConfig): AwsEndpoint {
  const found = endpointOf(config, partitionOf(config.stsRegion));
  invariant(found !== undefined, 'AWS has this partition');
  return found;
}

function endpointOf({ iamEndpoint }: ClientConfig, partition: string): AwsEndpoint | undefined {
  const usual = iamOf(partition);
  if (iamEndpoint === '') return usual;
  return { url: iamEndpoint, region: usual?.region ?? 'us-east-1' };
}

function failed(why: string): LookUp {
  return { kind: 'failed', why };
}
