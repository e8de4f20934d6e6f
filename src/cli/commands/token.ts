import type { Payload } from '../../lib/index.ts';
import type { http, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import { flag } from '../input/flag.ts';
import type { Options } from '../input/options.ts';
import { readSecretText } from '../input/secret-text.ts';
import type { PathRequest } from '../io.ts';
import { printItems, printNames } from '../output/print-items.ts';
import { noSuchField, printValue } from '../output/print-value.ts';
import { cellText, renderTable, textOf } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { paging } from '../requests/list-all.ts';
import { resolveTarget } from '../requests/target.ts';
import { required } from '../vault-compat/failures.ts';
import { increment, printed } from '../vault-compat/flags.ts';
import { countArgs, type VaultCall, vaultForm } from '../vault-compat/form.ts';

const whichHelp = '"-" (standard input) or @FILE with the token; default: your own';
const accessorFlag = { '--accessor <accessor>': 'identify the token by its accessor' };

type NamedToken = RequestOf<'token.lookup'>;

const byAccessor = { accessor: flag.switch('the argument is the accessor of a token') };

export const tokenCommands: CommandTable = {
  token: { about: 'create, look up, renew and revoke tokens' },
  'token create': {
    about: 'create a token; it is shown once',
    flags: {
      '-p, --policy <name>': flag.list(
        'a policy for the token; can be repeated, or separated by commas',
        { needsItems: true },
      ),
      '--ttl <duration>': flag.duration('its initial TTL'),
      '--explicit-max-ttl <duration>': flag.duration('maximum TTL, including renewals'),
      '--period <duration>': flag.duration(
        'create a periodic token: renewable without limit, by this period',
      ),
      '--use-limit <count>': flag.count('the token is revoked after this many requests'),
      '--display-name <name>': 'shown in the audit log',
      '--metadata <key=value>': flag.pairs('shown in the audit log; can be repeated'),
      '--orphan': 'the new token is not revoked with yours',
      '--no-default-policy': 'without the default policy',
      '--no-renewable': 'cannot be renewed',
      '--type <type>': flag.text(`"batch" tokens aren't stored, and can't be renewed or revoked`, {
        choices: ['service', 'batch', 'default'],
      }),
      '--role <name>': 'create the token from this token role',
      '-f, --field <name>': 'print only this field of the response, such as token',
    },
    operation: 'token.create',
    request: newToken,
    wrapped: newTokenByPath,
    print: (cli, response) => {
      if (cli.options.has('field')) printField(cli, response);
      else printAuth(cli, response, 'show');
      cli.warn(response);
    },
    vault: vaultForm({
      about: 'create a token with some of your own permissions',
      flags: {
        ...printed,
        policy: flag.list('a policy for the token'),
        role: flag.text('create the token from this token role'),
        ttl: flag.duration('its initial TTL'),
        'explicit-max-ttl': flag.duration('its maximum TTL, including renewals'),
        period: flag.duration('it never expires as long as it is renewed this often'),
        'use-limit': flag.count('the number of times it can be used'),
        renewable: flag.switch('whether it can be renewed: -renewable=false'),
        orphan: flag.switch('it outlives your own token'),
        'no-default-policy': flag.switch('it does not have the policy "default"'),
        type: flag.text('its type; batch tokens are not stored', { choices: ['service', 'batch'] }),
        'display-name': flag.text('its name in the audit log'),
        metadata: flag.pairs('metadata for the audit log'),
        'entity-alias': flag.text('the alias of its owner, which the role must allow'),
        id: flag.text('a custom token value'),
      },
      request: ({ options }) => [
        'POST',
        createPath(options),
        {
          id: options.text('id'),
          policies: options.value('policy'),
          ttl: options.text('ttl'),
          explicit_max_ttl: options.text('explicit-max-ttl'),
          period: options.text('period'),
          num_uses: options.text('use-limit'),
          display_name: options.text('display-name'),
          renewable: options.value('renewable'),
          no_default_policy: options.value('no-default-policy'),
          type: options.text('type'),
          entity_alias: options.text('entity-alias'),
          meta: options.value('metadata'),
          no_parent: (options.has('role') && options.flag('orphan')) || undefined,
        },
      ],
      failure: 'creating token',
    }),
  },
  'token lookup': {
    about: 'show details of a token, but not the token itself',
    args: { '[token]': whichHelp },
    flags: {
      ...accessorFlag,
      '-f, --field <name>': 'print only this field of the response, such as ttlMs',
    },
    run: lookup,
    vault: vaultForm({
      about: 'show a token, or your own',
      flags: { ...printed, ...byAccessor },
      request(c) {
        const { suffix, body } = tokenTarget(c);
        return [body === undefined ? 'GET' : 'POST', `auth/token/lookup${suffix}`, body];
      },
      failure: 'looking up token',
    }),
  },
  'token renew': {
    about: 'renew a token',
    args: { '[token]': whichHelp },
    flags: { ...accessorFlag, '--increment <duration>': flag.duration('by how much, such as 1h') },
    run: renew,
    vault: vaultForm({
      about: 'renew a token, or your own',
      flags: {
        ...printed,
        ...byAccessor,
        increment,
        'fail-if-not-fulfilled': flag.switch('fail if the new TTL is shorter than -increment'),
      },
      request(c) {
        const { suffix, body } = tokenTarget(c);
        return [
          'PUT',
          `auth/token/renew${suffix}`,
          { increment: c.options.text('increment'), ...body },
        ];
      },
      async print({ options, out }, body: http.Envelope) {
        const wanted = options.flag('fail-if-not-fulfilled') && options.text('increment');
        const seconds = body.auth?.lease_duration ?? 0;
        if (wanted && seconds * 1000 < parseDuration(wanted))
          throw usageError(`The token was renewed for only ${seconds}s instead of ${wanted}`);
        await out.envelope(body);
      },
      failure: 'renewing token',
    }),
  },
  'token revoke': {
    about: 'revoke a token and its child tokens',
    args: { '[token]': '"-" (standard input) or @FILE with the token' },
    flags: {
      ...accessorFlag,
      '--self': 'your own token',
      '--orphan': 'keep its child tokens',
      '--mode <mode>': flag.text('"orphan" is the same as --orphan', { choices: ['orphan'] }),
    },
    run: revoke,
    vault: vaultForm({
      about: 'revoke a token and its child tokens',
      flags: {
        ...byAccessor,
        self: flag.switch('revoke your own token'),
        mode: flag.text(
          'orphan: keep its child tokens; path: revoke all tokens that were issued below the path in the argument',
          { choices: ['orphan', 'path'] },
        ),
      },
      modes: { self: [], accessor: [] },
      request(c, path) {
        countArgs(c.args, c.options.flag('self') ? 0 : 1);
        const mode = c.options.text('mode');
        if (mode === 'path') return ['PUT', `sys/leases/revoke-prefix/${path}`, {}];
        const { suffix, body = {} } = tokenTarget(c);
        return ['PUT', `auth/token/revoke${mode === 'orphan' ? '-orphan' : suffix}`, body];
      },
      done: () => 'Success! Revoked token (if it existed)',
      failure: 'revoking token',
    }),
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
    vault: vaultForm({
      about: 'show what a token, or your own, may do at a path',
      args: ['[token]', '<path>'],
      flags: { format: printed.format, ...byAccessor },
      request({ args, options }) {
        const [first, path] = args;
        if (options.flag('accessor')) {
          countArgs(args, 2);
          return ['POST', 'sys/capabilities-accessor', { accessor: first, paths: [path] }];
        }
        return path === undefined
          ? ['POST', 'sys/capabilities-self', { paths: [first] }]
          : ['POST', 'sys/capabilities', { token: first, paths: [path] }];
      },
      async print(c, { data }: http.Envelope<{ readonly capabilities: readonly string[] }>) {
        const { capabilities } = required(data);
        await c.out.print(capabilities, () => `${capabilities.join(', ')}\n`);
      },
      failure: 'listing capabilities',
    }),
  },
};

function newToken({ options }: Cli) {
  return {
    policies: options.list('policy'),
    ttlMs: options.number('ttl') ?? 0,
    explicitMaxTtlMs: options.number('explicit-max-ttl') ?? 0,
    periodMs: options.number('period') ?? 0,
    numUses: options.number('use-limit') ?? 0,
    ...(options.flag('renewable') ? {} : { renewable: false }),
    noParent: options.flag('orphan'),
    role: options.text('role') ?? '',
    type: (options.text('type') ?? '').replace('default', ''),
    noDefaultPolicy: !options.flag('default-policy'),
    displayName: options.text('display-name') ?? '',
    meta: options.pairs('metadata'),
  };
}

function newTokenByPath(cli: Cli): PathRequest {
  const token = newToken(cli);
  const seconds = (ms: number) => `${Math.ceil(ms / 1_000)}s`;
  const body = {
    policies: token.policies,
    ttl: seconds(token.ttlMs),
    explicit_max_ttl: seconds(token.explicitMaxTtlMs),
    period: seconds(token.periodMs),
    num_uses: token.numUses,
    renewable: token.renewable,
    no_parent: token.noParent,
    type: token.type,
    no_default_policy: token.noDefaultPolicy,
    display_name: token.displayName,
    meta: token.meta,
  };
  const path = `auth/token/create${cli.options.has('role') ? `/${token.role}` : ''}`;
  return { method: 'PUT', path, body: JSON.stringify(body) };
}

async function lookup(cli: Cli, which?: string): Promise<void> {
  const named = await namedToken(cli, which);
  const { token: _hidden, ...response } = await (named === undefined
    ? cli.call('token.lookupSelf', {})
    : cli.call('token.lookup', named));
  if (cli.options.has('field')) printField(cli, response);
  else printLookup(cli, response);
}

async function renew(cli: Cli, which?: string): Promise<void> {
  const incrementMs = cli.options.number('increment') ?? 0;
  const named = await namedToken(cli, which);
  const response = await (named === undefined
    ? cli.call('token.renewSelf', { incrementMs })
    : cli.call('token.renew', { ...named, incrementMs }));
  printAuth(cli, response, 'hide');
  cli.warn(response);
}

async function revoke(cli: Cli, which?: string): Promise<void> {
  const { options } = cli;
  const named = await namedToken(cli, which);
  if ((named === undefined) !== options.flag('self'))
    throw usageError('Specify the token to revoke: use one of "-", @FILE, --accessor and --self');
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
    throw usageError('Cannot use both a token and --accessor');
  if (accessor !== undefined) return { accessor };
  return from === undefined ? undefined : { token: await readSecretText(cli.io, from, 'token') };
}

export function printField({ io, options }: Cli, response: Payload): void {
  const field = options.text('field') ?? '';
  const value = response[field];
  if (value === undefined) throw noSuchField(field, response);
  printValue(io, textOf(value));
}

export function printAuth(
  cli: Cli,
  response: ResponseOf<'token.create'>,
  token: 'show' | 'hide',
): void {
  const { token: text, ...rest } = response;
  const ttl = response.ttlMs;
  cli.print({
    document: token === 'show' ? response : rest,
    table: () => {
      const rows: (readonly [string, unknown])[] = [
        ...(token === 'show' ? [['token', text] as const] : []),
        ['accessor', response.accessor],
        ['duration', ttl > 0 ? durationText(ttl) : 'never expires'],
        ['renewable', response.renewable],
        ['policies', response.policies],
        ['orphan', response.orphan],
        ['uses', response.numUses === 0 ? 'any number' : response.numUses],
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

function printLookup(cli: Cli, response: Omit<ResponseOf<'token.lookup'>, 'token'>): void {
  const ttl = response.ttlMs;
  cli.printResponse(response, {
    accessor: response.accessor,
    display_name: response.displayName,
    namespace: response.namespace === '' ? 'root' : response.namespace,
    policies: response.policies,
    ...(response.entityId === ''
      ? {}
      : { entity_id: response.entityId, identity_policies: response.identityPolicies }),
    path: response.path,
    created: timeText(response.createdAtMs),
    expires: timeText(response.expiresAtMs),
    ttl: ttl > 0 ? durationText(ttl) : 'never expires',
    renewable: response.renewable,
    last_renewed: timeText(response.lastRenewedAtMs),
    uses: response.numUses === 0 ? 'any number' : response.numUses,
    orphan: response.orphan,
    type: response.type,
    ...(response.role === '' ? {} : { role: response.role }),
    meta: response.meta,
  });
}

function createPath(options: Options<'role' | 'orphan'>): string {
  const role = options.text('role');
  // An empty role, such as from an unset shell variable, is refused. Otherwise the new token would have all rights of
  // the caller.
  if (role === '') throw usageError('The role is empty: specify one, or omit -role');
  if (role !== undefined) return `auth/token/create/${role}`;
  return `auth/token/create${options.flag('orphan') ? '-orphan' : ''}`;
}

/** Returns how a request of `vault` names its token: by the argument, by `-accessor`, or as the caller's own. @throws StrongroomError `cli.usage` */
function tokenTarget({ options, args }: VaultCall<'accessor'>): { suffix: string; body?: object } {
  const [token] = args;
  if (!options.flag('accessor'))
    return token === undefined ? { suffix: '-self' } : { suffix: '', body: { token } };
  countArgs(args, 1);
  return { suffix: '-accessor', body: { accessor: token } };
}
