import { invariant } from '../../lib/index.ts';
import { entriesBytes } from './entry.ts';
import { touchesMembership } from './membership.ts';
import type { Entry, LogIndex } from './message.ts';

interface Handed {
  readonly last: LogIndex;
  readonly bytes: number;
}

/** Committed entries that the state machine is applying, limited in bytes. */
export class ApplyQueue {
  readonly #bytesMax: number;
  #handed: Handed[] = [];
  #bytes = 0;
  #changes: Entry[] = [];
  #applied: LogIndex;
  #applying: LogIndex;

  constructor(applied: LogIndex, bytesMax: number) {
    this.#applied = applied;
    this.#applying = applied;
    this.#bytesMax = bytesMax;
  }

  /** The state machine contains the effects of everything up to here. */
  get applied(): LogIndex {
    return this.#applied;
  }

  /** The last entry handed to the state machine. Invariant: `applied <= applying <= commit`. */
  get applying(): LogIndex {
    return this.#applying;
  }

  /** Bytes that may be handed out now; 0 while too many are unacknowledged. */
  get budget(): number {
    return Math.max(0, this.#bytesMax - this.#bytes);
  }

  hand(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    const bytes = entriesBytes(entries);
    this.#handed.push({ last: last.index, bytes });
    this.#bytes += bytes;
    for (const entry of entries) {
      invariant(entry.index === this.#applying + 1, 'An entry would be applied out of order', {
        index: entry.index,
        applying: this.#applying,
      });
      this.#applying = entry.index;
      if (touchesMembership(entry)) this.#changes.push(entry);
    }
  }

  /** Records that entries were applied. @returns the newly applied entries that may change the membership, in order. */
  appliedTo(index: LogIndex): readonly Entry[] {
    if (index <= this.#applied) return [];
    invariant(index <= this.#applying, 'Applied more than was handed out', {
      index,
      applying: this.#applying,
    });
    this.#applied = index;
    while (this.#handed[0] !== undefined && this.#handed[0].last <= index) {
      this.#bytes -= this.#handed.shift()?.bytes ?? 0;
    }
    const done = this.#changes.filter((change) => change.index <= index);
    this.#changes = this.#changes.slice(done.length);
    return done;
  }

  /** A snapshot contains its own membership, which includes any pending changes. */
  forgetChanges(): void {
    this.#changes = [];
  }

  /** A snapshot replaced everything up to `index`. */
  restored(index: LogIndex): void {
    this.#applied = Math.max(this.#applied, index) as LogIndex;
    this.#applying = Math.max(this.#applying, index) as LogIndex;
    this.#handed = [];
    this.#bytes = 0;
    this.#changes = [];
  }
}
