import type { VaultClient } from './environment.ts';

/**
 * Mounts an engine, unless an earlier run on the same cluster already did.
 * @returns whether it is new.
 */
export async function mountOnce(client: VaultClient, path: string, type: string): Promise<boolean> {
  if (await isMounted(client, path)) return false;
  await client.call('namespace.mount', { path, type });
  return true;
}

export async function isMounted(client: VaultClient, path: string): Promise<boolean> {
  const { mounts } = await client.call('namespace.listMounts', {});
  return mounts.some((one) => one.path.replace(/\/$/, '') === path);
}
