import type { Check } from './check.ts';

/** Finds an upgrade that nobody has finished. */
export const upgradeCheck: Check = {
  id: 'upgrade',
  fromDay: 0,
  isOfCluster: true,
  isOfEachNode: true,
  isAdvice: true,
  subject: 'the data format',
  about: 'No data format waits for an upgrade to be finished',
  problem: 'An upgrade is not finished',
  why: 'The cluster can still go back to the previous release, but refuses features that need a new data format',
  async look(facts) {
    const nodes = [...(await facts.ofEachNode('seal.status')).values()];
    const waiting = nodes.find(({ pendingDataFormat }) => pendingDataFormat > 0);
    if (waiting === undefined) return [];
    return [
      {
        found: `Release ${waiting.version} has data format ${waiting.pendingDataFormat}, and the cluster allows ${waiting.dataFormat}`,
        mend: 'once all nodes run it, and you will not go back: strongroom operator finish-upgrade --yes',
      },
    ];
  },
};
