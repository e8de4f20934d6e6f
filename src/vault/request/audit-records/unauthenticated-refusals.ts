import { addressGroupOfPeer, type Clock } from '../../../lib/index.ts';
import {
  BackgroundJob,
  type JobDeps,
  type NextRound,
  runGuarded,
} from '../../../lib/jobs/index.ts';
import type { Counter } from '../../../lib/telemetry/index.ts';
import type { AuditRecord } from '../../contract/audit-sink.ts';

/** Token buckets for refusals that get their own records: the refill rate, and below it the burst size. */
const PER_SECOND = { node: 50, address: 5 } as const;
const SAVED_MAX = { node: 1_000, address: 100 } as const;
/** How often the counted refusals are recorded. */
const SUMMARY_EVERY_MS = 10_000;
const JOB = 'refusal-records';
/** The most addresses that are counted separately, and the most that a summary record names. */
const ADDRESSES_MAX = 10_000;
const LISTED_SOURCES_MAX = 20;

interface Allowance {
  left: number;
  atMs: number;
  /** Refusals since the last record. */
  counted: number;
}

/**
 * Prevents unauthenticated clients from filling the audit log's disk. Their refused requests are recorded one by one up
 * to a rate. Above it, a summary record says how many there were, and from which addresses.
 */
export class UnauthenticatedRefusals {
  readonly #append: (record: AuditRecord) => Promise<void>;
  readonly #clock: Clock;
  readonly #deps: JobDeps;
  readonly #job: BackgroundJob;
  readonly #metric: Counter;
  readonly #node: Allowance;
  readonly #addresses = new Map<string, Allowance>();
  #sinceMs = 0;

  constructor(
    append: (record: AuditRecord) => Promise<void>,
    deps: JobDeps & { readonly clock: Clock },
  ) {
    this.#append = append;
    this.#clock = deps.clock;
    this.#deps = deps;
    this.#metric = deps.metrics.counter({
      name: 'strongroom_audit_counted_refusals_total',
      help: 'Refused requests of unauthenticated clients that have no audit record of their own, because there were too many.',
    });
    this.#node = { left: SAVED_MAX.node, atMs: this.#clock.monotonicMs(), counted: 0 };
    this.#job = new BackgroundJob(deps, {
      name: JOB,
      everyMs: SUMMARY_EVERY_MS,
      first: 'done',
      run: () => this.#record(),
    });
  }

  /**
   * Admits the refusal of an unauthenticated client to the audit log.
   * @returns whether this refusal gets its own records. If not, it was counted for the summary.
   */
  admit(remoteAddress: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    const address = this.#addressOf(remoteAddress, nowMs);
    refill(this.#node, nowMs, 'node');
    refill(address, nowMs, 'address');
    if (this.#node.left >= 1 && address.left >= 1) {
      this.#node.left--;
      address.left--;
      return true;
    }
    this.#metric.add();
    if (this.#node.counted++ === 0) this.#sinceMs = this.#clock.wallMs();
    address.counted++;
    if (this.#job.isIdle) this.#job.wake(SUMMARY_EVERY_MS);
    return false;
  }

  /** Writes the last record. */
  async close(): Promise<void> {
    await this.#job[Symbol.asyncDispose]();
    await runGuarded(this.#deps, JOB, () => this.#record());
  }

  /** Writes one record of all refusals since the last one. If that fails, the next record includes them. */
  async #record(): Promise<NextRound> {
    const { counted } = this.#node;
    if (counted === 0) return 'done';
    const from = [...this.#addresses]
      .map(([name, address]) => ({ name, address, refused: address.counted }))
      .filter(({ refused }) => refused > 0)
      .sort((a, b) => b.refused - a.refused);
    const members = JSON.stringify({
      time: new Date(this.#clock.wallMs()).toISOString(),
      since: new Date(this.#sinceMs).toISOString(),
      refused: counted,
      addresses: from.length,
      from: Object.fromEntries(
        from.slice(0, LISTED_SOURCES_MAX).map(({ name, refused }) => [name, refused]),
      ),
    });
    await this.#append({ type: 'refusals', members: [members.slice(1, -1)] });
    this.#node.counted -= counted;
    for (const { address, refused } of from) address.counted -= refused;
    return this.#node.counted > 0 ? 'again' : 'done';
  }

  #addressOf(remoteAddress: string, nowMs: number): Allowance {
    const name = addressGroupOfPeer(remoteAddress);
    let address = this.#addresses.get(name);
    if (address === undefined) {
      // A client with more addresses than this is still limited by the rate of the node.
      if (this.#addresses.size >= ADDRESSES_MAX) this.#addresses.clear();
      address = { left: SAVED_MAX.address, atMs: nowMs, counted: 0 };
      this.#addresses.set(name, address);
    }
    return address;
  }
}

function refill(allowance: Allowance, nowMs: number, of: keyof typeof PER_SECOND): void {
  const earned = ((nowMs - allowance.atMs) / 1000) * PER_SECOND[of];
  allowance.left = Math.min(SAVED_MAX[of], allowance.left + earned);
  allowance.atMs = nowMs;
}
