import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import { CallerRights, type MountRef, mountAt, type ReadContext } from '../../../../vault/index.ts';
import { listSecrets } from '../guarded/index.ts';

/** The most secrets and folders that one request looks at in each environment. */
const NAMES_MAX = 5_000;
/** How many secrets are read before other requests get their turn. */
export const SECRETS_A_TURN = 8;

/** A folder or a single secret that is compared with others. Nothing is stored about it. */
export interface Environment {
  /** The path with its mount. A folder ends with "/". */
  readonly whole: string;
  /** Undefined if no KV engine is there and the caller has no right to know that. */
  readonly mount: MountRef | undefined;
  /** The path inside the mount. */
  readonly path: string;
}

export function isFolder({ whole }: Environment): boolean {
  return whole.endsWith('/');
}

/** @throws StrongroomError `mount.not-found`, `request.invalid` */
export function environmentAt(c: ReadContext, typed: string): Environment {
  const whole = typed.replace(/^\//, '');
  const found = mountAt(c.storage, c.namespace.uuid, whole);
  // A mount counts as a folder only with its "/", so that the response doesn't reveal where mounts are.
  if (found?.mount.type === 'kv' && (found.path !== '' || whole.endsWith('/')))
    return { whole, ...found };
  const rights = new CallerRights(c);
  if (![whole, whole.replace('/', '/data/')].some((path) => rights.mightIfApproved(path, 'read')))
    return { whole, mount: undefined, path: '' };
  if (found?.mount.type === 'kv') throw mismatch();
  throw new StrongroomError(
    'mount.not-found',
    'Cannot compare or promote: one of the paths is not in a KV engine with versions (KV version 2)',
  );
}

/** @throws StrongroomError `request.invalid` unless all are folders or all are secrets, and none contains another. */
export function requireComparable(environments: readonly Environment[]): void {
  if (new Set(environments.map(isFolder)).size > 1) throw mismatch();
  const contains = (outer: Environment, inner: Environment) =>
    isFolder(outer) ? inner.whole.startsWith(outer.whole) : inner.whole === outer.whole;
  if (environments.some((a, i) => environments.some((b, j) => i !== j && contains(a, b))))
    throw invalidRequest('The paths overlap: one is named twice, or is inside another');
}

function mismatch(): StrongroomError {
  return invalidRequest(
    'The paths do not match: name only folders, each with a final "/", or only secrets',
  );
}

/** The names directly in a folder of an environment; undefined if the caller may not list it. */
export async function namesIn(c: ReadContext, { mount, path }: Environment, inside = '') {
  c.signal.throwIfAborted();
  const listed =
    mount && (await listSecrets(c, { mount, path: path + inside }, { limit: NAMES_MAX }));
  if (listed?.more === true) throw tooLarge(`${NAMES_MAX} secrets and folders`);
  return listed;
}

/**
 * The secrets of an environment at any depth, and the folders that the caller may not list. A single secret has the
 * name "".
 */
export async function secretsIn(
  c: ReadContext,
  environment: Environment,
): Promise<{ readonly names: readonly string[]; readonly unlisted: readonly string[] }> {
  if (!isFolder(environment)) return { names: [''], unlisted: [] };
  const names: string[] = [];
  const unlisted: string[] = [];
  const folders = [''];
  // The loop also visits the folders that it appends.
  for (const inside of folders) {
    const listed = await namesIn(c, environment, inside);
    // A filtered list may lack secrets, so the comparison is incomplete.
    if (listed === undefined || listed.isFiltered) unlisted.push(environment.whole + inside);
    for (const name of listed?.names ?? [])
      (name.endsWith('/') ? folders : names).push(inside + name);
    if (names.length + folders.length - 1 > NAMES_MAX)
      throw tooLarge(`${NAMES_MAX} secrets and folders`);
  }
  return { names: names.sort(byText), unlisted };
}

export function byText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

/** The most bytes of a response, which stays below the 4 MiB that gRPC clients accept by default. */
const RESPONSE_BYTES_MAX = 3 * 1024 * 1024;
/** The most bytes that a row of a response has besides its name, for each environment. */
const CELL_BYTES = 16;

/** Returns a function that counts the rows of a response, and refuses the request once there are too many. */
export function rowCounter(environments: number): (rows: readonly { name: string }[]) => void {
  let bytes = 0;
  return (rows) => {
    for (const { name } of rows) bytes += Buffer.byteLength(name) + CELL_BYTES * (environments + 1);
    if (bytes > RESPONSE_BYTES_MAX) throw tooLarge('3 MiB of names and results');
  };
}

function tooLarge(limit: string): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `Cannot compare over ${limit} at once: name smaller folders`,
  );
}

export function nothingThere(): StrongroomError {
  return new StrongroomError(
    'kv.not-found',
    'Cannot find any secret at the path; a folder ends with "/"',
  );
}
