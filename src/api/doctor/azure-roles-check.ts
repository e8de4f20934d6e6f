import type { Check, Trouble } from './check.ts';
import type { Facts } from './facts.ts';

const PAGES_MAX = 100;
const PAGE_ROLES = 1000;

/** Finds roles for Azure that are bound only to names. New ones are refused, but earlier releases stored them. */
export const azureRolesCheck: Check = {
  id: 'azure-roles',
  fromDay: 0,
  subject: 'roles for logins from Azure',
  about: 'Every role for logins from Azure is bound to a subscription, principal or group',
  problem: 'A role for logins from Azure accepts callers from any subscription',
  why: 'The owner of any subscription in the tenant can create a resource with the bound names',
  async look(facts) {
    const { mounts } = await facts.query('namespace.listAuth', {});
    const troubles: Trouble[] = [];
    for (const { path } of mounts.filter(({ type }) => type === 'azure')) {
      const mount = path.replace(/\/$/, '');
      for await (const name of rolesOf(facts, mount)) {
        const role = await facts.query('azure.getRole', { mount, name });
        const ids = [role.boundSubscriptionIds, role.boundServicePrincipalIds, role.boundGroupIds];
        if (ids.some((bound) => bound.length > 0 && !bound.includes('*'))) continue;
        const at = `auth/${mount}/role/${name}`;
        troubles.push({
          found: `${at} is bound only to names`,
          mend: facts.commandLine('write', at, 'bound_subscription_ids=ID'),
        });
      }
    }
    return troubles;
  },
};

async function* rolesOf(facts: Facts, mount: string): AsyncGenerator<string> {
  let after = '';
  for (let page = 0; page < PAGES_MAX; page++) {
    const { keys, more } = await facts.query('azure.listRoles', {
      mount,
      after,
      limit: PAGE_ROLES,
    });
    yield* keys;
    if (!more) return;
    after = keys.at(-1) ?? '';
  }
}
