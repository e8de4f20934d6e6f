import { StrongroomError } from '../../lib/index.ts';
import type { RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printItems } from '../output/print-items.ts';
import { adviseUndo } from '../requests/deleted-items.ts';
import { paging } from '../requests/list-all.ts';

const ID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Names an entity by its id if the argument looks like one, and otherwise by its name. */
function named(argument: string): RequestOf<'identity.getEntity'> {
  return ID.test(argument) ? { id: argument } : { name: argument };
}

type Getter = 'identity.getEntity' | 'identity.getGroup';

const one = {
  args: { '<name>': 'its name or id' },
  request: (_: Cli, argument: string) => named(argument),
};

const list = {
  flags: paging('name'),
  request: () => ({ byName: true }),
  pages: 'items',
  print: printItems<ResponseOf<'identity.listEntities'>, 'items'>(
    'items',
    { Name: 'name', Id: 'id' },
    'None.\n',
  ),
};

const settings = {
  '--policy <name>': flag.list('a policy that it grants; can be repeated'),
  '--metadata <key=value>': flag.pairs('notes, also for templates in policies; can be repeated'),
};

/** Returns only the settings that have a flag on the command line, so that the others do not change. */
function settingsOf({ options }: Cli) {
  return {
    ...(options.has('policy') ? { policies: { items: options.list('policy') } } : {}),
    ...(options.has('metadata') ? { metadata: { entries: options.pairs('metadata') } } : {}),
  };
}

export const identityCommands: CommandTable = {
  entity: { about: 'manage entities: users and programs, across all their logins' },
  'entity list': { about: 'list entities', ...list, operation: 'identity.listEntities' },
  'entity read': {
    about: 'show an entity with its logins (aliases)',
    ...one,
    operation: 'identity.getEntity',
  },
  'entity write': {
    about: 'create an entity, or change the given settings',
    args: { '<name>': '' },
    flags: {
      ...settings,
      '--disable': 'reject its logins and tokens',
      '--enable': 'accept its logins and tokens again',
    },
    operation: 'identity.putEntityByName',
    request: (cli, name) => ({ name, ...settingsOf(cli), ...disabledBy(cli) }),
    done: (name) => `Entity "${name}" written`,
  },
  'entity alias': {
    about: 'link a login of an auth method to an entity',
    args: {
      '<name>': 'its name or id',
      '<auth>': 'such as userpass',
      '<login>': 'the login name in that auth method',
    },
    operation: 'identity.putEntityAlias',
    request: async (cli, argument, auth, login) => ({
      name: login,
      canonicalId: await idOf(cli, 'identity.getEntity', argument),
      mountAccessor: await accessorOf(cli, auth),
    }),
    done: (name, auth, login) =>
      `The login "${login}" at ${trimSlashes(auth)}/ now belongs to "${name}"`,
  },
  'entity merge': {
    about: 'merge two entities that are the same person',
    args: {
      '<from>': 'the entity that is merged and removed',
      '<into>': 'the entity that remains, with its policies',
    },
    refusal: (from, into) =>
      `Cannot merge ${JSON.stringify(from)} into ${JSON.stringify(into)} without --yes: a merge cannot be undone`,
    operation: 'identity.mergeEntities',
    request: async (cli, from, into) => ({
      fromIds: [await idOf(cli, 'identity.getEntity', from)],
      toId: await idOf(cli, 'identity.getEntity', into),
    }),
    done: (from, into) => `Merged "${from}" into "${into}"`,
  },
  'entity delete': {
    about: 'delete an entity and revoke its tokens',
    ...one,
    operation: 'identity.deleteEntity',
    undo: (cli, name) => adviseUndo(cli, `identity/entity/name/${name}`),
    done: (name) => `Entity "${name}" removed, if it existed`,
  },
  'entity tidy': {
    about: 'delete unused entities that logins have created and nobody has configured',
    flags: {
      '--unused-for <duration>': flag.duration(
        'also those without a login for this long; default: only those of purged auth methods',
      ),
      '--dry-run': 'only list them',
      '--yes': "confirm; this can't be undone",
    },
    noPolicy: 'it needs update and sudo on identity/entity/tidy',
    run: tidy,
  },
  group: { about: 'manage groups of users and programs' },
  'group list': { about: 'list groups', ...list, operation: 'identity.listGroups' },
  'group read': { about: 'show a group with its members', ...one, operation: 'identity.getGroup' },
  'group write': {
    about: 'create a group, or change the given settings',
    args: { '<name>': '' },
    flags: {
      ...settings,
      '--member <entity>': flag.list('a member; replaces the whole list; can be repeated'),
      '--subgroup <group>': flag.list('a group whose members are members too; can be repeated'),
      '--external': 'take the members from an auth method',
    },
    operation: 'identity.putGroupByName',
    request: async (cli, name) => ({
      name,
      type: cli.options.flag('external') ? 'external' : '',
      ...settingsOf(cli),
      ...(await idsOf(cli, 'member', 'memberEntityIds', 'identity.getEntity')),
      ...(await idsOf(cli, 'subgroup', 'memberGroupIds', 'identity.getGroup')),
    }),
    done: (name) => `Group "${name}" written`,
  },
  'group alias': {
    about: 'connect an external group to a group in an auth method',
    args: {
      '<name>': 'its name or id',
      '<auth>': 'such as ldap',
      '<group>': "the group's name in that auth method",
    },
    operation: 'identity.putGroupAlias',
    request: async (cli, argument, auth, name) => ({
      name,
      canonicalId: await idOf(cli, 'identity.getGroup', argument),
      mountAccessor: await accessorOf(cli, auth),
    }),
    done: (name, auth, group) =>
      `Members of "${group}" at ${trimSlashes(auth)}/ are now members of "${name}"`,
  },
  'group delete': {
    about: 'delete a group; its members lose its policies',
    ...one,
    operation: 'identity.deleteGroup',
    undo: (cli, name) => adviseUndo(cli, `identity/group/name/${name}`),
    done: (name) => `Group "${name}" removed, if it existed`,
  },
};

