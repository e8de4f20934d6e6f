import { type Payload, plainNumber, safeForTerminal, stringifyExactly } from '../../lib/index.ts';

export { safeForTerminal };

export const GAP = '    ';
const PEM = /^(?:-----BEGIN [A-Z0-9 ]+-----\n[A-Za-z0-9+/=\n]+\n-----END [A-Z0-9 ]+-----\n*)+$/;

/** Whether the line breaks in a table's cell are escaped or printed. */
type Lines = 'escaped' | 'kept';

/**
 * Formats columns under headers, like `vault`. Control characters are printed as text, because a value must not control
 * the terminal, and a line break in a value could begin a row that looks like another record.
 *
 * @param lines `kept` for a person's own data only.
 */
export function renderTable(
  headers: readonly string[],
  rows: readonly (readonly string[])[],
  lines: Lines = 'escaped',
): string {
  const cells = [
    headers.map(safeForTerminal),
    headers.map((header) => '-'.repeat(header.length)),
    ...rows.map((row) => row.map(lines === 'kept' ? safeForTerminal : oneLine)),
  ];
  const widths = headers.map((_, column) =>
    Math.max(...cells.map((row) => displayWidth(row[column] ?? ''))),
  );
  const printed = cells.map((row) =>
    row
      .map(
        (cell, column) =>
          cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - displayWidth(cell))),
      )
      .join(GAP)
      .trimEnd(),
  );
  return `${printed.join('\n')}\n`;
}

/** Escapes the line breaks in a cell, except in a PEM block, because people copy that into a file. */
function oneLine(cell: string): string {
  const safe = safeForTerminal(cell);
  if (PEM.test(cell)) return safe;
  return safe.replaceAll('\n', '\\n').replaceAll('\t', '\\t');
}

/** Formats a table of names and values. */
export function renderKeyValues(
  entries: Payload,
  textOf: (value: unknown) => string = cellText,
  lines: Lines = 'escaped',
): string {
  const rows = Object.entries(entries).map(([key, value]) => [key, textOf(value)]);
  return renderTable(['Key', 'Value'], rows, lines);
}

/** Formats a heading as wide as the table below it. */
export function renderSection(title: string, body: string): string {
  const width = Math.max(...body.split('\n').map((line) => line.length), title.length + 4);
  const left = '='.repeat(Math.max(1, Math.floor((width - title.length - 2) / 2)));
  const right = '='.repeat(Math.max(1, width - title.length - 2 - left.length));
  return `${left} ${title} ${right}\n${body}`;
}

/** Formats a value for a table: scalars as they are, lists in brackets, anything else as JSON. */
export function cellText(input: unknown): string {
  const value = plainNumber(input);
  if (value === undefined || value === null || value === '') return 'n/a';
  if (typeof value === 'string') return value;
  if (Array.isArray(value) && value.every((item) => typeof item !== 'object')) {
    return `[${value.map(plainNumber).join(' ')}]`;
  }
  return typeof value === 'object' ? stringifyExactly(value) : String(value as string | number);
}

/**
 * Formats a value of a secret, so that different values never look the same: null is `null`, an empty value is `""`,
 * and text that looks like one of these or is already in quotes gets quotes.
 */
export function exactText(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value))
    return value.every(isPlainWord) ? cellText(value) : stringifyExactly(value);
  return typeof value === 'string' && readsAsAnother(value)
    ? JSON.stringify(value)
    : cellText(value);
}

function isPlainWord(item: unknown): boolean {
  return typeof item !== 'string' || /^[^\s[\]"]+$/.test(item);
}

function readsAsAnother(text: string): boolean {
  return text === '' || text === 'null' || /^".*"$/s.test(text);
}

export function displayWidth(text: string): number {
  return Array.from(text).length;
}

/** Returns a value of a response as text, or '' if it is undefined. */
export function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'object' ? JSON.stringify(value) : String(value as string | number);
}
