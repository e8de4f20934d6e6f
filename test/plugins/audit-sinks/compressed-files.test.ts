import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CancelSource, Semaphore } from '../../../src/lib/index.ts';
import {
  compressRotated,
  describeProblems,
  oldestFirst,
  openFileSink,
  rotatedFiles,
  searchAudit,
  verifyAuditFiles,
} from '../../../src/plugins/audit-sinks/index.ts';
import { ChainReader } from '../../../src/plugins/audit-sinks/ship/chain-reader.ts';
import { sinkOptions, temporaryFolder } from './chain-fixture.ts';

const START_MS = Date.UTC(2026, 0);
/** Records of 10 KB, so that such a file has three blocks. */
const PER_FILE = 250;
const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

/** An audit log with rotated files of these numbers of records, and ten more in the file that is being written. */
async function auditLog(counts = [PER_FILE, PER_FILE, 10]) {
  const folder = temporaryFolder();
  onTestFinished(() => folder[Symbol.dispose]());
  const path = folder.path('audit.log');
  const sink = await openFileSink(sinkOptions(path));
  let last = 0;
  const append = () => {
    const time = new Date(START_MS + ++last * 3_600_000).toISOString();
    const members = [`"time":"${time}","n":"<${last}>","x":"${'x'.repeat(10_000)}"`];
    return sink.append({ type: 'request', members });
  };
  for (const count of counts) {
    await Promise.all(Array.from({ length: count }, append));
    await sink.rotate();
  }
  await Promise.all(Array.from({ length: 10 }, append));
  await sink.close();
  const [oldest = '', second = ''] = (await rotatedFiles(path)).map((file) => file.path);
  const names = () => readdirSync(dirname(path)).sort();
  const listed = () =>
    names()
      .filter((name) => name.startsWith('audit.log'))
      .map(folder.path);
  return {
    path,
    last,
    oldest,
    second,
    names,
    listed,
    compress: (signal = new CancelSource()) => compressRotated(path, new Semaphore(1), signal),
    verify: async (files = listed()) =>
      await verifyAuditFiles(await oldestFirst(files), { firstRecord: 1 }),
  };
}

type AuditLog = Awaited<ReturnType<typeof auditLog>>;

async function forwarded(reader: ChainReader, batchesMax = 100): Promise<number[]> {
  const sequences: number[] = [];
  for (let batch = 0; batch < batchesMax; batch++) {
    const lines = await reader.next();
    if (lines === undefined) break;
    const records = String(lines.bytes).trimEnd().split('\n');
    sequences.push(...records.map((line): number => JSON.parse(line).sequence));
  }
  return sequences;
}

function readerOf({ path }: AuditLog, after: number): ChainReader {
  const reader = new ChainReader(path, after);
  onTestFinished(() => reader.close());
  return reader;
}

/** Searches page by page. Each call is interrupted as early as possible. */
async function searched({ path }: AuditLog, texts: string[] = [], limit = 70) {
  const query = { fromMs: 0, untilMs: Infinity, limit, texts, matches: () => true };
  const found: number[] = [];
  let missingBeforeMs = 0;
  let before = 0;
  do {
    const page = await searchAudit(path, { ...query, before, isOver: () => true });
    found.unshift(...page.records.map(({ sequence }) => sequence).reverse());
    missingBeforeMs ||= page.missingBeforeMs;
    before = page.before;
  } while (before !== 0);
  return { found, missingBeforeMs };
}

test('gzip restores the bytes of a compressed file, which has the mode and the age of the plain one', async () => {
  const log = await auditLog();
  const plain = readFileSync(log.oldest);
  const { mode, mtimeMs } = statSync(log.oldest);
  await log.compress();
  expect(log.names()).toEqual([
    'audit.log',
    'audit.log.until-0000000000000250.jsonl.gz',
    'audit.log.until-0000000000000500.jsonl.gz',
    'audit.log.until-0000000000000510',
  ]);
  const compressed = `${log.oldest}.jsonl.gz`;
  expect(execFileSync('gzip', ['-dc', compressed], { maxBuffer: 1e7 }).equals(plain)).toBe(true);
  expect(statSync(compressed)).toMatchObject({ mode, mtimeMs: expect.closeTo(mtimeMs, -1) });
});

