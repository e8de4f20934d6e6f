import { hasCode, rethrowUnless, safeForTerminal } from '../../lib/index.ts';
import type { Check, Trouble } from './check.ts';
import type { Facts } from './facts.ts';

export const sharedEntitiesCheck: Check = {
  id: 'shared-entities',
  isSlow: true,
  fromDay: 0,
  subject: 'entities of earlier releases',
  about: 'No entity is known to stand for several people',
  problem: 'An entity may stand for several people',
  why: "An earlier release took their names for one, so each had the others' permissions and private secrets",
  toInclude: 'shared-entities needs "list" on identity/entity-alias/id',
  async applies(facts) {
    try {
      return (await sharedAliases(facts)).length > 0;
    } catch (error) {
      rethrowUnless(error, ['auth.permission-denied']);
      const { mounts } = await facts.query('namespace.listAuth', {});
      return mounts.some(({ type }) => ['cert', 'jwt', 'oidc'].includes(type));
    }
  },
  look: (facts) =>
    sharedAliases(facts).catch((error: unknown) => {
      if (hasCode(error, 'auth.permission-denied')) return 'skipped';
      throw error;
    }),
};

async function sharedAliases(facts: Facts): Promise<readonly Trouble[]> {
  const troubles: Trouble[] = [];
  for (let after = ''; ; ) {
    const { items, more } = await facts.query('identity.listEntityAliases', { after, limit: 1000 });
    for (const { id, name, canonicalId, aliases } of items.filter((item) => item.mayBeShared)) {
      const path = `identity/entity-alias/id/${id}`;
      troubles.push({
        found: `Entity ${canonicalId} has the alias "${safeForTerminal(name)}" at ${aliases[0]?.mountPath}`,
        mend: `review its secrets and tokens, and give it to one person by their exact name: ${facts.commandLine('write', path, 'name=NAME')}. If it is nobody's: ${facts.commandLine('delete', path)}`,
      });
    }
    if (!more) return troubles;
    after = items.at(-1)?.key ?? '';
  }
}
