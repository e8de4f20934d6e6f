import { type Payload, StrongroomError } from '../../lib/index.ts';
import type { RequestOf, ResponseOf } from '../../wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { parseCount, parseDuration } from '../input/durations.ts';
import { collectList, collectPair } from '../input/key-values.ts';
import { readSecretText } from '../input/secret-text.ts';
import { paging } from '../list-all.ts';
import { cellText, renderTable, textOf } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { printItems, printNames } from '../print-items.ts';
import { resolveTarget } from '../target.ts';

const whichHelp = '"-" (standard input) or @FILE with the token; without it, your own';
const accessorFlag = { '--accessor <accessor>': 'name the token by its accessor' };
const duration = (about: string) => ({ about, parse: parseDuration });

type NamedToken = RequestOf<'token.lookup'>;

export const tokenCommands: CommandTable = {
  token: { about: 'create, look up, renew and revoke tokens' },
  'token create': {
    about: 'create a token; it is shown once',
    flags: {
      '-p, --policy <name>': {
        about: 'a policy for the token; repeat it, or separate with commas, for more',
        parse: collectList,
      },
      '--ttl <duration>': duration('lifetime'),
      '--explicit-max-ttl <duration>': duration('maximum lifetime, including renewals'),
      '--period <duration>': duration('renewable without limit, by this time'),
      '--use-limit <count>': {
        about: 'the token ends after this many requests',
        parse: parseCount,
      },
      '--display-name <name>': 'shown in the audit log',
      '--metadata <key=value>': {
        about: 'shown in the audit log; repeat it for more',
        parse: collectPair,
      },
      '--orphan': 'the new token survives when yours ends',
      '--no-default-policy': 'without the default policy',
      '--no-renewable': 'cannot be renewed',
      '--type <type>': {
        about: `"batch" tokens aren't stored, and can't be renewed or revoked`,
        choices: ['service', 'batch', 'default'],
      },
      '--role <name>': 'create the token from this token role',
      '-f, --field <name>': 'print only this field of the answer, such as token',
    },
    operation: 'token.create',
    request: ({ options }) => ({
      policies: options.list('policy'),
      ttlMs: options.number('ttl') ?? 0,
      explicitMaxTtlMs: options.number('explicitMaxTtl') ?? 0,
      periodMs: options.number('period') ?? 0,
      numUses: options.number('useLimit') ?? 0,
      ...(options.flag('renewable') ? {} : { renewable: false }),
      noParent: options.flag('orphan'),
      role: options.text('role') ?? '',
      type: (options.text('type') ?? '').replace('default', ''),
      noDefaultPolicy: !options.flag('defaultPolicy'),
      displayName: options.text('displayName') ?? '',
      meta: options.pairs('metadata'),
    }),
    wrapped: ({ options }) => {
      const role = options.text('role');
      const seconds = (name: string) => `${Math.ceil((options.number(name) ?? 0) / 1_000)}s`;
      const body = {
        policies: options.list('policy'),
        ttl: seconds('ttl'),
        explicit_max_ttl: seconds('explicitMaxTtl'),
        period: seconds('period'),
        num_uses: options.number('useLimit') ?? 0,
        ...(options.flag('renewable') ? {} : { renewable: false }),
        no_parent: options.flag('orphan'),
        type: (options.text('type') ?? '').replace('default', ''),
        no_default_policy: !options.flag('defaultPolicy'),
        display_name: options.text('displayName') ?? '',
        meta: options.pairs('metadata'),
      };
      const path = `auth/token/create${role === undefined ? '' : `/${role}`}`;
      return { method: 'PUT', path, body: JSON.stringify(body) };
    },
    print: (cli, answer) => {
      if (cli.options.has('field')) printField(cli, answer);
      else printAuth(cli, answer, 'show');
      cli.warn(answer);
    },
  },
  'token lookup': {
    about: 'show details of a token, but not the token itself',
    args: { '[token]': whichHelp },
    flags: {
      ...accessorFlag,
      '-f, --field <name>': 'print only this field of the answer, such as ttlMs',
    },
    run: lookup,
  },
  'token renew': {
    about: 'extend the lifetime of a token',
    args: { '[token]': whichHelp },
    flags: { ...accessorFlag, '--increment <duration>': duration('by how much, such as 1h') },
    run: renew,
  },
  'token revoke': {
    about: 'end a token and its child tokens',
    args: { '[token]': '"-" (standard input) or @FILE with the token' },
    flags: {
      ...accessorFlag,
      '--self': 'your own token',
      '--orphan': 'keep its child tokens',
      '--mode <mode>': { about: '"orphan" is the same as --orphan', choices: ['orphan'] },
    },
    run: revoke,
  },
  'token list': {
    about: 'list the accessors of all tokens',
    flags: paging('accessor'),
    operation: 'token.listAccessors',
    pages: 'accessors',
    print: printNames('accessors'),
  },
  'token capabilities': {
    about: 'show what a token may do with paths',
    args: { '<paths...>': 'paths as policies write them, such as secret/data/team/db' },
    flags: { '--token <source>': whichHelp, ...accessorFlag },
    operation: 'token.capabilities',
    request: async (cli, ...paths) => ({
      paths,
      ...(await namedToken(cli, cli.options.text('token'))),
    }),
    print: printItems('paths', {
      Path: 'path',
      Capabilities: ({ capabilities }) => capabilities.join(', '),
    }),
  },
};

