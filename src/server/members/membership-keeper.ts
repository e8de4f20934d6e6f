import { type Clock, hasCode } from '../../lib/index.ts';
import { BackgroundJob, type JobDeps, type NextRound } from '../../lib/jobs/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { MembershipChange, NodeId, RaftNode, RaftStatus } from '../../raft/index.ts';
import type { Member } from '../cluster/records/member.ts';
import { encodeMember } from '../cluster/records/members.ts';

const PASS_MS = 200;
/** Pause while every member has its intended role. A change of the records or of the leader ends it early. */
const REST_MS = 2_000;

/**
 * On the leader: changes the Raft configuration step by step until it matches the member records. The records hold the
 * intended state, so the next leader continues a change that a fail-over interrupts.
 */
export class MembershipKeeper implements Disposable {
  readonly #raft: RaftNode;
  readonly #members: () => readonly Member[];
  readonly #log: Logger;
  readonly #unsubscribe: () => void;
  readonly #job: BackgroundJob;
  /** The commit index at the previous pass. A learner that has it now has caught up within one pass (thesis 4.2.1). */
  #commitBefore = Number.MAX_SAFE_INTEGER;

  constructor(
    options: JobDeps & {
      readonly raft: RaftNode;
      readonly members: () => readonly Member[];
      readonly clock: Clock;
    },
  ) {
    this.#raft = options.raft;
    this.#members = options.members;
    this.#log = options.log;
    this.#job = new BackgroundJob(options, {
      name: 'membership',
      everyMs: PASS_MS,
      run: () => this.#pass(),
    });
    this.#unsubscribe = options.raft.onStatusChange(() => this.#job.wake());
  }

  /** Starts a pass soon. Call it when member records have changed. */
  nudge(): void {
    this.#job.wake();
  }

  async #pass(): Promise<NextRound> {
    const status = this.#raft.status();
    if (status.role !== 'leader') {
      this.#commitBefore = Number.MAX_SAFE_INTEGER;
      return 'done';
    }
    const change = nextChange(status, this.#members(), this.#commitBefore);
    this.#commitBefore = status.commit;
    if (change === undefined) return status.membership.learners.length === 0 ? REST_MS : PASS_MS;
    this.#log.info({ change: change.kind, member: change.node }, 'Changing the membership');
    try {
      await this.#raft.changeMembership(change);
    } catch (error) {
      // The next pass requests the change again.
      if (!hasCode(error, 'raft.membership-refused')) throw error;
    }
    return 'again';
  }

  [Symbol.dispose](): void {
    this.#job.stop();
    this.#unsubscribe();
  }
}

/** The next single change that brings `status.membership` closer to the member records. */
export function nextChange(
  status: Pick<RaftStatus, 'membership' | 'peers' | 'node'>,
  members: readonly Member[],
  caughtUpAt: number,
): MembershipChange | undefined {
  const { voters, learners, removed } = status.membership;
  // Without any record, the intended state is unknown.
  if (members.length === 0) return undefined;
  const wanted = new Map(members.map((member) => [member.node, member]));
  for (const member of members) {
    const node = member.node as NodeId;
    if (member.kind === 'replica' || removed.includes(node)) continue;
    if (!voters.includes(node) && !learners.includes(node))
      return { kind: 'add-learner', node, context: encodeMember(member) };
    if (member.kind === 'learner' && voters.includes(node) && node !== status.node)
      return { kind: 'demote', node };
    if (member.kind === 'voter' && learners.includes(node)) {
      const peer = status.peers.find((candidate) => candidate.node === node);
      if (peer?.recentlyActive && peer.state === 'replicate' && peer.match >= caughtUpAt)
        return { kind: 'promote', node };
    }
  }
  const gone = [...voters, ...learners].find((node) => !wanted.has(node) && node !== status.node);
  if (gone === undefined) return undefined;
  // A voter loses its vote first. It is removed only when the others know that: see `sealChange`.
  return { kind: voters.includes(gone) ? 'demote' : 'remove', node: gone };
}
