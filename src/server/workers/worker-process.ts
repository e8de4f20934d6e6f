import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import {
  type Cancellation,
  type Deferred,
  deferred,
  forkProgram,
  systemClock,
} from '../../lib/index.ts';
import { QuietWatch } from './load.ts';
import type { Address, FromWorker, RootKey, ScrubOrder, ToWorker } from './messages.ts';

/** Timeout for a worker's metrics. Prometheus usually waits ten seconds for all of them. */
const METRICS_MS_MAX = 1_000;
/** A worker that was silent for longer gets no further clients. */
const SILENT_ROUNDS_MAX = 3;
/** A worker is killed if it takes longer to drop its keys. */
const SEAL_MS_MAX = 3_000;
/** A worker is killed if it still runs this long after its requests had to end. */
const EXIT_MS_MAX = 1_000;

/** One worker, as the main process sees it. */
export class WorkerProcess {
  readonly #child: ChildProcess;
  /**
   * The clients that this worker serves. Their sockets stay open here, so that the gate counts them, and so that they are
   * closed if the worker is killed.
   */
  readonly #clients = new Map<number, Socket>();
  #latestId = 0;
  readonly #onGreeted: (from: Address) => void;
  #phase: 'starting' | 'serving' | 'ending' = 'starting';
  #hasKey = false;
  /** The orders to seal that the worker has not confirmed yet, oldest first. */
  readonly #sealings: Deferred<void>[] = [];
  #onScrubbed: (() => void) | undefined;
  #metrics: readonly object[] = [];
  #pendingMetrics: Deferred<void> | undefined;
  /** Number of consecutive checks in which the worker has sent nothing. */
  #silentRounds = 0;
  readonly quiet = new QuietWatch();
  /** Resolves with the exit status. */
  readonly ended: Promise<number | null>;

  constructor(deps: {
    readonly first: readonly ToWorker[];
    readonly onReady: () => void;
    readonly onGreeted: (from: Address) => void;
    readonly onLog: (line: string) => void;
  }) {
    this.#onGreeted = deps.onGreeted;
    this.#child = forkProgram('server/workers/worker-main', {
      serialization: 'advanced',
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    this.#child.on('message', (message: FromWorker) => {
      if (message.kind === 'ready') {
        if (this.#phase !== 'starting') return;
        this.#phase = 'serving';
        deps.onReady();
      } else if (message.kind === 'log') deps.onLog(message.line);
      else this.#hear(message);
    });
    this.ended = new Promise((resolve) => {
      const end = (status: number | null) => {
        this.#phase = 'ending';
        for (const sealing of this.#sealings.splice(0)) sealing.resolve();
        this.#hasKey = false;
        for (const client of this.#clients.values()) client.destroy();
        this.#pendingMetrics?.resolve();
        resolve(status);
      };
      this.#child.once('exit', end);
      // A process that could not be created never exits. After any other error, it does.
      this.#child.on('error', () => {
        if (this.#child.pid === undefined) end(null);
      });
    });
    for (const message of deps.first) this.send(message);
  }

  /** Whether the worker has the state and serves clients. */
  get isReady(): boolean {
    return this.#phase === 'serving' && this.#silentRounds < SILENT_ROUNDS_MAX;
  }

  /** Whether the worker is still copying the state. */
  get isStarting(): boolean {
    return this.#phase === 'starting';
  }

  get clients(): number {
    return this.#clients.size;
  }

  send(message: ToWorker): void {
    if (this.#child.connected) this.#child.send(message);
  }

  /** Sends the root key, unless the worker is still copying the state, for which it needs none. */
  unseal(root: RootKey): void {
    if (this.#phase !== 'serving') return;
    this.#hasKey = true;
    this.send({ kind: 'root', root });
  }

  /** Takes the root key back. Resolves when the worker has overwritten its keys, or has exited. */
  async seal(): Promise<void> {
    if (!this.#hasKey) return;
    this.#hasKey = false;
    const sealing = deferred<void>();
    this.#sealings.push(sealing);
    this.send({ kind: 'root', root: undefined });
    const late = systemClock.after(SEAL_MS_MAX, () => this.kill());
    await sealing.promise;
    late.cancel();
  }

  /** Has the worker scrub its copy. One that can't is ended. @returns false if it has exited instead. */
  async scrub(order: ScrubOrder, signal: Cancellation): Promise<boolean> {
    signal.throwIfAborted();
    const scrubbed = deferred<boolean>();
    this.#onScrubbed = () => scrubbed.resolve(true);
    const kill = () => this.kill();
    signal.addEventListener('abort', kill, { once: true });
    if (this.isStarting) kill();
    else this.send({ kind: 'scrub', ...order });
    const isScrubbed = await Promise.race([scrubbed.promise, this.ended.then(() => false)]);
    signal.removeEventListener('abort', kill);
    return isScrubbed;
  }

  /** Ends the worker after its requests have finished. */
  async stop(graceMs: number): Promise<void> {
    if (this.#phase === 'starting') this.kill();
    if (this.#phase === 'serving') this.send({ kind: 'stop', graceMs });
    this.#phase = 'ending';
    const late = systemClock.after(graceMs + EXIT_MS_MAX, () => this.kill());
    await this.ended;
    late.cancel();
  }

  /** @param client nothing was read from it yet. */
  serve(client: Socket, isPlain: boolean): void {
    const id = ++this.#latestId;
    this.#clients.set(id, client);
    client.once('close', () => {
      // The gate has closed the connection, or this worker has ended.
      if (this.#clients.delete(id)) this.send({ kind: 'cut', id });
    });
    const message: ToWorker = { kind: 'connection', id, isPlain };
    this.#child.send(message, client, { keepOpen: true });
  }

  /** Returns the worker's metrics, or the last known ones if it doesn't answer, because counters must not decrease. */
  async metrics(): Promise<readonly object[]> {
    if (this.#phase === 'serving' && this.#pendingMetrics === undefined) {
      const pending = deferred<void>();
      this.#pendingMetrics = pending;
      const late = systemClock.after(METRICS_MS_MAX, pending.resolve);
      void pending.promise.then(() => {
        late.cancel();
        this.#pendingMetrics = undefined;
      });
      this.send({ kind: 'metrics' });
    }
    await this.#pendingMetrics?.promise;
    return this.#metrics;
  }

  /**
   * Checks the worker once a second. Counts checks and not time, because the main process may have been stopped, too.
   * @returns the number of consecutive checks in which the worker has sent nothing.
   */
  check(): number {
    return this.#phase === 'serving' ? this.#silentRounds++ : 0;
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  #hear(message: Exclude<FromWorker, { readonly kind: 'ready' | 'log' }>): void {
    this.#silentRounds = 0;
    if (message.kind === 'alive') {
      if (message.loop !== undefined) this.quiet.note(message.loop);
      return;
    }
    if (message.kind === 'sealed') return this.#sealings.shift()?.resolve();
    if (message.kind === 'scrubbed') return this.#onScrubbed?.();
    if (message.kind === 'metrics') {
      this.#metrics = message.metrics;
      this.#pendingMetrics?.resolve();
      return;
    }
    if (message.kind === 'greeted') return this.#onGreeted(message.from);
    const client = this.#clients.get(message.id);
    this.#clients.delete(message.id);
    client?.destroy();
  }
}
