import {
  type Collection,
  engineCollections,
  methodCollections,
  versionedCollections,
} from '../settings/collections.ts';
import type { Mounted } from '../settings/mounts.ts';

/** The items with a key or a write-only secret, by the type of their mount. */
const PROTECTED: Readonly<Record<string, string>> = {
  transit: 'keys/{name}',
  totp: 'keys/{name}',
  pki: 'key/{name}',
  ssh: 'issuer/{name}',
  database: 'config/{name}',
  rabbitmq: 'config/connection',
  ldap: 'config',
  kubernetes: 'config',
  aws: 'config/root',
  'auth/userpass': 'users/{name}',
  'auth/jwt': 'config',
  'auth/oidc': 'config',
  'auth/ldap': 'config',
  'auth/kubernetes': 'config',
  'auth/aws': 'config/client',
  'auth/gcp': 'config',
  'auth/azure': 'config',
};

/** Settings that an export has in addition to those of an import. */
const ADDED: Readonly<Record<string, readonly Collection[]>> = {
  rabbitmq: [
    { item: 'config/connection', written: () => ({}), first: () => ({ verify_connection: false }) },
  ],
};

export type Mount = Pick<Mounted, 'at' | 'type' | 'isVersioned'>;

export const TOKENS: Mount = { at: 'auth/token', type: 'token', isVersioned: false };

export function builtIn(at: string): Mount {
  return { at, type: at, isVersioned: false };
}

/** The type of a mount, with "auth/" before that of an auth method. */
export function kindOf({ at, type }: Mount): string {
  return at.startsWith('auth/') ? `auth/${type}` : type;
}

/** The settings of a mount that have the same form in Vault's API; undefined for a type that isn't exported. */
export function collectionsOf(mount: Mount): readonly Collection[] | undefined {
  const { at, type, isVersioned } = mount;
  if (type === 'kv') return isVersioned ? versionedCollections.collections : [];
  const known = (at.startsWith('auth/') ? methodCollections : engineCollections)[type];
  return known && [...(ADDED[kindOf(mount)] ?? []), ...known.collections];
}

export function isProtected(mount: Mount, { item }: Collection): boolean {
  if (mount.type === 'kmip') return /^ca\b|\/object\/\{name\}$/.test(item);
  return PROTECTED[kindOf(mount)] === item;
}

/** Whether an item of a protected collection may have a secret, as far as its readable settings show. */
export function mayHaveSecret({ byHand }: Collection, data: Readonly<Record<string, unknown>>) {
  return byHand?.ifSet === undefined || Boolean(data[byHand.ifSet]);
}

export function listed(list: string, item: string = list): Collection {
  return { list, item: `${item}/{name}` };
}

export function itemOf({ item }: Collection, name: string): string {
  return item.replace('{name}', () => name);
}