async function lookup(cli: Cli, which?: string): Promise<void> {
  const named = await namedToken(cli, which);
  const { token: _hidden, ...answer } = await (named === undefined
    ? cli.call('token.lookupSelf', {})
    : cli.call('token.lookup', named));
  if (cli.options.has('field')) printField(cli, answer);
  else printLookup(cli, answer);
}

async function renew(cli: Cli, which?: string): Promise<void> {
  const incrementMs = cli.options.number('increment') ?? 0;
  const named = await namedToken(cli, which);
  const answer = await (named === undefined
    ? cli.call('token.renewSelf', { incrementMs })
    : cli.call('token.renew', { ...named, incrementMs }));
  printAuth(cli, answer, 'hide');
  cli.warn(answer);
}

async function revoke(cli: Cli, which?: string): Promise<void> {
  const { options } = cli;
  const named = await namedToken(cli, which);
  if ((named === undefined) !== options.flag('self'))
    throw usageError('Name the token to revoke: give one of "-", @FILE, --accessor and --self');
  const leavesOrphans = options.flag('orphan') || options.text('mode') === 'orphan';
  cli.printDone('Revoked', await end(cli, named, leavesOrphans));
}

/** Revokes a token. @param named the token; without it, the caller's own. */
async function end(
  cli: Cli,
  named: NamedToken | undefined,
  leavesOrphans: boolean,
): Promise<ResponseOf<'token.revoke'>> {
  if (!leavesOrphans) {
    return named === undefined ? cli.call('token.revokeSelf', {}) : cli.call('token.revoke', named);
  }
  // `revokeSelf` also revokes the children, so the caller's own token is named explicitly.
  const { token } = resolveTarget(cli.io, cli.options);
  return cli.call('token.revokeOrphan', named ?? { token });
}

/** Returns the token that is named by `-`, `@FILE` or its accessor. Undefined: the caller's own. */
async function namedToken(cli: Cli, from: string | undefined): Promise<NamedToken | undefined> {
  const accessor = cli.options.text('accessor');
  if (accessor !== undefined && from !== undefined)
    throw usageError('Cannot use both a token and --accessor: give one');
  if (accessor !== undefined) return { accessor };
  return from === undefined ? undefined : { token: await readSecretText(cli.io, from, 'token') };
}

export function printField({ io, options }: Cli, answer: Payload): void {
  const field = options.text('field') ?? '';
  const value = answer[field];
  if (value === undefined) {
    throw new StrongroomError(
      'cli.no-such-field',
      `Cannot print field ${JSON.stringify(field)}: the answer has ${Object.keys(answer).join(', ')}`,
    );
  }
  io.out(`${textOf(value)}${io.isTerminal ? '\n' : ''}`);
}

export function printAuth(
  cli: Cli,
  answer: ResponseOf<'token.create'>,
  token: 'show' | 'hide',
): void {
  const { token: text, ...rest } = answer;
  const ttl = answer.ttlMs;
  cli.print({
    document: token === 'show' ? answer : rest,
    table: () => {
      const rows: (readonly [string, unknown])[] = [
        ...(token === 'show' ? [['token', text] as const] : []),
        ['accessor', answer.accessor],
        ['duration', ttl > 0 ? durationText(ttl) : 'never ends'],
        ['renewable', answer.renewable],
        ['policies', answer.policies],
        ['orphan', answer.orphan],
        ['uses', answer.numUses === 0 ? 'any number' : answer.numUses],
      ];
      return renderTable(
        ['Key', 'Value'],
        rows.map(([key, value]) => [
          `token_${key}`.replace('token_token', 'token'),
          cellText(value),
        ]),
      );
    },
  });
}

function printLookup(cli: Cli, answer: Omit<ResponseOf<'token.lookup'>, 'token'>): void {
  const ttl = answer.ttlMs;
  cli.printAnswer(answer, {
    accessor: answer.accessor,
    display_name: answer.displayName,
    namespace: answer.namespace === '' ? 'root' : answer.namespace,
    policies: answer.policies,
    ...(answer.entityId === ''
      ? {}
      : { entity_id: answer.entityId, identity_policies: answer.identityPolicies }),
    path: answer.path,
    created: timeText(answer.createdAtMs),
    expires: timeText(answer.expiresAtMs),
    ttl: ttl > 0 ? durationText(ttl) : 'never ends',
    renewable: answer.renewable,
    last_renewed: timeText(answer.lastRenewedAtMs),
    uses: answer.numUses === 0 ? 'any number' : answer.numUses,
    orphan: answer.orphan,
    type: answer.type,
    ...(answer.role === '' ? {} : { role: answer.role }),
    meta: answer.meta,
  });
}
