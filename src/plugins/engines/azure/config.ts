import { invalidRequest, type Reach } from '../../../lib/index.ts';
import {
  AZURE_CLOUDS,
  type AzureCloud,
  type AzureCredentials,
  azureCloud,
} from '../../../outbound/azure/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  isOperator,
  type MessageOf,
  type MessageSpec,
  MountRecords,
  MountSetting,
  type Operation,
  type ReadsMount,
  type UsesMount,
} from '../../../vault/index.ts';
import {
  checkPlan,
  orphanedKeyWarnings,
  planOf,
  type RotatingKey,
  wakeOfKey,
} from '../../account-rotation/index.ts';
import { ownKeyDueMs, ownKeyFields } from '../own-key.ts';

/** The numbers of the Azure engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  config: 1,
  /** The secret of the vault's own application. */
  ownSecret: 2,
  /** Roles, by name. */
  role: 3,
  /** The secrets of leases, by their names in Azure. */
  secret: 4,
} as const;

const SERVERS = ['authority', 'management', 'graph'] as const;
/** The default lifetime of the vault's own Azure secret: 182 days, as in Vault. */
const OWN_SECRET_MS = 15_724_800_000;

const NO_CREDENTIALS =
  'The mount cannot issue anything yet: set client_id and client_secret, or use_managed_identity';

const text = (about: string) => ({ type: 'string', max: 1024, about }) as const;
const fields = {
  subscriptionId: text('The subscription'),
  tenantId: text('The tenant (directory)'),
  clientId: text('The application or managed identity with which the vault calls Azure'),
  environment: text(`The cloud: ${AZURE_CLOUDS.join(', ')}; "": the first`),
  useManagedIdentity: {
    type: 'bool',
    about: "Call Azure with the managed identity of the vault's node, without a secret",
  },
  customEndpoint: {
    type: 'map',
    httpUnset: 'left-out',
    about: `Custom Azure endpoints: ${SERVERS.join(', ')}`,
    address: 'url',
  },
  rootPasswordTtlMs: {
    type: 'uint64',
    about: "How long a new secret of the vault's application is valid",
  },
  ...ownKeyFields,
} as const satisfies MessageSpec;

export type AzureConfig = MessageOf<typeof fields>;

const ONLY = 'config';
export const ownSecrets = new MountRecords<RotatingKey>(kinds.ownSecret);
/**
 * The secrets and applications of leases by the names that the vault has chosen. The id is "" until Azure has assigned
 * one. Only applications have the id of their lease.
 */
export const secretIds = new MountRecords<{ readonly id: string; readonly lease?: string }>(
  kinds.secret,
);
export const ownSecretAt = (c: ReadsMount) => ownSecrets.read(c, ONLY);

const why = 'the vault uses client_secret, or the managed identity of its node';
const http = {
  fixed: {
    use_microsoft_graph_api: { is: true, why: 'Azure has retired the older API' },
    password_policy: { is: '', why: 'Azure generates the secrets' },
    identity_token_audience: { is: '', why },
    identity_token_ttl: { is: 0, or: ['0s', ''], why },
  },
} as const;

const azureConfig = new MountSetting<AzureConfig>({
  type: 'azurecredentials',
  path: '{mount}/config',
  kind: kinds.config,
  fields,
  http,
  defaults: { rootPasswordTtlMs: OWN_SECRET_MS },
  setting: {
    rotated: { fields: ['clientSecret'], account: 'clientId' },
    credentials: {
      fields: ['clientSecret'],
      boundTo: { environment: 'host', customEndpoint: 'host' },
    },
    stored(c): object | undefined {
      const config = azureConfig.read(c);
      return config && { ...config, clientSecret: ownSecretAt(c)?.key?.secret };
    },
  },
});

export interface KnownAzure {
  readonly config: AzureConfig;
  readonly secret: RotatingKey['key'];
  readonly reach: Reach;
}

/** @throws StrongroomError `request.invalid` */
export function knownAzure(c: UsesMount): KnownAzure {
  const config = azureConfig.read(c);
  const secret = ownSecretAt(c)?.key;
  if (config === undefined || (secret === undefined && !config.useManagedIdentity))
    throw invalidRequest('Azure is not configured: write config of this mount with client_secret');
  const { egress } = c.mount;
  if (secret === undefined) egress.requireIdentity('azure', { instead: 'client_secret' });
  return { config, secret, reach: egress.reachOfCloud(Object.values(config.customEndpoint)) };
}

