import { vi } from 'vitest';
import { SEALED_SPACE } from '../../src/barrier/index.ts';
import { hex } from '../../src/lib/index.ts';
import { json, type VaultFixture } from './vault.ts';

/** Creates a namespace with a KV mount `kv`, a policy and the secret `db`. @returns its id. */
export async function addTenant(v: VaultFixture, namespace: string): Promise<string> {
  const { id } = await v.call('namespace.create', { path: namespace });
  await v.call('namespace.mount', { path: 'kv', type: 'kv' }, { namespace });
  const policy = 'path "kv/data/*" { capabilities = ["read"] }';
  await v.call('policy.put', { name: 'reader', policy }, { namespace });
  await v.call('kv.put', { mount: 'kv', path: 'db', data: json({ a: 'b' }) }, { namespace });
  return id;
}

/** Counts the records that `work` reads from the store, and lists the ids of the namespaces besides the root that it reads in. */
export async function readsOf(v: VaultFixture, work: () => Promise<unknown>) {
  let records = 0;
  const namespaces = new Set<string>();
  const note = (key: Uint8Array, count: number) => {
    records += count;
    const id = key.subarray(1, 17);
    if (key[0] === SEALED_SPACE && id.some((byte) => byte !== 0)) namespaces.add(hex(id));
  };
  const open = v.store.view.bind(v.store);
  const spy = vi.spyOn(v.store, 'view').mockImplementation(() => {
    const view = open();
    const [get, range] = [view.get.bind(view), view.range.bind(view)];
    view.get = (key) => {
      note(key, 1);
      return get(key);
    };
    view.range = async (options) => {
      const entries = await range(options);
      note(options.start, 0);
      for (const { key } of entries) note(key, 1);
      return entries;
    };
    return view;
  });
  try {
    await work();
  } finally {
    spy.mockRestore();
  }
  return { records, namespaces: [...namespaces].sort() };
}
