import type { Vault } from '../contract/vault.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import { isReserved } from '../policy/is-reserved.ts';
import type { FindMount } from '../policy/meant-denials.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';
import type { NamespaceRegistry } from './namespace-registry.ts';

/**
 * Splits a path into namespace and rest. Clients can name a namespace separately or at the beginning of the path:
 * "team/db/kv/data/x" is "kv/data/x" in "team/db". An engine that is mounted at such a path takes precedence.
 * @param input the separately named namespace, to which the path is relative.
 * @throws StrongroomError `seal.sealed`
 */
export function resolvePath(
  { namespaces, mounts }: { readonly namespaces: NamespaceRegistry; readonly mounts: MountTable },
  input: string,
  whole: string,
): ReturnType<Vault['locationOf']> {
  let [namespace, path] = [input, whole];
  for (;;) {
    const here = namespaces.find(namespace);
    if (here.isAbsent === true)
      return { namespace, path, mounted: undefined, movedTo: here.movedTo };
    const mounted = mounts.mountOf(here, path);
    const end = path.indexOf('/');
    const first = path.slice(0, Math.max(end, 0));
    if (mounted !== undefined || end < 0 || isReserved(first)) return { namespace, path, mounted };
    const inner = namespaceInside(namespaces, here, first);
    if (inner === undefined) {
      const { movedTo } = namespaces.find(`${here.path}/${first}`);
      return { namespace, path, mounted, movedTo };
    }
    [namespace, path] = [inner.path, path.slice(end + 1)];
  }
}

/** Finds mounts by the paths in a namespace's policies. An unreadable one serves nothing, so it counts as absent. */
export function mountsForPolicies(
  deps: Parameters<typeof resolvePath>[0],
): (namespace: NamespaceRef) => FindMount {
  return (namespace) => (whole) => {
    const found = unlessUnreadable(
      () => resolvePath(deps, namespace.path, whole),
      'request.invalid',
    );
    if (found === undefined) return undefined;
    const { path, mounted } = found;
    const above = whole.slice(0, whole.length - path.length);
    if (mounted !== undefined) return { mount: above + mounted.mount, type: mounted.type };
    return above === '' ? undefined : { mount: above.slice(0, -1) };
  };
}

/** The namespace with this name directly inside another. */
export function namespaceInside(
  namespaces: Pick<NamespaceRegistry, 'find'>,
  { path }: NamespaceRef,
  name: string,
): NamespaceRef | undefined {
  const inner = namespaces.find(path === '' ? name : `${path}/${name}`);
  return inner.isAbsent === true || inner.path === '' ? undefined : inner;
}
