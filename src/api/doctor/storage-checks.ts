import type { Check } from './check.ts';
import type { Facts } from './facts.ts';

const ofEachNode = {
  fromDay: 0,
  isOfCluster: true,
  isOfEachNode: true,
  isAdvice: true,
  applies: async (facts: Facts) => (await runningNodes(facts)).length > 0,
} as const;

export const storageChecks: readonly Check[] = [
  {
    ...ofEachNode,
    id: 'state-checks',
    subject: "the nodes' checks of their states",
    about: 'Every node has checked its state since its start',
    problem: 'A node has not checked its state since its start',
    why: 'A record that is old, missing or back from deletion is only found by a check',
    look: async (facts) =>
      (await runningNodes(facts)).flatMap(({ name, checkedAtMs }) => {
        if (checkedAtMs !== 0) return [];
        return [
          {
            found: `Node ${name} is still checking its state`,
            mend: 'to finish sooner: strongroom operator verify',
          },
        ];
      }),
    notes: async (facts) =>
      (await runningNodes(facts)).flatMap(({ name, checkedAtMs = 0 }) =>
        checkedAtMs > 0
          ? [`Node ${name} was last checked at ${new Date(checkedAtMs).toISOString()}`]
          : [],
      ),
  },
  {
    ...ofEachNode,
    id: 'leveldb',
    subject: "the nodes' LevelDB",
    about: "Every node runs LevelDB with Strongroom's fixes",
    problem: "A node runs LevelDB without Strongroom's fixes",
    why: 'Such a library does not verify the blocks that it reads, so one flipped bit can bring an old record back',
    look: async (facts) =>
      (await runningNodes(facts)).flatMap(({ name, levelDbFault }) => {
        if (!levelDbFault) return [];
        return [
          {
            found: `Node ${name} lacks the fixes: ${levelDbFault}`,
            mend: 'install a release for Linux on it (docs/getting-started/install.md), and restart it',
          },
        ];
      }),
  },
];

async function runningNodes(facts: Facts) {
  const { members } = await facts.query('cluster.status', {});
  return members.filter(({ role }) => role !== 'unreachable' && role !== 'rebuilding');
}
