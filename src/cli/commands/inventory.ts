import { DAY_MS } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { renderTable, safeForTerminal } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';

const PAGE = 1000;
const LISTED = 100;
const USERS_PRINTED_MAX = 3;
/** Maximum number of inventory items that the command holds in memory. */
const ITEMS_MAX = 2_000_000;
const SECOND_MS = 1_000;

export const inventoryCommand: CommandTable = {
  inventory: {
    about: 'list secrets with owner, age, last reader and expiry; those with problems first',
    args: { '[path]': 'only below this path, such as secret/team, or one secret' },
    flags: {
      '--unowned': 'only secrets without an owner',
      '--older-than <duration>': flag.duration(
        "only secrets whose value hasn't changed for this long, such as 90d",
      ),
      '--unread-for <duration>': flag.duration('only secrets that nobody has read for this long'),
      '--ends-within <duration>': flag.duration(
        'only secrets that expire within this time, soonest first',
      ),
      '--ending':
        'everything that expires soon and is not renewed, including certificates, secret ids and tokens',
      '--limit <count>': flag.count(`maximum number of results (${LISTED})`),
      '--all': 'all of them, sorted by path',
      '--keys': 'the register of keys and CAs, instead of secrets',
      '--period <duration>': flag.duration(
        'with --keys: flag active keys that are older as overdue',
      ),
      '--cyclonedx': 'with --keys: print it as CycloneDX 1.6',
    },
    csv: true,
    run: inventory,
  },
};

async function inventory(cli: Cli, path = ''): Promise<void> {
  const { csvOf } = await import('../../formats/reports/index.ts');
  const { options } = cli;
  const others = ['unowned', 'older-than', 'unread-for', 'ends-within', 'limit', 'all'];
  if (options.flag('keys')) {
    const other = [...others, 'ending'].find((name) => options.has(name));
    if (other !== undefined) throw usageError(`Use --keys or --${other}, not both`);
    return await keyRegister(cli, path);
  }
  if (options.has('period') || options.has('cyclonedx'))
    throw usageError('--period and --cyclonedx need --keys');
  if (options.flag('ending')) {
    if (others.some((name) => options.has(name)))
      throw usageError('Use --ending alone, or with a path');
    return await ending(cli, path);
  }
  if (options.flag('all') && options.has('limit'))
    throw usageError('Use --all or --limit, not both');
  const limit = options.flag('all') ? ITEMS_MAX : (options.number('limit') ?? LISTED) || LISTED;
  const request = {
    below: path,
    order: orderOf(cli),
    unowned: options.flag('unowned'),
    olderThanMs: options.number('older-than') ?? 0,
    unreadForMs: options.number('unread-for') ?? 0,
    endsWithinMs: options.number('ends-within') ?? 0,
  };
  const secrets: messages.InventorySecret[] = [];
  let response: ResponseOf<'inventory.list'>;
  for (let after = ''; ; after = response.next) {
    const page = Math.min(PAGE, limit - secrets.length);
    response = await cli.call('inventory.list', { ...request, after, limit: page });
    secrets.push(...response.secrets);
    if (response.next === '' || secrets.length >= limit) break;
  }
  const nowMs = cli.io.nowMs();
  cli.print({
    document: { ...response, secrets },
    table: () =>
      secrets.length === 0
        ? 'No matching secret among those that this token may list\n'
        : tableOf(secrets, nowMs),
    csv: () => csvOf(rowsOf(secrets)),
  });
  cli.warn(response);
  // The other formats have both facts in their document.
  if (cli.format !== 'table' && cli.format !== 'csv') return;
  const sinceMs = response.readsKnownSinceMs;
  if (sinceMs > nowMs - 90 * DAY_MS) cli.io.err(`Reads are tracked since ${timeText(sinceMs)}\n`);
  if (response.next !== '') cli.io.err('There are more results: use --limit, --all, or a path\n');
}

function orderOf({ options }: Cli): string {
  if (options.flag('all')) return 'path';
  return options.has('ends-within') ? 'end' : 'problems';
}

const PROBLEMS: Readonly<Record<string, string>> = {
  unowned: 'no owner',
  old: 'old',
  unread: 'unread',
};

function tableOf(secrets: readonly messages.InventorySecret[], nowMs: number): string {
  const ago = (ms: number) => (ms > 0 ? daysText(Math.max(0, nowMs - ms)) : 'n/a');
  const rows = secrets.map((secret) => [
    safeForTerminal(secret.path),
    safeForTerminal(secret.owner) || '-',
    ago(secret.changedAtMs),
    ago(secret.rotatedAtMs),
    readText(secret, ago),
    secret.endsAtMs > 0 ? `in ${daysText(secret.endsAtMs - nowMs)}` : '-',
    secret.hidden ? 'hidden' : allProblemsText(secret),
  ]);
  return renderTable(['Path', 'Owner', 'Age', 'Rotated', 'Last read', 'Expires', 'Problems'], rows);
}

