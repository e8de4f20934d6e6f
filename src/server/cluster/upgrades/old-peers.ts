/**
 * Shuts out the nodes whose release is too old.
 *
 * A greeting does not name the release, and a member's record names the one that it ran last. After all nodes were stopped
 * for an upgrade, every record is outdated, and none can be changed without a leader. So a member whose record names a
 * too old release is asked for its report, and exchanges no log with this node until it reports a newer one.
 *
 * To Raft, such a member is merely unreachable. Nothing is stored and no time is compared, so a lost disk, a replaced
 * leader, a wrong clock and a restore make no difference.
 */
import { z } from 'zod';
import {
  asAbortSignal,
  type Cancellation,
  type Clock,
  hasCode,
  isTooOld,
  StrongroomError,
  tooOldReason,
  withTimeout,
} from '../../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../../lib/jobs/index.ts';
import { PeerCalls } from '../peers/peer-exchange.ts';
import type { PeerLinks } from '../peers/peer-links.ts';
import type { Members } from '../records/members.ts';

const QUERY_EVERY_MS = 500;
const RESPONSE_MS = 3_000;
/** The only release that doesn't know the call. */
const FIRST_RELEASE = '0.1.0';

const reportSchema = z.object({ version: z.string() });

interface OldPeersDeps extends JobDeps {
  readonly node: number;
  readonly members: Pick<Members, 'all' | 'get' | 'onChange'>;
  /** They are closed with this object. */
  readonly links: Pick<PeerLinks, 'send' | typeof Symbol.asyncDispose>;
  readonly clock: Clock;
}

export class OldPeers implements AsyncDisposable {
  readonly #deps: OldPeersDeps;
  readonly #calls: PeerCalls;
  readonly #job: BackgroundJob;
  readonly #unsubscribe: () => void;
  /** The last reported version of each member whose record names a too old one. */
  readonly #reported = new Map<number, string>();

  constructor(deps: OldPeersDeps) {
    this.#deps = deps;
    this.#calls = new PeerCalls(deps.links);
    this.#job = new BackgroundJob(deps, {
      name: 'old-peers',
      everyMs: QUERY_EVERY_MS,
      run: async (signal) => ((await this.#queryAll(signal)).length > 0 ? 'again' : 'done'),
    });
    this.#unsubscribe = deps.members.onChange(() => this.#job.wake());
  }

  /** Whether this node may exchange the log with another one. A node without a record was admitted a moment ago. */
  isCleared(node: number): boolean {
    return !isTooOld(this.#reported.get(node) ?? this.#deps.members.get(node)?.version ?? '');
  }

  /** The error for all calls of a node that has reported a too old release. */
  refusalOf(node: number, action = 'serve another node'): StrongroomError | undefined {
    const version = this.#reported.get(node);
    if (version === undefined || !isTooOld(version)) return undefined;
    const reason = tooOldReason(`node ${node}`, version);
    return new StrongroomError('node.too-old', `Cannot ${action}: ${reason}`);
  }

  /**
   * Ends the first start after a too old release while another node still runs one, so that this node can go back. Later
   * starts go on, or one forgotten node could keep all others down.
   *
   * @throws StrongroomError `node.too-old`
   */
  async requireNoneRunning(signal: Cancellation): Promise<void> {
    const { node: self, members } = this.#deps;
    if (!isTooOld(members.get(self)?.version ?? '')) return;
    for (const node of await this.#queryAll(signal)) {
      const refusal = this.refusalOf(node, 'start, and nothing was changed');
      if (refusal !== undefined) throw refusal;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#unsubscribe();
    await this.#job[Symbol.asyncDispose]();
    await this.#deps.links[Symbol.asyncDispose]();
  }

  /** @returns the members that were asked. */
  async #queryAll(signal: Cancellation): Promise<readonly number[]> {
    const { node: self, members } = this.#deps;
    const nodes = members
      .all()
      .filter(({ node, version }) => node !== self && isTooOld(version))
      .map(({ node }) => node);
    for (const node of this.#reported.keys())
      if (!nodes.includes(node)) this.#reported.delete(node);
    await Promise.all(nodes.map((node) => this.#query(node, signal)));
    return nodes;
  }

  async #query(node: number, signal: Cancellation): Promise<void> {
    using limit = withTimeout(signal, RESPONSE_MS);
    const version = await this.#calls.request(node, { kind: 'report' }, asAbortSignal(limit)).then(
      (report) => reportSchema.parse(report).version,
      (error: unknown) => (lacksTheCall(error) ? FIRST_RELEASE : undefined),
    );
    // A refused node may return upgraded at another address, which it must be able to announce.
    if (version === undefined && !this.isCleared(node)) this.#reported.delete(node);
    if (version === undefined || version === this.#reported.get(node)) return;
    this.#reported.set(node, version);
    const refusal = this.refusalOf(node);
    if (refusal !== undefined) this.#deps.log.error({ code: refusal.code }, refusal.message);
  }
}

function lacksTheCall(error: unknown): boolean {
  return error instanceof Error && hasCode(error.cause, 'request.unknown-operation');
}
