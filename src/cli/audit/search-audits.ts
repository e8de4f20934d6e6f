import { StrongroomError } from '../../lib/index.ts';
import type { messages, RequestOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import type { CallOptions } from '../io.ts';
import { renderTable, textOf } from '../output/table.ts';
import { timeText } from '../output/times.ts';

/** Tables print only this part of a hash, which is enough to compare two. */
const HASH = /hmac-(?:sha256|sealed):([0-9a-f]{12})[0-9a-f]+/g;

type FoundRecord = messages.AuditFound & { readonly node: string };

/** Searches the audit logs of all members. */
export async function searchAudits(cli: Cli, path = ''): Promise<void> {
  const { options } = cli;
  const newest = await findAudits(cli, {
    path,
    correlationId: options.text('id') ?? '',
    operation: options.text('operation') ?? '',
    remoteAddress: options.text('from') ?? '',
    only: options.text('only') ?? '',
  });
  cli.print({
    document: { records: newest },
    table: () => (newest.length === 0 ? 'None.\n' : tableOf(newest)),
  });
}

/**
 * Returns the newest records of all members that match, newest first. The flags `--who`, `--since`, `--until` and
 * `--limit` of the command count, too.
 * @throws StrongroomError if no node has answered.
 */
export async function findAudits(
  cli: Cli,
  wanted: RequestOf<'audit.search'>,
): Promise<readonly FoundRecord[]> {
  const { options } = cli;
  const request = {
    ...wanted,
    who: options.text('who') ?? '',
    fromMs: momentOf(options.text('since')),
    untilMs: momentOf(options.text('until')),
  };
  const limit = options.number('limit') ?? 100;
  const { members } = await cli.call('cluster.status', {}, { members: [{}] });
  const found: FoundRecord[] = [];
  let silent = 0;
  for (const member of members) {
    const node = member.name;
    try {
      const records = await searchMember(cli, member, request, limit);
      found.push(...records.map((record) => ({ node, ...record })));
    } catch (error) {
      const isSilent = error instanceof StrongroomError && error.traits.retry !== 'never';
      if (cli.io.signal.aborted || !isSilent) throw error;
      silent++;
      cli.io.err(`Warning: node ${node} was not searched: ${error.message}\n`);
    }
  }
  if (silent > 0 && silent === members.length) {
    throw new StrongroomError('client.unreachable', 'Cannot search: no node responded');
  }
  return found.sort((a, b) => b.timeMs - a.timeMs).slice(0, limit || undefined);
}

async function searchMember(
  cli: Cli,
  { name, apiAddress: address }: { readonly name: string; readonly apiAddress: string },
  request: RequestOf<'audit.search'>,
  limit: number,
): Promise<readonly messages.AuditFound[]> {
  const client = await cli.client();
  const options: CallOptions & { readonly address: string } = {
    address,
    signal: cli.io.signal,
  };
  const records: messages.AuditFound[] = [];
  let before = 0;
  do {
    const response = await client.call(
      'audit.search',
      { ...request, before, limit: limit === 0 ? 0 : limit - records.length },
      options,
    );
    records.push(...response.records);
    before = response.before;
    if (response.missingBeforeMs > 0)
      cli.io.err(
        `Warning: node ${name} lacks records from before ${timeText(response.missingBeforeMs)}: they were deleted or moved\n`,
      );
  } while (before !== 0 && (limit === 0 || records.length < limit));
  return records;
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
      [record.namespace, record.path]
        .map(textOf)
        .filter((part) => part !== '')
        .join('/')
        .replace(HASH, '#$1'),
      record.remoteAddress,
      record.error || 'granted',
    ]),
  );
}

/** Parses the value of `--since` or `--until`. Returns 0 without one. @throws StrongroomError `cli.usage` */
function momentOf(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  if (/^\d{4}-/.test(text)) {
    const ms = Date.parse(text);
    if (Number.isFinite(ms)) return ms;
    throw usageError(`Invalid date ${JSON.stringify(text)}`);
  }
  return Date.now() - parseDuration(text);
}
