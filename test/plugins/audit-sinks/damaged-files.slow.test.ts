import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { CancelSource, Semaphore } from '../../../src/lib/index.ts';
import {
  type AuditQuery,
  compressRotated,
  type FileSink,
  oldestFirst,
  openFileSink,
  searchAudit,
  verifyAuditFiles,
} from '../../../src/plugins/audit-sinks/index.ts';
import { ChainReader } from '../../../src/plugins/audit-sinks/ship/chain-reader.ts';
import { sinkOptions, temporaryFolder } from './chain-fixture.ts';

const MIB = 1024 * 1024;
const PAGE = 4096;
const PADDING = 1000;
/** The records in files that another program has compressed, the node has compressed, has rotated, and writes. */
const COUNTS = [100, 1800, 100, 2200];
const EVERYTHING: AuditQuery = {
  fromMs: 0,
  untilMs: Infinity,
  before: 0,
  limit: 500,
  texts: [],
  matches: () => true,
  isOver: () => false,
};
const timeOf = (sequence: number) => Date.UTC(2020, 0) + sequence * 1000;

const files: { readonly name: string; readonly bytes: Buffer }[] = [];
/** The content of each file before its compression. */
const plain: Buffer[] = [];
let written: readonly string[];
let head: { readonly sequence: number; readonly hash: string };

function append(sink: FileSink, sequence: number): Promise<void> {
  const time = new Date(timeOf(sequence)).toISOString();
  const members = [
    `"time":"${time}","n":"<${sequence % 7}>","x":"${'x'.repeat(PADDING + (sequence % 97))}"`,
  ];
  return sink.append({ type: 'request', members });
}

beforeAll(async () => {
  using folder = temporaryFolder();
  const path = folder.path('audit.log');
  const sink = await openFileSink(sinkOptions(path));
  let last = 0;
  for (const count of COUNTS) {
    if (last > 0) await sink.rotate();
    await Promise.all(Array.from({ length: count }, () => append(sink, ++last)));
    plain.push(readFileSync(path));
  }
  await sink.close();
  head = { sequence: last, hash: Buffer.from(sink.head().hash).toString('hex') };
  written = plain.join('').trimEnd().split('\n');
  await compressRotated(path, new Semaphore(1), new CancelSource());
  files.push({ name: 'audit.log.1.gz', bytes: gzipSync(plain[0] ?? '') });
  for (const name of [...readdirSync(folder.path('.')).sort().slice(2), 'audit.log'])
    files.push({ name, bytes: readFileSync(folder.path(name)) });
});

interface Damage {
  readonly file: number;
  readonly kind: 'bit' | 'zeros' | 'many zeros' | 'stale' | 'truncation';
  readonly near: 'start' | 'end' | 'boundary' | 'anywhere';
  readonly position: number;
  readonly source: number;
}

const damages: fc.Arbitrary<Damage> = fc.noBias(
  fc.record({
    file: fc.constantFrom(0, 1, 1, 2, 3, 3),
    kind: fc.constantFrom('bit', 'zeros', 'many zeros', 'stale', 'truncation'),
    near: fc.constantFrom('start', 'end', 'boundary', 'anywhere'),
    position: fc.nat(),
    source: fc.nat(),
  }),
);

function damaged(original: Buffer, { file, kind, near, position, source }: Damage): Buffer {
  const bytes = Buffer.from(original);
  const { length } = bytes;
  // The header of the second compressed block, or where the first read of a search begins.
  const boundary = Math.max(0, file === 1 ? bytes.readUInt32LE(16) : length - MIB);
  const at = {
    start: position % 32,
    end: length - 1 - (position % 90),
    boundary: boundary + (position % 32),
    anywhere: position % length,
  }[near];
  const page = at - (at % PAGE);
  switch (kind) {
    case 'bit':
      return bytes.fill(bytes.readUInt8(at) ^ (1 << (source % 8)), at, at + 1);
    case 'zeros':
      return bytes.fill(0, page, Math.min(length, page + PAGE));
    case 'many zeros':
      return bytes.fill(0, page, Math.min(length, page + MIB + (source % MIB)));
    case 'truncation':
      return bytes.subarray(0, at);
    case 'stale': {
      const older = Buffer.concat([...plain.slice(0, file || 1), original.subarray(0, page)]);
      const from = source % (older.length - PAGE);
      older.copy(bytes, page, from, from + PAGE);
      return bytes;
    }
  }
}

/** The most records that damage may cost: the rest of the file, or the blocks or lines that it touches. */
function lostMax({ file, kind }: Damage): number {
  if (file === 0 || kind === 'truncation' || kind === 'many zeros') return COUNTS[file] ?? 0;
  return file === 1 ? 1700 : 8;
}

function auditFolder(damage?: Damage) {
  const folder = temporaryFolder();
  for (const [at, { name, bytes }] of files.entries())
    writeFileSync(folder.path(name), at === damage?.file ? damaged(bytes, damage) : bytes);
  return folder;
}

async function searched(path: string, query: Partial<AuditQuery>) {
  const lines: string[] = [];
  let missingBeforeMs = 0;
  let before = 0;
  do {
    const page = await searchAudit(path, { ...EVERYTHING, ...query, before });
    expect(page.before).toBeLessThan(before || Infinity);
    lines.push(...page.records.map((record) => JSON.stringify(record)));
    missingBeforeMs = Math.max(missingBeforeMs, page.missingBeforeMs);
    before = page.before;
  } while (before !== 0);
  return { lines: lines.reverse(), missingBeforeMs };
}

