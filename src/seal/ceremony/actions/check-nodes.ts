import { StrongroomError, sleep } from '../../../lib/index.ts';
import { isProtected, type SlotLogin } from '../../index.ts';
import { type Evidence, type NodeEvidence, recordsOf, retires } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

const POLLS_MAX = 90;
const POLL_MS = 1_000;
const OLD_PIN =
  'it has not logged in with the new PIN: write that to its PIN file, or restart the node with it';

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
      for (const { node } of nodes.filter(({ isPinUnchecked }) => isPinUnchecked))
        work.table.report([
          [`PIN of node ${node}`, 'NOT CHECKED, because an earlier release reports no logins'],
        ]);
      return { rootId: facts?.rootId ?? '', nodes };
    }
    await sleep(work.clock, POLL_MS);
  }
};

async function nodesOf({
  environment,
  firstToken,
  script,
  records,
  clock,
}: Work): Promise<readonly NodeEvidence[]> {
  const token = await firstToken();
  // Nodes report ages, so their clocks don't matter. A slow response only makes a login look older.
  const sentAtMs = clock.wallMs();
  const { nodes } = await environment.call('seal.status', {}, token);
  if (nodes.length === 0) {
    throw new StrongroomError(
      'ceremony.stopped',
      'The cluster does not show the state of its nodes: you need a token that may read sys/seal-status',
    );
  }
  const changes = recordsOf(records, 'done')
    .filter(({ action }) => action === 'change-pin')
    .map(({ evidence }) => evidence as Evidence['change-pin']);
  // A node's session outlives its PIN, and it tests an unchanged PIN file only once an hour.
  const precedesChange = ({ slot, serial, ageMs }: SlotLogin) =>
    changes.some(
      (one) =>
        one.slot === slot && one.serial === serial && sentAtMs - ageMs < (one.changedAtMs ?? 0),
    );
  return nodes.map(({ node, state, restartReady, slots, reason, logins }) => {
    const hasOldPin = restartReady && logins.some(precedesChange);
    const isUnchecked =
      logins.length === 0 &&
      slots.some(
        ({ name, health }) => health === 'ok' && changes.some(({ slot }) => slot === name),
      );
    return {
      node,
      state,
      restartReady: restartReady && !hasOldPin,
      closed: slots
        .filter(({ kind, health }) => isProtected(kind) && health !== 'ok')
        .filter(({ name, isOfOtherRegion }) => !isOfOtherRegion && !retires(script, name))
        .map(({ name }) => name),
      reason: hasOldPin ? OLD_PIN : reason,
      ...(isUnchecked && { isPinUnchecked: true }),
    };
  });
}

const canRestart = ({ restartReady, closed }: Pick<NodeEvidence, 'restartReady' | 'closed'>) =>
  restartReady && closed.length === 0;