function readText(secret: messages.InventorySecret, ago: (ms: number) => string): string {
  const reader = safeForTerminal(secret.lastReader);
  const when = ago(secret.lastReadAtMs);
  if (when === 'n/a') return '-';
  const read = reader === '' ? `${when} ago` : `${when} ago by ${reader}`;
  const { users } = secret;
  if (users.length === 0) return read;
  const more =
    users.length > USERS_PRINTED_MAX ? ` and ${users.length - USERS_PRINTED_MAX} more` : '';
  return `${read}; used by ${safeForTerminal(users.slice(0, USERS_PRINTED_MAX).join(', '))}${more}`;
}

function problemsText({ problems }: messages.InventorySecret): string {
  return problems.map((problem) => PROBLEMS[problem] ?? problem).join(', ');
}

/** Describes a secret's problems, including why its value has not been rotated. */
function allProblemsText(secret: messages.InventorySecret): string {
  const why = safeForTerminal(secret.whyUnchanged);
  return [problemsText(secret), why === '' ? '' : `not rotated: ${why}`]
    .filter((text) => text !== '')
    .join(', ');
}

/** Formats an age. Long ones are shown in days. */
function daysText(ms: number): string {
  if (ms >= 2 * DAY_MS) return `${Math.floor(ms / DAY_MS)}d`;
  return durationText(Math.floor(ms / SECOND_MS) * SECOND_MS);
}

const COLUMNS = [
  'path',
  'owner',
  'version',
  'created',
  'changed',
  'rotated',
  'next rotation',
  'last read',
  'last reader',
  'ends',
  'problems',
  'not changed because',
  'used by',
] as const;

function rowsOf(secrets: readonly messages.InventorySecret[]): readonly (readonly string[])[] {
  const time = (ms: number) => (ms > 0 ? timeText(ms) : '');
  return [
    COLUMNS,
    ...secrets.map((secret) => [
      secret.path,
      secret.owner,
      secret.version > 0 ? String(secret.version) : '',
      time(secret.createdAtMs),
      time(secret.changedAtMs),
      time(secret.rotatedAtMs),
      time(secret.rotatesAtMs),
      time(secret.lastReadAtMs),
      secret.lastReader,
      time(secret.endsAtMs),
      problemsText(secret),
      secret.whyUnchanged,
      secret.users.join(' '),
    ]),
  ];
}

/** Lists the secrets, tokens and certificates that expire soon. */
async function ending(cli: Cli, below: string): Promise<void> {
  const { csvOf } = await import('../../formats/reports/index.ts');
  const response = await cli.call('inventory.listEnding', {});
  const all = response.endings;
  const top = below === '' ? '' : `${below.replace(/^\/|\/$/g, '')}/`;
  const endings = all.filter((inventoryEnding) => `${inventoryEnding.path}/`.startsWith(top));
  const nowMs = cli.io.nowMs();
  const rows = endings.map((inventoryEnding) => [
    inventoryEnding.kind,
    inventoryEnding.path,
    inventoryEnding.name,
    inventoryEnding.owner,
    timeText(inventoryEnding.endsAtMs),
  ]);
  cli.print({
    document: { ...response, endings },
    table: () =>
      endings.length === 0
        ? 'Nothing that this token may see expires soon\n'
        : renderTable(
            ['What', 'Path', 'Name', 'Owner', 'Expires'],
            endings.map((inventoryEnding, at) => [
              ...(rows[at] ?? []).slice(0, 4).map((text) => safeForTerminal(text) || '-'),
              inventoryEnding.endsAtMs <= nowMs
                ? 'expired'
                : `in ${daysText(inventoryEnding.endsAtMs - nowMs)}`,
            ]),
          ),
    csv: () => csvOf([['what', 'path', 'name', 'owner', 'ends'], ...rows]),
  });
}

/** Prints the register of keys. */
async function keyRegister(cli: Cli, below: string): Promise<void> {
  const { csvOf, cycloneDxOf, readKeyRegister, registerRows } = await import(
    '../../formats/reports/index.ts'
  );
  const periodMs = cli.options.number('period') ?? 0;
  const register = await readKeyRegister((after) =>
    cli.call('inventory.listKeys', { below, periodMs, after }),
  );
  const nowMs = cli.io.nowMs();
  if (cli.options.flag('cyclonedx')) return cli.io.out(cycloneDxOf(register, nowMs));
  const day = (ms: number) => (ms > 0 ? timeText(ms).slice(0, 10) : '');
  const table = () => {
    const rows = register.keys.map((key) =>
      [
        key.path,
        key.version.slice(0, 8),
        key.algorithm,
        String(key.strengthBits || 'unknown'),
        key.createdAtMs > 0 ? daysText(Math.max(0, nowMs - key.createdAtMs)) : 'unknown',
        day(key.rotatesAtMs),
        day(key.endsAtMs),
        [...(key.state === 'pending' ? [key.state] : []), ...key.flags].join(', '),
        key.purpose,
        key.place,
      ].map((text) => safeForTerminal(text) || '-'),
    );
    const titles = 'Key,Version,Algorithm,Strength,Age,Rotates,Expires,Flags,Purpose,Place';
    const unseen = register.unseen.map((text) => `- ${safeForTerminal(text)}\n`);
    return `${renderTable(titles.split(','), rows)}\nNot seen:\n${unseen.join('')}`;
  };
  cli.print({ document: { ...register }, table, csv: () => csvOf(registerRows(register)) });
}
