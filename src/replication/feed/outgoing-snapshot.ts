import { type Clock, hex, SystemRandom, type Timer } from '../../lib/index.ts';
import type { LogHold, LogIndex, SnapshotMeta } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import type { FollowResponseMessage } from '../peer-channel.ts';
import type { EntrySource } from './entry-source.ts';
import { CAUGHT_UP_MS } from './feed-messages.ts';

type Snapshot = Awaited<ReturnType<Store['openSnapshot']>>;

/** How long a replica may make no progress. An open snapshot keeps the disk from freeing what was overwritten. */
const RETAIN_MS = 10 * 60_000;
/** A broken connection loses at most one piece: a quarter of a second at 1 Mbit/s. */
const PIECE_BYTES = 32 * 1024;
const ID_BYTES = 16;

/** A snapshot for one replica, and the log after it. Both outlive the connection, until the replica has caught up. */
export class OutgoingSnapshot {
  /** Random, because two snapshots of the same index need not have the same bytes. */
  readonly id = hex(new SystemRandom().bytes(ID_BYTES));
  readonly meta: SnapshotMeta;
  readonly #hold: LogHold | undefined;
  readonly #clock: Clock;
  readonly #onReleased: () => void;
  #snapshot: Snapshot | undefined;
  #timer: Timer;
  /** How far the replica has got: the last byte sent, the last one resumed at, and the last entry applied. */
  readonly #reached = { sent: 0, resumed: 0, applied: 0 };
  #isReleased = false;

  constructor(
    snapshot: Snapshot,
    { source, clock }: { readonly source: EntrySource; readonly clock: Clock },
    onReleased: () => void,
  ) {
    this.meta = snapshot.meta;
    this.#snapshot = snapshot;
    this.#hold = source.holdLog?.(snapshot.meta.index);
    this.#clock = clock;
    this.#onReleased = onReleased;
    this.#timer = clock.after(RETAIN_MS, () => this.release());
  }

  /** The snapshot from byte `offset` on. The part before it is read again, because the final hash covers it. */
  async *pieces(offset: number): AsyncGenerator<FollowResponseMessage> {
    this.#reach('resumed', offset);
    let position = 0;
    for await (const chunk of this.#snapshot?.chunks() ?? []) {
      for (let at = Math.max(0, offset - position); at < chunk.length; at += PIECE_BYTES) {
        const end = at + PIECE_BYTES;
        yield { snapshotChunk: chunk.subarray(at, end), chunkContinues: end < chunk.length };
      }
      position += chunk.length;
      this.#reach('sent', position);
      if (this.#snapshot === undefined) return;
    }
  }

  /** Releases what the replica no longer needs. */
  reported(applied: number, ageMs: number): void {
    if (applied < this.meta.index) return;
    this.#reach('applied', applied);
    this.#closeSnapshot();
    if (ageMs <= CAUGHT_UP_MS) this.release();
    else if (this.#hold !== undefined) this.#hold.after = applied as LogIndex;
  }

  release(): void {
    this.#isReleased = true;
    this.#timer.cancel();
    this.#closeSnapshot();
    this.#hold?.release();
    this.#onReleased();
  }

  /** Only progress extends the time, because a replica whose disk hangs still reports. */
  #reach(kind: 'sent' | 'resumed' | 'applied', position: number): void {
    if (this.#isReleased || position <= this.#reached[kind]) return;
    this.#reached[kind] = position;
    this.#timer.cancel();
    this.#timer = this.#clock.after(RETAIN_MS, () => this.release());
  }

  #closeSnapshot(): void {
    void this.#snapshot?.[Symbol.asyncDispose]();
    this.#snapshot = undefined;
  }
}
