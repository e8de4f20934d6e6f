import { type Clock, hasCode, hex, StrongroomError, withTimeout } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { Revision, Store } from '../../../store/index.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { type IntegrityMetrics, integrityMetrics } from './integrity-metrics.ts';
import {
  DIGEST_FORMAT,
  DISPUTE_RECORD,
  INTEGRITY_PREFIX,
  parseDispute,
  parseScrub,
  parseVerdict,
  SCRUB_RECORD,
  VERDICT_RECORD,
  type Verdict,
} from './integrity-records.ts';
import { type PassLimits, passPauses } from './pass-pauses.ts';

/** How long to wait for a revision to be applied. A node that is further behind is asked again in the next round. */
const APPLIED_WAIT_MS = 2_000;

export interface IntegrityWatchOptions extends PassLimits {
  readonly store: Store;
  readonly records: SystemRecords;
  readonly node: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Takes the node out of service. It must neither serve nor vote until its state is rebuilt. */
  readonly outOfService: (because: StrongroomError) => void;
}

/** This node's digests at a revision, in hex; empty if it does not know them. */
export interface Digests {
  readonly history: string;
  readonly content: string;
}

/**
 * On every node: reports the digests of its state, reads all of its state when the log says so, and takes the node out
 * of service if the state is damaged or differs from the majority's.
 */
export class IntegrityWatch implements AsyncDisposable {
  readonly #options: IntegrityWatchOptions;
  readonly #metrics: IntegrityMetrics;
  readonly #stop = new AbortController();
  readonly #unsubscribe: () => void;
  readonly #seen = new Map<string, number>();
  /** The result of the last pass, and the majority's verdict on it if that came first. */
  #content: { readonly revision: number; readonly digest: string } | undefined;
  #verdict: Verdict | undefined;
  #reading: Promise<void> = Promise.resolve();
  #passes = 0;

  constructor(options: IntegrityWatchOptions) {
    this.#options = options;
    this.#metrics = integrityMetrics(options.metrics);
    // No pass has read this state yet, so its condition is unknown.
    this.#metrics.verifyOk.set(Number.NaN);
    this.#metrics.verifyTime.set(Number.NaN);
    // Earlier records are about a state that this process has not seen.
    for (const name of [VERDICT_RECORD, DISPUTE_RECORD, SCRUB_RECORD]) this.#isNew(name);
    this.#unsubscribe = options.records.onChange(INTEGRITY_PREFIX, () => this.#check());
  }

  /** Waits a little until `revision` is applied. `scrub` is the revision of the requested pass. */
  async digests(
    request: { readonly format: number; readonly revision: number; readonly scrub: number },
    signal: AbortSignal,
  ): Promise<Digests> {
    if (request.format !== DIGEST_FORMAT) return { history: '', content: '' };
    const { store } = this.#options;
    const revision = request.revision as Revision;
    await store.whenApplied(revision, withTimeout(signal, APPLIED_WAIT_MS)).catch(() => undefined);
    const history = store.digestAt(revision);
    if (history !== undefined) this.#metrics.comparedIndex.set(revision);
    return {
      history: history === undefined ? '' : hex(history),
      content: this.#content?.revision === request.scrub ? this.#content.digest : '',
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    this.#stop.abort();
    await this.#reading;
  }

  #check(): void {
    try {
      const scrub = this.#isNew(SCRUB_RECORD);
      if (scrub !== undefined) {
        parseScrub(scrub.value);
        this.#read(scrub.revision);
      }
      const verdict = this.#isNew(VERDICT_RECORD);
      if (verdict !== undefined) {
        const majority = parseVerdict(verdict.value);
        if (majority.format === DIGEST_FORMAT) this.#judged(majority);
      }
      const dispute = this.#isNew(DISPUTE_RECORD);
      if (dispute !== undefined) this.#disputed(dispute.value);
    } catch (error) {
      // A later version may write records that this one cannot read.
      this.#options.log.warn({ error: String(error) }, 'Ignored an integrity record');
    }
  }

