/**
 * Makes a voter that an orchestrator stops wait until the others are a majority without it. The voters decide without a
 * coordinator: each reports `leaving` before it counts the others, so of two that leave together, at least one sees the
 * other. See docs/design/orchestrators.md.
 */
import { lookup } from 'node:dns/promises';
import { type Cancellation, deferred, goDuration } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { hostOf } from '../cluster/certificates/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import type { Member } from '../cluster/records/member.ts';
import {
  isCurrentVoter,
  isMajority,
  isResolvable,
  supportsMajority,
  wantedMembersFile,
} from './wanted-members.ts';

const LOOK_MS = 1_000;
/** Voters that are stopped together get their signals within this time, and then agree on their order. */
const FIRST_LOOK_MS = 2_000;
const REPORT_MS = 2_000;
const REMINDER_MS = 60_000;
/** How long a voter waits that supports no majority itself. An election ends well within this time. */
const UNNEEDED_WAIT_MS = 30_000;
/** The time in which a leader learns that fewer voters are wanted. A kubelet updates a file within 90 seconds. */
const NOTICE_MS = 120_000;
/** How long a voter waits if only a removal, or the return of a voter that has stopped, could help. */
const SHRINK_WAIT_MS = 180_000;

export const STOPPING = 'it stops as soon as the other voters are a majority without it';

export interface Voter {
  readonly name: string;
  /** Undefined if it is unreachable. */
  readonly report: NodeReport | undefined;
}

interface Obstacle {
  readonly because: string;
  /** The node stops anyway once it has met obstacles with this limit for that long. */
  readonly waitMsMax: number;
}

type Reports = (
  signal: Cancellation,
  timeoutMs: number,
) => Promise<ReadonlyMap<number, NodeReport | undefined>>;

export class StopTurn implements AsyncDisposable {
  readonly #parts: Needs<'members' | 'participation'>;
  readonly #reports: Reports;
  #job: BackgroundJob | undefined;
  #phase: NodeReport['details']['stopPhase'];
  #waiting: { readonly sinceMs: number; readonly waitMsMax: number } | undefined;
  #askedAtMs = 0;
  #hadVote = false;
  #logged = { because: '', atMs: 0 };

  constructor(parts: Needs<'members' | 'participation'>, reports: Reports) {
    this.#parts = parts;
    this.#reports = reports;
  }

  /** Undefined until the node is asked to stop. */
  get phase(): NodeReport['details']['stopPhase'] {
    return this.#phase;
  }

  /** Resolves when this node may stop, which is at once without an orchestrator. It never resolves after disposal. */
  async wait(): Promise<void> {
    if (wantedMembersFile() === undefined) return;
    this.#phase = 'waiting';
    this.#askedAtMs = this.#parts.clock.monotonicMs();
    const turn = deferred<void>();
    this.#job = new BackgroundJob(this.#parts, {
      name: 'stop-turn',
      everyMs: LOOK_MS,
      first: FIRST_LOOK_MS,
      run: async (signal) => {
        const obstacle = await this.#tryToLeave(signal);
        if (obstacle !== undefined && (await this.#waitsFor(obstacle))) return 'again';
        this.#phase = 'leaving';
        turn.resolve();
        return 'done';
      },
    });
    await turn.promise;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#job?.[Symbol.asyncDispose]();
  }

