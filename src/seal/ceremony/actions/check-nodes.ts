import { setTimeout as pause } from 'node:timers/promises';
import { StrongroomError } from '../../../lib/index.ts';
import { isProtected } from '../../index.ts';
import { type NodeEvidence, retires } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

const POLLS_MAX = 90;
const POLL_MS = 1_000;

/** Waits until every node has proved that it would unseal after a restart, which takes up to half a minute. */
export const checkNodes: Action<'check-nodes'> = async (work) => {
  for (let poll = 1; ; poll++) {
    const nodes = await nodesOf(work);
    const isReady = nodes.length > 0 && nodes.every(canRestart);
    if (isReady || poll === POLLS_MAX) {
      const facts = await work.environment.sealFacts();
      work.table.report(
        nodes.map(({ node, restartReady, closed, reason }) => [
          `Node ${node}`,
          canRestart({ restartReady, closed })
            ? 'would unseal by itself after a restart, through every remaining HSM of its region'
            : `${reason} ${closed.map((slot) => `(${slot} does not work)`).join(' ')}`,
        ]),
      );
      return { rootId: facts?.rootId ?? '', nodes };
    }
    await pause(POLL_MS);
  }
};

async function nodesOf({
  environment,
  firstToken,
  script,
}: Work): Promise<readonly NodeEvidence[]> {
  const { nodes } = await environment.call('seal.status', {}, await firstToken());
  if (nodes.length === 0) {
    throw new StrongroomError(
      'ceremony.stopped',
      'The cluster does not show the state of its nodes: you need a token that may read sys/seal-status',
    );
  }
  return nodes.map(({ node, state, restartReady, slots, reason }) => ({
    node,
    state,
    restartReady,
    closed: slots
      .filter(({ kind, health }) => isProtected(kind) && health !== 'ok')
      .filter(({ name, isOfOtherRegion }) => !isOfOtherRegion && !retires(script, name))
      .map(({ name }) => name),
    reason,
  }));
}

const canRestart = ({ restartReady, closed }: Pick<NodeEvidence, 'restartReady' | 'closed'>) =>
  restartReady && closed.length === 0;
