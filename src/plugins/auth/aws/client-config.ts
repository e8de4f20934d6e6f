import { invalidRequest, type Reach } from '../../../lib/index.ts';
import {
  type AwsEndpoint,
  everyStsOf,
  GLOBAL_STS,
  hostOf,
  stsOrDefault,
} from '../../../outbound/aws/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  type Egress,
  isOperator,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type WriteContext,
} from '../../../vault/index.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { client: 1, role: 2, identity: 3, account: 4, key: 5 } as const;

export type ClientConfig = MessageOf<typeof clientFields>;

/** Clients send -1 for the default. */
const RETRIES_BY_DEFAULT = 0xffff_ffff;
const RETRIES = 2;
const RETRIES_MAX = 10;
const AWS_SERVER = /^(?:sts|iam)[\w.-]*\.amazonaws\.(?:com|com\.cn|eu)$/;

const text = (about: string) => ({ type: 'string', max: 2048, about }) as const;
export const clientFields = {
  // The access key is hidden in the audit log, because people mix it up with the secret key.
  accessKey: {
    ...text('Access key id of the vault, which looks up roles and users in IAM'),
    sensitive: true,
  },
  secretKey: { ...text('Its secret access key'), sensitive: true, isTyped: true },
  nodeIdentity: text(
    'Instead of a key, the role of the node: "environment" (pod, container) or "instance" (EC2)',
  ),
  stsEndpoint: { ...text('STS endpoint; "": AWS\'s own'), address: 'url' },
  stsRegion: text('Region of STS; "": the global one, in us-east-1'),
  useStsRegionFromClient: {
    type: 'bool',
    about:
      'Call STS in the region that the client has signed for, regardless of the settings above',
  },
  iamEndpoint: { ...text('IAM endpoint; "": AWS\'s own'), address: 'url' },
  iamServerIdHeaderValue: text(
    'Required value of the signed header X-Vault-AWS-IAM-Server-ID; "": not checked',
  ),
  allowedStsHeaderValues: {
    type: { list: 'string' },
    about: 'Headers that clients may sign besides the usual ones',
  },
  maxRetries: {
    type: 'uint32',
    httpOff: RETRIES_BY_DEFAULT,
    toHttp: (retries: number) => (retries === RETRIES_BY_DEFAULT ? -1 : retries),
    about: `How often a failed request to AWS is retried, at most ${RETRIES_MAX}; ${RETRIES_BY_DEFAULT}: the default`,
  },
} as const satisfies MessageSpec;

const why = 'the vault uses the key in access_key and secret_key, or node_identity';
/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  endpoint: { is: '', why: 'EC2 logins with instance identity documents are not supported' },
  role_arn: { is: '', why },
  identity_token_audience: { is: '', why },
  identity_token_ttl: { is: 0, or: ['0s'], why },
};

/** Without a client configuration, logins use the global STS. */
export const clientConfig = new MountSetting<ClientConfig>({
  type: 'aws',
  path: 'auth/{mount}/config/client',
  kind: kinds.client,
  fields: clientFields,
  readableFields: { accessKey: clientFields.accessKey },
  http: { fixed },
  defaults: { maxRetries: RETRIES_BY_DEFAULT },
  setting: {
    rotated: { fields: ['accessKey', 'secretKey'] },
    credentials: { fields: ['secretKey'], boundTo: { iamEndpoint: 'host', stsEndpoint: 'host' } },
  },
});

export const clientOperations = [
  clientConfig.configure({
    name: 'configure',
    summary: 'Configures how the vault calls AWS to check logins',
    checked(input, { c: { mount, caller } }) {
      if (input.nodeIdentity !== '')
        mount.egress.requireIdentity('aws', { servers: [input.stsEndpoint, input.iamEndpoint] });
      return validConfig(input, { caller });
    },
  }),
  clientConfig.show('Shows the AWS client configuration, but never the secret key'),
  clientConfig.remove(
    'Deletes the configuration for AWS, including the key; logins then use the global STS',
  ),
];

/** @throws StrongroomError `request.invalid` */
export function validConfig(
  input: ClientConfig,
  { caller }: Pick<WriteContext, 'caller'>,
): ClientConfig {
  const { stsEndpoint, stsRegion, iamEndpoint, accessKey, secretKey, maxRetries } = input;
  for (const [name, address] of Object.entries({ stsEndpoint, iamEndpoint })) {
    if (address === '') continue;
    const url = safeAddress(address);
    if (url === undefined)
      throw invalidRequest(`${name} must start with https://, or be a loopback address`);
    // A tenant has no rights on the node, so its settings must not lead to the node's machine.
    if (!isOperator(caller) && !AWS_SERVER.test(url.host))
      throw invalidRequest(`A custom ${name} is allowed only in the root namespace`);
  }
  if (
    !/^[a-z\d-]*$/.test(stsRegion) ||
    (stsEndpoint === '' && stsOrDefault(stsRegion) === undefined)
  )
    throw invalidRequest('stsRegion is not an AWS region, such as "eu-west-1"');
  if ((accessKey === '') !== (secretKey === ''))
    throw invalidRequest('accessKey and secretKey must be set together');
  if (!['', 'environment', 'instance'].includes(input.nodeIdentity))
    throw invalidRequest('node_identity must be "environment" or "instance"');
  if (input.nodeIdentity !== '' && accessKey !== '')
    throw invalidRequest('Set either access_key or node_identity, not both');
  if (maxRetries > RETRIES_MAX && maxRetries !== RETRIES_BY_DEFAULT)
    throw invalidRequest(`maxRetries must be at most ${RETRIES_MAX}`);
  return input;
}

export function reachOf(egress: Egress, { stsEndpoint, iamEndpoint }: ClientConfig): Reach {
  return egress.reachOfCloud([stsEndpoint, iamEndpoint]);
}

export function retriesOf({ maxRetries }: ClientConfig): number {
  return maxRetries === RETRIES_BY_DEFAULT ? RETRIES : maxRetries;
}

/** Returns the STS endpoint and region from the settings. */
export function configuredSts({ stsEndpoint, stsRegion }: ClientConfig): AwsEndpoint {
  if (stsEndpoint === '') return stsOrDefault(stsRegion) ?? GLOBAL_STS;
  return { url: stsEndpoint, region: stsRegion || GLOBAL_STS.region };
}

/**
 * Returns the STS that verifies a signed request, or undefined if it was signed for another server. The client can only
 * choose among AWS's own endpoints, and only if the settings allow it.
 */
export function stsFor(
  settings: ClientConfig,
  signed: { readonly host: string; readonly region: string },
): AwsEndpoint | undefined {
  const endpointIn = (region: string) =>
    everyStsOf(region).find((endpoint) => hostOf(endpoint) === signed.host);
  if (settings.useStsRegionFromClient) return endpointIn(signed.region);
  const configured = configuredSts(settings);
  // The signature covers the host, and a region has several: one for FIPS, and in us-east-1 also the global one.
  const isAnyHost = settings.stsEndpoint === '' || hostOf(configured) === hostOf(GLOBAL_STS);
  return (isAnyHost ? endpointIn(configured.region) : undefined) ?? configured;
}
