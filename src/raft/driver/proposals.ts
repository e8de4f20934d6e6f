import {
  type Cancellation,
  type Clock,
  type Deferred,
  deferred,
  NumberMap,
  StrongroomError,
  unreachable,
} from '../../lib/index.ts';
import type { Entry, RaftCore, Term } from '../core/index.ts';
import type { QueuedProposals } from './batch-timing.ts';
import type { DriverMetrics } from './driver-metrics.ts';
import { cancelled, notLeader, outcomeUnknown, overloaded } from './failures.ts';
import type { Proposed } from './raft-node.ts';

interface Waiting {
  readonly data: Uint8Array;
  readonly outcome: Deferred<Proposed>;
  readonly signal: Cancellation | undefined;
  readonly startedMs: number;
  state: 'queued' | 'sent' | 'settled';
  onAbort: (() => void) | undefined;
}

interface Sent {
  readonly waiting: Waiting;
  readonly term: Term;
}

/** This node's proposals: queued for one turn of the loop, then in the log until applied. */
export class Proposals {
  readonly #clock: Clock;
  readonly #metrics: DriverMetrics;
  readonly #entryBytesMax: number;
  readonly #batchBytesMax: number;
  readonly #countMax: number;
  #queued: Waiting[] = [];
  #queuedBytes = 0;
  readonly #sent = new NumberMap<Sent>();
  /** The monotonic time at which the newest proposal was appended to the log. */
  #sentAtMs = 0;
  readonly #timeoutMs: number;
  /** Proposals up to this term fail at this monotonic time, unless the next leader's log shows their outcome. */
  #lost: { readonly term: Term; readonly untilMs: number } | undefined;

  constructor(options: {
    readonly clock: Clock;
    readonly metrics: DriverMetrics;
    readonly entryBytesMax: number;
    readonly batchBytesMax: number;
    readonly countMax: number;
    /** How long to wait for the next leader's log to show the outcome of pending proposals. */
    readonly timeoutMs: number;
  }) {
    this.#clock = options.clock;
    this.#metrics = options.metrics;
    this.#entryBytesMax = options.entryBytesMax;
    this.#batchBytesMax = options.batchBytesMax;
    this.#countMax = options.countMax;
    this.#timeoutMs = options.timeoutMs;
  }

