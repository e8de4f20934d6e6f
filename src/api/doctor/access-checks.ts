import {
  ANY_CODE,
  rethrowUnless,
  StrongroomError,
  safeForTerminal,
  timeText,
} from '../../lib/index.ts';
import type { messages, RequestOf } from '../../lib/wire/index.ts';
import { AS_WRITER, type Check, type Trouble } from './check.ts';
import type { Facts } from './facts.ts';
import { mountsOf } from './renewals-check.ts';

/** Maximum number of problems that a check lists by name. The others are only counted. */
const NAMED_MAX = 5;
const PAGES_MAX = 100;
const OLD_MS = 90 * 86_400_000;
const OTHER_ADMINISTRATOR =
  'first create another administrator (docs/guides/operations/production.md#let-administrators-log-in) and log in as them';

/** Checks of permissions, and of secrets and tokens that nobody looks after. */
export const accessChecks: readonly Check[] = [
  {
    id: 'root-tokens',
    isSlow: true,
    fromDay: 0,
    subject: 'root tokens',
    about: 'Nobody has a root token',
    problem: 'A root token exists',
    why: 'A root token can do everything and belongs to nobody, and usually never expires',
    async look(facts) {
      const tokens = (await holders(facts)).filter(
        ({ kind, isRoot }) => kind === 'token' && isRoot,
      );
      if (tokens.length === 0) return [];
      const first = (await mayBeRoot(facts)) ? `${OTHER_ADMINISTRATOR}, then: ` : '';
      return few(tokens, ({ id, name }) => ({
        found: `"${safeForTerminal(name)}" is a root token`,
        mend: first + facts.commandLine('token', 'revoke', '--accessor', id),
      }));
    },
  },
  {
    id: 'join-tokens',
    fromDay: 1,
    isOfCluster: true,
    subject: 'join tokens',
    about: 'No unused join token is still valid',
    problem: 'An unused join token is still valid',
    why: 'Anybody who finds one can add a node',
    async look(facts) {
      const { joinTokens: tokens } = await facts.query('cluster.listJoinTokens', {});
      return few(tokens, ({ id }) => ({
        found: `${id} can still be used`,
        mend: `strongroom operator members withdraw-token ${id}`,
      }));
    },
  },
  {
    id: 'broad-rights',
    isSlow: true,
    fromDay: 30,
    subject: 'overly broad policies',
    about: 'No policy grants access to every path',
    problem: 'A policy grants access to every path',
    why: 'A single leaked token with such a policy is enough to read all secrets',
    async look(facts) {
      const broad = (await holders(facts)).filter(
        ({ kind, name, grants }) => kind === 'policy' && name !== 'root' && grants.some(isBroad),
      );
      return few(broad, ({ name }) => ({
        found: `"${safeForTerminal(name)}" allows every path`,
        mend: `allow only the paths that are needed: ${facts.commandLine('policy', 'write', name, 'FILE')}`,
      }));
    },
  },
  {
    id: 'leaks',
    fromDay: 30,
    subject: 'leaked secrets',
    about: 'No leaked secret is known to be in use',
    problem: 'A leaked secret is still in use',
    why: 'Anybody who has the leaked value can use it',
    async look(facts) {
      const { leaks } = await facts.query('leak.list', { open: true });
      if (leaks.length === 0) await secretsSeen(facts);
      return few(leaks, ({ path, version, foundAtMs }) => ({
        found: `${safeForTerminal(path)} is still in use; the leak was found at ${timeText(foundAtMs)}`,
        mend: mendOfLeak(facts, path, version),
      }));
    },
  },
  {
    id: 'unowned-secrets',
    fromDay: 30,
    subject: 'owners of secrets',
    about: 'Every secret has an owner',
    problem: 'A secret has no owner',
    why: 'Nobody knows whom to ask when it leaks or expires',
    look: (facts) =>
      secrets(facts, { unowned: true }, (path) => ({
        found: `${safeForTerminal(path)} has no owner`,
        mend: facts.commandLine('kv', 'metadata', 'patch', path, '--custom-metadata', 'owner=NAME'),
      })),
  },
  {
    id: 'old-secrets',
    fromDay: 90,
    subject: 'age of secrets',
    about: 'Secrets are rotated at least every 90 days',
    problem: 'A secret has not been rotated for 90 days',
    why: 'Anybody who ever saw an old value can still use it',
    look: (facts) =>
      secrets(facts, { olderThanMs: OLD_MS }, (path) => ({
        found: `${safeForTerminal(path)} has not changed for 90 days`,
        mend: `change it where it is used, then ${AS_WRITER}: ${facts.commandLine('kv', 'patch', path, 'FIELD=-')}`,
      })),
  },
  {
    id: 'unused-rights',
    isSlow: true,
    fromDay: 90,
    subject: 'unused permissions',
    about: 'All permissions are used',
    problem: 'Some permissions have not been used for 90 days',
    why: 'Permissions that nobody needs only help an attacker',
    async look(facts) {
      const withUnused = (await holders(facts)).filter(({ grants }) =>
        grants.some(({ unused, isStandby }) => unused.length > 0 && !isStandby),
      );
      return few(withUnused, ({ name }) => ({
        found: `"${safeForTerminal(name)}" has permissions that nobody has used for 90 days`,
        mend: `begin the policy with the line "# standby" if they are for rare occasions, or remove the rules that this command shows: ${facts.commandLine('policy', 'breadth', name, '--unused')}, then: ${facts.commandLine('policy', 'write', name, 'FILE')}`,
      }));
    },
  },
];

