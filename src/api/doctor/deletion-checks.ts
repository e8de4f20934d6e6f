import { timeText } from '../../lib/index.ts';
import type { Check } from './check.ts';

const NAMED_MAX = 20;

export const overdueCheck: Check = {
  id: 'purges-overdue',
  fromDay: 0,
  isOfCluster: true,
  isAdvice: true,
  subject: 'deleted keys',
  about: 'No deleted key is stored beyond its waiting time',
  problem: 'Deleted keys stay until the custodians consent to their purge',
  why: 'Their owners may believe that they are destroyed',
  applies: async (facts) => (await facts.query('deleted.listOverdue', {})).items.length > 0,
  async look(facts) {
    const { items } = await facts.query('deleted.listOverdue', {});
    const troubles = items.slice(0, NAMED_MAX).map((item) => {
      const flags = item.namespace === '' ? [] : ['--namespace', item.namespace];
      return {
        found: `The ${item.description} ${item.path || item.id}: due since ${timeText(item.purgeAtMs)}`,
        mend: facts.commandLine(...flags, 'deleted', 'purge', item.id, '--yes'),
      };
    });
    const rest = { found: 'More items are overdue', mend: 'strongroom read sys/deleted/overdue' };
    return items.length > NAMED_MAX ? [...troubles, rest] : troubles;
  },
};
