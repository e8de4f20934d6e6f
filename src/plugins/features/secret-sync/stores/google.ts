import { hasCode } from '../../../../lib/index.ts';
import { googleKeyIn, googleToken } from '../../../../outbound/google/index.ts';
import { type ErrorBody, StoreFailure } from '../store-requests.ts';
import { tokenOf } from '../store-token.ts';
import type { Connection, StoreClient, StoreDeps, StoreKind } from '../sync-store.ts';

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
const HINT = 'check the project, and the roles of the service account';
const MARK = 'strongroom-copy';
const MISPLACED = 'has other locations or keys, which Google cannot change: delete it there';

interface Encrypted {
  readonly customerManagedEncryption?: { readonly kmsKeyName: string };
}

interface Secret {
  readonly labels?: Readonly<Record<string, string>>;
  readonly replication?: {
    readonly automatic?: Encrypted;
    readonly userManaged?: {
      readonly replicas: readonly (Encrypted & { readonly location: string })[];
    };
  };
}

const addressOf = ({ endpoint }: Connection) => endpoint || 'https://secretmanager.googleapis.com';
const isAbsent = ({ error }: ErrorBody) => error?.status === 'NOT_FOUND';

/** Google Cloud Secret Manager. */
export const google: StoreKind = {
  fields: [
    'credentials',
    'useInstanceIdentity',
    'projectId',
    'replicationLocations',
    'globalKmsKey',
    'locationalKmsKeys',
    'keepsVersions',
  ],
  location: ['projectId', 'replicationLocations', 'globalKmsKey', 'locationalKmsKeys'],
  account: ['credentials', 'useInstanceIdentity'],
  granularity: 'secret-path',
  template: {
    'secret-path': 'vault-{{ .MountAccessor }}-{{ .SecretPath }}',
    'secret-key': 'vault-{{ .MountAccessor }}-{{ .SecretPath }}-{{ .SecretKey }}',
  },
  faultOf(connection) {
    const { credentials, useInstanceIdentity, projectId, globalKmsKey, locationalKmsKeys } =
      connection;
    const locations = locationsOf(connection);
    const keyed = Object.keys(locationalKmsKeys);
    if (globalKmsKey !== '' && locations.length > 0)
      return 'global_kms_key excludes replication_locations and locational_kms_keys';
    if (
      keyed.length > 0 &&
      (keyed.length !== locations.length || !locations.every((one) => locationalKmsKeys[one]))
    )
      return 'locational_kms_keys needs one key for each of replication_locations';
    if ((credentials === '') !== useInstanceIdentity)
      return 'set either credentials or use_instance_identity';
    if (useInstanceIdentity) return projectId === '' ? 'project_id is missing' : undefined;
    try {
      const key = googleKeyIn(credentials);
      return projectId === '' && key.projectId === '' ? 'project_id is missing' : undefined;
    } catch (error) {
      if (hasCode(error, 'request.invalid')) return error.message;
      throw error;
    }
  },
  addressOf,
  usesNode: ({ useInstanceIdentity }) => (useInstanceIdentity ? 'gcp' : undefined),
  nameOf: (text) => text.replace(/[^\w-]/g, '-'),
  open: openGoogle,
};

