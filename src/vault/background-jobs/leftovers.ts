import { isInMount, kindOfKey } from '../../barrier/index.ts';
import { type Cancellation, hasCode } from '../../lib/index.ts';
import { runGuarded } from '../../lib/jobs/index.ts';
import type { ExpiredKey } from '../../store/index.ts';
import type { Leftover, Plugin } from '../plugin/plugin.ts';
import { areLeasesBounded } from '../rate-limits/stored-quotas.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { AT_ONCE_MS, dueRecords, timeOfDuty } from './due-records.ts';
import { Pace, patiently } from './duty-pacing.ts';
import type { Lane } from './lane.ts';
import type { DutyDeps } from './run-duty.ts';
import { HANDOVER_CODES, type Transact, transactAlone } from './transact.ts';

/** Records removed in one transaction. It is applied without a break, so more would delay requests. */
const REMOVED_AT_ONCE = 8;
const KEYS_PER_SCAN = 1_024;
/**
 * Removal lags by this long, because more recent expirations may not be on disk yet. It also keeps the traces of
 * removed records away from searches for records that expire now.
 */
const SETTLED_MS = 10_000;
/** If removal is later than this, a second search looks ahead for records that can't wait. */
const AHEAD_MS = SETTLED_MS + 5_000;
/** How often the search restarts, to find failed records and deadlines that were written late. */
const ROUND_MS = 10 * 60_000;
const FULL_LANE_MS = 250;

/** The kinds of records that may stay for a while after they expire. */
export class LeftoverKinds {
  /** The kinds by number. All of them are kinds of the vault's own records. */
  readonly #kinds = new Map<number, Leftover>();

  constructor(plugins: readonly Plugin[]) {
    for (const { kind, records = {} } of plugins)
      for (const { number, leftover } of Object.values(records))
        if (kind === 'system' && leftover !== undefined) this.#kinds.set(number, leftover);
  }

  of({ key, expiresAtMs }: ExpiredKey): Leftover | undefined {
    if (expiresAtMs <= AT_ONCE_MS || !isInMount(key, SYSTEM_MOUNT)) return undefined;
    return this.#kinds.get(kindOfKey(key) ?? -1);
  }
}

interface LeftoverDeps {
  readonly kinds: LeftoverKinds;
  /** Aborted when this node stops leading. */
  readonly lead: Cancellation;
  /** The pace for records that can't wait. */
  readonly prompt: Pace;
  readonly laneOf: (key: Uint8Array) => Promise<Lane | undefined>;
}

/**
 * Removes expired records that need no other cleanup, in the order in which they expired. One transaction removes
 * several. The busier the node is, the longer they wait. Records that can't wait are handed over to their lane.
 */
export class Leftovers {
  readonly #deps: DutyDeps;
  readonly #own: LeftoverDeps;
  readonly #backgroundPace: Pace;
  /** The current pace: the slow one, or the one for records that can't wait. */
  #pace: Pace;
  readonly #transact: Transact;
  /** Storage that bypasses the cache, so that records that are read once don't displace what requests use. */
  readonly #storage: StorageAccess;
  #found: readonly ExpiredKey[] = [];
  /** Everything up to this record has been removed or handed over. */
  #last: ExpiredKey | undefined;
  /** Where the search ahead continues. */
  #seen: ExpiredKey | undefined;
  #roundAtMs = 0;
  /** Where the jump of the clock that was in doubt at the last search has landed. */
  #jumpMs: number | undefined;
  /** Running jobs, by name. */
  readonly #running = new Map<string, Promise<void>>();
  #committing: Promise<unknown> = Promise.resolve();

  constructor(deps: DutyDeps, own: LeftoverDeps) {
    this.#deps = deps;
    this.#own = own;
    this.#backgroundPace = new Pace(deps.clock, patiently);
    this.#pace = this.#backgroundPace;
    this.#transact = transactAlone(deps.runner, own.lead);
    this.#storage = deps.storage.aside();
  }

  /** Starts the jobs that aren't running. Called regularly. */
  goOn(): void {
    using view = this.#deps.storage.view();
    // With lease quotas, records count until they are removed, so they can't wait.
    this.#pace = areLeasesBounded(view) ? this.#own.prompt : this.#backgroundPace;
    this.#begin('removal', () => this.#removeAll());
    if (this.#lateMs > AHEAD_MS) this.#begin('preview', () => this.#scanAhead());
  }

  /** Call this after the node has stopped leading. Resolves when no write is in progress. */
  async stopped(): Promise<void> {
    await this.#committing;
  }

  get #lateMs(): number {
    const [first] = this.#found;
    return first === undefined ? 0 : this.#deps.clock.wallMs() - first.expiresAtMs;
  }