  add(data: Uint8Array, signal: Cancellation | undefined): Promise<Proposed> {
    if (data.length > this.#entryBytesMax) {
      return Promise.reject(
        new StrongroomError(
          'raft.proposal-too-large',
          `Cannot propose ${data.length} bytes: one entry may have ${this.#entryBytesMax}; split it`,
        ),
      );
    }
    if (this.#queued.length + this.#sent.size >= this.#countMax)
      return Promise.reject(overloaded());
    if (signal?.aborted === true) return Promise.reject(cancelled('the proposal'));
    const waiting: Waiting = {
      data,
      outcome: deferred(),
      signal,
      startedMs: this.#clock.monotonicMs(),
      state: 'queued',
      onAbort: undefined,
    };
    if (signal !== undefined) {
      // Assigned directly, V8 would allocate it in the old generation, where it keeps the request alive.
      const onAbort = () => this.#abort(waiting);
      waiting.onAbort = onAbort;
      signal.addEventListener('abort', onAbort, { once: true });
    }
    this.#queued.push(waiting);
    this.#queuedBytes += data.length;
    return waiting.outcome.promise;
  }

  /** The proposals that `flush` would take. */
  get queued(): QueuedProposals {
    return { count: this.#queued.length, bytes: this.#queuedBytes };
  }

  /** How long the newest proposal in the log has waited for its result; undefined if none is waiting. */
  get awaitingResultsMs(): number | undefined {
    return this.#sent.size === 0 ? undefined : this.#clock.monotonicMs() - this.#sentAtMs;
  }

  /** Passes all queued proposals to the core, in batches of limited size. */
  flush(core: RaftCore): void {
    if (this.#queued.length === 0) return;
    const queued = this.#queued.filter((waiting) => waiting.state === 'queued');
    this.#queued = [];
    this.#queuedBytes = 0;
    let batch: Waiting[] = [];
    let bytes = 0;
    for (const waiting of queued) {
      if (batch.length > 0 && bytes + waiting.data.length > this.#batchBytesMax) {
        this.#propose(core, batch);
        batch = [];
        bytes = 0;
      }
      batch.push(waiting);
      bytes += waiting.data.length;
    }
    if (batch.length > 0) this.#propose(core, batch);
  }

  applied(entry: Entry, result: unknown): void {
    const sent = this.#sent.get(entry.index);
    if (sent === undefined) return;
    this.#sent.delete(entry.index);
    if (sent.term !== entry.term) {
      // An index has only one committed entry, so this proposal was not committed.
      this.#fail(sent.waiting, notLeader(undefined), 'refused');
      return;
    }
    const { waiting } = sent;
    if (waiting.state === 'settled') return;
    this.#settle(waiting);
    this.#metrics.proposals.add(1, { outcome: 'applied' });
    this.#metrics.commitSeconds.observe((this.#clock.monotonicMs() - waiting.startedMs) / 1000);
    waiting.outcome.resolve({ index: entry.index, term: entry.term, result });
  }

  /**
   * Handles the loss of leadership. The next leader may or may not commit the pending proposals, and this node finds
   * out when it applies the entries at their indexes. Most are committed if leadership was transferred.
   * @param isCutOff the outcome will not be known soon.
   */
  leadershipLost(term: Term, isCutOff: boolean): void {
    this.#lost = { term, untilMs: this.#clock.monotonicMs() + (isCutOff ? 0 : this.#timeoutMs) };
    this.tick();
  }

  /** Fails the proposals of a lost leadership once their deadline has passed. Call it regularly. */
  tick(): void {
    if (this.#lost === undefined || this.#clock.monotonicMs() < this.#lost.untilMs) return;
    const { term } = this.#lost;
    this.#lost = undefined;
    for (const [index, { waiting, term: sentIn }] of this.#sent.entries()) {
      if (sentIn > term) continue;
      this.#sent.delete(index);
      this.#fail(waiting, leadershipLost(), 'unknown');
    }
  }

  stop(error: () => StrongroomError): void {
    this.leadershipLost(Number.MAX_SAFE_INTEGER as Term, true);
    for (const waiting of this.#queued) this.#fail(waiting, error(), 'refused');
    this.#queued = [];
  }

  #propose(core: RaftCore, batch: readonly Waiting[]): void {
    const outcome = core.propose(batch.map((waiting) => waiting.data));
    switch (outcome.kind) {
      case 'accepted':
        this.#sentAtMs = this.#clock.monotonicMs();
        batch.forEach((waiting, at) => {
          waiting.state = 'sent';
          const index = outcome.first + at;
          const previous = this.#sent.get(index);
          // The old entry was removed from this log, but may be in that of the next leader.
          if (previous !== undefined) this.#fail(previous.waiting, leadershipLost(), 'unknown');
          this.#sent.set(index, { waiting, term: outcome.term });
        });
        return;
      case 'not-leader':
        for (const waiting of batch) this.#fail(waiting, notLeader(outcome.leader), 'refused');
        return;
      case 'overloaded':
        for (const waiting of batch) this.#fail(waiting, overloaded(), 'refused');
        return;
      case 'transferring':
        for (const waiting of batch) this.#fail(waiting, notLeader(undefined), 'refused');
        return;
      default:
        unreachable(outcome);
    }
  }

  #abort(waiting: Waiting): void {
    const error =
      waiting.state === 'queued' ? cancelled('the proposal') : outcomeUnknown('it was cancelled');
    this.#fail(waiting, error, 'cancelled');
  }

  #fail(waiting: Waiting, error: StrongroomError, outcome: string): void {
    if (waiting.state === 'settled') return;
    this.#settle(waiting);
    this.#metrics.proposals.add(1, { outcome });
    waiting.outcome.reject(error);
  }

  #settle(waiting: Waiting): void {
    waiting.state = 'settled';
    if (waiting.onAbort !== undefined)
      waiting.signal?.removeEventListener('abort', waiting.onAbort);
  }
}

function leadershipLost(): StrongroomError {
  return outcomeUnknown('leadership was lost meanwhile');
}
