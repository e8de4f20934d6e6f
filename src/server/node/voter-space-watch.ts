import { withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { VoterSpace } from '../cluster/leadership/voter-space.ts';
import type { PeerCalls } from '../cluster/peers/peer-exchange.ts';
import type { Foundation } from './foundation.ts';

const LOOK_MS = 2_000;
const RESPONSE_MS = 1_000;

/** While this node leads, checks whether the disks of the other voters have space. */
export function watchVoterSpace(
  foundation: Foundation,
  calls: Pick<PeerCalls, 'report'>,
): BackgroundJob {
  const { participation, identity, space, clock } = foundation;
  const { raft } = participation;
  const voterSpace = new VoterSpace({
    self: identity.node,
    voters: () => (raft?.leadingTerm === undefined ? undefined : raft.status().membership.voters),
    query: (node, signal) => calls.report(node, signal),
    clock,
  });
  space.others = voterSpace;
  return new BackgroundJob(foundation, {
    name: 'voter-disk-space',
    everyMs: LOOK_MS,
    async run(signal) {
      using limit = withTimeout(signal, RESPONSE_MS);
      await voterSpace.check(limit);
    },
  });
}
