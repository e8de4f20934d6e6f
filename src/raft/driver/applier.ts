import { invariant } from '../../lib/index.ts';
import { type Entry, type LogIndex, type Membership, membershipAfter } from '../core/index.ts';
import type { StateMachine } from './state-machine.ts';

/** Entries and bytes applied per event loop turn, so that heartbeats are not delayed. */
const SLICE_ENTRIES_MAX = 512;
const SLICE_BYTES_MAX = 1024 * 1024;

/** Passes committed entries to the state machine, in order and in slices. */
export class Applier {
  readonly #stateMachine: StateMachine;
  readonly #onApplied: (entry: Entry, result: unknown) => void;
  #queue: (readonly Entry[])[] = [];
  #applied: LogIndex;
  #membership: Membership;
  #paused = false;
  /** Applying is paused, because the state machine has to write to its disk first, or to read from it. */
  #waitsForDisk = false;
  /** Whether the slice at the head of the queue has been preloaded. */
  #isPreloaded = false;
  readonly #onCapacity: () => void;

  constructor(
    stateMachine: StateMachine,
    start: { readonly applied: LogIndex; readonly membership: Membership },
    onApplied: (entry: Entry, result: unknown) => void,
    onCapacity: () => void = () => undefined,
  ) {
    this.#stateMachine = stateMachine;
    this.#applied = start.applied;
    this.#membership = start.membership;
    this.#onApplied = onApplied;
    this.#onCapacity = onCapacity;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get membership(): Membership {
    return this.#membership;
  }

  enqueue(entries: readonly Entry[]): void {
    if (entries.length > 0) this.#queue.push(entries);
  }

  get hasWork(): boolean {
    return !this.#paused && !this.#waitsForDisk && this.#queue.length > 0;
  }

  /** Stops applying while a snapshot replaces the state. */
  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    const { index, membership } = this.#stateMachine.applied();
    if (index > this.#applied) {
      this.#applied = index;
      this.#membership = membership;
    }
    this.#paused = false;
  }

  /** Applies one slice. @returns the applied entries; the caller reports the last index to the core. */
  run(): readonly Entry[] {
    const slice = this.#takeSlice();
    const loading = this.#isPreloaded ? undefined : this.#stateMachine.preload?.(slice);
    this.#isPreloaded = loading !== undefined;
    if (loading !== undefined) {
      this.#queue.unshift(slice);
      this.#waitFor(loading);
      return [];
    }
    // A snapshot installed meanwhile may already contain the first of them.
    const fresh = slice.filter((entry) => entry.index > this.#applied);
    const first = fresh[0];
    const last = fresh.at(-1);
    if (first === undefined || last === undefined) return slice;
    invariant(first.index === this.#applied + 1, 'A gap before an entry to apply', {
      index: first.index,
      applied: this.#applied,
    });
    const after = membershipAfter(this.#membership, fresh);
    const results = this.#stateMachine.apply(fresh, after);
    invariant(results.length === fresh.length, 'The state machine gave no result for an entry', {
      entries: fresh.length,
      results: results.length,
    });
    this.#applied = last.index;
    this.#membership = after;
    fresh.forEach((entry, at) => this.#onApplied(entry, results[at]));
    // This limits the data that the state machine holds unwritten.
    this.#waitFor(this.#stateMachine.whenWritable?.());
    return slice;
  }

  #waitFor(disk: Promise<void> | undefined): void {
    if (disk === undefined) return;
    this.#waitsForDisk = true;
    const proceed = (): void => {
      this.#waitsForDisk = false;
      this.#onCapacity();
    };
    // The next `apply` fails as well, which stops the node.
    disk.then(proceed, proceed);
  }

  #takeSlice(): readonly Entry[] {
    if (this.#paused) return [];
    const head = this.#queue[0];
    if (head === undefined) return [];
    let bytes = 0;
    let count = 0;
    for (const entry of head) {
      bytes += entry.data.length;
      if (count > 0 && (bytes > SLICE_BYTES_MAX || count >= SLICE_ENTRIES_MAX)) break;
      count += 1;
    }
    if (count === head.length) {
      this.#queue.shift();
      return head;
    }
    this.#queue[0] = head.slice(count);
    return head.slice(0, count);
  }
}
