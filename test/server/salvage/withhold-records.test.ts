import { expect, test } from 'vitest';
import { NAMESPACE_KEY_RECORDS, sealedRange, systemKey } from '../../../src/barrier/index.ts';
import { concatBytes } from '../../../src/lib/index.ts';
import { StateCopy } from '../../../src/server/backups/replaced/state-copy.ts';
import { SPARED_RECORD } from '../../../src/server/backups/restore/state-replacement.ts';
import { hasKey, hasPlaceholder } from '../../../src/server/backups/restore/stored-records.ts';
import { withholdRecords } from '../../../src/server/salvage/withhold-records.ts';
import { ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind } from '../../../src/vault/index.ts';
import { commit, rev } from '../../store/harness.ts';
import { startKeeper } from '../backups/snapshots/keeper-fixture.ts';

const TOKENS = sealedRange(ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind.token);
const CODES = sealedRange(ROOT_NAMESPACE, new Uint8Array(16).fill(7), 1);
const keyIn = ({ start }: typeof TOKENS, id: number) =>
  concatBytes(start, new Uint8Array(32).fill(id));
const value = new Uint8Array(64);

test('a doubtful key is reported whatever its first byte is', async () => {
  const { store } = await startKeeper();
  for (let first = 0; first < 256; first++) {
    const { damaged, risks } = withholdRecords([Uint8Array.of(first, 65)], store);
    expect([...damaged, ...risks], `first byte ${first}`).not.toEqual([]);
  }
});

test('a replaced state gets placeholders, and its doubtful marks bring back no access', async () => {
  const { store } = await startKeeper();
  const copy = new StateCopy(store, 15);
  const token = keyIn(TOKENS, 1);
  const namespaceKey = systemKey(`${NAMESPACE_KEY_RECORDS}a`);
  const copied = (key: Uint8Array) => copy.put({ key, value, revision: rev(3) });
  const outdated = [copied(token), copy.markEnded(token)];
  commit(store, { writes: outdated });
  const doubtful = [...outdated, copied(namespaceKey), copy.markLost(value)].map(({ key }) => key);
  const { writes, damaged, risks } = withholdRecords(doubtful, store);
  commit(store, { writes });
  expect(damaged).toHaveLength(1);
  expect(risks).toEqual([
    expect.stringMatching(/replaced state.*3 times/),
    expect.stringContaining('may be lost in a replaced state'),
  ]);
  expect(hasPlaceholder(copy, token)).toBe(true);
  expect(hasPlaceholder(copy, namespaceKey)).toBe(true);
  expect(copy.wasEnded(token)).toBe(false);
  expect(copy.wasLost(value)).toBe(true);
});

test('a repeated restore brings back no credential that has a placeholder', async () => {
  const valid = [keyIn(TOKENS, 1), keyIn(CODES, 1)];
  const revoked = [keyIn(TOKENS, 2), keyIn(CODES, 2)];
  const { store, records, raft, apply, save, restore } = await startKeeper({
    survival: {
      keyOf: () => valid[0],
      survives: () => true,
      spendable: async () => [{ type: 'codes', ...CODES }],
      counters: async () => new Map(),
      continueCounters: async () => {},
    },
  });
  commit(store, { writes: [...valid, ...revoked].map((key) => ({ kind: 'put', key, value })) });
  const file = await save();
  commit(store, { writes: revoked.map((key) => ({ kind: 'delete', key })) });
  raft.commit = async (transaction) => {
    if (records.get(SPARED_RECORD) !== undefined) throw new Error('interrupted');
    return apply(transaction);
  };
  await expect(restore(file, { reviveTokens: false })).rejects.toThrow('interrupted');
  commit(store, { writes: withholdRecords(revoked, store).writes });
  raft.commit = async (transaction) => apply(transaction);
  await restore(file, { reviveTokens: false });
  expect([...valid, ...revoked].filter((key) => hasKey(store, key))).toEqual(valid);
});
