import { unreachable } from '../../lib/index.ts';
import { commitPoint } from './commit-point.ts';
import type { CoreState } from './core-state.ts';
import type { Message, NodeId, Term } from './message.ts';
import { majority, voteResult } from './quorum.ts';
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts';
import { hasUnappliedChange } from './unapplied-change.ts';

type VoteRequest = Extract<Message, { kind: 'vote' | 'pre-vote' }>;
type VoteResponse = Extract<Message, { kind: 'vote-response' | 'pre-vote-response' }>;
export type Campaign = 'pre-vote' | 'vote' | 'transfer';

/** Why this node must not campaign now; `undefined` if it may. */
export function whyNotCampaign(core: CoreState): string | undefined {
  if (core.removed) return 'removed';
  if (!core.isVoter) return 'no voter';
  if (core.logLost) return 'lost part of its log';
  if (core.log.pendingSnapshot !== undefined) return 'installing a snapshot';
  if (core.storage.stalled) return 'its disk does not respond';
  if (hasUnappliedChange(core)) return 'a committed membership change is not applied';
  return undefined;
}

export function campaign(core: CoreState, how: Campaign): void {
  if (core.role === 'leader' || whyNotCampaign(core) !== undefined) return;
  if (how === 'pre-vote') becomePreCandidate(core);
  else becomeCandidate(core);
  const kind = how === 'pre-vote' ? 'pre-vote' : 'vote';
  if (kind === 'vote') core.traceMessage('Send', selfVote(core));
  requestVotes(core, how);
  // A pre-vote for oneself promises nothing; the vote itself counts once it is durable.
  if (kind === 'pre-vote') countVote(core, core.id, true);
}

/**
 * Requests pre-votes again from nodes that did not respond, which is safe because a pre-vote promises nothing. A node
 * that heard from the old leader slightly later than this one ignored the first request (`isSticky`), and the election
 * would have to wait for the next timeout. A reluctant node does not repeat its requests, because it would then be
 * ahead of all others.
 */
export function repeatVoteRequests(core: CoreState): void {
  if (core.role === 'pre-candidate' && !core.isReluctant) requestVotes(core, 'pre-vote');
}

/** Whether a majority has responded to this candidate, with any result. */
export function isHeard(core: CoreState): boolean {
  const voters = core.electorate;
  return voters.filter((voter) => core.votes.has(voter)).length >= majority(voters.length);
}

function requestVotes(core: CoreState, how: Campaign): void {
  const kind = how === 'pre-vote' ? 'pre-vote' : 'vote';
  // A pre-vote is for the next term, without entering it.
  const term = (kind === 'pre-vote' ? core.term + 1 : core.term) as Term;
  for (const voter of core.electorate) {
    if (voter === core.id || core.votes.has(voter)) continue;
    const request: Message = {
      kind,
      from: core.id,
      to: voter,
      term,
      lastIndex: core.log.lastIndex(),
      lastTerm: core.log.lastTerm(),
      transfer: how === 'transfer',
      ...commitPoint(core),
    };
    // The state that a vote request is based on must survive a crash. Otherwise, votes that arrive after the crash
    // would elect, in this term, a shorter log than the one that they were granted to.
    if (kind === 'vote') core.sendAfterPersist(request);
    else core.send(request);
  }
}

function selfVote(core: CoreState): Message {
  const { id, term } = core;
  return { kind: 'vote-response', from: id, to: id, term, reject: false, ...commitPoint(core) };
}

/** A storage receipt of this term is back, so this candidate's vote for itself is durable, too. */
export function ownVoteDurable(core: CoreState): void {
  if (core.role !== 'candidate' || core.votes.has(core.id)) return;
  core.traceMessage('Receive', selfVote(core));
  countVote(core, core.id, true);
}

function countVote(core: CoreState, from: NodeId, granted: boolean): void {
  if (!core.votes.has(from)) core.votes.set(from, granted);
  const votes = core.electorate.map((voter) => core.votes.get(voter));
  const result = voteResult(votes);
  switch (result) {
    case 'won':
      if (core.role === 'pre-candidate') campaign(core, 'vote');
      else becomeLeader(core);
      return;
    case 'lost':
      becomeFollower(core, core.term, undefined);
      return;
    case 'pending':
      return;
    default:
      unreachable(result);
  }
}

export function handleVoteResponse(core: CoreState, message: VoteResponse): void {
  const expectedRole = message.kind === 'vote-response' ? 'candidate' : 'pre-candidate';
  if (core.role !== expectedRole) return;
  // A grant names the requested term; a grant for another term belongs to an older request.
  const granted = !message.reject;
  if (expectedRole === 'pre-candidate' && granted && message.term !== core.term + 1) return;
  countVote(core, message.from, granted);
}

/**
 * A node that hears from a leader ignores candidates, so that one that was cut off or removed cannot disturb the others
 * (Raft thesis 4.2.3, 6.4.1). Requests from that leader itself are handled, because a leader that requests votes no
 * longer leads (hashicorp/raft #605).
 */
export function isSticky(core: CoreState, message: VoteRequest): boolean {
  return (
    !message.transfer &&
    core.leader !== undefined &&
    core.leader !== message.from &&
    core.electionElapsed < core.options.electionTicks
  );
}

/**
 * Two nodes that request pre-votes at the same moment would grant each other's, and then split the vote, which costs
 * another timeout. So if their logs are equal, the higher id goes first, for as long as a message takes between distant
 * regions. After that it no longer holds up the others, because it may be unable to win. Nor does a node with a lower
 * term than the other, because the other one rejects it.
 */
function goesFirst(core: CoreState, { from, term, lastIndex, lastTerm }: VoteRequest): boolean {
  const { log, options } = core;
  const hasJustCampaigned =
    core.role === 'pre-candidate' && 4 * core.electionElapsed <= options.electionTicks;
  const isEqual =
    term === core.term + 1 && lastIndex === log.lastIndex() && lastTerm === log.lastTerm();
  return hasJustCampaigned && isEqual && core.id > from && !core.isReluctant;
}

/** Learners vote too if requested, because they may have been promoted without knowing it yet (abb533c). */
export function handleVoteRequest(core: CoreState, message: VoteRequest): void {
  const isPreVote = message.kind === 'pre-vote';
  const free =
    !(isPreVote && goesFirst(core, message)) &&
    (core.vote === message.from ||
      (core.vote === undefined && core.leader === undefined) ||
      (isPreVote && message.term > core.term));
  const upToDate = core.log.isUpToDate(message.lastIndex, message.lastTerm);
  const granted = free && upToDate && !core.logLost && !core.silence.forbids(message);
  if (granted && !isPreVote) {
    core.electionElapsed = 0;
    core.vote = message.from;
    // A candidate has the pre-votes of a majority, so this node is connected to one.
    core.isCutOff = false;
  }
  core.sendAfterPersist({
    kind: isPreVote ? 'pre-vote-response' : 'vote-response',
    from: core.id,
    to: message.from,
    // A granted pre-vote names the requested term, which this node has not entered.
    term: granted && isPreVote ? message.term : core.term,
    reject: !granted,
    ...commitPoint(core),
  });
}
