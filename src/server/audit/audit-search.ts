import type { Payload } from '../../lib/index.ts';
import { type AuditQuery, type FoundRecord, searchAudit } from '../../plugins/audit-sinks/index.ts';
import type { AuditControls, HashedFolder } from '../../vault/index.ts';
import { mayHaveRun, secretsReadIn, touchedIn } from './secrets-read.ts';

/** Time limit of one search call. The next call continues. */
const SEARCH_MS_MAX = 2_000;
/** Tenants wait for each other's searches. */
const TENANT_SEARCH_MS_MAX = 1_000;
const FOUND_MAX = 500;

/** Parts of the HTTP API's paths between a mount and the name of a secret. */
const BETWEEN = /^(?:data|metadata|delete|undelete|destroy|subkeys|links|link-permissions)\//;

/** How a request must have touched a secret to be found with `only`. */
const ACCESSES: Readonly<Record<string, readonly string[]>> = {
  reads: ['read', 'inspect'],
  changes: ['write'],
};

type Hash = (value: string) => string;
type SearchRequest = Omit<Parameters<AuditControls['search']>[1], 'everywhere' | 'hashes'> & {
  readonly hashes?: readonly string[];
};
type Answer = Awaited<ReturnType<AuditControls['search']>>;

/** Searches the files of one sink for records. Values that are recorded as hashes are found by their hash. */
export async function findRecords(
  file: string,
  request: SearchRequest,
  hash: Hash,
  isWanted: (operation: string) => boolean = () => true,
  call: Pick<AuditQuery, 'signal' | 'newest'> = {},
): Promise<Answer> {
  const startedMs = performance.now();
  const exact = request.path === '' ? undefined : namesOf(request.path, hash);
  const path = exact && request.below ? withBelow(exact, request.path, request.folder) : exact;
  const who = whoOf(request, hash);
  const { correlationId, operation, remoteAddress, only, hashes = [], tenant } = request;
  const msMax = tenant === undefined ? SEARCH_MS_MAX : TENANT_SEARCH_MS_MAX;
  const texts =
    hashes.length > 0
      ? hashes.map((one) => JSON.stringify(one))
      : textsOf(path, who, correlationId);
  const isAs = (record: FoundRecord, field: string, wanted: string) =>
    wanted === '' || record[field] === wanted;
  const seen = new Set<string>();
  const isBySecret = path !== undefined || only === 'secrets';
  const fits = (recorded: string) => path?.fits(recorded) ?? true;
  const isAbout = (record: FoundRecord) =>
    (record['type'] === 'response' &&
      isWanted(String(record['operation'])) &&
      pathsOf(record).some(fits)) ||
    touchedIn(record).some(
      (one) => ACCESSES[only]?.includes(one.access) !== false && fits(pathFromRoot(one)),
    );
  const { records, ...progress } = await searchAudit(file, {
    ...call,
    fromMs: request.fromMs,
    untilMs: request.untilMs || Number.POSITIVE_INFINITY,
    before: request.before,
    limit: Math.min(request.limit || FOUND_MAX, FOUND_MAX),
    // The time of a tenant's search must not show whether the records of others contain a text.
    texts: tenant === undefined ? texts : [JSON.stringify(tenant.id)],
    visible: tenant && ((record) => tenant.recordOf(record)),
    // Each request has two records. Only the second contains the result as well.
    matches: (record) =>
      (record['type'] === 'response' || (record['type'] === 'touched' && isBySecret)) &&
      (isAs(record, 'correlationId', correlationId) || record['refusal'] === correlationId) &&
      isAs(record, 'operation', operation) &&
      (only === '' || (only === 'refused' ? record['error'] !== undefined : mayHaveRun(record))) &&
      (remoteAddress === '' || isFrom(String(record['remoteAddress']), remoteAddress)) &&
      // The request that has computed a hash contains it, too.
      (hashes.length === 0 || operation !== '' || record['operation'] !== 'audit.hash') &&
      isAbout(record) &&
      (who === undefined || isOf(record, who)),
    addsToFound: (record) => only !== 'secrets' || readsAnother(record, seen),
    isOver: () => performance.now() - startedMs > msMax,
  });
  const described = records.map((record) => {
    const recorded = pathFromRoot(record);
    // Somebody who typed a name knows it, even if they may not list it or the secret is gone.
    const isTyped = recorded.includes('hmac-') && exact?.fits(recorded) === true;
    return { ...describeRecord(record), secretPath: isTyped ? request.path : '' };
  });
  return { ...progress, records: described };
}

/** Whether a record is about the value of a secret that isn't in `seen` yet, and adds it. */
function readsAnother(record: FoundRecord, seen: Set<string>): boolean {
  const before = seen.size;
  for (const secret of secretsReadIn(record)) seen.add(JSON.stringify(secret));
  return seen.size > before;
}

/** All values by which a record can name the wanted person; undefined if any person will do. */
function whoOf({ who, entityIds }: SearchRequest, hash: Hash): ReadonlySet<string> | undefined {
  // A login may have hashed the name in lower case.
  const named = who === '' ? [] : [who, hash(who), hash(who.toLowerCase())];
  const all = [...named, ...entityIds];
  return all.length === 0 ? undefined : new Set(all);
}

interface Names {
  readonly texts: readonly string[];
  /** @param path includes its namespace. */
  fits(path: string): boolean;
}

