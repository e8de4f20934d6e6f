import { expect, test, vi } from 'vitest';
import { sealedRange, systemKey } from '../../../../src/barrier/index.ts';
import { equalBytes, utf8Bytes } from '../../../../src/lib/index.ts';
import {
  isForRetries,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../../src/vault/index.ts';
import { StoredIds } from '../../../../src/vault/request/writes/stored-ids.ts';
import { ALLOWED_FORMAT_RECORD } from '../../../../src/vault/storage/earlier-releases.ts';
import { RecordCache } from '../../../../src/vault/storage/record-cache.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';
import { commit } from '../../../store/harness.ts';

const secret = { mount: 'secret', path: 'db' };
const withId = (id: number) => ({ requestId: new Uint8Array(16).fill(id) });
const put = (v: VaultFixture, id: number) =>
  v.call('kv.put', { ...secret, data: json({}) }, withId(id));

function allowFormat({ store }: VaultFixture, format: number): void {
  const value = utf8Bytes(`${format}`);
  const names = [KEYRING_RECORD, ALLOWED_FORMAT_RECORD];
  commit(store, { writes: names.map((name) => ({ kind: 'put', key: systemKey(name), value })) });
}

test('a retry is recognised although the upgrade was finished after its first attempt', async () => {
  await using v = await startVault();
  allowFormat(v, 5);
  const first = await put(v, 1);
  allowFormat(v, 6);
  expect(await put(v, 1)).toEqual(first);
  expect(await put(v, 2)).toEqual(await put(v, 2));
  expect((await v.call('kv.getMetadata', secret)).currentVersion).toBe(2);
});

test('a retry from before the upgrade is refused if a restarted leader finds it only in its log', async () => {
  await using v = await startVault();
  allowFormat(v, 5);
  const lookUp = vi.spyOn(v.store, 'receiptOf').mockReturnValue(undefined);
  await put(v, 1);
  const firstId = lookUp.mock.lastCall?.[0] ?? new Uint8Array();
  allowFormat(v, 6);
  vi.spyOn(v.store, 'recalling', 'get').mockImplementation(async () => {
    vi.spyOn(v.store, 'mayHaveForgotten').mockImplementation((id) => equalBytes(id, firstId));
  });
  const retry = v.call('kv.put', { ...secret, data: json({}) }, { ...withId(1), requestAgeMs: 1 });
  await expect(retry).rejects.toMatchObject({ code: 'raft.outcome-unknown' });
});

test('a retry after its response has expired is refused, and not applied again', async () => {
  await using v = await startVault();
  await put(v, 1);
  await v.store.expireReceipts(v.store.revision);
  await expect(put(v, 1)).rejects.toMatchObject({
    code: 'raft.outcome-unknown',
    details: { isFinal: true },
  });
  expect((await v.call('kv.getMetadata', secret)).currentVersion).toBe(1);
});

test('an id is keyed once the upgrade is finished, unless an earlier attempt may still be committed', async () => {
  await using v = await startVault();
  const { store, backend } = v;
  const ids = new StoredIds({ backend, records: new RecordCache(store, () => backend.barrier()) });
  const scoped = new Uint8Array(32);
  allowFormat(v, 5);
  expect(ids.of(scoped)).toEqual(scoped);
  allowFormat(v, 6);
  expect(ids.of(scoped)).not.toEqual(scoped);
  ids.failedUnkeyed(scoped);
  expect(ids.of(scoped)).toEqual(scoped);
});

test('backups omit an unwrapped response, but not one that is still wrapped', () => {
  const keyOf = (kind: number) => sealedRange(ROOT_NAMESPACE, SYSTEM_MOUNT, kind).start;
  expect(isForRetries(keyOf(systemKind.openedAnswer))).toBe(true);
  expect(isForRetries(keyOf(systemKind.wrapped))).toBe(false);
});
