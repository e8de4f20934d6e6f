import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { namespaceKeyRecord, sealedRange, systemKey } from '../../../src/barrier/index.ts';
import { CancelSource, hex } from '../../../src/lib/index.ts';
import { proveInProcess } from '../../../src/server/backups/proof-process.ts';
import { prove } from '../../../src/server/backups/prove.ts';
import {
  encodeRecord,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
  TOKEN_KEY_LOCATION,
} from '../../../src/vault/index.ts';
import { tenant } from '../../barrier/fixture.ts';
import { commit } from '../../store/harness.ts';
import { backedUpState } from './fixture.ts';

const RECORDS = 2_000;
const signal = new CancelSource();

it('a separate process restores a backup, decrypts every secret in it, and leaves nothing behind', async () => {
  await using state = await backedUpState(RECORDS);
  const order = await state.take();
  // Later records don't belong to the backup.
  state.put(Uint8Array.of(0x20), Uint8Array.of(1));
  expect(await proveInProcess(order, signal)).toEqual({ kind: 'proved', opened: RECORDS });
  expect(existsSync(order.folder)).toBe(false);
});

it("a proof decrypts a tenant's secrets, and reports a damaged record of its key", async () => {
  await using state = await backedUpState(5, tenant);
  expect(await proveInProcess(await state.take(), signal)).toEqual({ kind: 'proved', opened: 5 });
  state.put(systemKey(namespaceKeyRecord(tenant)), Uint8Array.of(1));
  expect(await proveInProcess(await state.take(), signal)).toMatchObject({ kind: 'damaged' });
});

it('a namespace without its key is damage, unless it is being deleted', async () => {
  await using state = await backedUpState(5, tenant);
  const place = {
    namespace: ROOT_NAMESPACE,
    mount: SYSTEM_MOUNT,
    kind: systemKind.namespace,
    path: ['shop'],
  };
  const proof = async () => await proveInProcess(await state.take(), signal);
  state.putSealed(place, encodeRecord({ uuid: hex(tenant) }));
  expect(await proof()).toEqual({ kind: 'proved', opened: 6 });
  commit(state.store, {
    reads: [],
    writes: [{ kind: 'delete', key: systemKey(namespaceKeyRecord(tenant)) }],
  });
  expect(await proof()).toEqual({
    kind: 'damaged',
    reason: `it has no key for the namespace with the id ${hex(tenant)}`,
  });
  state.putSealed(place, encodeRecord({ uuid: hex(tenant), deleting: true }));
  expect(await proof()).toEqual({ kind: 'proved', opened: 1 });
});

it('any changed, added or lost byte counts as damage, and so does a swapped backup', async () => {
  await using state = await backedUpState(50);
  const first = await state.take();
  const path = join(state.depot.address, first.name);
  const whole = readFileSync(path);
  const attempt = async (bytes: Uint8Array) => {
    writeFileSync(path, bytes);
    const folder = join(state.folder, 'proof');
    try {
      return await prove({ ...first, root: Uint8Array.from(first.root), folder }, signal);
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
  for (let at = 0; at < whole.length; at += 211) {
    const changed = Buffer.from(whole);
    changed[at] = (changed[at] ?? 0) ^ 1;
    expect(await attempt(changed), `byte ${at}`).toMatchObject({ kind: 'damaged' });
  }
  expect(await attempt(whole.subarray(0, -1))).toMatchObject({ kind: 'damaged' });
  expect(await attempt(Buffer.concat([whole, Buffer.of(0)]))).toMatchObject({ kind: 'damaged' });
  state.put(Uint8Array.of(0x20), Uint8Array.of(1));
  const second = await state.take();
  const later = readFileSync(join(state.depot.address, second.name));
  expect(await attempt(later)).toMatchObject({ kind: 'damaged', reason: /length|hash/ });
  expect(await attempt(whole)).toMatchObject({ kind: 'proved', opened: 50 });
});

it('a proof reports that it could not run if there is no space, no copy, or no waiting caller', async () => {
  await using state = await backedUpState(3);
  const order = await state.take();
  const expected = { ...order.expected, bytes: 2 ** 50 };
  const tooLarge = await proveInProcess({ ...order, expected }, signal);
  expect(tooLarge).toMatchObject({ kind: 'failed', reason: /no space for a test restore/ });
  expect(await proveInProcess({ ...order, name: 'gone' }, signal)).toMatchObject({
    kind: 'failed',
  });
  const stopped = new CancelSource();
  stopped.abort(new Error('stopped'));
  expect(await proveInProcess(order, stopped)).toMatchObject({ kind: 'failed' });
  expect(readdirSync(state.folder).sort()).toEqual(['depot', 'state']);
});

it.each([
  { intact: 5, path: TOKEN_KEY_LOCATION.path, kind: 'damaged' },
  { intact: 0, path: ['other'], kind: 'damaged' },
  { intact: 5, path: ['other'], kind: 'proved' },
])(
  'a backup with $intact intact records and an undecryptable $path is $kind',
  async ({ intact, path, kind }) => {
    await using state = await backedUpState(intact);
    state.putSealed({ ...TOKEN_KEY_LOCATION, path }, Uint8Array.of(1));
    using view = state.store.view();
    const range = sealedRange(ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind.single);
    for (const { key } of await view.range({ ...range, limit: 1 }))
      state.put(key, Uint8Array.of(1));
    expect(await prove(await state.take(), signal)).toMatchObject({ kind });
  },
);
