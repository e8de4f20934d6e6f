import type { Payload } from '../../../lib/index.ts';
import { chainStart, readChainedLine, shortenedMark } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** The most names of omitted fields in a record: far more than any record has. */
const NAMES_MAX = 30;

/**
 * Lines of a chain, none longer than `bytesMax`. A longer record keeps its position in the chain, with the fields that
 * fit and the names of the others, so that `audit verify` can continue after it.
 */
export function withShortRecords(lines: Buffer, bytesMax: number): Buffer {
  const parts: Uint8Array[] = [];
  let stored = 0;
  for (let start = 0; start < lines.length; ) {
    const end = lines.indexOf(NEWLINE, start);
    if (end - start > bytesMax) {
      parts.push(lines.subarray(stored, start), shortRecord(lines.subarray(start, end), bytesMax));
      stored = end;
    }
    start = end + 1;
  }
  return parts.length === 0 ? lines : Buffer.concat([...parts, lines.subarray(stored)]);
}

function shortRecord(line: Buffer, bytesMax: number): Buffer {
  const position = readChainedLine(line);
  if (position === undefined) return line;
  const { type, ...record } = JSON.parse(line.toString()) as Payload;
  const fields = Object.entries(record)
    .filter(([name]) => !['sequence', 'previous', 'hash'].includes(name))
    .map(([name, value]) => ({ name, text: `${JSON.stringify(name)}:${JSON.stringify(value)}` }));
  const before = { sequence: position.sequence - 1, hash: position.previous };
  const build = (left: readonly string[], texts: readonly string[]) => {
    const start = chainStart(before, String(type)).replace(
      '"type"',
      `${shortenedMark(left)}"type"`,
    );
    return Buffer.from(`${start}${texts.join(',')},"hash":"${position.hash}"}`);
  };
  const names = fields.map(({ name }) => name).slice(0, NAMES_MAX);
  // Small fields go first, because they show the caller, the operation and the time.
  let bytesLeft = bytesMax - build(names, []).length;
  const fitting = new Set<string>();
  for (const { name, text } of fields.toSorted((a, b) => a.text.length - b.text.length)) {
    bytesLeft -= Buffer.byteLength(text) + 1;
    if (bytesLeft < 0) break;
    fitting.add(name);
  }
  return build(
    names.filter((name) => !fitting.has(name)),
    fields.filter(({ name }) => fitting.has(name)).map(({ text }) => text),
  );
}