/** The addresses of the configured cloud, without "/" at the end. @throws StrongroomError `request.invalid` */
export function cloudOf({ environment, customEndpoint }: AzureConfig): AzureCloud {
  const cloud = azureCloud(environment);
  if (cloud === undefined)
    throw invalidRequest(`environment must be one of ${AZURE_CLOUDS.join(', ')}`);
  const own = Object.entries(customEndpoint).map(([name, url]) => [name, url.replace(/\/+$/, '')]);
  return { ...cloud, ...Object.fromEntries(own) };
}

/** Returns the credentials with which the vault calls Azure: without a secret, the node's managed identity. */
export function credentialsOf(config: AzureConfig, clientSecret: string): AzureCredentials {
  const { tenantId, clientId } = config;
  return clientSecret === ''
    ? { kind: 'managed-identity', clientId }
    : {
        kind: 'client-secret',
        tenantId,
        clientId,
        clientSecret,
        authority: cloudOf(config).authority,
      };
}

export function configOperations(): readonly Operation[] {
  return [
    azureConfig.configure({
      name: 'configure',
      summary: "Configures the vault's own application in Azure",
      addsData: true,
      moreFields: {
        clientSecret: {
          ...text('The secret of the application; "": keep the stored one'),
          sensitive: true,
          isTyped: true,
        },
      },
      warns: true,
      async checked(config, { c, request: { clientSecret }, before, warn }) {
        const isSame = clientSecret === '' && before?.clientId === config.clientId;
        const stored = isSame ? ownSecretAt(c) : undefined;
        // A secret that the caller provides is identified by its first characters, because Azure shows only those. A
        // rotation deletes it by this hint.
        const providedKey =
          clientSecret === ''
            ? undefined
            : { id: `hint:${clientSecret.slice(0, 3)}`, secret: clientSecret };
        const key = providedKey ?? stored?.key;
        if (config.useManagedIdentity)
          c.mount.egress.requireIdentity('azure', {
            instead: 'client_secret instead of use_managed_identity',
            servers: Object.values(config.customEndpoint),
          });
        check(config, key !== undefined, !isOperator(c.caller));
        const isUnusable = key === undefined && !config.useManagedIdentity;
        // After a rotation only the vault knows its secret, and leases need it, so it is never dropped without another.
        if (
          isUnusable &&
          (ownSecretAt(c)?.key !== undefined || before?.useManagedIdentity === true)
        )
          throw invalidRequest('tenant_id, client_id and client_secret are required');
        await checkPlan(planOf(config));
        const dueAtMs = key === undefined ? 0 : await ownKeyDueMs(config, c.nowMs);
        const changed = { ...(stored ?? { createdAtMs: 0 }), key, dueAtMs };
        const left = stored === undefined ? orphanedKeyWarnings(ownSecretAt(c)) : [];
        ownSecrets.write(c, [ONLY], changed, wakeOfKey(changed, { keepsFormer: false }));
        warn(isUnusable ? [NO_CREDENTIALS] : left);
        return config;
      },
    }),
    azureConfig.show('Shows the configuration, but never the secret'),
    azureConfig.remove('Deletes the configuration, if no lease needs it', async (c) => {
      if (await secretIds.isAny(c))
        throw invalidRequest('Cannot delete the configuration: revoke the leases first');
      ownSecrets.delete(c, ONLY);
    }),
  ];
}

/** Validates the Azure configuration. A tenant may not name custom endpoints. */
function check(config: AzureConfig, hasSecret: boolean, isTenant: boolean): void {
  const { tenantId, clientId, useManagedIdentity, customEndpoint } = config;
  if (useManagedIdentity && hasSecret)
    throw invalidRequest(
      'use_managed_identity is allowed only in mounts of the root namespace that have no client_secret',
    );
  if (hasSecret && !(/^[\w.-]+$/.test(tenantId) && isId(clientId)))
    throw invalidRequest('tenant_id, client_id and client_secret are required');
  cloudOf(config);
  for (const [name, address] of Object.entries(customEndpoint)) {
    if (!SERVERS.some((server) => server === name))
      throw invalidRequest(`custom_endpoint may contain only ${SERVERS.join(', ')}`);
    if (safeAddress(address) === undefined)
      throw invalidRequest('custom_endpoint must start with https://, or be a loopback address');
  }
  if (isTenant && Object.keys(customEndpoint).length > 0)
    throw invalidRequest('custom_endpoint is allowed only in the root namespace');
}

/** Whether a text is a UUID, as the ids of Azure's objects are. */
export function isId(text: string): boolean {
  return /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text);
}