  #isNew(name: string): { readonly value: Uint8Array; readonly revision: number } | undefined {
    const found = this.#options.records.get(name);
    if (found === undefined || this.#seen.get(name) === found.revision) return undefined;
    this.#seen.set(name, found.revision);
    return found;
  }

  #judged(verdict: Verdict): void {
    if (verdict.of === 'content') {
      this.#verdict = verdict;
      this.#compareContent();
      return;
    }
    const own = this.#options.store.digestAt(verdict.revision as Revision);
    if (own !== undefined && hex(own) !== verdict.digest) this.#differs(verdict);
  }

  #compareContent(): void {
    const [verdict, own] = [this.#verdict, this.#content];
    if (verdict === undefined || own?.revision !== verdict.revision) return;
    if (own.digest !== verdict.digest) this.#differs(verdict);
  }

  #differs({ of, revision }: Verdict): void {
    const { node, outOfService } = this.#options;
    outOfService(
      new StrongroomError(
        'store.diverged',
        `The state of node ${node} differs from that of most voters at revision ${revision}. It stops serving and voting until it has rebuilt its state`,
        { details: { node, revision, of } },
      ),
    );
  }

  /** Handles a dispute without a majority: each node checks its own state, and the one that cannot read it is wrong. */
  #disputed(value: Uint8Array): void {
    const dispute = parseDispute(value);
    const { node, log, store } = this.#options;
    if (dispute.digests[String(node)] === undefined) return;
    log.error(
      { revision: dispute.revision, nodes: Object.keys(dispute.digests).join(' ') },
      'The states of voters differ, and no majority shows which is wrong: this node checks its own',
    );
    this.#exclusively(async (signal) => {
      await store.verify(signal);
      log.error(
        { revision: dispute.revision },
        'The state of this node is intact, so that of another must be wrong',
      );
    });
  }

  #read(revision: number): void {
    const { store, clock, log } = this.#options;
    // The view is opened at once, while the log is being applied, because this revision cannot be read later.
    const { signal } = this.#stop;
    const startMs = clock.monotonicMs();
    const pause = passPauses({ clock, scans: store.scans }, this.#options, signal);
    const content = store.contentAt(revision as Revision, signal, pause);
    const pass = ++this.#passes;
    this.#exclusively(async () => {
      const { digest, records: found } = await content;
      // A later pass has begun, and only its result counts.
      if (pass !== this.#passes) return;
      this.#content = { revision, digest: hex(digest) };
      const durationMs = clock.monotonicMs() - startMs;
      this.#metrics.verifyDuration.set(durationMs / 1000);
      log.info({ revision, records: found, durationMs }, 'Read the whole state: it is intact');
      this.#compareContent();
    });
  }

  #exclusively(pass: (signal: AbortSignal) => Promise<void>): void {
    const { clock, outOfService, log } = this.#options;
    const run = async () => {
      try {
        await pass(this.#stop.signal);
        this.#metrics.verifyOk.set(1);
        this.#metrics.verifyTime.set(clock.wallMs() / 1000);
      } catch (error) {
        // A snapshot contains older records, about a state that was never on this node.
        if (this.#stop.signal.aborted || hasCode(error, 'store.compacted')) return;
        // A disk that refuses a read does not prove damage, but the node is not healthy either.
        if (hasCode(error, 'store.disk-failed')) return outOfService(error);
        if (!hasCode(error, 'store.corrupt')) {
          log.error({ error: String(error) }, 'Could not finish a check of the whole state');
          return;
        }
        this.#metrics.verifyOk.set(0);
        this.#metrics.verifyTime.set(clock.wallMs() / 1000);
        outOfService(error);
      }
    };
    this.#reading = Promise.all([this.#reading, run()]).then(() => undefined);
  }
}
