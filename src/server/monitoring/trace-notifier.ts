import type { Clock, Timer } from '../../lib/index.ts';
import { TRACES_AT_ONCE } from '../cluster/peers/peer-request.ts';

/** Traces are collected for this long and sent together. The other node still has its parts then. */
const GATHER_MS = 200;

export type NotifyNode = (node: number, traceIds: Iterable<string>) => Promise<unknown>;

/** Notifies other nodes of the traces that this one stores, so that no parts are missing. Failures are ignored. */
export class TraceNotifier implements Disposable {
  notify: NotifyNode | undefined;
  readonly #clock: Clock;
  readonly #waiting = new Map<number, Set<string>>();
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(nodes: Iterable<number>, traceId: string): void {
    for (const node of nodes) {
      const ids = this.#waiting.get(node) ?? new Set();
      if (ids.size < TRACES_AT_ONCE) ids.add(traceId);
      this.#waiting.set(node, ids);
    }
    this.#timer ??= this.#clock.after(GATHER_MS, () => this.#notifyAll());
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
    this.#waiting.clear();
  }

  #notifyAll(): void {
    this.#timer = undefined;
    for (const [node, ids] of this.#waiting) this.notify?.(node, ids).catch(() => {});
    this.#waiting.clear();
  }
}