function openGoogle(connection: Connection, deps: StoreDeps): StoreClient {
  const { requests, digest, clock, issuers } = deps;
  const key = connection.useInstanceIdentity ? undefined : googleKeyIn(connection.credentials);
  const project = encodeURIComponent(connection.projectId || (key?.projectId ?? ''));
  const secrets = `${addressOf(connection)}/v1/projects/${project}/secrets`;
  const replication = replicationOf(connection);
  const call = async (
    path: string,
    request: Partial<Omit<Parameters<typeof requests.request>[1], 'headers'>> = {},
  ) => {
    const token = await tokenOf('Google', issuers, key?.tokenUri, () =>
      googleToken(key ?? { kind: 'instance' }, SCOPES, { nowMs: clock.wallMs(), reach: issuers }),
    );
    const headers = { authorization: `Bearer ${token}` };
    return await requests.request(secrets + path, {
      hint: HINT,
      accepts: [200],
      ...request,
      headers,
    });
  };
  /** Without settings for it, any replication is right. */
  const isMisplaced = (secret: Secret) =>
    ![placesOf({ replication: { automatic: {} } }), placesOf(secret)].includes(
      placesOf({ replication }),
    );

  /** The numbers of the versions before `latest` that can still be read. A failed attempt may have left some, too. */
  async function replacedVersions(name: string, latest: number): Promise<readonly number[]> {
    if (connection.keepsVersions) return [];
    const { json } = await call(`/${name}/versions?filter=state:ENABLED`);
    const { versions = [] } = json as { readonly versions?: readonly Version[] };
    return versions.map(numberOf).filter((number) => number < latest);
  }

  return {
    hasMarks: true,
    async find(name) {
      const { status, json } = await call(`/${name}`, { isAbsent });
      if (status === 404) return undefined;
      const secret = json as Secret;
      // 400: the latest version was disabled or destroyed. 404: there is none.
      const latest = await call(`/${name}/versions/latest:access`, {
        accepts: [200, 400],
        isAbsent,
      });
      const version = (latest.json ?? {}) as Version;
      const value = version.payload && Buffer.from(version.payload.data, 'base64').toString();
      const number = numberOf(version);
      const isRetained = value !== undefined && (await replacedVersions(name, number)).length > 0;
      return {
        id: String(number),
        mark: secret.labels?.[MARK],
        revision: value === undefined ? 'none' : digest(value),
        deviation: isMisplaced(secret)
          ? MISPLACED
          : isRetained
            ? 'still has readable older versions'
            : undefined,
      };
    },
    async write({ name, value, mark, tags }, found) {
      const labels = { ...tags, [MARK]: mark };
      const create = { method: 'POST', json: { replication, labels } } as const;
      // The replication is checked before the secret gets its value.
      const isWrong =
        found === undefined
          ? isMisplaced((await call(`?secretId=${name}`, create)).json as Secret)
          : found.deviation === MISPLACED;
      if (isWrong) throw new StoreFailure('refused', `"${name}" ${MISPLACED}`, { isOfCopy: true });
      if (found !== undefined && found.mark !== mark)
        await call(`/${name}?updateMask=labels`, { method: 'PATCH', json: { labels } });
      const add = {
        method: 'POST',
        json: { payload: { data: Buffer.from(value).toString('base64') } },
      } as const;
      const latest =
        found?.revision === digest(value)
          ? Number(found.id)
          : numberOf((await call(`/${name}:addVersion`, add)).json as Version);
      // Versions are disabled and not destroyed, because those of a secret that was taken over exist nowhere else.
      for (const number of await replacedVersions(name, latest))
        await call(`/${name}/versions/${number}:disable`, { method: 'POST', json: {} });
    },
    async remove(name) {
      await call(`/${name}`, { method: 'DELETE', isAbsent });
    },
    revisionOf: ({ value }) => digest(value),
  };
}

interface Version {
  /** Ends with its number. */
  readonly name?: string;
  readonly payload?: { readonly data: string };
}

function numberOf({ name = '' }: Version): number {
  return Number(name.split('/').at(-1));
}

function locationsOf({ replicationLocations, locationalKmsKeys }: Connection): readonly string[] {
  return replicationLocations.length > 0
    ? [...new Set(replicationLocations)]
    : Object.keys(locationalKmsKeys);
}

function replicationOf(connection: Connection): NonNullable<Secret['replication']> {
  const encrypted = (kmsKeyName = ''): Encrypted =>
    kmsKeyName === '' ? {} : { customerManagedEncryption: { kmsKeyName } };
  const replicas = locationsOf(connection).map((location) => ({
    location,
    ...encrypted(connection.locationalKmsKeys[location]),
  }));
  return replicas.length === 0
    ? { automatic: encrypted(connection.globalKmsKey) }
    : { userManaged: { replicas } };
}

/** Describes where a secret is stored and with which keys, for a comparison. */
function placesOf({ replication = {} }: Secret): string {
  const { replicas = [{ location: 'any', ...replication.automatic }] } =
    replication.userManaged ?? {};
  const places = replicas.map(
    (one) => `${one.location} ${one.customerManagedEncryption?.kmsKeyName}`,
  );
  return String(places.sort());
}
