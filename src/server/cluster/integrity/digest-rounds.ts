import type { Clock, Payload } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { Store } from '../../../store/index.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { type IntegrityMetrics, integrityMetrics } from './integrity-metrics.ts';
import {
  DIGEST_FORMAT,
  DISPUTE_RECORD,
  type Dispute,
  parseScrub,
  SCRUB_RECORD,
  VERDICT_RECORD,
  type Verdict,
} from './integrity-records.ts';
import type { Digests } from './integrity-watch.ts';
import { judge } from './judge.ts';

const WRITE_MS = 10_000;
/** A pass over the whole state may take this long. */
const PASS_MS = 60_000;

export interface DigestRoundsOptions {
  readonly store: Store;
  readonly records: SystemRecords;
  readonly isLeader: () => boolean;
  readonly voters: () => readonly number[];
  /** Requests the digests of one voter, which may be this node. @throws if it does not answer. */
  readonly query: (
    node: number,
    request: { readonly format: number; readonly revision: number; readonly scrub: number },
  ) => Promise<Digests>;
  /** Interval of the passes over the whole state; 0 disables them. */
  readonly verifyEveryMs: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * On the leader: compares the voters' states at one revision, over the streams that are open between nodes anyway. Only
 * results that other nodes need go through the log. Every node, read replicas included, compares its own state with the
 * verdict there.
 */
export class DigestRounds {
  readonly #options: DigestRoundsOptions;
  readonly #metrics: IntegrityMetrics;
  /** The last passes that all voters, and that a majority of them, have finished. */
  #settledScrub = 0;
  #readScrub: number | undefined;
  #isPassWanted = false;
  /** The last records that were written, so that they are not repeated in each round. */
  readonly #lastWritten = new Map<string, string>();

  constructor(options: DigestRoundsOptions) {
    this.#options = options;
    this.#metrics = integrityMetrics(options.metrics);
  }

  /** Compares once, and starts a pass over the whole state if one is due. */
  async round(): Promise<void> {
    const { isLeader, store, log } = this.#options;
    if (!isLeader()) {
      this.#metrics.unresolved.set(0);
      this.#readScrub = undefined;
      return;
    }
    const scrub = await this.#scrub();
    const { revision } = store;
    const voters = this.#options.voters();
    const responses = await Promise.all(
      voters.map(async (node) => {
        const request = { format: DIGEST_FORMAT, revision, scrub };
        const digests = await this.#options.query(node, request).catch((error: unknown) => {
          log.debug(
            { node, error: String(error) },
            'A voter did not report the digest of its state',
          );
        });
        return [node, digests] as const;
      }),
    );
    // A voter without a digest is behind, and may not have seen the last pass begin.
    this.#isPassWanted = responses.some(([, one]) => one?.wantsPass === true && one.history !== '');
    const of = (kind: Verdict['of']) =>
      new Map(
        responses.flatMap(([node, digests]) => {
          const digest = digests?.[kind] ?? '';
          return digest === '' ? [] : [[node, digest] as const];
        }),
      );
    const history = await this.#settle('history', revision, voters.length, of('history'));
    const content = of('content');
    const read = await this.#settle('content', scrub, voters.length, content);
    if (2 * content.size > voters.length) this.#readScrub = scrub;
    if (content.size === voters.length) this.#settledScrub = scrub;
    this.#metrics.unresolved.set(history === 'tie' || read === 'tie' ? 1 : 0);
  }

  async #settle(
    of: Verdict['of'],
    revision: number,
    voters: number,
    digests: ReadonlyMap<number, string>,
  ): Promise<'tie' | 'settled'> {
    const { log } = this.#options;
    const judgement = judge(voters, digests);
    switch (judgement.kind) {
      case 'agree':
        // Read replicas compare their own content with this verdict. Voters learn nothing new from it.
        if (of === 'content' && 2 * digests.size > voters && revision > this.#settledScrub) {
          const [digest = ''] = digests.values();
          await this.#publish(VERDICT_RECORD, { format: DIGEST_FORMAT, of, revision, digest });
        }
        return 'settled';
      case 'minority': {
        const { digest, wrong } = judgement;
        log.error({ of, revision, wrong: wrong.join(' ') }, 'Voters differ from the majority');
        await this.#publish(VERDICT_RECORD, { format: DIGEST_FORMAT, of, revision, digest });
        return 'settled';
      }
      case 'tie':
        log.error({ of, revision }, 'Voters differ, and no majority says which is wrong');
        await this.#publish(DISPUTE_RECORD, { of, revision, digests: Object.fromEntries(digests) });
        return 'tie';
    }
  }

  /** Starts a pass if one is due. @returns the revision of the pass that is not finished yet, or 0 */
  async #scrub(): Promise<number> {
    const { records, clock, verifyEveryMs } = this.#options;
    const before = records.get(SCRUB_RECORD);
    const startedAtMs = before === undefined ? 0 : parseScrub(before.value).startedAtMs;
    // A start in the future is from a wrong clock, and must not stop passes until then.
    const sinceMs = Math.abs(clock.wallMs() - startedAtMs);
    // A pass that this leader waits for gets more time, or none might ever end. For earlier passes, it cannot know
    // whether the nodes have restarted meanwhile.
    const wasRead = (this.#readScrub ?? before?.revision) === before?.revision;
    const dueMs = wasRead ? verifyEveryMs : verifyEveryMs + Math.max(verifyEveryMs, PASS_MS);
    if ((verifyEveryMs > 0 && sinceMs >= dueMs) || this.#isPassWanted) {
      await this.#write(SCRUB_RECORD, { startedAtMs: clock.wallMs() });
      this.#readScrub ??= 0;
    }
    const revision = records.get(SCRUB_RECORD)?.revision ?? 0;
    return revision === this.#settledScrub ? 0 : revision;
  }

  async #publish(name: string, finding: Verdict | Dispute): Promise<void> {
    // Each round of a dispute has another revision, so only the nodes in it are compared.
    const key = name === DISPUTE_RECORD ? `${name} ${finding.of}` : name;
    const words = name === DISPUTE_RECORD ? disputants(finding) : JSON.stringify(finding);
    if (this.#lastWritten.get(key) === words) return;
    await this.#write(name, finding);
    this.#lastWritten.set(key, words);
  }

  async #write(name: string, value: object): Promise<void> {
    const bytes = new TextEncoder().encode(JSON.stringify(value));
    const limit = AbortSignal.timeout(WRITE_MS);
    await this.#options.records.write(new Map([[name, bytes]]), new Map(), limit);
  }
}

function disputants(finding: Verdict | Dispute): string {
  return 'digests' in finding ? Object.keys(finding.digests).sort().join(' ') : '';
}

/** Parses digests. The leader's own answer has the same form as those of other nodes. */
export function digestsOf(response: Payload): Digests {
  const text = (value: unknown) =>
    typeof value === 'string' && /^[0-9a-f]{64}$/.test(value) ? value : '';
  return {
    history: text(response['history']),
    content: text(response['content']),
    wantsPass: response['wantsPass'] === true,
  };
}
