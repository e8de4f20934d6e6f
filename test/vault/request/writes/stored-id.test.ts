import { expect, test, vi } from 'vitest';
import { sealedRange, systemKey } from '../../../../src/barrier/index.ts';
import { equalBytes } from '../../../../src/lib/index.ts';
import {
  isForRetries,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../../src/vault/index.ts';
import { storedId } from '../../../../src/vault/request/writes/stored-id.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';
import { commit } from '../../../store/harness.ts';

const secret = { mount: 'secret', path: 'db' };
const withId = (id: number) => ({ requestId: new Uint8Array(16).fill(id) });
const put = (v: VaultFixture, id: number) =>
  v.call('kv.put', { ...secret, data: json({}) }, withId(id));

test('an id is keyed, unless an attempt before the migration has stored it as it is', async () => {
  await using v = await startVault();
  const scoped = new Uint8Array(32);
  expect(storedId(v.core, scoped)).not.toEqual(scoped);
  const write = { kind: 'put', key: systemKey('test'), value: Uint8Array.of(1) } as const;
  commit(v.store, { writes: [write], requestId: scoped });
  expect(storedId(v.core, scoped)).toEqual(scoped);
});

test('a retry from before the migration is refused if a restarted leader finds it only in its log', async () => {
  await using v = await startVault();
  const lookUp = vi.spyOn(v.store, 'receiptOf').mockReturnValue(undefined);
  await put(v, 1);
  // The first lookup is that of the scoped id.
  const firstId = lookUp.mock.calls[0]?.[0] ?? new Uint8Array();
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

test('backups omit an unwrapped response, but not one that is still wrapped', () => {
  const keyOf = (kind: number) => sealedRange(ROOT_NAMESPACE, SYSTEM_MOUNT, kind).start;
  expect(isForRetries(keyOf(systemKind.openedAnswer))).toBe(true);
  expect(isForRetries(keyOf(systemKind.wrapped))).toBe(false);
});
