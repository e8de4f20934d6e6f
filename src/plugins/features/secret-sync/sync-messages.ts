import { type MessageSpec, message, revision } from '../../../vault/index.ts';

const text = (about: string, max = 1024) => ({ type: 'string', max, about }) as const;
const credential = (about: string, max = 16_384) =>
  ({ type: 'string', max, sensitive: true, isTyped: true, about }) as const;
const flag = (about: string) => ({ type: 'bool', about }) as const;
const texts = (about: string) =>
  ({ type: { list: 'string' }, max: 100, itemMax: 256, about }) as const;

/** The connection settings of all types of stores. Each type uses some of them. */
export const connectionFields = {
  endpoint: {
    ...text(
      'The URL of the destination, such as https://gitlab.example.com; default: the public one',
    ),
    // The field is sensitive, because people may write a password into it.
    sensitive: true,
    address: 'url',
  },
  caCert: text('CA certificates (PEM) for that address; default: those of the system', 65_536),
  accessToken: credential('gh, gitlab, vercel-project, k8s: the token for the destination'),
  accessKeyId: credential('aws-sm, aws-ssm: the id of an access key', 256),
  secretAccessKey: credential('aws-sm, aws-ssm: the secret of that key', 256),
  region: text('aws-sm, aws-ssm: the region, such as eu-central-1', 64),
  credentialSource: text(
    'aws-sm, aws-ssm: where a node finds its own identity if there is no access key: Environment, EcsContainer or Ec2InstanceMetadata; default: the first two',
    64,
  ),
  roleArn: text('aws-sm, aws-ssm: a role to assume, which then writes the secrets', 2048),
  externalId: text('aws-sm, aws-ssm: the external id that the role requires', 1224),
  stsEndpoint: {
    ...text("aws-sm, aws-ssm: the address of STS, for role_arn; default: the region's"),
    address: 'url',
  },
  kmsKeyId: text('aws-sm, aws-ssm: the KMS key that encrypts the secrets', 2048),
  credentials: credential('gcp-sm: the JSON file with the key of a service account'),
  useInstanceIdentity: flag("gcp-sm: use the service account of the vault's node, without a key"),
  replicationLocations: texts('gcp-sm: the only regions that store the secrets; default: any'),
  globalKmsKey: text('gcp-sm: the KMS key that encrypts secrets without replication_locations'),
  locationalKmsKeys: {
    type: 'map',
    max: 100,
    about: 'gcp-sm: the KMS key for each region that stores the secrets',
  },
  keepsVersions: {
    ...flag('gcp-sm, azure-kv: leave replaced versions readable; otherwise they are disabled'),
    httpName: 'keep_versions',
  },
  keyVaultUri: {
    ...text('azure-kv: the key vault, such as https://shop.vault.azure.net'),
    httpName: 'key_vault_uri',
    address: 'url',
  },
  tenantId: text('azure-kv: the tenant', 64),
  clientId: text('azure-kv: the application', 64),
  clientSecret: credential('azure-kv: the secret of the application', 1024),
  useManagedIdentity: flag(
    "azure-kv: use the managed identity of the vault's node, without a secret",
  ),
  cloud: text('azure-kv: AzurePublicCloud, AzureUSGovernmentCloud or AzureChinaCloud', 64),
  kubernetesNamespace: text('k8s: the namespace of the secrets', 64),
  enterpriseUrl: {
    ...text('gh: a GitHub Enterprise Server, such as https://github.example.com'),
    address: 'url',
  },
  repositoryOwner: text('gh: the user or organisation that owns the repository'),
  repositoryName: text('gh: the repository'),
  environmentName: text('gh: an environment of the repository; default: the repository itself'),
  secretsLocation: text('gh: "repository" or "organization"; default: repository'),
  organizationName: text('gh: the organisation, for its own secrets'),
  organizationVisibility: text(
    'gh: the repositories that may use the secrets of an organisation: all, private or selected',
  ),
  selectedRepositoryNames: texts('gh: the selected repositories'),
  projectId: text('gitlab, vercel-project, gcp-sm: the project'),
  groupId: text('gitlab: the group, if the variables are for all of its projects'),
  environmentScope: text('gitlab: the environments that get the variables; default: all'),
  isProtected: {
    ...flag('gitlab: only jobs of protected branches and tags get the variables'),
    httpName: 'protected',
  },
  teamId: text('vercel-project: the team that owns the project'),
  deploymentEnvironments: texts(
    'vercel-project: the environments that get the variables: development, preview, production',
  ),
  allowedIpv4Addresses: texts('The only IPv4 networks in which the destination may be'),
  allowedIpv6Addresses: texts('The only IPv6 networks in which the destination may be'),
  allowedPorts: {
    ...texts('The only ports that the destination may have'),
    toHttp: (ports: readonly string[] | undefined) => ports?.map(Number),
  },
  disableStrictNetworking: flag(
    "Suspend the allowed networks and ports; the node's own limits still apply",
  ),
} as const satisfies MessageSpec;

