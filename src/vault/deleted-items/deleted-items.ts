/**
 * Deleted mounts, auth methods, namespaces and keys wait here until they are undeleted or purged. The design and the
 * reasons why it is safe are in docs/design/going-back.md.
 *
 * - An undelete and a purge each commit by changing the item's entry, so only one of them happens.
 * - The entry then has a phase and is due, so the next leader finishes what is left.
 */
import type { Uuid } from '../../barrier/index.ts';
import type { Clock, Random } from '../../lib/index.ts';
import type { Custodians } from '../consents/consents.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import { waitingTimeMs } from '../going-back/waiting-time.ts';
import {
  addDeletedItem,
  type DeletedItem,
  type Deletion,
  type DeletionKeeper,
  putItem,
} from '../records/deleted-item.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { RunningTime } from './running-time.ts';

interface DeletedItemsDeps {
  readonly backend: Pick<VaultBackend, 'store'>;
  readonly custodians?: Custodians | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

export class DeletedItems implements DeletionKeeper {
  readonly runningTime: RunningTime;
  readonly #deps: DeletedItemsDeps;

  constructor(deps: DeletedItemsDeps) {
    this.#deps = deps;
    this.runningTime = new RunningTime(deps.backend.store, deps.clock, deps.random);
  }

  get isDualControlOn(): boolean {
    return this.#deps.custodians?.isDualControlOn() === true;
  }

  waitingMs(storage: StorageView): number {
    return waitingTimeMs(storage, this.isDualControlOn);
  }

  add(
    storage: StorageTransaction,
    namespace: Uuid,
    deletion: Deletion,
    waitingMs = this.waitingMs(storage),
  ): void {
    const wait = this.runningTime.begin(storage, waitingMs);
    const deletedAtMs = wait.purgeAtMs - waitingMs;
    const { author } = storage;
    putItem(storage, namespace, { ...deletion, ...wait, deletedAtMs, author }, wait.purgeAtMs);
  }

  /** Like `add`, but the leader begins the wait afterwards. */
  addUncounted(storage: StorageTransaction, namespace: Uuid, deletion: Deletion): void {
    const times = { deletedAtMs: this.#deps.clock.wallMs(), waitingMs: this.waitingMs(storage) };
    addDeletedItem(storage, namespace, { ...deletion, ...times, author: storage.author });
  }

  /** Whether the item stays after its waiting time, until the custodians consent to its purge. */
  awaitsConsent(item: DeletedItem): boolean {
    return this.isDualControlOn && isTimedPurgeGuarded(item);
  }
}

export function isTimedPurgeGuarded(item: DeletedItem): boolean {
  return item.hasKeys && !(item.type === 'namespace' && item.isConsented);
}
