import type { Payload } from '../../../lib/index.ts';
import type { Accessors } from '../settings/accessors.ts';
import { CollectionItem } from '../settings/collection-item.ts';
import type { Collection } from '../settings/collections.ts';
import type { ItemSet } from '../settings/settings-item.ts';
import { isProtected, itemOf, kindOf, type Mount } from './exported-collections.ts';
import { required } from './key-items.ts';
import { type ExportItem, putSet, type VaultExport } from './put-item.ts';

/** The lifetime of tokens in a vault in which nobody has changed it. */
const LIFETIME_S = 768 * 3600;

/** Copies roles and configurations. @param issuers the ids of issuers in the other vault, by those in the source. */
export function putCollection(
  run: VaultExport,
  mount: Mount,
  collection: Collection,
  issuers: ReadonlyMap<string, string> = new Map(),
): Promise<void> {
  const { namespace, settings } = run;
  const hasPart = isProtected(mount, collection);
  const itemFor = (name: string): ExportItem => {
    const item = new CollectionItem(run, collection, mount.at, name);
    const { path, partOf } = item;
    return {
      path,
      ...(partOf === undefined ? {} : { partOf }),
      isWriteOnly: hasPart && namespace.options.consent !== undefined,
      isUnreadable: mount.type === 'rabbitmq' && hasPart,
      async readSource() {
        // This quota is built in, and protects only this product.
        if (path === 'sys/quotas/lease-count/default') return undefined;
        const data = await item.readSource();
        if (data === undefined && name !== '') await namespace.listed(path);
        const issuer = issuers.get(String(data?.['issuer_ref']));
        return data && withoutImplied({ ...data, ...(issuer && { issuer_ref: issuer }) });
      },
      readTarget: () => item.readTarget(),
      async write(wanted, isNew) {
        const part = hasPart ? await secretOf(run, mount, collection, item, name) : {};
        const first = isNew && !('password_hash' in part) ? collection.first?.() : undefined;
        await settings.write(path, { ...first, ...requestOf(mount, wanted), ...part });
      },
    };
  };
  return putSet(run, setOf(run, mount.at, collection, itemFor));
}

export function setOf(
  { namespace }: VaultExport,
  at: string,
  collection: Collection,
  itemFor: (name: string) => ExportItem,
): ItemSet {
  return {
    name: `${at}/${itemOf(collection, '*')}`,
    async *items() {
      for await (const name of namespace.names(at, collection.list)) yield itemFor(name);
    },
  };
}

/** The policy "default", if somebody has changed it. It replaces one that nobody has changed. */
export function defaultPolicy({ source, settings }: VaultExport, accessors: Accessors): ExportItem {
  const path = 'sys/policies/acl/default';
  const changed = (data: Payload | undefined) => (data?.['version'] === 1 ? undefined : data);
  return {
    path,
    async readSource() {
      const data = changed(await source.read(path));
      return data && { policy: accessors.translated(String(data['policy'])) };
    },
    readTarget: async () => changed(await settings.read(path)),
    write: async (policy) => void (await settings.write(path, policy)),
  };
}

/** The lifetimes of tokens, in the same way. */
export function tokenLifetimes({ source, settings }: VaultExport): ExportItem {
  const path = 'sys/auth/token/tune';
  const changed = ({ default_lease_ttl, max_lease_ttl }: Payload = {}) =>
    default_lease_ttl === LIFETIME_S && max_lease_ttl === LIFETIME_S
      ? undefined
      : { default_lease_ttl, max_lease_ttl };
  return {
    path,
    readSource: async () => changed(await source.read(path)),
    readTarget: async () => changed(await settings.read(path)),
    write: async (lifetimes) => void (await settings.write(path, lifetimes)),
  };
}

/** The write-only fields of an item. A user is created even if their password can't leave. */
async function secretOf(
  { namespace }: VaultExport,
  mount: Mount,
  collection: Collection,
  item: CollectionItem,
  name: string,
): Promise<Payload> {
  const hasNone = collection.byHand !== undefined && !item.isByHand;
  if (hasNone && namespace.options.consent === undefined) return {};
  const part = await namespace.protectedPart(mount.at, itemOf(collection, name));
  if (typeof part !== 'string' || kindOf(mount) !== 'auth/userpass') return required(part);
  namespace.remark(item.path, `the user needs a new password there, because ${part}`);
  return {};
}

/** Drops fields that only repeat another one or a default, because not every vault shows them. */
function withoutImplied(data: Payload): Payload {
  const isImplied = (name: string) =>
    `token_${name}` in data ||
    name === 'verify_connection' ||
    (name === 'credential_type' && data[name] === 'password') ||
    (name === 'kubernetes_role_ref_type' && data[name] === data['kubernetes_role_type']);
  return Object.fromEntries(Object.entries(data).filter(([name]) => !isImplied(name)));
}

/** Vault shows the permissions of a RabbitMQ role as objects, but accepts only text. */
function requestOf({ type }: Mount, data: Payload): Payload {
  if (type !== 'rabbitmq' || !('vhosts' in data)) return data;
  const text = (name: string) => JSON.stringify(data[name] ?? {});
  return { ...data, vhosts: text('vhosts'), vhost_topics: text('vhost_topics') };
}