const federation = { is: '', why: 'use credentials, or the identity of the node' } as const;
const app = { is: '', why: 'GitHub Apps are not supported here, so use access_token' } as const;

/** Vault's settings of destinations that are refused, because they would decide who writes copies or where. */
export const refusedSettings = {
  fixed: {
    identity_token_audience: federation,
    identity_token_key: federation,
    identity_token_ttl: { ...federation, is: 0, or: ['0s', 3600, '1h'] },
    service_account_email: federation,
    app_name: app,
    installation_id: { ...app, or: [0] },
    replica_regions: {
      is: {},
      or: [null],
      why: 'use replication_locations for Google, and a destination for each region of AWS',
    },
  },
} as const;

/** The fields with credentials, which responses never show. */
export const credentialFields: ReadonlySet<string> = new Set([
  'accessToken',
  'accessKeyId',
  'secretAccessKey',
  'credentials',
  'clientSecret',
]);

/** Settings that all types share. */
export const optionFields = {
  secretNameTemplate: text('How synced secrets are named, such as "APP_{{ .SecretKey }}"', 4096),
  granularity: text(
    'secret-path: sync each secret as one JSON value; secret-key: sync each field separately',
    16,
  ),
  customTags: {
    type: 'map',
    max: 32,
    about: 'Tags for the synced secrets, if the destination supports tags',
  },
  restoresCopies: {
    type: 'bool',
    httpName: 'restore_copies',
    about:
      'Overwrite changes that others make at the destination; otherwise, they are only reported',
  },
} as const satisfies MessageSpec;

export const destinationFields = {
  type: text(
    'The type of destination: gh, gitlab, vercel-project, aws-sm, aws-ssm, gcp-sm, azure-kv or k8s',
    32,
  ),
  name: text('The name of the destination', 128),
} as const;

/** Returns the fields as responses have them: left out if they are not set. */
function leftOut<Fields extends MessageSpec>(fields: Fields): Fields {
  const entries = Object.entries(fields).map(([name, field]) => [
    name,
    { ...field, httpUnset: 'left-out' },
  ]);
  return Object.fromEntries(entries) as Fields;
}

/** Shows that a credential is set, as Vault does. */
export const HIDDEN = '*****';

export const destinationResponse = {
  revision,
  ...destinationFields,
  connectionDetails: {
    type: { message: message('SyncConnection', leftOut(connectionFields)) },
    about: `The connection settings; credentials are shown as ${HIDDEN}`,
  },
  options: {
    type: {
      message: message('SyncOptions', {
        ...optionFields,
        granularity: { ...optionFields.granularity, httpName: 'granularity_level' },
      }),
    },
    about: 'How secrets are synced',
  },
  ending: {
    type: 'bool',
    httpName: 'purging',
    about: 'Whether it will be deleted as soon as its synced secrets are deleted',
  },
  paused: { type: 'bool', httpUnset: 'left-out', about: 'Whether an offboarding has paused it' },
} as const;

