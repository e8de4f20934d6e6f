import { shellWord } from '../../lib/index.ts';
import type { Check, Trouble } from './check.ts';

const NAMED_MAX = 10;
const STATUS = 'strongroom operator compromise status';

/** Follows `operator end-compromise` until everything is replaced or dismissed. */
export const compromiseCheck: Check = {
  id: 'compromise',
  fromDay: 0,
  isOfCluster: true,
  subject: 'the keys and secrets that have leaked',
  about: 'Everything that leaked with the root key is replaced or dismissed',
  problem: 'Work is left after a leaked root key',
  why: 'The holder of an old backup and its root key can use whatever was not replaced',
  applies: async (facts) => (await facts.query('seal.status', {})).hadCompromise,
  async look(facts) {
    const { keys, awaited } = await facts.query('seal.getCompromise', {});
    const { items, open, checkedAtMs } = await facts.query('compromise.list', {});
    const named = items.slice(0, NAMED_MAX);
    const pending = keys.filter(({ state }) => state === 'pending');
    const others = [
      ...pending.map(({ name, note }) => `Not yet replaced: ${name}, because ${note}`),
      ...awaited.map(
        ({ name, region, state }) => `Node ${name} in ${region} has not finished (${state})`,
      ),
      ...(checkedAtMs === 0 ? ['The list of leaked items is still being checked'] : []),
      ...(open > named.length ? [`Further open items: ${open - named.length}`] : []),
    ];
    return [
      ...named.map(
        ({ path, what, advice }): Trouble => ({
          found: `${path}: ${what}`,
          mend: advice.replace(/\bPATH\b/, () => shellWord(path)),
        }),
      ),
      ...others.map((found) => ({ found, mend: STATUS })),
    ];
  },
};
