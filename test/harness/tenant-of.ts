import type { VaultFixture } from './vault.ts';

export const tenant = { namespace: 'tenant' };

/**
 * Creates the tenant with these mounts.
 * @returns a token of its administrator.
 */
export async function tenantOf(
  v: VaultFixture,
  mounts: readonly (readonly [path: string, type: string])[],
): Promise<string> {
  await v.call('namespace.create', { path: 'tenant' });
  for (const [path, type] of mounts) await v.call('namespace.mount', { path, type }, tenant);
  const policy =
    'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
  await v.call('policy.put', { name: 'all', policy }, tenant);
  return (await v.call('token.create', { policies: ['all'] }, tenant)).token;
}
