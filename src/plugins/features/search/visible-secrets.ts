import type { MessageSpec, MountRef, ReadContext } from '../../../vault/index.ts';
import { relativePath } from '../../../vault/namespaces/index.ts';
import type { Passing, Searching } from '../../../vault/plugin/index.ts';
import { VisibleNames } from '../../../vault/plugin/index.ts';
import { folderPath } from '../../../vault/policy/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import type { SearchDeps } from './search-deps.ts';
import type { SearchPace } from './search-pace.ts';
import { mountsInOrder, withinMount } from './searched-mounts.ts';

const QUERY_MAX = 256;
const PATH_MAX = 4096;
export const FOUND_DEFAULT = 100;
/** Maximum time to index recent writes before a search. */
export const CATCH_UP_MS = 30;

export const searchRequest = {
  text: {
    type: 'string',
    sensitive: true,
    max: QUERY_MAX,
    about: 'Words to find in the path or custom metadata; all must match; case-insensitive',
  },
  below: {
    type: 'string',
    sensitive: true,
    max: PATH_MAX,
    about: 'Only below this path, such as "secret/team/"',
  },
  after: { type: 'string', sensitive: true, max: PATH_MAX, about: 'Start after this path' },
  limit: { type: 'uint32', about: `Maximum number of results; 0: ${FOUND_DEFAULT}` },
} as const satisfies MessageSpec;

export interface SearchRequest {
  readonly text: string;
  readonly below: string;
  readonly after: string;
  readonly limit: number;
}

export interface VisibleSecret {
  readonly mount: MountRef;
  readonly searching: Searching;
  /** The path inside the mount. */
  readonly name: string;
  /** The path with its mount. */
  readonly path: string;
  readonly inMetadata: boolean;
}

/** Returns all matches that the caller may see, in order. */
export async function* visibleSecrets(
  { pace, engines }: SearchDeps,
  context: ReadContext,
  { below, after }: SearchRequest,
  words: readonly string[],
): AsyncGenerator<VisibleSecret> {
  const { caller, namespace } = context;
  const inside = relativePath(caller.namespace, namespace);
  if (inside === undefined) return;
  const pauses = new SearchPauses();
  for (const mount of await mountsInOrder(context)) {
    const { searching } = engines.find((engine) => engine.type === mount.type) ?? {};
    const index = searching === undefined ? undefined : pace.names.of(mount, searching);
    const [folder, from] = [
      withinMount(mount, folderPath(below)),
      withinMount(mount, after, 'after'),
    ];
    if (searching === undefined || index === undefined) continue;
    if (folder === undefined || from === undefined) continue;
    const sight = new VisibleNames(caller.acl, mount, searching, inside);
    const seen = (beginning: string) => sight.most(beginning);
    const passing: Passing = {};
    for (const name of index.find(words, { folder, after: from }, seen, passing)) {
      if (name !== undefined) {
        const found = sight.of(name);
        if (found === 'seen')
          yield {
            mount,
            searching,
            name: name.path,
            path: `${mount.path}/${name.path}`,
            inMetadata: !name.isInName,
          };
        else if (found.below !== undefined) passing.below = found.below;
      }
      if (pauses.isOver) await pauses.next();
    }
  }
}

/** Warns if names may be missing. */
export function warningsOf(
  { names }: SearchPace,
  { namespace }: Pick<ReadContext, 'namespace'>,
): readonly string[] {
  switch (names.stateOf(namespace.uuid)) {
    case 'whole':
      return [];
    case 'building':
      return [
        'This node is still reading the names of its secrets: some may be missing, retry later',
      ];
    case 'full':
      return ["There are more names than this node's search index holds: some are missing"];
  }
}