async function mayBeRoot(facts: Facts): Promise<boolean> {
  try {
    return (await facts.query('token.lookupSelf', {})).policies.includes('root');
  } catch (error) {
    rethrowUnless(error, ANY_CODE);
    return true;
  }
}

/** @param version is 0 unless a KV 2 secret has leaked. */
function mendOfLeak(facts: Facts, path: string, version: number): string {
  const leaked = facts.commandLine('leaked', path);
  return version > 0
    ? `change it where it is used, then ${AS_WRITER}: ${leaked} FIELD=-. If it has a rotation, leave out the field`
    : `${AS_WRITER}: ${leaked}. If you have revoked it yourself: ${facts.commandLine('write', `sys/leaks/found/${path}`, 'ended=true')}`;
}

function isBroad({ path, capabilities }: messages.BreadthGrant): boolean {
  const isAll = ['*', '+/*', '/*'].includes(path);
  return isAll && !capabilities.includes('deny');
}

async function holders(facts: Facts): Promise<readonly messages.BreadthHolder[]> {
  const all: messages.BreadthHolder[] = [];
  let after = '';
  for (let page = 0; page < PAGES_MAX; page++) {
    const response = await facts.query('why.breadth', {
      unusedDays: 90,
      who: '',
      brief: true,
      after,
    });
    all.push(...response.holders);
    after = response.next;
    if (after === '') break;
  }
  return all;
}

const all = {
  below: '',
  order: 'path',
  unowned: false,
  olderThanMs: 0,
  unreadForMs: 0,
  endsWithinMs: 0,
  after: '',
  limit: 1000,
};

async function secrets(
  facts: Facts,
  which: RequestOf<'inventory.list'>,
  describe: (path: string) => Trouble,
) {
  const { secrets: found } = await facts.query('inventory.list', { ...all, ...which });
  if (found.length === 0) {
    const hidden = (await secretsSeen(facts)).find((secret) => secret.hidden);
    if (hidden !== undefined)
      throw unseen(`This token may not read the metadata of ${hidden.path}`);
  }
  return few(found, ({ path }) => describe(path));
}

/**
 * Throws if the token can list no secret, because an empty list would look like a good result.
 * @throws StrongroomError `auth.permission-denied`
 */
async function secretsSeen(facts: Facts): Promise<readonly messages.InventorySecret[]> {
  const { secrets: seen } = await facts.query('inventory.list', all);
  if (seen.length > 0) return seen;
  // If a root token sees no secrets, there are none yet, because it can list everything.
  const { policies } = await facts.query('token.lookupSelf', {});
  if (policies.includes('root')) return seen;
  if (await mayListAnEngine(facts)) return seen;
  throw unseen('There are no secrets, or none that this token may list');
}

async function mayListAnEngine(facts: Facts): Promise<boolean> {
  const { mounts } = await mountsOf(facts);
  for (const { path } of mounts.filter(({ type }) => type === 'kv')) {
    try {
      await facts.query('kv.list', { mount: path.replace(/\/$/, ''), limit: 1 });
      return true;
    } catch (error) {
      rethrowUnless(error, ['auth.permission-denied']);
    }
  }
  return false;
}

function unseen(why: string): StrongroomError {
  return new StrongroomError('auth.permission-denied', why);
}

/** Returns the first problems, and the number of the others. */
function few<Item>(all: readonly Item[], describe: (item: Item) => Trouble): readonly Trouble[] {
  const named = all.slice(0, NAMED_MAX).map(describe);
  const more = all.length - named.length;
  if (more === 0) return named;
  const found = `${more}${all.length === 1000 ? ' or more' : ''} others`;
  return [...named, { found, mend: 'fix these first, then run strongroom doctor again' }];
}
