import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { messages, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { isYes } from '../input/is-yes.ts';
import { folderPath } from '../input/secret-path.ts';
import { renderTable, safeForTerminal } from '../output/table.ts';

type Planned = messages.KvPromotedSecret;

export const kvPromoteCommand: CommandTable = {
  'kv promote': {
    about: 'copy changed fields to another environment, as new versions, after a preview',
    args: {
      '<from>': 'MOUNT/PATH, such as secret/shop/staging/; a folder ends with "/"',
      '<to>': 'MOUNT/PATH, such as secret/shop/prod/',
    },
    flags: {
      '--field <name>': flag.list('only this field; can be repeated, or separated by commas', {
        needsItems: true,
      }),
      '--prune': 'also remove the fields that only the target has',
      '--dry-run': 'only show what would change',
      '--yes': "don't ask for confirmation",
    },
    run: promote,
  },
  'kv undo-promotion': {
    about: 'undo a whole promotion; "kv promote" prints this command',
    args: {
      '<to>': 'the target of the promotion',
      '<versions...>': 'the versions that it wrote: NAME:VERSION in a folder, or VERSION',
    },
    flags: { '--at <time>': 'only if they were written at this time' },
    operation: 'kv.undoPromotion',
    request: undoRequest,
    done: (to) => `Undone: the promotion to ${safeForTerminal(to)}`,
  },
};

const ACTIONS: Readonly<Record<string, string>> = {
  overwrite: 'overwrite (you may not read the target)',
  keep: 'keep (belongs to one environment)',
  omit: 'leave missing (belongs to one environment)',
};

async function promote(cli: Cli, from: string, to: string): Promise<number> {
  const { io, options } = cli;
  const prune = options.flag('prune');
  const preview = await cli.call('kv.previewPromotion', { from, to, prune }, {});
  requireWhole(cli, from, preview);
  const chosen = onlyFields(preview.secrets, options.list('field'));
  const secrets = withFields(chosen, ({ action }) => action !== 'keep' && action !== 'omit');
  const table = chosen.length === 0 ? '' : `${tableOf(to, chosen)}\n`;
  // The digest stays out of the output, because guesses at the values could be tested against it.
  const planned = chosen.map(({ name, fromVersion, toVersion, fields }) => ({
    name,
    fromVersion,
    toVersion,
    fields,
  }));
  const finish = (text: string, more = {}) =>
    cli.print({ document: { secrets: planned, promoted: [], ...more }, table: () => text });
  if (secrets.length === 0 || options.flag('dry-run')) {
    finish(table + (secrets.length === 0 ? 'Nothing to promote\n' : 'Nothing was changed\n'));
    return exitStatus.ok;
  }
  const isAsked = !options.flag('yes');
  if (isAsked) {
    const answer = io.isTerminal ? await io.ask(`${table}Promote? (yes/no) `) : undefined;
    if (!isYes(answer)) {
      if (answer === undefined) finish(table);
      io.err(`Nothing was changed${answer === undefined ? ': add --yes to promote' : ''}\n`);
      return exitStatus.local;
    }
  }
  if (!isAsked && cli.format === 'table') io.out(table);
  cli.approvals.document = { secrets: planned, promoted: [] };
  const request = { ...folderPath(to, undefined), from, secrets };
  const response = await cli.call('kv.promote', request).catch(explainSize);
  const { text, ...outcome } = promotionOutcome(cli, request, response);
  finish(text, outcome);
  return exitStatus.ok;
}

/** The versions that a promotion has written, and the command that undoes it. */
export function promotionOutcome(
  cli: Cli,
  {
    mount,
    path,
    secrets,
  }: { readonly mount: string; readonly path: string; readonly secrets: readonly Planned[] },
  { promotedAtMs }: Pick<ResponseOf<'kv.promote'>, 'promotedAtMs'>,
) {
  const to = `${mount}/${path}`;
  const promoted = secrets.map(({ name, toVersion }) => ({
    path: name === '' ? to : to.replace(/\/?$/, '/') + name,
    version: toVersion + 1,
  }));
  const versions = secrets.map(({ name, toVersion }) => `${name && `${name}:`}${toVersion + 1}`);
  const flags = ['--at', new Date(promotedAtMs).toISOString()];
  if (versions.some((word) => word.startsWith('-'))) flags.push('--');
  const undo = cli.commandLine('kv', 'undo-promotion', ...flags, to, ...versions);
  const lines = promoted.map(
    (one) => `Promoted: ${safeForTerminal(one.path)} is now version ${one.version}\n`,
  );
  return { promoted, undo, text: `${lines.join('')}To undo it: ${undo}\n` };
}

function undoRequest(cli: Cli, to: string, ...versions: string[]): RequestOf<'kv.undoPromotion'> {
  const at = cli.options.text('at');
  const promotedAtMs = at === undefined ? 0 : Date.parse(at);
  if (!(promotedAtMs >= 0))
    throw usageError('Invalid --at: use the time that "kv promote" printed');
  const secrets = versions.map((word) => {
    const [, name = '', version] = /^(?:(.+):)?([1-9]\d{0,8})$/s.exec(word) ?? [];
    if (version === undefined)
      throw usageError(
        `Invalid version ${JSON.stringify(word)}: write NAME:VERSION, such as app:2`,
      );
    return { name, version: Number(version) };
  });
  return { ...folderPath(to, undefined), secrets, promotedAtMs };
}

/** Refuses to promote a part of a folder, because the target would look up to date although it isn't. */
function requireWhole(
  { io }: Cli,
  from: string,
  { blocked, unlisted }: ResponseOf<'kv.previewPromotion'>,
): void {
  const obstacles = [
    ...unlisted.map((folder) => `${folder}: you may not list it`),
    ...blocked.map(({ name, why }) => `${from}${name}: ${why}`),
  ];
  if (obstacles.length === 0) return;
  for (const obstacle of obstacles) io.err(`Cannot promote ${safeForTerminal(obstacle)}\n`);
  throw new StrongroomError('kv.promotion-blocked', 'Nothing was promoted');
}

function onlyFields(secrets: readonly Planned[], names: readonly string[]): readonly Planned[] {
  if (names.length === 0) return secrets;
  const chosen = withFields(secrets, ({ name }) => names.includes(name));
  const found = new Set(chosen.flatMap(({ fields }) => fields.map(({ name }) => name)));
  const absent = names.find((name) => !found.has(name));
  if (absent === undefined) return chosen;
  throw usageError(
    `Nothing was promoted: no field ${JSON.stringify(absent)} differs between source and target`,
  );
}

/** Retains the wanted fields, and the secrets that have any. */
function withFields(
  secrets: readonly Planned[],
  isWanted: (field: messages.KvPromotedField) => boolean,
): Planned[] {
  return secrets
    .map((secret) => ({ ...secret, fields: secret.fields.filter(isWanted) }))
    .filter(({ fields }) => fields.length > 0);
}

function tableOf(to: string, secrets: readonly Planned[]): string {
  return renderTable(
    ['Secret', 'Field', 'Action'],
    secrets.flatMap(({ name, fields }) =>
      fields.map((field) => [to + name, field.name, ACTIONS[field.action] ?? field.action]),
    ),
  );
}

/** A promotion, its transaction and its request for approval each have a limit, and the same thing helps for all. */
function explainSize(error: unknown): never {
  if (
    !hasCode(error, 'request.too-large', 'store.transaction-too-large', 'raft.proposal-too-large')
  )
    throw error;
  throw new StrongroomError(
    error.code,
    `Too much to promote at once; promote smaller folders, or fewer fields with --field. ${error.message}`,
    { cause: error },
  );
}