test.each<[string, (log: AuditLog) => unknown]>([
  ['the node has compressed', (log) => log.compress()],
  ['an operator has compressed', (log) => execFileSync('gzip', [log.oldest, log.second])],
])('search, verification and forwarding read files that %s', async (_, compress) => {
  const log = await auditLog();
  const reading = readerOf(log, 0);
  const early = await forwarded(reading, 1);
  await compress(log);

  expect(await log.verify()).toMatchObject({ isIntact: true, records: log.last });
  expect(await searched(log)).toEqual({ found: range(1, log.last), missingBeforeMs: 0 });
  expect((await searched(log, ['<7>', '<333>'])).found).toEqual([7, 333]);
  expect([...early, ...(await forwarded(reading))]).toEqual(range(1, log.last));
  for (const after of [0, 1, 102, 103, 249, 250, 400, 500])
    expect(await forwarded(readerOf(log, after))).toEqual(range(after + 1, log.last));
});

test('a search finds every record of a gzipped file with more matches than it retains', async () => {
  const log = await auditLog([1_100]);
  execFileSync('gzip', ['-1', log.oldest]);
  const query = { fromMs: 0, untilMs: Infinity, limit: 500, texts: [], isOver: () => false };
  const rare = { ...query, matches: () => true, addsToFound: ({ sequence = 0 }) => sequence < 3 };
  const first = await searchAudit(log.path, { ...rare, before: 0 });
  const second = await searchAudit(log.path, { ...rare, before: first.before });
  expect(first.records).toEqual([]);
  expect(second).toMatchObject({ records: [{ sequence: 2 }, { sequence: 1 }], before: 0 });
});

test('a file that gzip is still writing is not read in place of the plain one', async () => {
  const log = await auditLog();
  execFileSync('gzip', ['-k', log.second]);
  truncateSync(`${log.second}.gz`, 3_000);
  expect(await forwarded(readerOf(log, 300))).toEqual(range(301, log.last));
  expect(await searched(log)).toEqual({ found: range(1, log.last), missingBeforeMs: 0 });
});

test('a file that is compressed after the shell has listed it is still verified', async () => {
  const log = await auditLog();
  const files = log.listed();
  await log.compress();
  expect(await log.verify(files)).toMatchObject({ isIntact: true, records: log.last });
});

test.each<[string, (log: AuditLog) => Promise<void> | void]>([
  [
    'while the copy is written',
    (log) => copyFileSync(log.path, `${dirname(log.path)}/.audit.log.compressing`),
  ],
  [
    'before the copy has its final name',
    async (log) => {
      await log.compress();
      renameSync(`${log.second}.jsonl.gz`, log.second);
    },
  ],
])('after a crash %s, each record is read once, and the work is finished', async (_, crash) => {
  const log = await auditLog();
  await crash(log);
  expect(await log.verify()).toMatchObject({ isIntact: true, records: log.last });
  expect(await forwarded(readerOf(log, 0))).toEqual(range(1, log.last));
  await log.compress();
  expect(log.names().filter((name) => !name.endsWith('.gz'))).toHaveLength(2);
  expect(await log.verify()).toMatchObject({ isIntact: true, records: log.last });
});

test('a node that stops while it compresses leaves the plain file, and nothing else', async () => {
  const log = await auditLog();
  const before = log.names();
  const stop = new CancelSource();
  stop.abort(new Error('stopping'));
  await expect(log.compress(stop)).rejects.toThrow('stopping');
  expect(log.names()).toEqual(before);
  expect(existsSync(log.second)).toBe(true);
});

test('a damaged block is reported by verification and search, and does not hold up forwarding', async () => {
  const log = await auditLog();
  await log.compress();
  const file = `${log.second}.jsonl.gz`;
  const bytes = readFileSync(file);
  const middle = Math.floor(bytes.length / 2);
  writeFileSync(file, bytes.fill(0xff, middle, middle + 200));

  expect(describeProblems((await log.verify()).problems)).toContain(
    `${file} cannot be decompressed to its end: it was changed or truncated`,
  );
  const { found, missingBeforeMs } = await searched(log);
  expect(found).toEqual(expect.arrayContaining([...range(1, 350), ...range(460, log.last)]));
  expect(missingBeforeMs).toBeGreaterThan(START_MS + 400 * 3_600_000);
  expect((await forwarded(readerOf(log, 0))).at(-1)).toBe(log.last);
});
