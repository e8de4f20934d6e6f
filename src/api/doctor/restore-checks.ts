import { hasCode } from '../../lib/index.ts';
import type { Check } from './check.ts';
import type { Facts } from './facts.ts';
import { carryCommand, linesOf, listInSteps } from './queries/index.ts';

export const restoreChecks: readonly Check[] = [
  {
    id: 'replaced-states',
    isSlow: true,
    fromDay: 0,
    isOfCluster: true,
    subject: 'states that restores have replaced',
    about: 'No key, password, lease or revocation exists only in a replaced state',
    problem: 'A restore has undone changes that exist only in the state that it replaced',
    why: 'That state is purged after the waiting time, and data under its keys is then lost for good',
    applies: mayHaveStates,
    async look(facts) {
      const { states } = await replacedStates(facts);
      return states.flatMap(({ id, groups }) =>
        groups.map((group) => ({
          found: `${group.title}: ${linesOf(group).join('; ')}`,
          mend: carryCommand(id),
        })),
      );
    },
  },
  {
    id: 'rehearsal',
    isSlow: true,
    fromDay: 0,
    isOfCluster: true,
    isAdvice: true,
    subject: 'background jobs',
    about: 'Background jobs run',
    problem: 'This cluster is a copy of another one',
    why: 'It revokes no restored lease, rotates nothing, renews no public certificate and syncs no secret',
    applies: (facts) => replacedStates(facts).then((found) => found.isRehearsal || found.isOnHold),
    look: async (facts) => [
      (await replacedStates(facts)).isRehearsal
        ? {
            found: 'Its background jobs rest',
            mend: 'to serve from it, restore again without --rehearsal: strongroom operator snapshot restore FILE --foreign --yes',
          }
        : {
            found: 'It is on hold',
            mend: 'if the other cluster is gone, take over: strongroom restore release-cluster',
          },
    ],
  },
];

async function replacedStates(facts: Facts) {
  using progress = facts.source.progress?.();
  return await listInSteps((step) => facts.query('cluster.replacedStates', step), progress);
}

/** False for a token that may not list them. */
function mayHaveStates(facts: Facts): Promise<boolean> {
  return replacedStates(facts).then(
    ({ states }) => states.length > 0,
    (error: unknown) =>
      facts.isReached && hasCode(error, 'request.deadline-exceeded', 'barrier.wrong-key'),
  );
}