const secretName = {
  type: 'string',
  max: 4096,
  sensitive: true,
  approversRead: true,
  about: 'The path of the secret in the mount',
} as const;

export const secretFields = {
  mount: text('The mount of the secret, such as "secret"', 4096),
  secretName,
} as const;

const copy = message('SyncedSecret', {
  accessor: text('The accessor of the mount'),
  mount: text('The path of the mount now; empty: it no longer exists'),
  secretName,
  subKey: { ...text('The field, if each is synced separately'), httpUnset: 'left-out' },
  storeType: text('The type of the destination'),
  storeName: text('The name of the destination'),
  copyName: {
    ...text('The name of the secret at the destination'),
    sensitive: true,
    httpUnset: 'left-out',
  },
  syncStatus: text(
    'PENDING, SYNCED, UNSYNCED (the secret has no value), CONFLICT (the vault did not create the secret at the destination), CHANGED_BY_OTHERS, PAUSED (by an offboarding), CLIENT_SIDE_ERROR (the destination rejects it) or EXTERNAL_SERVICE_ERROR',
  ),
  // The reason is sensitive, because it may name the copy.
  reason: { ...text('Why it is not SYNCED'), sensitive: true, httpUnset: 'left-out' },
  version: { type: 'uint64', about: 'The version of the secret at the destination; 0: none' },
  currentVersion: {
    type: 'uint64',
    about: 'The version of the secret in the vault; 0: it has no value now, or is being rotated',
  },
  lagging: { type: 'bool', about: 'Whether the secret has changed since it was last synced' },
  updatedAtMs: { type: 'uint64', httpName: 'updated_at', about: 'When this state last changed' },
});

interface SyncDescription {
  readonly accessor: string;
  readonly secret_name: string;
  readonly sub_key?: string;
  readonly store_type: string;
  readonly store_name: string;
}

/** Vault's clients look copies up by the accessor, the secret and its field. */
const keyedBySecret = (copies: readonly SyncDescription[]) =>
  Object.fromEntries(
    copies.map((description) => [
      [description.accessor, description.secret_name, description.sub_key]
        .filter((part) => part !== undefined)
        .join('/'),
      description,
    ]),
  );

export const associatedResponse = {
  revision,
  associatedSecrets: {
    type: { list: { message: copy } },
    toHttp: keyedBySecret,
    about: 'The secrets that are synced to the destination, each with its sync status',
  },
  storeType: text('The type of the destination'),
  storeName: text('The name of the destination'),
} as const;

const keyedByDestination = (copies: readonly SyncDescription[]) =>
  Object.fromEntries(
    copies.map((description) => [
      [description.store_type, description.store_name, description.sub_key]
        .filter((part) => part !== undefined)
        .join('/'),
      { ...description, type: description.store_type, name: description.store_name },
    ]),
  );

export const destinationsOfSecretResponse = {
  revision,
  associatedDestinations: {
    type: { list: { message: copy } },
    toHttp: keyedByDestination,
    about: 'The destinations that the secret is synced to, each with its sync status',
  },
} as const;

export const listDestinationsResponse = {
  revision,
  destinations: {
    type: { list: { message: message('SyncDestinationName', destinationFields) } },
    about: 'Sorted by type and name',
  },
} as const;

export const listSecretsResponse = {
  revision,
  secrets: {
    type: {
      list: {
        message: message('SyncSecretName', {
          ...secretFields,
          associations: {
            type: 'uint32',
            about: 'The number of destinations that have synced secrets',
          },
        }),
      },
    },
    about: 'The secrets that are synced to at least one destination',
  },
} as const;

export const credentials = {
  fields: [...credentialFields],
  // A new address always drops them.
  boundTo: { cloud: 'host', caCert: 'ca' },
} as const;
