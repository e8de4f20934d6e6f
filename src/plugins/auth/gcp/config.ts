import { invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import { googleKeyIn, requireGoogleAlone, serverAddress } from '../../../outbound/google/index.ts';
import {
  isOperator,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type WriteContext,
} from '../../../vault/index.ts';
import { chosenMetadata } from '../outside/chosen-metadata.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { config: 1, role: 2 } as const;

export type GcpConfig = MessageOf<typeof fields>;

/** Google's own servers, by the names that `custom_endpoint` uses. */
const SERVERS = {
  api: 'https://www.googleapis.com',
  iam: 'https://iam.googleapis.com',
  crm: 'https://cloudresourcemanager.googleapis.com',
  compute: 'https://compute.googleapis.com',
} as const;

const OF_ACCOUNTS = ['project_id', 'role', 'service_account_id', 'service_account_email'];
const OF_INSTANCES = [
  ...OF_ACCOUNTS,
  'instance_creation_timestamp',
  'instance_id',
  'instance_name',
  'project_number',
  'zone',
];

const metadata = (names: readonly string[]) =>
  ({
    type: { list: 'string' },
    about: `Metadata of tokens and aliases: some of ${names.join(', ')}; "default": all`,
  }) as const;
const alias = (other: string, whose: string) =>
  ({
    type: 'string',
    max: 64,
    choices: ['role_id', other],
    about: `What identifies ${whose}: "role_id" (one alias for all callers of a role) or "${other}"`,
  }) as const;

const fields = {
  credentials: {
    type: 'string',
    max: 16_384,
    sensitive: true,
    about: 'JSON file with the key of the service account with which the vault calls Google',
  },
  useInstanceIdentity: {
    type: 'bool',
    about: "Call Google with the identity of the node's machine or pod instead",
  },
  iamAlias: alias('unique_id', 'a service account'),
  iamMetadata: metadata(OF_ACCOUNTS),
  gceAlias: alias('instance_id', 'an instance'),
  gceMetadata: metadata(OF_INSTANCES),
  customEndpoint: {
    type: 'map',
    httpUnset: 'left-out',
    about: `Custom Google endpoints: ${Object.keys(SERVERS).join(', ')}`,
    address: 'url',
  },
} as const satisfies MessageSpec;

const ofKey = (about: string) =>
  ({ type: 'string', max: 1024, httpUnset: 'left-out', about }) as const;
const ofCredentials = {
  clientEmail: ofKey('The service account of the credentials'),
  privateKeyId: ofKey('The id of its key'),
  projectId: ofKey('Its project'),
} as const satisfies MessageSpec;

const why = 'the vault uses the key in credentials, or the identity of its node';
const noRotation = 'the vault does not rotate the key in credentials';
/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  service_account_email: { is: '', why },
  identity_token_audience: { is: '', why },
  identity_token_ttl: { is: 0, or: ['0s'], why },
  rotation_period: { is: 0, or: ['0s'], why: noRotation },
  rotation_schedule: { is: '', why: noRotation },
  rotation_window: { is: 0, or: ['0s'], why: noRotation },
  disable_automated_rotation: { is: false, or: [true], why: noRotation },
};

/** Logins need no configuration, because Google publishes the keys for its tokens. */
export const gcpConfig = new MountSetting<GcpConfig>({
  type: 'gcp',
  path: 'auth/{mount}/config',
  kind: kinds.config,
  fields,
  http: { fixed },
  readableFields: ofCredentials,
  defaults: {
    iamAlias: 'role_id',
    iamMetadata: OF_ACCOUNTS,
    gceAlias: 'role_id',
    gceMetadata: OF_INSTANCES,
  },
  ifUnset: 'defaults',
  describe({ credentials }) {
    if (credentials === '') return {};
    const { email, keyId, projectId } = googleKeyIn(credentials);
    return { clientEmail: email, privateKeyId: keyId, projectId };
  },
  setting: { credentials: { fields: ['credentials'], boundTo: { customEndpoint: 'host' } } },
});

export const configOperations = [
  gcpConfig.configure({
    name: 'configure',
    summary: 'Configures how the vault calls Google to check logins',
    checked: (wanted, { c }) => validConfig(wanted, c),
  }),
  gcpConfig.show('Shows the configuration, but never the key'),
];

/** The address of one of Google's servers, without "/" at the end. */
export function serverOf({ customEndpoint }: GcpConfig, name: keyof typeof SERVERS): string {
  return serverAddress(customEndpoint[name] || SERVERS[name]);
}

/** @throws StrongroomError `request.invalid` */
function validConfig(
  input: GcpConfig,
  { mount, caller }: Pick<WriteContext, 'mount' | 'caller'>,
): GcpConfig {
  const { credentials, useInstanceIdentity, customEndpoint } = input;
  const key = credentials === '' ? undefined : googleKeyIn(credentials);
  // A tenant has no rights on the node, so its settings must not lead to the node's machine.
  if (!isOperator(caller)) requireGoogleAlone(key, customEndpoint);
  if (credentials !== '' && useInstanceIdentity)
    throw invalidRequest('Set either credentials or use_instance_identity, not both');
  if (useInstanceIdentity)
    mount.egress.requireIdentity('gcp', { servers: Object.values(customEndpoint) });
  for (const [name, address] of Object.entries(customEndpoint)) {
    if (!Object.hasOwn(SERVERS, name))
      throw invalidRequest(`custom_endpoint may contain only ${Object.keys(SERVERS).join(', ')}`);
    const url = safeAddress(serverAddress(address));
    if (url === undefined)
      throw invalidRequest(
        `custom_endpoint: ${name} must start with https://, or be a loopback address`,
      );
    // The server must be the cloud's own, or an administrator of this mount could steal the node's access token.
    if (
      useInstanceIdentity &&
      url.protocol === 'https:' &&
      !url.hostname.endsWith('.googleapis.com')
    )
      throw invalidRequest(
        `custom_endpoint: with use_instance_identity, ${name} must end with .googleapis.com`,
      );
  }
  return {
    ...input,
    iamMetadata: chosenMetadata('iam_metadata', input.iamMetadata, OF_ACCOUNTS),
    gceMetadata: chosenMetadata('gce_metadata', input.gceMetadata, OF_INSTANCES),
  };
}
