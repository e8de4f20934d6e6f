import type { Mounted } from '../route.ts';

/** Vault's names for the types that have another name here. */
const VAULT_TYPES: Readonly<Record<string, string>> = {
  kv1: 'kv',
  directory: 'ldap',
  serviceaccount: 'kubernetes',
  awscredentials: 'aws',
  azurecredentials: 'azure',
  gcpcredentials: 'gcp',
};
/** Paths that belong to the vault itself. */
const OWN: readonly (readonly [start: string, type: string])[] = [
  ['sys/', 'system'],
  ['identity/', 'identity'],
  ['cubbyhole/', 'cubbyhole'],
  ['auth/token/', 'token'],
];

export function vaultTypeOf(type: string): string {
  return VAULT_TYPES[type] ?? type;
}

/** The field `mount_type` of a response. */
export function mountTypeAt(path: string, mounted: Mounted | undefined): string {
  if (mounted !== undefined) return mounted.external?.name ?? vaultTypeOf(mounted.type);
  return OWN.find(([start]) => `${path}/`.startsWith(start))?.[1] ?? '';
}