  /** Looks before it reports `leaving`, because that report keeps all others from leaving. */
  async #tryToLeave(signal: Cancellation): Promise<Obstacle | undefined> {
    const obstacle = await this.#look(signal);
    if (obstacle !== undefined) return obstacle;
    this.#phase = 'leaving';
    const late = await this.#look(signal);
    if (late !== undefined) this.#phase = 'waiting';
    return late;
  }

  async #look(signal: Cancellation): Promise<Obstacle | undefined> {
    const { identity, members, participation, clock } = this.#parts;
    if (participation.raft === undefined) return undefined;
    const reports = await this.#reports(signal, REPORT_MS);
    const { membership } = participation.raft.status();
    const voters = membership.voters.map((node) => ({
      name: members.get(node)?.name ?? `node ${node}`,
      report: reports.get(node),
    }));
    const hasVote = voters.some(({ name }) => name === identity.name);
    // A member that sees its own removal deletes its keys, and can join again later.
    if (this.#hadVote && !hasVote)
      return { because: 'the leader is removing this node', waitMsMax: UNNEEDED_WAIT_MS };
    this.#hadVote = hasVote;
    const obstacle = obstacleOf(identity.name, voters, clock.monotonicMs() - this.#askedAtMs);
    if (obstacle?.waitMsMax !== SHRINK_WAIT_MS) return obstacle;
    const others = members.all().filter(({ node }) => node !== identity.node);
    const isExpected = await isVoterExpected(others, membership.voters, reports);
    return isExpected ? { ...obstacle, waitMsMax: Number.POSITIVE_INFINITY } : obstacle;
  }

  async #waitsFor({ because, waitMsMax }: Obstacle): Promise<boolean> {
    const { clock, log } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (this.#waiting?.waitMsMax !== waitMsMax) this.#waiting = { sinceMs: nowMs, waitMsMax };
    const isLimited = Number.isFinite(waitMsMax);
    if (
      isLimited &&
      (nowMs - this.#waiting.sinceMs >= waitMsMax || (await this.#isUninstalled()))
    ) {
      log.warn({ because }, 'Stopping, although the other voters may lack a majority');
      return false;
    }
    if (because !== this.#logged.because || nowMs - this.#logged.atMs >= REMINDER_MS) {
      this.#logged = { because, atMs: nowMs };
      log.warn({ because, ...(isLimited && { atMost: goDuration(waitMsMax) }) }, 'Waiting to stop');
    }
    return true;
  }

  /** Whether this node's own name was deleted, so that no voter that returns could find it. */
  #isUninstalled(): Promise<boolean> {
    const { advertise, listen } = this.#parts.config.peer;
    return lookup(hostOf(advertise ?? listen)).then(
      () => false,
      (error: NodeJS.ErrnoException) => error.code === 'ENOTFOUND',
    );
  }
}

/** Why the node with this name should not stop now; undefined if it may. */
export function obstacleOf(
  own: string,
  voters: readonly Voter[],
  waitedMs: number,
): Obstacle | undefined {
  const self = voters.find(({ name }) => name === own);
  const others = voters.filter((voter) => voter !== self);
  if (self === undefined || others.length === 0) return undefined;
  const supporting = others.filter(({ report }) => supportsMajority(report));
  const waiting = supporting.filter(({ report }) => report?.details.stopPhase === 'waiting');
  const isNeeded = isCurrentVoter(self.report);
  const waitMsMax = !isNeeded
    ? UNNEEDED_WAIT_MS
    : voters.length === 2 || waiting.length === supporting.length
      ? SHRINK_WAIT_MS
      : Number.POSITIVE_INFINITY;
  if (isMajority(supporting, voters)) {
    // Updates and evictions stop one voter at a time. If these left now, the rest could not afford another loss.
    if (waiting.length > 0 && waiting.length < supporting.length && waitedMs < NOTICE_MS)
      return { because: 'several voters are stopping, so the leader may remove them', waitMsMax };
    // The lowest number goes first, because it is the one that returns if the set shrinks during an update.
    const first = waiting.find(({ name }) => name.localeCompare(own, 'en', { numeric: true }) < 0);
    return first && { because: `${first.name} stops first`, waitMsMax };
  }
  const missing = others.filter((voter) => !supporting.includes(voter)).map(describe);
  const left = `without this node, ${supporting.length} of ${voters.length} voters would work, which is no majority`;
  return { because: [left, ...missing].join('; '), waitMsMax };
}

/** Whether another voter is on its way: a learner that answers, or a missing voter whose pod exists. */
export async function isVoterExpected(
  others: readonly Pick<Member, 'node' | 'kind' | 'peerAddress'>[],
  voters: readonly number[],
  reports: ReadonlyMap<number, NodeReport | undefined>,
): Promise<boolean> {
  for (const { node, peerAddress } of others.filter(({ kind }) => kind === 'voter')) {
    const report = reports.get(node);
    const hasVote = voters.includes(node);
    if (hasVote && supportsMajority(report)) continue;
    if (!hasVote && report !== undefined) return true;
    if (await isResolvable(hostOf(peerAddress))) return true;
  }
  return false;
}

function describe({ name, report }: Voter): string {
  if (report === undefined) return `${name} is unreachable`;
  return `${name} ${report.details.stopPhase === 'leaving' ? 'is stopping' : 'is not up to date'}`;
}
