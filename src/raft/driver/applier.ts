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
  /** Applying is paused, because the state machine has too much to write to its disk already. */
  #waitsForCapacity = false;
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
    return !this.#paused && !this.#waitsForCapacity && this.#queue.length > 0;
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
    this.#waitForCapacity();
    return slice;
  }

  /** Waits until the state machine has written enough to its disk, which limits the data that it holds unwritten. */
  #waitForCapacity(): void {
    const writable = this.#stateMachine.whenWritable?.();
    if (writable === undefined) return;
    this.#waitsForCapacity = true;
    const proceed = (): void => {
      this.#waitsForCapacity = false;
      this.#onCapacity();
    };
    // The next `apply` fails as well, which stops the node.
    writable.then(proceed, proceed);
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
