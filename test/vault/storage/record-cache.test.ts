import { expect, it } from 'vitest';
import { lifeTimesKind, storeLifeTimes } from '../../../src/vault/mounts/life-times.ts';
import { MountTable } from '../../../src/vault/mounts/mount-table.ts';
import { rootNamespace } from '../../../src/vault/namespaces/namespace-registry.ts';
import { RecordCache } from '../../../src/vault/storage/record-cache.ts';
import { storageAccess } from '../../../src/vault/storage/storage-access.ts';
import { TransactionRunner } from '../../../src/vault/storage/transaction-runner.ts';
import { startVault } from '../../harness/vault.ts';

it("a cached mount gets the cluster's new lifetimes, even if their record was evicted before it", async () => {
  await using v = await startVault();
  using records = new RecordCache(v.store, v.barrier);
  const storage = storageAccess(v.store, records, () => undefined);
  const runner = new TransactionRunner(storage, (tx, signal) => v.backend.commit(tx, signal));
  const mounts = new MountTable(records);
  const maxTtlMs = () => mounts.find(rootNamespace, 'secret', 'kv').tuning?.maxTtlMs;
  await storeLifeTimes({ defaultMs: 1_000, maxMs: 9_000 }, storage, runner);
  records.clear();
  records.read(lifeTimesKind, '');
  expect(maxTtlMs()).toBe(9_000);
  records.shrink();
  await storeLifeTimes({ defaultMs: 1_000, maxMs: 2_000 }, storage, runner);
  expect(maxTtlMs()).toBe(2_000);
});
