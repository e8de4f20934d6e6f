import { hasCode, invalidRequest } from '../../../lib/index.ts';
import {
  type AuditNames,
  type MountRef,
  mountAt,
  type NamespaceRef,
  type VaultCore,
} from '../../../vault/index.ts';
import { namespaceInside, relativePath, rootNamespace } from '../../../vault/namespaces/index.ts';
import { VisibleNames } from '../../../vault/plugin/index.ts';
import { folderPath } from '../../../vault/policy/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import type { SearchPace } from './search-pace.ts';

/** Maximum time to index recent writes before names are looked up. */
const CATCH_UP_MS = 500;
/** Limit for the names in a searched folder, whose hashes are held in memory. */
const FOLDER_NAMES_MAX = 100_000;
const ENDS_WITH_HASH = /^(.+\/)(hmac-sha256:[0-9a-f]{64})$/;

type Context = Parameters<AuditNames['below']>[0];
type Deps = Pick<VaultCore, 'authenticator' | 'namespaces' | 'storage' | 'engines' | 'hash'> & {
  readonly pace: SearchPace;
};

interface MountPlace {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  /** The rest of the path, below the mount. */
  readonly path: string;
}

/**
 * Finds names for audit searches. A hash can't be reversed, so the names that the caller may list are hashed and
 * compared. Nothing is stored, and a secret that was removed or moved has no name any more.
 */
export function auditNames(deps: Deps): AuditNames {
  return {
    below: (context, path) => hashesBelow(deps, context, path),
    reveal: (context, paths) => reveal(deps, context, paths),
    isComplete: () => deps.pace.names.isRead && !deps.pace.names.isFull,
  };
}

async function hashesBelow(deps: Deps, context: Context, path: string) {
  const place = placeOf(deps, path);
  if (place === undefined || place.path === '') return undefined;
  const hashes = new Set<string>();
  // People also type the paths of the HTTP API.
  const typed = folderPath(place.path);
  for (const folder of new Set([typed, typed.replace(/^(?:data|metadata)\//, '')])) {
    for await (const names of listedNames(deps, context, place, folder)) {
      for (const name of names) hashes.add(deps.hash(name));
      if (hashes.size > FOLDER_NAMES_MAX)
        throw invalidRequest(
          `Cannot search a folder with more than ${FOLDER_NAMES_MAX} names: search one of its subfolders, or the whole mount`,
        );
    }
  }
  return { namespace: place.namespace.path, mount: place.mount.path, hashes };
}

async function reveal(deps: Deps, context: Context, paths: readonly string[]) {
  /** For each mount: the recorded paths by their hash. */
  const mounts = new Map<string, { place: MountPlace; wanted: Map<string, string[]> }>();
  for (const path of new Set(paths)) {
    const [, above, hash] = ENDS_WITH_HASH.exec(path) ?? [];
    const place = above === undefined ? undefined : placeOf(deps, above);
    if (place === undefined || hash === undefined) continue;
    const top = folderPath(place.namespace.path) + folderPath(place.mount.path);
    const inMount = mounts.get(top) ?? { place, wanted: new Map<string, string[]>() };
    mounts.set(top, inMount);
    inMount.wanted.set(hash, [...(inMount.wanted.get(hash) ?? []), path]);
  }
  const revealed = new Map<string, string>();
  for (const [top, { place, wanted }] of mounts) {
    for await (const names of listedNames(deps, context, place, '')) {
      for (const name of names) {
        const hash = deps.hash(name);
        for (const path of wanted.get(hash) ?? []) revealed.set(path, top + name);
        wanted.delete(hash);
      }
      if (wanted.size === 0) break;
    }
  }
  return revealed;
}

/**
 * Decides which names an audit search shows and finds: those of the secrets below `folder` that a list would show to
 * the caller, and of the folders that lead to them, with and without their final "/". Returns some hundreds at once.
 */
async function* listedNames(
  { authenticator, engines, namespaces, pace }: Deps,
  { token, nowMs, signal, namespacePath }: Context,
  { namespace, mount }: MountPlace,
  folder: string,
): AsyncIterable<readonly string[]> {
  const requested = namespaces.find(namespacePath);
  const caller = token === undefined ? undefined : authenticator.find(token, nowMs, requested);
  const inside = caller && relativePath(caller.namespace, namespace);
  const { searching } = engines.find((engine) => engine.type === mount.type) ?? {};
  if (caller === undefined || inside === undefined || searching === undefined) return;
  if (namespace.lockedBy !== undefined) return;
  await pace.catchUp(namespace.uuid, CATCH_UP_MS);
  const { acl } = authenticator.guests.callerIn(caller, namespace);
  const sight = new VisibleNames(acl, mount, searching, inside);
  const blocks = pace.names.of(mount, searching)?.numbered(folder, (start) => sight.most(start));
  const pauses = new SearchPauses();
  let previous = '';
  for (const { numbers, name: nameAt } of blocks ?? []) {
    const names: string[] = [];
    for (let nth = 0; nth < numbers.length; nth++) {
      const name = nameAt(nth);
      if (!name.startsWith(folder) || !sight.isListed(name)) continue;
      names.push(name);
      // Names are sorted, so a folder is new if the previous name wasn't in it.
      for (let end = name.indexOf('/', folder.length - 1); end > 0; ) {
        const above = name.slice(0, end + 1);
        if (!previous.startsWith(above)) names.push(above, name.slice(0, end));
        end = name.indexOf('/', end + 1);
      }
      previous = name;
    }
    yield names;
    if (pauses.isOver) await pauses.next();
    signal.throwIfAborted();
  }
}

/** Splits a path into its namespace, its mount and the rest; undefined if no mount contains it. */
function placeOf({ namespaces, storage }: Deps, whole: string): MountPlace | undefined {
  using view = storage.view();
  const segments = whole.replace(/^\/+|\/+$/g, '').split('/');
  try {
    let namespace: NamespaceRef | undefined = rootNamespace;
    while (namespace !== undefined && segments.length > 0) {
      const found = mountAt(view, namespace.uuid, segments.join('/'));
      if (found !== undefined) return { namespace, ...found };
      namespace = namespaceInside(namespaces, namespace, segments.shift() ?? '');
    }
  } catch (error) {
    // Refused requests are recorded with whatever path they had.
    if (!hasCode(error, 'request.invalid', 'barrier.no-namespace-key')) throw error;
  }
  return undefined;
}
