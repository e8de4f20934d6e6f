import type { Socket } from 'node:net';
import type { Random } from '../../../src/lib/index.ts';
import type { Traffic } from '../instruments.ts';
import type { LinkState } from './link-state.ts';
import { arrival, corrupted } from './lossy-link.ts';

const HELD_BYTES_MAX = 64 * 1024 * 1024;
const PIECES_PER_SECOND = 20;
const PIECE_BYTES_MIN = 1_448;

/** One direction of one connection. Bytes are forwarded later, but always in order. */
export class Lane {
  readonly #to: Socket;
  readonly #state: () => LinkState;
  readonly #abort: () => void;
  readonly #random: Random;
  readonly #traffic: Traffic;
  readonly #queue: { readonly chunk: Buffer | 'end'; readonly dueAt: number }[] = [];
  #heldBytes = 0;
  #lastDueAt = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param abort closes the connection, because later bytes could no longer be delivered in order. */
  constructor(
    from: Socket,
    to: Socket,
    state: () => LinkState,
    abort: () => void,
    { random, traffic }: { readonly random: Random; readonly traffic: Traffic },
  ) {
    this.#traffic = traffic;
    this.#to = to;
    this.#state = state;
    this.#abort = abort;
    this.#random = random;
    from.on('data', (chunk) => this.#takeInPieces(chunk));
    from.on('end', () => this.#take('end'));
  }

  /**
   * Must be called after the link's state has changed. Bytes that were held back may be sent now, and bytes in transit
   * keep their arrival time.
   */
  wake(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#state().kind === 'stall') return;
    const now = performance.now();
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      if (next.dueAt > now) {
        this.#timer = setTimeout(() => this.wake(), Math.ceil(next.dueAt - now));
        this.#timer.unref();
        return;
      }
      this.#queue.shift();
      this.#heldBytes -= next.chunk === 'end' ? 0 : next.chunk.length;
      pass(this.#to, next.chunk);
    }
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#queue.length = 0;
  }

  /** A slow link delivers steadily. Whole chunks would each arrive at once, and a break would lose all of one. */
  #takeInPieces(chunk: Buffer): void {
    const state = this.#state();
    const rate = state.kind === 'shaped' ? state.bytesPerSecond : Number.POSITIVE_INFINITY;
    const bytes = Math.max(PIECE_BYTES_MIN, Math.ceil(rate / PIECES_PER_SECOND));
    for (let at = 0; at < chunk.length && !this.#to.destroyed; at += bytes)
      this.#take(chunk.subarray(at, at + bytes));
  }

  #take(chunk: Buffer | 'end'): void {
    const state = this.#state();
    const bytes = chunk === 'end' ? 0 : chunk.length;
    if (state.kind !== 'stall') {
      this.#traffic.packets += 1;
      this.#traffic.bytes += bytes;
    }
    if (state.kind === 'pass' && this.#queue.length === 0) {
      pass(this.#to, chunk);
      return;
    }
    this.#heldBytes += bytes;
    // A peer that keeps writing into a dead link would otherwise fill this process's memory.
    if (this.#heldBytes > HELD_BYTES_MAX) {
      this.#abort();
      return;
    }
    const now = performance.now();
    const arrives =
      state.kind === 'shaped'
        ? arrival(state, now, this.#lastDueAt, bytes, this.#random, this.#traffic)
        : now;
    if (arrives === undefined) {
      this.#abort();
      return;
    }
    this.#lastDueAt = Math.max(arrives, this.#lastDueAt);
    const sent =
      state.kind === 'shaped' && chunk !== 'end'
        ? corrupted(chunk, state.corruptRatio, this.#random)
        : chunk;
    if (sent !== chunk) this.#traffic.corrupted += 1;
    this.#queue.push({ chunk: sent, dueAt: this.#lastDueAt });
    if (this.#timer === undefined) this.wake();
  }
}

function pass(to: Socket, chunk: Buffer | 'end'): void {
  if (to.destroyed || !to.writable) return;
  if (chunk === 'end') to.end();
  else to.write(chunk);
}
