import { systemKey } from '../../barrier/index.ts';
import { type Cancellation, type Clock, sleep } from '../../lib/index.ts';
import type { Gauge, Metrics } from '../../lib/telemetry/index.ts';
import { type Census, isUnused, KEYRING_RECORD, rewrapSweeper } from '../../vault/index.ts';
import { passPauses } from '../cluster/integrity/pass-pauses.ts';
import type { ClusterParts } from '../cluster/needs.ts';
import { unchanged } from '../cluster/records/system-records.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';
import { sealedRecords } from './sealed-records.ts';

const RECORDS_PER_SECOND = 5_000;
const BYTES_PER_SECOND = 32 * 1024 * 1024;
/** Records that cannot be decrypted are tried again after this time, because they may have been replaced meanwhile. */
const DAMAGED_REST_MS = 600_000;
/** The longest wait for open views, so that a stalled download of a snapshot cannot preserve a leaked epoch. */
const VIEWS_WAIT_MS = 300_000;
const VIEWS_POLL_MS = 50;
const CHECK_LIMITS = { recordsPerSecondMax: 50_000, yieldsForMs: 0 };
const NOTHING: Census = new Map();

type Parts = Pick<ClusterParts, 'participation' | 'store' | 'log'> & {
  readonly clock: Clock;
  readonly metrics: Metrics;
};

/**
 * On the leader, after a rotation of the keyring: seals older records under the new epoch, and drops the old epochs.
 */
export class EpochSweep {
  readonly #parts: Parts;
  readonly #keyring: KeyringKeeper;
  readonly #records: Gauge;
  #restsUntilMs = 0;

  constructor(parts: Parts, keyring: KeyringKeeper) {
    this.#parts = parts;
    this.#keyring = keyring;
    // A restore may have repaired the records, or made them look damaged while it ran.
    keyring.onBarrier(() => {
      this.#restsUntilMs = 0;
    });
    this.#records = parts.metrics.gauge({
      name: 'strongroom_barrier_epoch_records',
      help: 'Records under each epoch of the keyring, as last counted by the leader',
      labels: ['epoch'],
    });
  }

  /** Runs a sweep if one is needed. Cheap if not. */
  async run(signal: Cancellation): Promise<void> {
    const { participation, store, clock } = this.#parts;
    if (!participation.isLeader()) {
      // The new leader reports these numbers now.
      if (this.#keyring.census.size > 0) this.#updateMetrics(NOTHING);
      return;
    }
    const barrier = this.#keyring.barrier();
    if (barrier === undefined || !this.#keyring.needsSweep()) return;
    if (clock.monotonicMs() < this.#restsUntilMs) return;
    const rested = this.#keyring.retiredEpochs();
    const found = await this.#sweeper(barrier).sweep(signal);
    const { census, epoch, isClean, damaged, rewrapped } = found;
    if (isClean) this.#keyring.foundClean(epoch);
    else if (damaged > 0 && rewrapped === 0) {
      this.#restsUntilMs = clock.monotonicMs() + DAMAGED_REST_MS;
    }
    const unused = rested.filter((one) => isUnused(census, one));
    if (unused.length === 0) return;
    // A record that only this node lacks would become unreadable on all others.
    await store.verify(signal, passPauses({ clock, scans: store.scans }, CHECK_LIMITS, signal));
    await this.#outliveViews(signal);
    await this.#keyring.dropEpochs(unused);
  }

  /**
   * A transaction that began before the rewrap still reads values of the old epoch. Without that key, it would take
   * them for damaged, and might delete them, because a rewrap causes no conflict.
   */
  async #outliveViews(signal: Cancellation): Promise<void> {
    const { store, clock } = this.#parts;
    const isAnyOpen = store.watchViews();
    const deadlineMs = clock.monotonicMs() + VIEWS_WAIT_MS;
    while (isAnyOpen() && clock.monotonicMs() < deadlineMs) {
      await sleep(clock, VIEWS_POLL_MS, signal);
      signal.throwIfAborted();
    }
  }

  #sweeper(barrier: NonNullable<ReturnType<KeyringKeeper['barrier']>>) {
    const { participation, store, clock, log, metrics } = this.#parts;
    return rewrapSweeper({
      view: () => store.view(),
      barrier,
      outsideRecords: sealedRecords.map(({ name, place }) => ({
        key: systemKey(name),
        location: place,
      })),
      // Another leader may have dropped the epoch under which this one seals.
      guards: () => [unchanged(store, KEYRING_RECORD)],
      commit: (transaction, limit) => participation.commit(transaction, limit),
      onCensus: (census) => this.#updateMetrics(census),
      clock,
      log,
      metrics,
      recordsPerSecondMax: RECORDS_PER_SECOND,
      bytesPerSecondMax: BYTES_PER_SECOND,
    });
  }

  #updateMetrics(census: Census): void {
    for (const epoch of this.#keyring.census.keys()) {
      if (!census.has(epoch)) this.#records.set(0, { epoch: String(epoch) });
    }
    for (const [epoch, { records }] of census) {
      this.#records.set(records, { epoch: String(epoch) });
    }
    this.#keyring.census = census;
  }
}
