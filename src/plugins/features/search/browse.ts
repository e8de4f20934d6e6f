import {
  defineOperation,
  moreField,
  mountAt,
  type Operation,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { relativePath } from '../../../vault/namespaces/index.ts';
import type { Passing } from '../../../vault/plugin/index.ts';
import { VisibleNames } from '../../../vault/plugin/index.ts';
import {
  type Acl,
  allowsAnything,
  everyCapability,
  folderPath,
  isOfFolder,
  Reach,
} from '../../../vault/policy/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import type { SearchDeps } from './search-deps.ts';
import { CATCH_UP_MS } from './visible-secrets.ts';

const NAMES_MAX = 1_000;

/**
 * `search.browse`: shows callers the way to what they may use, also through folders that they may not list. It reveals
 * no more than `search.find` and their own policies.
 */
export function browseOperation(deps: SearchDeps): Operation {
  return defineOperation({
    name: 'search.browse',
    summary:
      'Lists what is directly in a folder and leads to something that the caller may use, even if they may not list the folder',
    pathTemplate: 'sys/search/browse',
    capability: 'none',
    request: {
      path: { type: 'string', sensitive: true, max: 4096, about: 'Such as "secret/team/"' },
    },
    response: {
      revision,
      names: {
        type: { list: 'string' },
        sensitive: true,
        about: 'Sorted; the name of a folder ends with "/"',
      },
      more: moreField,
      mayCreate: {
        type: 'bool',
        about: 'Whether the caller may create secrets in the folder or somewhere below it',
      },
    },
    run: { kind: 'read', handle: (context, { path }) => browse(deps, context, path) },
  });
}

async function browse(deps: SearchDeps, context: ReadContext, path: string) {
  const { caller, namespace, storage } = context;
  const { acl } = caller;
  const inside = relativePath(caller.namespace, namespace);
  const found = mountAt(storage, namespace.uuid, folderPath(path.replace(/^\//, '')));
  const searching = deps.engines.find((engine) => engine.type === found?.mount.type)?.searching;
  if (inside === undefined || found === undefined || searching === undefined) return {};
  const { mount, path: folder } = found;
  const before = inside === '' ? '' : `${inside}/`;
  const [listed, values] = [
    before + searching.policyPath(mount, folder),
    before + (searching.valuePath?.(mount, folder) ?? searching.policyPath(mount, folder)),
  ];
  const isStored = (name: string) =>
    storage.has(mount.area(searching.kind), `${folder}${name}`.split('/'));
  const names = new Set(
    [listed, values]
      .flatMap((policyPath) => namedBelow(acl, policyPath))
      .filter((name) => name.endsWith('/') || isStored(name)),
  );
  await deps.pace.catchUp(context.namespace.uuid, CATCH_UP_MS);
  const sight = new VisibleNames(acl, mount, searching, inside);
  const passing: Passing = {};
  const pauses = new SearchPauses();
  const index = deps.pace.names.of(mount, searching);
  const seen = (beginning: string) => sight.most(beginning);
  for (const foundName of index?.find([], { folder, after: '' }, seen, passing) ?? []) {
    if (names.size > NAMES_MAX) break;
    const visible = foundName === undefined ? {} : sight.of(foundName);
    if (visible !== 'seen') {
      if (visible.below !== undefined) passing.below = visible.below;
    } else if (foundName !== undefined) {
      const [name = '', ...deeper] = foundName.path.slice(folder.length).split('/');
      names.add(deeper.length === 0 ? name : `${name}/`);
      // One visible secret is enough to show its folder.
      if (deeper.length > 0) passing.below = `${folder}${name}/`;
    }
    if (pauses.isOver) await pauses.next();
  }
  const sorted = [...names].sort();
  const creating = new Reach(acl, 'create', { ifApproved: true });
  return {
    names: sorted.slice(0, NAMES_MAX),
    more: sorted.length > NAMES_MAX || !deps.pace.names.hasRead(namespace.uuid),
    mayCreate: creating.mayBeBelow(values) && !creating.isShut(values),
  };
}

/**
 * The names directly in a folder that the caller's policies contain. A folder may have no secrets yet.
 * @param folder as in policies, with a "/" at its end.
 */
function namedBelow(acl: Acl, folder: string): readonly string[] {
  const above = folder.split('/').slice(0, -1);
  return acl.grants.flatMap((grant) => {
    if (!allowsAnything(grant)) return [];
    const segments = grant.path.split('/');
    const [name = '', ...deeper] = segments.slice(above.length);
    const isBelow = above.every((one, at) => segments[at] === one || segments[at] === '+');
    if (!isBelow || name === '' || name === '+' || name.endsWith('*')) return [];
    const isFolder =
      deeper.length > 0 || everyCapability(grant).every((capability) => isOfFolder(capability));
    return [isFolder ? `${name}/` : name];
  });
}
