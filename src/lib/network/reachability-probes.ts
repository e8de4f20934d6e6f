import { connect, type LookupFunction, type Socket } from 'node:net';
import { type Clock, systemClock, type Timer } from '../time/clock.ts';
import { splitAddress } from './tcp-port.ts';

/** The pause between probes. It is short, because a probe costs only the few bytes of a new connection. */
const PAUSE_MS = 250;
/** Open probes per address. Older ones are abandoned. */
const UNANSWERED_MAX = 4;
/** Probes continue for this long after the last report of silence. */
const PROBE_FOR_MS = 10_000;

/** Called when a silent address responds again, with the monotonic time at which that probe was sent. */
export type OnBack = (probedAtMs: number) => void;

export interface ProbeOptions {
  readonly clock?: Clock;
  /** How host names are looked up; the system's way when absent. */
  readonly lookup?: LookupFunction;
}

/**
 * Detects quickly that a silent address (cut off, or without power) responds again. TCP by itself repeats a lost
 * connection request after 1 s, and then after 2, 4 and 8, so a plain connection attempt may succeed seconds after the
 * network has healed. A probe is a bare connection, closed as soon as it is established.
 */
export class ReachabilityProbes implements Disposable {
  readonly #clock: Clock;
  readonly #lookup: LookupFunction | undefined;
  readonly #rounds = new Map<string, Round>();

  constructor({ clock = systemClock, lookup }: ProbeOptions = {}) {
    this.#clock = clock;
    this.#lookup = lookup;
  }

  /**
   * Reports that an attempt to connect to `address` (`host:port`) timed out. `onBack` is called once when the address
   * responds after a silence. It is never called if the address responds at once, because then the problem is another,
   * such as a process that hangs. A repeated report with the same `onBack` registers it only once.
   */
  silent(address: string, onBack: OnBack): void {
    let round = this.#rounds.get(address);
    if (round === undefined) {
      round = new Round(this.#clock, this.#dialler(address), () => this.#rounds.delete(address));
      this.#rounds.set(address, round);
    }
    round.wanted(onBack);
  }

  [Symbol.dispose](): void {
    for (const round of this.#rounds.values()) round.end();
  }

  #dialler(address: string): () => Socket {
    const { host, port } = splitAddress(address);
    const lookup = this.#lookup === undefined ? {} : { lookup: this.#lookup };
    return () => connect({ host, port, ...lookup }).unref();
  }
}

/** The probes of one silent address. */
class Round {
  readonly #clock: Clock;
  readonly #dial: () => Socket;
  readonly #onEnd: () => void;
  readonly #listeners = new Set<OnBack>();
  readonly #unanswered = new Set<Socket>();
  #untilMs = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, dial: () => Socket, onEnd: () => void) {
    this.#clock = clock;
    this.#dial = dial;
    this.#onEnd = onEnd;
  }

  wanted(onBack: OnBack): void {
    this.#listeners.add(onBack);
    this.#untilMs = this.#clock.monotonicMs() + PROBE_FOR_MS;
    if (this.#timer === undefined) this.#probe();
  }

  end(): void {
    this.#timer?.cancel();
    for (const socket of this.#unanswered) socket.destroy();
    this.#unanswered.clear();
    this.#listeners.clear();
    this.#onEnd();
  }

  #probe(): void {
    const probedAtMs = this.#clock.monotonicMs();
    if (probedAtMs > this.#untilMs) {
      this.end();
      return;
    }
    const isFirst = this.#timer === undefined;
    const socket = this.#dial();
    this.#unanswered.add(socket);
    socket.once('connect', () => this.#answered(probedAtMs, isFirst));
    // A probe that is refused or cannot be routed counts as unanswered.
    socket.once('error', () => this.#unanswered.delete(socket));
    const [oldest] = this.#unanswered;
    if (this.#unanswered.size > UNANSWERED_MAX && oldest !== undefined) {
      this.#unanswered.delete(oldest);
      oldest.destroy();
    }
    this.#timer = this.#clock.after(PAUSE_MS, () => this.#probe());
  }

  #answered(probedAtMs: number, isFirst: boolean): void {
    const listeners = isFirst ? [] : [...this.#listeners];
    this.end();
    for (const onBack of listeners) onBack(probedAtMs);
  }
}
