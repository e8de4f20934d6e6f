import { StrongroomError } from '../../lib/index.ts';
import type { messages, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import { readSecretText } from '../input/secret-text.ts';
import { renderTable, textOf } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { type MemberOptions, membersFor, queryMembers } from './query-members.ts';

/** Tables print only this part of a hash, which is enough to compare two. */
const HASH = /hmac-(?:sha256|sealed):([0-9a-f]{12})[0-9a-f]+/g;

type FoundRecord = messages.AuditFound & { readonly node: string };

/** Searches the audit logs of all members. */
export async function searchAudits(cli: Cli, path = ''): Promise<void> {
  const { options } = cli;
  const { records: newest, missingNodes } = await findAudits(cli, {
    path,
    below: path !== '',
    correlationId: options.text('id') ?? '',
    operation: options.text('operation') ?? '',
    remoteAddress: options.text('from') ?? '',
    only: options.text('only') ?? '',
    ...(await hashesOfValue(cli)),
  });
  const none = missingNodes.length > 0 ? 'None on the nodes that were searched.\n' : 'None.\n';
  cli.print({
    document: { records: newest, ...(missingNodes.length > 0 ? { missingNodes } : {}) },
    table: () => (newest.length === 0 ? none : tableOf(newest)),
  });
}

/** Hashes the value of `--value`, also with a final line break, because it may have been stored from a file. */
async function hashesOfValue(cli: Cli): Promise<RequestOf<'audit.search'>> {
  const source = cli.options.text('value');
  if (source === undefined) return {};
  const text = await readSecretText(cli.io, source, 'value', '--value');
  const hashes: string[] = [];
  for (const end of ['', '\n', '\r\n'])
    hashes.push((await cli.call('audit.hash', { value: text + end }, { hash: '' })).hash);
  return { hashes };
}

/**
 * Returns the newest records of all members that match, newest first, and warns about what was not searched. The flags
 * `--who`, `--since`, `--until` and `--limit` of the command count, too.
 * @throws StrongroomError if no node has answered.
 */
export async function findAudits(cli: Cli, wanted: RequestOf<'audit.search'>) {
  const { options } = cli;
  const request = {
    ...wanted,
    who: options.text('who') ?? '',
    fromMs: momentOf(options.text('since')),
    untilMs: momentOf(options.text('until')),
  };
  const limit = options.number('limit') ?? 100;
  const { records, gaps, isSearched, missingNodes } = await searchMembers(cli, request, limit);
  cli.warn({ warnings: gaps });
  if (isSearched) return { records, missingNodes };
  throw new StrongroomError('client.unreachable', 'Cannot search: no node responded');
}

/**
 * Searches the log of each member.
 * @param limit 0: all records.
 * @returns the records, newest first, and a sentence for each part of the log that is missing from them.
 */
export async function searchMembers(cli: Cli, request: RequestOf<'audit.search'>, limit: number) {
  const members = await membersFor(cli);
  const found: FoundRecord[] = [];
  const gaps = new Set<string>();
  const { results, failures } = await queryMembers(cli, members, async (options, node) => {
    for await (const response of pagesOf(cli, options, request, limit)) {
      found.push(...response.records.map((record) => ({ node, ...record })));
      for (const gap of gapsIn(response, request)) gaps.add(`node ${node} ${gap}`);
    }
  });
  for (const [node, error] of failures) {
    // The two sides of a cut can disagree about a token.
    const isDisputed = results.size > 0 && error.code === 'auth.permission-denied';
    if (error.traits.retry === 'never' && !isDisputed) throw error;
    gaps.add(`node ${node} was not searched: ${error.message}`);
  }
  const position = ({ node }: FoundRecord) => members.findIndex(({ name }) => name === node);
  found.sort((a, b) => b.timeMs - a.timeMs || position(a) - position(b));
  return {
    records: found.slice(0, limit || undefined),
    gaps: [...gaps],
    isSearched: failures.size === 0 || results.size > 0,
    missingNodes: [...failures.keys()],
  };
}

async function* pagesOf(
  cli: Cli,
  member: MemberOptions,
  request: RequestOf<'audit.search'>,
  limit: number,
): AsyncIterable<ResponseOf<'audit.search'>> {
  const client = await cli.client();
  const options = { ...member, namespace: cli.namespace };
  let [count, before] = [0, 0];
  do {
    const page = { ...request, before, limit: limit === 0 ? 0 : limit - count };
    const response = await client.call('audit.search', page, options);
    yield response;
    count += response.records.length;
    before = response.before;
  } while (before !== 0 && (limit === 0 || count < limit));
}

function* gapsIn(
  { missingBeforeMs, knowsNames, records }: ResponseOf<'audit.search'>,
  { below }: RequestOf<'audit.search'>,
): Iterable<string> {
  if (missingBeforeMs > 0)
    yield `lacks records from before ${timeText(missingBeforeMs)}: they were deleted or moved, or are damaged`;
  const hasHash = records.some(({ path, secretPath }) => !secretPath && path.includes('hmac-'));
  if (!knowsNames && (below === true || hasHash))
    yield 'has not indexed the names of all secrets, so names and the contents of folders may be missing';
}

function tableOf(records: readonly FoundRecord[]): string {
  const headings = ['Time', 'Node', 'Who', 'Operation', 'Path', 'From', 'Outcome'];
  return renderTable(
    headings,
    records.map((record) => [
      timeText(record.timeMs),
      String(record.node),
      record.displayName || '-',
      record.operation,
      record.secretPath || shortPath(record.namespace, record.path),
      record.remoteAddress,
      record.error || 'granted',
    ]),
  );
}

/** Joins the parts of a recorded path, and shortens its hashes. */
export function shortPath(...parts: readonly string[]): string {
  return parts
    .map(textOf)
    .filter((part) => part !== '')
    .join('/')
    .replace(HASH, '#$1');
}

/** Parses the value of `--since` or `--until`. Returns 0 without one. @throws StrongroomError `cli.usage` */
export function momentOf(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  if (/^\d{4}-/.test(text)) {
    const ms = Date.parse(text);
    if (Number.isFinite(ms)) return ms;
    throw usageError(`Invalid date ${JSON.stringify(text)}`);
  }
  return Date.now() - parseDuration(text);
}