function disabledBy({ options }: Cli): { readonly disabled?: boolean } {
  if (options.flag('disable') && options.flag('enable'))
    throw usageError('Cannot use both --disable and --enable');
  if (options.flag('disable')) return { disabled: true };
  return options.flag('enable') ? { disabled: false } : {};
}

async function idOf(cli: Cli, operation: Getter, argument: string): Promise<string> {
  if (ID.test(argument)) return argument;
  try {
    return (await cli.call(operation, named(argument))).id;
  } catch (error) {
    if (!(error instanceof StrongroomError) || error.traits.http !== 404) throw error;
    throw usageError(
      operation === 'identity.getGroup'
        ? `Cannot find the group ${JSON.stringify(argument)}: "strongroom group list" shows all`
        : `Cannot find the entity ${JSON.stringify(argument)}: "strongroom entity list" shows all; people who have only logged in have a generated name like entity_1a2b`,
      { cause: error },
    );
  }
}

async function idsOf(cli: Cli, flag: string, field: string, operation: Getter) {
  if (!cli.options.has(flag)) return {};
  const items: string[] = [];
  for (const argument of cli.options.list(flag)) items.push(await idOf(cli, operation, argument));
  return { [field]: { items } };
}

async function accessorOf(cli: Cli, auth: string): Promise<string> {
  const { mounts } = await cli.call('namespace.listAuth', {});
  const found = mounts.find(({ path }) => path === trimSlashes(auth));
  if (found !== undefined) return found.accessor;
  throw usageError(`Cannot find an auth method at ${JSON.stringify(auth)}`);
}

async function tidy(cli: Cli): Promise<void> {
  const dryRun = cli.options.flag('dry-run');
  if (!dryRun && !cli.options.flag('yes'))
    throw usageError('Cannot delete entities without --yes: --dry-run lists them');
  const unusedForMs = cli.options.number('unused-for') ?? 0;
  const ids: string[] = [];
  let after = '';
  do {
    const page = await cli.call('identity.tidyEntities', { dryRun, unusedForMs, after });
    ids.push(...page.ids);
    after = page.next;
  } while (after !== '');
  const count = ids.length === 1 ? '1 entity' : `${ids.length} entities`;
  const lines = dryRun ? [...ids, `Would delete ${count}`] : [`Deleted ${count}`];
  cli.print({ document: { dryRun, ids }, table: () => `${lines.join('\n')}\n` });
}
