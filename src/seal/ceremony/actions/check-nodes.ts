import { StrongroomError, sleep } from '../../../lib/index.ts';
import { isProtected, type SlotLogin } from '../../index.ts';
import { type Evidence, type NodeEvidence, recordsOf, retires } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

const POLLS_MAX = 90;
const POLL_MS = 1_000;
const UNCHECKED =
  'NOT CHECKED: none of its logins is known to have used the new PIN. Give it the PIN, and restart it to be sure';

/** Waits until every node has proved that it would unseal after a restart, which takes up to half a minute. */
export const checkNodes: Action<'check-nodes'> = async (work) => {
  for (let poll = 1; ; poll++) {
    const { nodes, awaitsLogin } = await nodesOf(work);
    const isReady = nodes.length > 0 && nodes.every(canRestart) && !awaitsLogin;
    if (isReady || poll === POLLS_MAX) {
      const facts = await work.environment.sealFacts();
      work.table.report(nodes.map((one) => [`Node ${one.node}`, verdictOf(one)]));
      return { rootId: facts?.rootId ?? '', nodes };
    }
    await sleep(work.clock, POLL_MS);
  }
};

async function nodesOf({ environment, firstToken, script, records, clock, run }: Work) {
  const token = await firstToken();
  // Nodes report ages, so their clocks don't matter. A slow response only makes a login look older.
  const sentAtMs = clock.monotonicMs();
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
  // If an earlier run changed the PIN, only the start of this one is known to be later.
  const precedesChange = ({ slot, serial, ageMs }: SlotLogin) =>
    changes.some((one) => one.slot === slot && one.serial === serial) &&
    sentAtMs - ageMs < (run.pinChangedAtMs.get(slot) ?? run.startedAtMs);
  const evidence = nodes.map(
    ({ node, state, restartReady, slots, reason, logins }): NodeEvidence => {
      const usesPin = slots.some(
        ({ name, health }) => health === 'ok' && changes.some(({ slot }) => slot === name),
      );
      // This is no failure, because some nodes get their PIN only when they start, as with systemd's credentials.
      const isUnchecked = logins.length === 0 ? usesPin : logins.some(precedesChange);
      return {
        node,
        state,
        restartReady,
        closed: slots
          .filter(({ kind, health }) => isProtected(kind) && health !== 'ok')
          .filter(({ name, isOfOtherRegion }) => !isOfOtherRegion && !retires(script, name))
          .map(({ name }) => name),
        reason,
        ...(isUnchecked && { isPinUnchecked: true }),
      };
    },
  );
  return { nodes: evidence, awaitsLogin: nodes.some(({ logins }) => logins.some(precedesChange)) };
}

function verdictOf(node: NodeEvidence): string {
  if (!canRestart(node))
    return `${node.reason} ${node.closed.map((slot) => `(${slot} does not work)`).join(' ')}`;
  if (node.isPinUnchecked) return UNCHECKED;
  return 'would unseal by itself after a restart, through every remaining HSM of its region';
}

const canRestart = ({ restartReady, closed }: Pick<NodeEvidence, 'restartReady' | 'closed'>) =>
  restartReady && closed.length === 0;
