import type { Uuid } from '../../barrier/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { GoingBack } from '../going-back/going-back.ts';
import type { LeaseDeps } from '../leases/lease-deps.ts';
import type { NamespaceDeletion } from '../namespaces/namespace-deletion.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { SettingKind } from '../plugin/settings/setting-kinds.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import type { DeletedItems } from './deleted-items.ts';

export interface DeletedDeps {
  readonly deletedItems: DeletedItems;
  readonly backend: VaultBackend;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly engines: readonly Plugin[];
  readonly goingBack: () => GoingBack;
  readonly kinds: () => readonly SettingKind[];
  readonly leases: LeaseDeps;
  readonly deletion: NamespaceDeletion;
  readonly namespacesBelowMax: number | undefined;
  readonly recordsReturn: ((storage: StorageTransaction, namespace: Uuid) => void) | undefined;
}

/** The context of work that a request begins, and the leader finishes if the request fails. */
export type WorkContext = Omit<DutyContext, 'mount'>;
