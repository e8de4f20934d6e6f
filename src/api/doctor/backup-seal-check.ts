import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Check, Trouble } from './check.ts';
import type { Facts } from './facts.ts';

const BACK_UP = 'strongroom operator backup';
/** Nodes can have different HSMs and directories, so the most telling result of any node counts. */
const RESULTS = ['opened', 'previous-key', 'closed', 'untried', 'unreadable'];

export const backupSealCheck: Check = {
  id: 'backup-seal',
  isSlow: true,
  fromDay: 0,
  isOfCluster: true,
  subject: 'the keys of the latest backup',
  about: "The latest backup has the newest keys, and fits today's seal",
  problem: "The latest backup lacks new keys, or today's seal may not open it",
  why: 'After a disaster, only the keys in a backup that can be opened are left',
  applies: async (facts) => (await makersOf(facts)).length > 0,
  async look(facts) {
    const responses: ResponseOf<'cluster.backups'>[] = [];
    for (const maker of await makersOf(facts)) {
      responses.push(await facts.source.callAt('cluster.backups', { trySeal: true }, maker));
      if (responses.at(-1)?.sealTrial?.result === 'opened') break;
    }
    const [best] = RESULTS.flatMap((result) =>
      responses.filter(({ sealTrial }) => sealTrial?.result === result),
    );
    return best === undefined ? 'skipped' : troublesOf(best);
  },
};

/** The nodes that take backups. There are none before the first is verified, which another check reports. */
async function makersOf(facts: Facts) {
  const nodes = await facts.ofEachNode('cluster.backups');
  const { members } = await facts.query('cluster.status', {});
  return members.filter(
    ({ name }) => nodes.get(name)?.isConfigured && nodes.get(name)?.proved?.name,
  );
}

function troublesOf({
  proved,
  sealTrial,
  lacksKeys,
}: ResponseOf<'cluster.backups'>): readonly Trouble[] {
  const name = proved?.name;
  const { result, reason } = sealTrial ?? {};
  if (result === 'unreadable')
    return [{ found: `No node can read ${name}: ${reason}`, mend: BACK_UP }];
  const mend = lacksKeys
    ? BACK_UP
    : `repair the slot that "strongroom status" reports, then: ${BACK_UP}`;
  if (result === 'closed')
    return [{ found: `Today's seal does not open ${name}: ${reason}`, mend }];
  if (result === 'previous-key')
    return [{ found: `To open ${name}, ${reason}`, mend, isAdvice: true }];
  const found = `A key, a slot or the shares are newer than ${name}, so keep the previous keys and shares`;
  return lacksKeys ? [{ found, mend, isAdvice: true }] : [];
}