  #begin(name: string, run: () => Promise<void>): void {
    if (this.#running.has(name)) return;
    const running = runGuarded(this.#deps, `expiry-${name}`, run, this.#own.lead);
    this.#running.set(
      name,
      running.then(() => void this.#running.delete(name)),
    );
  }

  async #removeAll(): Promise<void> {
    const { lead } = this.#own;
    for (;;) {
      if (this.#found.length === 0) await this.#find();
      this.#backgroundPace.isLate(this.#lateMs);
      await this.#pace.turn();
      const some = this.#found.slice(0, REMOVED_AT_ONCE);
      if (some.length === 0 || lead.aborted) return;
      const removing = this.#remove(some);
      this.#committing = removing.catch(() => undefined);
      const left = await removing;
      this.#found = this.#found.slice(some.length);
      for (const key of left) await this.#handOver(key);
    }
  }

  async #find(): Promise<void> {
    const { clock } = this.#deps;
    // After a jump of the clock, the search may have passed deadlines that were not due.
    const jumpMs = clock.jump?.()?.landedAtMs;
    if (jumpMs !== this.#jumpMs)
      [this.#jumpMs, this.#last, this.#seen] = [jumpMs, undefined, undefined];
    if (clock.monotonicMs() >= this.#roundAtMs) {
      this.#roundAtMs = clock.monotonicMs() + ROUND_MS;
      this.#last = undefined;
    }
    this.#found = await this.#scan(this.#last);
    this.#last = this.#found.at(-1) ?? this.#last;
  }

  #scan(after: ExpiredKey | undefined): Promise<readonly ExpiredKey[]> {
    const { backend, clock } = this.#deps;
    const onDisk = this.#pace === this.#backgroundPace;
    const untilMs = clock.wallMs() - (onDisk ? SETTLED_MS : 0);
    return dueRecords({ store: backend.store, clock }, untilMs, KEYS_PER_SCAN, {
      after,
      isMeant: (key) => this.#own.kinds.of(key) !== undefined,
      onDisk,
      goOn: () => this.#own.prompt.goOnSlowly(),
    });
  }

  /** Removes expired records in one transaction. @returns the records that must be ended one by one. */
  async #remove(some: readonly ExpiredKey[]): Promise<readonly ExpiredKey[]> {
    const { clock } = this.#deps;
    try {
      return await this.#transact(async (storage) => {
        const left: ExpiredKey[] = [];
        let tookMs = 0;
        for (const key of some) {
          await this.#own.prompt.goOn();
          const begunAtMs = clock.monotonicMs();
          if (!this.#removeOne(storage, key)) left.push(key);
          tookMs += clock.monotonicMs() - begunAtMs;
        }
        this.#pace.took(tookMs);
        return left;
      });
    } catch (error) {
      if (hasCode(error, ...HANDOVER_CODES)) throw error;
      // One of the records can't be read or written, so they are ended one by one, and it doesn't block the others.
      return some;
    }
  }

  #removeOne(storage: StorageTransaction, key: ExpiredKey): boolean {
    try {
      const { namespace, path } = this.#storage.locationOf(key.key);
      const nowMs = timeOfDuty(this.#deps.clock, key.expiresAtMs);
      return this.#own.kinds.of(key)?.remove(storage, namespace, path, nowMs) ?? true;
    } catch (error) {
      // The records of a deleted namespace are removed with it.
      if (hasCode(error, 'barrier.no-namespace-key')) return true;
      if (hasCode(error, 'barrier.tampered')) return false;
      throw error;
    }
  }

  /** Finds records whose end affects others, such as a token with leases, so that those end in time. */
  async #scanAhead(): Promise<void> {
    for (;;) {
      // Earlier records have been removed by now, and everything that had to end with them was found.
      if (isBefore(this.#seen, this.#found[0])) this.#seen = this.#found[0];
      const found = await this.#scan(this.#seen);
      if (found.length === 0) return;
      for (const key of found) {
        await this.#own.prompt.goOnSlowly();
        if (this.#own.lead.aborted) return;
        if (!this.#isAlone(key)) await this.#handOver(key);
        this.#seen = key;
      }
    }
  }

  #isAlone(key: ExpiredKey): boolean {
    try {
      const { namespace, path } = this.#storage.locationOf(key.key);
      using view = this.#storage.view();
      return this.#own.kinds.of(key)?.isAlone(view, namespace, path) ?? true;
    } catch (error) {
      // The error is ignored here, because the removal will find and handle it.
      if (hasCode(error, 'barrier.no-namespace-key', 'barrier.tampered')) return true;
      throw error;
    }
  }

  /** Hands a record over to its lane, and waits while the lane is full. */
  async #handOver(key: ExpiredKey): Promise<void> {
    const { clock } = this.#deps;
    const lane = await this.#own.laneOf(key.key);
    while (lane?.hasCapacity === false && !this.#own.lead.aborted)
      await new Promise<void>((resolve) => clock.after(FULL_LANE_MS, resolve));
    if (!this.#own.lead.aborted) lane?.offer(key, undefined);
  }
}

function isBefore(one: ExpiredKey | undefined, other: ExpiredKey | undefined): boolean {
  if (one === undefined || other === undefined) return one === undefined;
  if (one.expiresAtMs !== other.expiresAtMs) return one.expiresAtMs < other.expiresAtMs;
  return Buffer.compare(one.key, other.key) < 0;
}
