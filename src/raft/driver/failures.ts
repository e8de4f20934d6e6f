import {
  type Cancellation,
  InvariantError,
  StrongroomError,
  unreachable,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { MembershipChange, NodeId, RaftCore } from '../core/index.ts';

type MembershipOutcome = ReturnType<RaftCore['proposeMembership']>;

export function notLeader(leader: NodeId | undefined): StrongroomError {
  const who = leader === undefined ? 'no leader is known yet' : `node ${leader} is the leader`;
  return new StrongroomError('raft.not-leader', `Cannot propose here: ${who}`, {
    details: leader === undefined ? {} : { leader },
  });
}

export function noLeader(what: string): StrongroomError {
  return new StrongroomError(
    'raft.no-leader',
    `Cannot ${what}: no leader responded in time, an election may be under way or a majority unreachable`,
  );
}

export function overloaded(): StrongroomError {
  return new StrongroomError(
    'raft.overloaded',
    'Cannot propose: too many writes wait for a majority or for the disk of the leader; retry with backoff',
  );
}

export function outcomeUnknown(why: string): StrongroomError {
  return new StrongroomError(
    'raft.outcome-unknown',
    `The write may or may not have been applied: ${why}; retry it with the same request id`,
  );
}

export function stopped(node: NodeId): StrongroomError {
  return new StrongroomError('raft.stopped', `Raft has stopped on node ${node}; use another node`);
}

export function cancelled(what: string): StrongroomError {
  return new StrongroomError('request.cancelled', `The caller cancelled ${what}`);
}

/** The error of a read whose signal fired. A node's own time limit must not look like a client that left. */
export function readAborted({ reason }: Cancellation): StrongroomError {
  return reason instanceof StrongroomError ? reason : cancelled('the read');
}

export function removed(node: NodeId): StrongroomError {
  return new StrongroomError(
    'raft.stopped',
    `Node ${node} was removed from the cluster; to add it again, start it under a new id with empty directories`,
  );
}

export function transferFailed(message: string, target?: NodeId): StrongroomError {
  return new StrongroomError('raft.transfer-failed', message, {
    details: target === undefined ? {} : { target },
  });
}

/** The error for a membership change that was not accepted. */
export function membershipFailed(
  change: MembershipChange,
  outcome: Exclude<MembershipOutcome, { readonly kind: 'accepted' }>,
): StrongroomError {
  switch (outcome.kind) {
    case 'not-leader':
      return notLeader(outcome.leader);
    case 'transferring':
      return notLeader(undefined);
    case 'overloaded':
      return overloaded();
    case 'refused':
      return new StrongroomError(
        'raft.membership-refused',
        `Cannot ${change.kind} node ${change.node}: ${outcome.because}`,
        { details: { node: change.node } },
      );
    default:
      return unreachable(outcome);
  }
}

/** Logs why a node stopped by itself. */
export function logEnding(log: Logger, error: unknown): void {
  const message = error instanceof Error ? error.message : String(error);
  if (error instanceof InvariantError) {
    log.error({ invariant: message, facts: error.facts }, 'A broken invariant stopped Raft');
    return;
  }
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause.message : '';
  log.error({ error: message, cause }, 'Raft stopped on this node');
}
