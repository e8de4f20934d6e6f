import { sleep } from '../../../../lib/index.ts';
import { azureCloud, azureToken } from '../../../../outbound/azure/index.ts';
import { type ErrorBody, StoreFailure } from '../store-requests.ts';
import { tokenOf } from '../store-token.ts';
import type { Connection, StoreClient, StoreDeps, StoreKind } from '../sync-store.ts';

const VERSION = 'api-version=7.4';
const HINT =
  'check the key vault, that the secret is enabled, and that the application may get, list, set, delete and recover secrets';
const MARK = 'strongroom-copy';
/** Restoring a deleted secret takes some seconds. */
const RECOVERY = { attempts: 10, pauseMs: 1_000 };
/** Limit for the pages of a secret's versions, each of which has 25. */
const PAGES_MAX = 400;

const isAbsent = ({ error }: ErrorBody) => error?.code === 'SecretNotFound';
/** Vault calls the public cloud "cloud". */
const cloudOf = ({ cloud }: Connection) => azureCloud(cloud === 'cloud' ? '' : cloud);

interface Secret {
  /** The URL of its version. */
  readonly id?: string;
  readonly attributes?: { readonly enabled?: boolean; readonly created?: number };
  readonly value?: string;
  readonly tags?: Readonly<Record<string, string>>;
}

/** Secrets in Azure Key Vault. */
export const azure: StoreKind = {
  fields: [
    'keyVaultUri',
    'tenantId',
    'clientId',
    'clientSecret',
    'useManagedIdentity',
    'cloud',
    'keepsVersions',
  ],
  location: ['keyVaultUri'],
  granularity: 'secret-path',
  template: {
    'secret-path': 'vault-{{ .MountAccessor }}-{{ .SecretPath }}',
    'secret-key': 'vault-{{ .MountAccessor }}-{{ .SecretPath }}-{{ .SecretKey }}',
  },
  faultOf(connection) {
    const { keyVaultUri, tenantId, clientId, clientSecret, useManagedIdentity } = connection;
    if (keyVaultUri === '') return 'key_vault_uri is missing';
    if (cloudOf(connection) === undefined) return 'the cloud is unknown';
    if (useManagedIdentity)
      return clientSecret === '' ? undefined : 'set either client_secret or use_managed_identity';
    return [tenantId, clientId, clientSecret].includes('')
      ? 'tenant_id, client_id and client_secret are required, or use_managed_identity'
      : undefined;
  },
  addressOf: ({ keyVaultUri }) => keyVaultUri,
  usesNode: ({ useManagedIdentity }) => (useManagedIdentity ? 'azure' : undefined),
  nameOf: (text) => text.replace(/[^A-Za-z\d-]/g, '-'),
  open: openAzure,
};