/** Returns a path including its namespace, because the same path means something else in each one. */
function pathFromRoot(record: Payload): string {
  const { namespace } = record;
  const above = typeof namespace === 'string' && namespace !== '' ? `${namespace}/` : '';
  return `${above}${String(record['path'])}`;
}

/** The path of a record, and those of the secrets that it has read through links. These are in the same mount. */
function pathsOf(record: FoundRecord): readonly string[] {
  const own = pathFromRoot(record);
  const { sources } = membersOf(record['response']);
  if (record['operation'] !== 'kv.get' || !Array.isArray(sources)) return [own];
  const folder = own.slice(0, own.lastIndexOf('/') + 1);
  return [own, ...sources.map((source) => folder + String(source))];
}

/** Finds how a path that a person types is recorded: the name of the secret after the mount is hashed. */
function namesOf(typed: string, hash: Hash): Names {
  const path = typed.replace(/^\/+|\/+$/g, '');
  const hashes = new Map<string, string>();
  // Paths in clear are recorded without their namespace.
  const plain = [path];
  for (let at = path.indexOf('/'); at >= 0; at = path.indexOf('/', at + 1)) {
    const name = path.slice(at + 1);
    const mount = path.slice(0, at + 1);
    if (name.includes('/')) plain.push(name);
    for (const one of [name, `${name}/`, name.replace(BETWEEN, '')]) {
      const hashed = hash(one);
      // If two mounts are possible, the outer one also matches the paths of the other.
      if (!hashes.has(hashed)) hashes.set(hashed, mount);
    }
  }
  return {
    texts: [...plain.map((one) => JSON.stringify(one)), ...hashes.keys()],
    fits(line) {
      if (line === path) return true;
      const mount = hashes.get(line.slice(line.lastIndexOf('/') + 1));
      return mount !== undefined && line.startsWith(mount);
    },
  };
}

/** Extends a path to everything below it: recorded paths that begin with it, and the hashes of a folder's contents. */
function withBelow(exact: Names, typed: string, folder: HashedFolder | undefined): Names {
  const segments = typed.split('/').filter((segment) => segment !== '');
  const top = segments.map((segment) => `${segment}/`).join('');
  const mount = [folder?.namespace, folder?.mount].filter(Boolean).join('/');
  // Any number of the first segments may be the namespace, which is recorded separately.
  const starts = segments.map((_, at) => segments.slice(at).join('/'));
  if (folder !== undefined && folder.hashes.size > 0) starts.push(folder.mount);
  const texts = starts.map((start) => JSON.stringify(`${start}/`).slice(0, -1));
  return {
    texts: top === '' ? [] : [...exact.texts, ...texts],
    fits: (line) =>
      exact.fits(line) ||
      line.startsWith(top) ||
      (line.startsWith(`${mount}/`) &&
        folder?.hashes.has(line.slice(line.lastIndexOf('/') + 1)) === true),
  };
}

/** The rarest texts that a matching line must contain. */
function textsOf(
  path: Names | undefined,
  who: ReadonlySet<string> | undefined,
  correlationId: string,
): readonly string[] {
  if (correlationId !== '') return [JSON.stringify(correlationId)];
  if (path !== undefined) return path.texts;
  // Without the opening quote, because a hashed name may also end a path.
  return who === undefined ? [] : [...who].map((one) => `${JSON.stringify(one).slice(1)}`);
}

/** Whether a record is from an address. An address without a port matches all its ports. */
function isFrom(address: string, wanted: string): boolean {
  return address === wanted || address.slice(0, address.lastIndexOf(':')) === wanted;
}

/** Whether a record is about this person or agent: the token's owner, who acts for them, a login, or a login with a wrong password. */
function isOf(record: FoundRecord, who: ReadonlySet<string>): boolean {
  const auth = membersOf(record['auth']);
  const letIn = loginIn(record);
  const path = String(record['path']);
  return [
    ...Object.values(auth),
    ...Object.values(membersOf(auth['meta'])),
    ...Object.values(membersOf(auth['agent'])),
    ...Object.values(letIn),
    ...Object.values(membersOf(letIn['meta'])),
    path.slice(path.lastIndexOf('/') + 1),
  ].some((value) => typeof value === 'string' && who.has(value));
}

/** The result of a login; empty for other requests, because their responses may be about other people. */
function loginIn(record: FoundRecord): Payload {
  return record['auth'] === undefined ? membersOf(record['response']) : {};
}

function membersOf(value: unknown): Payload {
  return typeof value === 'object' && value !== null ? (value as Payload) : {};
}

function describeRecord(record: FoundRecord): NonNullable<Answer['records']>[number] {
  const auth = membersOf(record['auth']);
  const letIn = membersOf(loginIn(record)['meta']);
  const text = (value: unknown) => (typeof value === 'string' ? value : '');
  return {
    sequence: record.sequence,
    timeMs: Date.parse(record.time),
    operation: text(record['operation']),
    namespace: text(record['namespace']),
    path: text(record['path']),
    displayName: text(auth['displayName'] ?? letIn['username'] ?? letIn['role_name']),
    remoteAddress: text(record['remoteAddress']),
    correlationId: text(record['correlationId']),
    error: text(record['error']),
    record: JSON.stringify(record),
    secretsRead: secretsReadIn(record),
  };
}
