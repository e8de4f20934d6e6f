import { hex, StrongroomError, withTimeout } from '../../../lib/index.ts';
import type { Revision } from '../../../store/index.ts';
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
import { OwnChecks, type OwnChecksOptions } from './own-checks.ts';

/** How long to wait for a revision to be applied. A node that is further behind is asked again in the next round. */
const APPLIED_WAIT_MS = 2_000;

export interface IntegrityWatchOptions extends OwnChecksOptions {
  readonly records: SystemRecords;
  readonly node: number;
}

/** This node's digests at a revision, in hex; empty if it does not know them. */
export interface Digests {
  readonly history: string;
  readonly content: string;
  /** Whether the node's sums were adopted from an earlier release's state, and it has begun no pass since its start. */
  readonly wantsPass?: boolean;
}

/**
 * On every node: reports the digests of its state, reads all of its state when the log says so, and takes the node out
 * of service if the state is damaged or differs from the majority's.
 */
export class IntegrityWatch implements AsyncDisposable {
  readonly checks: OwnChecks;
  readonly #options: IntegrityWatchOptions;
  readonly #metrics: IntegrityMetrics;
  readonly #stop = new AbortController();
  readonly #unsubscribe: () => void;
  readonly #seen = new Map<string, number>();
  /** The result of the last pass, and the majority's verdict on it if that came first. */
  #content: { readonly revision: number; readonly digest: string } | undefined;
  #verdict: Verdict | undefined;
  #reading: Promise<unknown> = Promise.resolve();
  #passes = 0;

  constructor(options: IntegrityWatchOptions) {
    this.#options = options;
    this.#metrics = integrityMetrics(options.metrics);
    this.checks = new OwnChecks(options);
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
      wantsPass: store.adoptsSums && this.#passes === 0,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    this.#stop.abort();
    await Promise.all([this.#reading, this.checks[Symbol.asyncDispose]()]);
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
    if (own.digest === verdict.digest) this.#options.store.trustSums();
    else this.#differs(verdict);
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

  /** Handles a dispute without a majority: each node checks its own state. */
  #disputed(value: Uint8Array): void {
    const dispute = parseDispute(value);
    const { node, log } = this.#options;
    if (dispute.digests[String(node)] === undefined) return;
    log.error(
      { revision: dispute.revision, nodes: Object.keys(dispute.digests).join(' ') },
      'The states of voters differ, and no majority shows which is wrong: this node checks its own',
    );
    this.checks.request();
  }

  #read(revision: number): void {
    const { signal } = this.#stop;
    const number = ++this.#passes;
    const pass = this.checks.pass(async (pause) => {
      // The view is opened at once, while the log is being applied, because this revision cannot be read later.
      const content = await this.#options.store.contentAt(revision as Revision, signal, pause);
      // Only the result of the latest pass counts.
      if (number === this.#passes) {
        this.#content = { revision, digest: hex(content.digest) };
        this.#compareContent();
      }
      return content;
    }, signal);
    this.#reading = this.#reading.then(() => pass);
  }
}
