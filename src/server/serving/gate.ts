import type { Barrier } from '../../barrier/index.ts';
import { keepKeysAhead, wipeKeysAhead } from '../../formats/key-pairs/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import { MANUAL_RECORD } from '../../seal/index.ts';
import { AuditKey } from '../audit/audit-key.ts';
import { RESTORED_RECORD, RESTORING_RECORD } from '../cluster/records/system-records.ts';
import { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { AWAITS_MIGRATION, isOf020, ORIGIN_RECORDS } from '../migration/data-of-0.2.0.ts';

/**
 * Decides whether a process may read the vault's state, and holds the keys for it. The main process and each worker
 * have one. It follows the process's own copy of the state, so it closes at the same revision in all of them.
 */
export class Gate implements Disposable {
  readonly keyring: KeyringKeeper;
  readonly auditKey = new AuditKey();
  readonly #stops: readonly (() => void)[];
  #isSealedByHand: boolean;
  #isRestoring: boolean;
  #isRestoreReading = false;
  #awaitsMigration: boolean;

  constructor(options: ConstructorParameters<typeof KeyringKeeper>[0]) {
    const { records } = options;
    const has = (name: string) => records.get(name) !== undefined;
    this.keyring = new KeyringKeeper(options);
    this.#isSealedByHand = has(MANUAL_RECORD);
    this.#isRestoring = has(RESTORING_RECORD);
    this.#awaitsMigration = isOf020(has);
    let restoredAt = records.get(RESTORED_RECORD)?.revision;
    this.#stops = [
      this.keyring.onBarrier((barrier) => this.auditKey.use(barrier)),
      this.keyring.onBarrier((barrier) =>
        barrier === undefined ? wipeKeysAhead() : keepKeysAhead(),
      ),
      records.onChange(MANUAL_RECORD, () => {
        this.#isSealedByHand = has(MANUAL_RECORD);
      }),
      ...ORIGIN_RECORDS.map((name) =>
        records.onChange(name, () => {
          const wasClosed = this.awaitsMigration;
          this.#awaitsMigration = isOf020(has);
          // Caches and jobs start again with a new barrier. The end of a restore brings one anyway.
          if (wasClosed !== this.awaitsMigration && !this.#isRestoring) this.keyring.renew();
        }),
      ),
      records.onChange(RESTORING_RECORD, (names) => {
        const before = { isRestoring: this.#isRestoring, restoredAt };
        this.#isRestoring = has(RESTORING_RECORD);
        restoredAt = records.get(RESTORED_RECORD)?.revision;
        // A process that is behind may never see the marker: it applies a whole restore at once, or installs a later state.
        const wasSkipped = names.includes(RESTORING_RECORD) || restoredAt !== before.restoredAt;
        if (!this.#isRestoring && (before.isRestoring || wasSkipped)) this.keyring.renew();
      }),
    ];
  }

  /** Whether this process is unsealed, but stays closed until the state is migrated. */
  get awaitsMigration(): boolean {
    return this.#awaitsMigration && this.keyring.barrier() !== undefined;
  }

  /** The barrier; undefined while sealed. @throws StrongroomError `cluster.restoring`; `seal.sealed` before the migration */
  barrier(): Barrier | undefined {
    // A worker may apply the order to seal before the main process has taken its key back.
    const barrier = this.#isSealedByHand ? undefined : this.keyring.barrier();
    // A sealed node says that first, because only an unsealed one can finish a restore that was cut short.
    if (barrier === undefined || this.#isRestoreReading) return barrier;
    if (this.#isRestoring) {
      throw new StrongroomError(
        'cluster.restoring',
        'Cannot serve: a snapshot is being restored, or a restore was interrupted and must be run again (docs/guides/problems/gone-or-wrong.md)',
      );
    }
    // The clients of all releases try another node after this code.
    if (this.#awaitsMigration)
      throw new StrongroomError('seal.sealed', `Cannot serve on this node: ${AWAITS_MIGRATION}`);
    return barrier;
  }

  /** Lets the restore itself read the state, which is closed to all others meanwhile. */
  duringRestore<T>(read: () => T): T {
    // The state is only visible during this synchronous call, so that no other code can use it.
    this.#isRestoreReading = true;
    try {
      return read();
    } finally {
      this.#isRestoreReading = false;
    }
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
    this.auditKey[Symbol.dispose]();
    this.keyring[Symbol.dispose]();
  }
}
