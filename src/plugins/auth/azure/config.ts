import { durationMs, invalidRequest } from '../../../lib/index.ts';
import { AZURE_CLOUDS, type AzureCloud, azureCloud } from '../../../outbound/azure/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  isOperator,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type WriteContext,
} from '../../../vault/index.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { config: 1, role: 2 } as const;

export type AzureConfig = MessageOf<typeof fields>;

const SERVERS = ['authority', 'management'];

/** Clients send -1 for no retries. */
const NO_RETRIES = 0xffff_ffff;
const RETRIES_MAX = 100;
/** Names for several tenants at once, whose tokens have no common issuer. */
const ANY_TENANT = /^(?:common|organizations|consumers)$/i;

/** Vault accepts these durations in seconds and returns them in nanoseconds, and Terraform relies on that. */
const delay = (about: string) =>
  ({
    type: 'uint64',
    fromHttp: sentDelayMs,
    toHttp: (seconds: number) => seconds * 1e9,
    about: `${about}; read back over HTTP in nanoseconds`,
  }) as const;
const text = (about: string) => ({ type: 'string', max: 1024, about }) as const;
const fields = {
  tenantId: text('The tenant (directory) whose identities can log in: its id or domain'),
  resource: text(
    'The application that tokens must be issued for, such as "api://vault.example.com"',
  ),
  environment: text(`The cloud: ${AZURE_CLOUDS.join(', ')}; "": the first`),
  clientId: text('The application or managed identity with which the vault calls Azure'),
  clientSecret: { ...text('The secret of that application'), sensitive: true, isTyped: true },
  useManagedIdentity: {
    type: 'bool',
    about: "Call Azure with the managed identity of the vault's node instead",
  },
  customEndpoint: {
    type: 'map',
    httpUnset: 'left-out',
    about: `Custom Azure endpoints: ${SERVERS.join(', ')}`,
    address: 'url',
  },
  maxRetries: {
    type: 'uint32',
    httpOff: NO_RETRIES,
    about:
      'How often a failed request to Azure Resource Manager is retried, while the login has time',
  },
  retryDelayMs: delay('The pause before the first retry, which doubles for each further one'),
  maxRetryDelayMs: delay('The longest pause between retries'),
} as const satisfies MessageSpec;

const why = 'the vault uses client_secret, or the managed identity of its node';
/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  identity_token_audience: { is: '', why },
  identity_token_ttl: { is: 0, or: ['0s'], why },
};

export const azureConfig = new MountSetting<AzureConfig>({
  type: 'azure',
  path: 'auth/{mount}/config',
  kind: kinds.config,
  fields,
  http: { fixed },
  defaults: { retryDelayMs: 4_000, maxRetryDelayMs: 60_000 },
  setting: {
    credentials: {
      fields: ['clientSecret'],
      boundTo: { environment: 'host', customEndpoint: 'host' },
    },
  },
});

const FOR_AZURE =
  'With this resource, programs send the vault a token with which it could manage Azure for them. Register an application for the vault, and use its URI';

export const configOperations = [
  azureConfig.configure({
    name: 'configure',
    summary: 'Sets whose identities can log in, and how the vault calls Azure to check them',
    checked: (wanted, { c }) => validConfig(wanted, c),
    warnings: ({ resource, environment }) =>
      resource.replace(/\/$/, '') === azureCloud(environment)?.management ? [FOR_AZURE] : [],
  }),
  azureConfig.show('Shows the configuration, but never the secret'),
  azureConfig.remove('Deletes the configuration for Azure, so nobody can log in'),
];

/** The addresses of the configured cloud, without "/" at the end. */
export function cloudOf({ environment, customEndpoint }: AzureConfig): AzureCloud {
  const cloud = azureCloud(environment);
  if (cloud === undefined)
    throw invalidRequest(`environment must be one of ${AZURE_CLOUDS.join(', ')}`);
  const { authority = cloud.authority, management = cloud.management } = customEndpoint;
  return {
    ...cloud,
    authority: authority.replace(/\/$/, ''),
    management: management.replace(/\/$/, ''),
  };
}

/** Reads a delay. A huge number is one in nanoseconds that was read back, for example from Vault by a migration. */
function sentDelayMs(sent: unknown): number | undefined {
  if (sent === null || sent === '') return undefined;
  if (typeof sent === 'number' && sent >= 1e9) return Math.round(sent / 1e6);
  const ms =
    typeof sent === 'number' || typeof sent === 'string' ? durationMs(String(sent)) : undefined;
  if (ms !== undefined) return ms;
  throw invalidRequest('retry_delay and max_retry_delay must be durations such as 4 or "4s"');
}

/** The pause after a request to Azure has failed so many times; undefined if it is not retried. */
export function pauseAfter(
  failures: number,
  { maxRetries, retryDelayMs, maxRetryDelayMs }: AzureConfig,
): number | undefined {
  if (maxRetries === NO_RETRIES || failures > maxRetries) return undefined;
  return Math.min(retryDelayMs * 2 ** (failures - 1), maxRetryDelayMs);
}

/** @throws StrongroomError `request.invalid` */
function validConfig(
  input: AzureConfig,
  { mount, caller }: Pick<WriteContext, 'mount' | 'caller'>,
): AzureConfig {
  const { tenantId, resource, clientId, clientSecret, useManagedIdentity, customEndpoint } = input;
  if (!/^[\w.-]{1,128}$/.test(tenantId) || ANY_TENANT.test(tenantId))
    throw invalidRequest('tenant_id must be the id or a domain of one tenant');
  if (input.maxRetries > RETRIES_MAX && input.maxRetries !== NO_RETRIES)
    throw invalidRequest(`max_retries must be at most ${RETRIES_MAX}`);
  if (resource === '') throw invalidRequest('resource is required');
  if (clientSecret !== '' && useManagedIdentity)
    throw invalidRequest('Set either client_secret or use_managed_identity, not both');
  if (useManagedIdentity)
    mount.egress.requireIdentity('azure', { servers: Object.values(customEndpoint) });
  if (clientSecret !== '' && clientId === '')
    throw invalidRequest('client_secret requires client_id');
  // A tenant of the vault has no rights on the node, so its settings must not lead to the node's machine.
  if (!isOperator(caller) && Object.keys(customEndpoint).length > 0)
    throw invalidRequest('custom_endpoint is allowed only in the root namespace');
  const usual = cloudOf({ ...input, customEndpoint: {} });
  for (const [name, address] of Object.entries(customEndpoint)) {
    if (!SERVERS.includes(name))
      throw invalidRequest(`custom_endpoint may contain only ${SERVERS.join(' and ')}`);
    const url = safeAddress(address);
    if (url === undefined)
      throw invalidRequest(
        `custom_endpoint: ${name} must start with https://, or be a loopback address`,
      );
    // The server must be the cloud's own, or an administrator of this mount could steal the node's access token.
    if (useManagedIdentity && url.protocol === 'https:' && url.origin !== usual.management)
      throw invalidRequest('custom_endpoint cannot be another server with use_managed_identity');
  }
  return input;
}