async function forwarded(reader: ChainReader): Promise<string[]> {
  const lines: string[] = [];
  for (let run = await reader.next(); run !== undefined; run = await reader.next()) {
    const more = String(run.bytes).trimEnd().split('\n');
    expect(more).toHaveLength(run.last - run.first + 1);
    lines.push(...more);
  }
  return lines;
}

const sequenceOf = (line: string) => Number(/\d+/.exec(line));

/** Checks that lines are unchanged, in order and not repeated. @returns the numbers of the missing ones. */
function missingFrom(lines: readonly string[], expected: readonly string[]): number[] {
  const old = lines.filter((line) => sequenceOf(line) <= head.sequence);
  const found = new Set(old);
  expect(old.map(sequenceOf)).toEqual(expected.filter((line) => found.has(line)).map(sequenceOf));
  return expected.filter((line) => !found.has(line)).map(sequenceOf);
}

test('damage costs only the records near it, changes none, is reported, and does not stop a sink', async () => {
  const property = fc.asyncProperty(
    damages,
    fc.boolean(),
    fc.constantFrom('', '<3>'),
    fc.nat(4000),
    async (damage, restarts, text, after) => {
      using folder = auditFolder(damage);
      const path = folder.path('audit.log');
      let { sequence } = head;
      if (restarts) {
        const sink = await openFileSink({ ...sinkOptions(path), startAfter: head });
        await append(sink, sequence + 1);
        await sink.close();
        ({ sequence } = sink.head());
      }
      const newest = { sequence, atMs: timeOf(sequence + 1) };
      const { lines, missingBeforeMs } = await searched(path, {
        newest,
        texts: text ? [text] : [],
      });
      const missing = missingFrom(
        lines,
        written.filter((line) => line.includes(text)),
      );
      expect(missing.length).toBeLessThanOrEqual(lostMax(damage));
      expect(missing.filter((one) => timeOf(one) >= missingBeforeMs)).toEqual([]);

      const reader = new ChainReader(path, after, () => sequence);
      const sent = await forwarded(reader);
      await reader.close();
      expect(missingFrom(sent, written.slice(after)).length).toBeLessThanOrEqual(lostMax(damage));
      if (!restarts) return;
      expect(sequenceOf(sent.at(-1) ?? '')).toBe(sequence);
      const paths = await oldestFirst(files.map(({ name }) => folder.path(name)));
      const { isIntact } = await verifyAuditFiles(paths, { firstRecord: 1 });
      expect(isIntact && missingBeforeMs > 0).toBe(false);
    },
  );
  const overHeader: Damage = { file: 1, kind: 'stale', near: 'start', position: 0, source: 80_000 };
  await fc.assert(property, {
    numRuns: 100,
    endOnFailure: true,
    examples: [[overHeader, true, '', 0]],
  });
}, 600_000);

test.each([
  { place: 'at the start of a file', file: 2, line: 0, number: 9000, restarts: true },
  { place: 'moved up', file: 2, line: 10, number: 1990, restarts: true },
  { place: 'in the newest chunk', file: 3, line: 2190, number: 9000, restarts: true },
  { place: 'at the end', file: 3, line: 2199, number: 9000, restarts: false },
])(
  'a line with a higher number $place hides no other record',
  async ({ file, line, number, restarts }) => {
    using folder = auditFolder();
    const path = folder.path('audit.log');
    const startAfter = { ...head, sequence: number - 1 };
    const other = await openFileSink({ ...sinkOptions(folder.path('other')), startAfter });
    await append(other, number);
    await other.close();
    const content = String(plain[file]).split('\n');
    const [lost] = content.splice(line, 1, readFileSync(folder.path('other'), 'utf8').trimEnd());
    writeFileSync(folder.path(files[file]?.name ?? ''), content.join('\n'));
    const newest = { sequence: head.sequence, atMs: timeOf(head.sequence + 1) };
    const { lines, missingBeforeMs } = await searched(path, { newest });
    expect(lines.length).toBe(written.length - 1);
    expect(missingFrom(lines, written)).toEqual([sequenceOf(lost ?? '')]);
    expect(missingBeforeMs).toBeGreaterThan(0);
    if (!restarts) return;
    const sink = await openFileSink(sinkOptions(path));
    await sink.close();
    expect(sink.head().sequence).toBe(head.sequence);
  },
);

test('a search stops reading once its client has gone', async () => {
  using folder = auditFolder();
  const signal = new CancelSource();
  let seen = 0;
  const matches = () => {
    if (seen++ === 0) signal.abort(new Error('gone'));
    return false;
  };
  await expect(searched(folder.path('audit.log'), { signal, matches })).rejects.toThrow('gone');
  expect(seen).toBeLessThan(MIB / PADDING);
});

test('forwarding continues if the file is truncated while the node runs', async () => {
  using folder = auditFolder();
  const path = folder.path('audit.log');
  const sink = await openFileSink(sinkOptions(path));
  const reader = new ChainReader(path, head.sequence - 1);
  await forwarded(reader);
  truncateSync(path, 0);
  await append(sink, head.sequence + 1);
  expect((await forwarded(reader)).map(sequenceOf)).toEqual([head.sequence + 1]);
  await Promise.all([reader.close(), sink.close()]);
});
