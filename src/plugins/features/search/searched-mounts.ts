import { type MountRef, mountsOf, type ReadContext } from '../../../vault/index.ts';

/** Returns the mounts in the order of the paths of their secrets. */
export async function mountsInOrder({
  storage,
  namespace,
}: Pick<ReadContext, 'storage' | 'namespace'>): Promise<readonly MountRef[]> {
  const mounts: MountRef[] = [];
  for await (const mount of mountsOf(storage, namespace.uuid)) mounts.push(mount);
  return mounts.sort((a, b) => (`${a.path}/` < `${b.path}/` ? -1 : 1));
}

/**
 * Returns the part of a path below a mount; "" for the whole mount.
 * @returns undefined if the path excludes the mount.
 */
export function withinMount(mount: MountRef, path: string, as?: 'after'): string | undefined {
  const bare = path.replace(/^\//, '');
  const top = `${mount.path}/`;
  if (bare.startsWith(top)) return bare.slice(top.length);
  if (as === 'after') return bare < top ? '' : undefined;
  return bare === '' || top.startsWith(`${bare.replace(/\/$/, '')}/`) ? '' : undefined;
}