function openAzure(
  connection: Connection,
  { requests, digest, clock, issuers, signal }: StoreDeps,
) {
  const { tenantId, clientId, clientSecret, useManagedIdentity, endpoint } = connection;
  const vault = connection.keyVaultUri.replace(/\/+$/, '');
  const authority = endpoint || (cloudOf(connection)?.authority ?? '');
  // The resource of the access token is the part of the key vault's address that all of a cloud's vaults share.
  const [, resource = 'vault.azure.net'] = /\.(vault\.[^/]+)$/.exec(vault) ?? [];
  const credentials = useManagedIdentity
    ? ({ kind: 'managed-identity', clientId } as const)
    : ({ kind: 'client-secret', tenantId, clientId, clientSecret, authority } as const);
  const call = async (
    path: string,
    request: Omit<Parameters<typeof requests.request>[1], 'headers'>,
    query = `?${VERSION}`,
  ) => {
    const token = await tokenOf('Azure', issuers, useManagedIdentity ? undefined : authority, () =>
      azureToken(credentials, `https://${resource}`, { nowMs: clock.wallMs(), reach: issuers }),
    );
    const headers = { authorization: `Bearer ${token}` };
    return await requests.request(`${vault}/${path}${query}`, {
      hint: HINT,
      ...request,
      headers,
    });
  };
  const store: StoreClient = {
    hasMarks: true,
    async find(name) {
      const { status, json } = await call(`secrets/${name}`, { accepts: [200], isAbsent });
      if (status === 404) return undefined;
      const { value = '', tags, id = '' } = json as Secret;
      const isRetained = (await replacedVersions(name, id)).length > 0;
      const deviation = isRetained ? 'still has readable older versions' : undefined;
      return { id, mark: tags?.[MARK], revision: digest(value), deviation };
    },
    async write({ name, value, mark, tags }, found) {
      const isThere = found?.mark === mark && found.revision === digest(value);
      const { id = '' } = isThere
        ? found
        : await set(name, { value, tags: { ...tags, [MARK]: mark } });
      const json = { attributes: { enabled: false } };
      for (const version of await replacedVersions(name, id))
        await call(`secrets/${name}/${version}`, { method: 'PATCH', json, accepts: [200] });
    },
    async remove(name) {
      await call(`secrets/${name}`, { method: 'DELETE', accepts: [200], isAbsent });
    },
    revisionOf: ({ value }) => digest(value),
  };

  /** Adds a version. The name of a deleted copy stays reserved for days, so that copy is recovered first. */
  async function set(name: string, secret: Secret): Promise<Secret> {
    const put = { method: 'PUT', json: secret, accepts: [200, 409] } as const;
    let isRecovered = false;
    for (let attempt = 0; attempt < RECOVERY.attempts; attempt++) {
      const { status, json = {} } = await call(`secrets/${name}`, put);
      if (status === 200) return json as Secret;
      // With other codes, such as ObjectIsBeingDeleted, the name is still changing its state.
      const isDeleted =
        (json as ErrorBody).error?.innererror?.code === 'ObjectIsDeletedButRecoverable';
      if (isDeleted && !isRecovered) isRecovered = await recover(name);
      await sleep(clock, RECOVERY.pauseMs, signal);
    }
    throw new StoreFailure('busy', 'Azure is still deleting or restoring a secret of this name');
  }

  /** @returns false if Azure doesn't list the deleted secret yet. */
  async function recover(name: string): Promise<boolean> {
    const { status, json } = await call(`deletedsecrets/${name}`, { accepts: [200], isAbsent });
    if (status === 404) return false;
    if ((json as Secret).tags?.[MARK] === undefined)
      throw new StoreFailure(
        'refused',
        'Azure still reserves the name for a deleted secret that the vault did not create',
        { isOfCopy: true },
      );
    const request = { method: 'POST', accepts: [200, 409] } as const;
    return (await call(`deletedsecrets/${name}/recover`, request)).status === 200;
  }

  /** The versions before the current one that can still be read. @param current the URL of that version. */
  async function replacedVersions(name: string, current: string): Promise<readonly string[]> {
    if (connection.keepsVersions) return [];
    const enabled: Secret[] = [];
    let query: string | undefined;
    for (let page = 0; page < PAGES_MAX; page++) {
      const { json } = await call(`secrets/${name}/versions`, { accepts: [200] }, query);
      const { value = [], nextLink } = json as {
        readonly value?: Secret[];
        readonly nextLink?: string;
      };
      enabled.push(...value.filter(({ attributes }) => attributes?.enabled !== false));
      if (!nextLink) return olderThan(versionOf(current), enabled);
      // Only the query of the link is used, so that the access token goes to no other server.
      query = new URL(nextLink).search;
    }
    throw new StoreFailure('refused', `"${name}" has too many versions`, { isOfCopy: true });
  }

  return store;
}

const versionOf = (id = '') => id.split('/').at(-1) ?? '';

/** Leaves out versions that somebody has added in the meantime, because a secret whose newest is disabled can't be read. */
function olderThan(current: string, versions: readonly Secret[]): readonly string[] {
  const createdOf = (secret: Secret | undefined) => secret?.attributes?.created ?? 0;
  const created = createdOf(versions.find(({ id }) => versionOf(id) === current));
  return versions
    .filter((one) => versionOf(one.id) !== current && createdOf(one) <= created)
    .map(({ id }) => versionOf(id));
}
