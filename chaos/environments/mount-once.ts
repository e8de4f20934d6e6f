import type { VaultClient } from './environment.ts';

/**
 * Mounts an engine, unless an earlier run on the same cluster already did.
 * @returns whether it is new.
 */
export async function mountOnce(client: VaultClient, path: string, type: string): Promise<boolean> {
  const { mounts } = await client.call('namespace.listMounts', {});
  if (mounts.some((one) => one.path.replace(/\/$/, '') === path)) return false;
  await client.call('namespace.mount', { path, type });
  return true;
}
