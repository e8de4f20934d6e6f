import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { actionOf } from '../secret/actions.ts';

export interface AuditFilter {
  readonly path: string;
  readonly who: string;
  readonly only: string;
  /** How many days back to search; "" for all. */
  readonly days: string;
}

export const KINDS = [
  ['', 'Everything'],
  ['reads', 'Reads'],
  ['changes', 'Changes'],
  ['refused', 'Denied or failed'],
] as const;

export const TIMES = [
  ['1', 'Last 24 hours'],
  ['7', 'Last 7 days'],
  ['30', 'Last 30 days'],
  ['', 'Any time'],
] as const;

/** An audit record from a search. */
export type AuditFound = ResponseFields<'audit.search'>['records'][number];

export interface Found {
  readonly records: readonly AuditFound[];
  /** Whether results are missing, because a node did not answer or has not searched all its records. */
  readonly isPartial: boolean;
  /** Older records were deleted, moved or damaged on some node; 0 if the search needed none of those. */
  readonly missingBeforeMs: number;
  /** Whether all nodes knew the names of all secrets. */
  readonly knowsNames: boolean;
  readonly mayHaveMore: boolean;
}

const LIMIT = 500;

/**
 * Searches the audit logs of all nodes, newest first.
 * @param known records of earlier answers. The result continues after them.
 * @throws CallError
 */
export async function searchAudit(
  filter: AuditFilter,
  known: readonly AuditFound[] = [],
): Promise<Found> {
  const { path, who, only } = filter;
  const last = known.at(-1);
  const { records, isPartial, missingBeforeMs, knowsNames } = await call('audit.search', {
    path,
    below: path !== '',
    who,
    only,
    fromMs: daysIn(filter),
    // Other records may have the same time as the last one.
    untilMs: last === undefined ? 0 : last.timeMs + 1,
    limit: LIMIT,
    everywhere: true,
  });
  const ids = new Set(known.map(({ sequence, correlationId }) => `${sequence} ${correlationId}`));
  const fresh = records.filter(
    ({ sequence, correlationId }) => !ids.has(`${sequence} ${correlationId}`),
  );
  return {
    records: fresh,
    isPartial,
    missingBeforeMs,
    knowsNames,
    mayHaveMore: records.length === LIMIT && fresh.length > 0,
  };
}

/** Limit for the records in a download, because the browser holds all of them in memory. */
const SAVED_MAX = 50_000;

/**
 * Continues a search to its end, for a file.
 * @param first what the page has found so far.
 * @throws CallError
 */
export async function searchToEnd(filter: AuditFilter, first: Found): Promise<Found> {
  let all = first;
  while (all.mayHaveMore && all.records.length < SAVED_MAX) all = await searchFurther(filter, all);
  return all;
}

/** Adds the next older records to what was found. @throws CallError */
export async function searchFurther(filter: AuditFilter, found: Found): Promise<Found> {
  const next = await searchAudit(filter, found.records);
  return {
    records: [...found.records, ...next.records],
    isPartial: found.isPartial || next.isPartial,
    missingBeforeMs: Math.max(found.missingBeforeMs, next.missingBeforeMs),
    knowsNames: found.knowsNames && next.knowsNames,
    mayHaveMore: next.mayHaveMore,
  };
}

/** Returns the start time of a search; 0 searches all records. */
export function daysIn({ days }: Pick<AuditFilter, 'days'>): number {
  return days === '' ? 0 : Date.now() - Number(days) * DAY_MS;
}

const HASH = /hmac-(?:sha256|sealed):([0-9a-f]{8})[0-9a-f]+/g;

/** Returns the path to show for a record: the secret's name if the user may list it, otherwise the start of its hash. */
export function displayPath(record: Pick<AuditFound, 'namespace' | 'path' | 'secretPath'>): string {
  const { namespace, path, secretPath } = record;
  if (secretPath !== '') return secretPath;
  const above = namespace === '' ? '' : `${namespace}/`;
  return above + path.replace(HASH, '#$1');
}

/** Formats audit records as CSV. */
export function asCsv(records: readonly AuditFound[]): string {
  const rows = records.map((record) => [
    new Date(record.timeMs).toISOString(),
    record.name || record.displayName,
    actionOf(record.operation),
    displayPath(record),
    record.remoteAddress,
    record.error || 'granted',
  ]);
  return [['Time', 'Who', 'What', 'Where', 'From', 'Result'], ...rows]
    .map((row) => row.map(cell).join(','))
    .map((row) => `${row}\r\n`)
    .join('');
}

/** Escapes a CSV cell. Spreadsheets would run a text that begins like a formula. */
function cell(text: string): string {
  return `"${text.replace(/^[=+\-@\t\r]/, "'$&").replaceAll('"', '""')}"`;
}

/** Formats audit records as one JSON object per line, as in the log itself. */
export function asJson(records: readonly AuditFound[]): string {
  return records.map(({ record }) => `${record}\n`).join('');
}
