import { putEntity, readEntity } from '../../src/vault/identity/entities.ts';
import type { StorageTransaction } from '../../src/vault/index.ts';
import {
  decodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../src/vault/records/record-areas.ts';
import type { TokenRecord } from '../../src/vault/records/token-record.ts';
import { RecordCache } from '../../src/vault/storage/record-cache.ts';
import { storageAccess } from '../../src/vault/storage/storage-access.ts';
import { TransactionRunner } from '../../src/vault/storage/transaction-runner.ts';
import { putToken } from '../../src/vault/tokens/token-uses.ts';
import type { VaultFixture } from './vault.ts';

/** Changes stored records directly, for example into the form of earlier releases. */
export async function changeStored(
  { store, backend }: Pick<VaultFixture, 'store' | 'backend'>,
  change: (storage: StorageTransaction) => void | Promise<void>,
): Promise<void> {
  const records = new RecordCache(store, () => backend.barrier());
  const runner = new TransactionRunner(storageAccess(store, records), (transaction, signal) =>
    backend.commit(transaction, signal),
  );
  await runner.run(change, { signal: new AbortController().signal });
}

/** Removes a field from all tokens of the root namespace, as if earlier releases had stored them. */
export async function forgetInTokens(
  vault: Pick<VaultFixture, 'store' | 'backend'>,
  field: keyof TokenRecord,
): Promise<void> {
  const area = systemArea(ROOT_NAMESPACE, systemKind.token);
  await changeStored(vault, async (storage) => {
    const { names } = await storage.list(area, [], { limit: 1000 });
    for (const hash of names) {
      const stored = storage.get(area, [hash]);
      if (stored === undefined) continue;
      const { [field]: _, ...former } = decodeRecord<TokenRecord>(stored);
      putToken(storage, ROOT_NAMESPACE, hash, former as TokenRecord);
    }
  });
}

/** Makes an entity's aliases look as if a release had stored them that misread some names. */
export async function forgetExactAliases(
  vault: Pick<VaultFixture, 'store' | 'backend'>,
  entityId: string,
): Promise<void> {
  await changeStored(vault, (storage) => {
    const entity = readEntity(storage, ROOT_NAMESPACE, entityId);
    if (entity === undefined) throw new Error('There is no such entity');
    const aliases = entity.aliases.map(({ isExact: _isExact, ...alias }) => alias);
    putEntity(storage, ROOT_NAMESPACE, { ...entity, aliases }, entity);
  });
}
