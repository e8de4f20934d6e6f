import {
  appendFileSync,
  existsSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { expect, test, vi } from 'vitest';
import { CancelSource, deferred, SecretBytes } from '../../../src/lib/index.ts';
import { type Logger, quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { chainFiles } from '../../../src/plugins/audit-sinks/file/chain-files.ts';
import {
  describeProblems,
  type FileSinkOptions,
  openFileSink,
  rotatedFiles,
  searchAudit,
  signHead,
  verifyAuditFiles,
} from '../../../src/plugins/audit-sinks/index.ts';
import { NO_HASH } from '../../../src/plugins/audit-sinks/verify/chained-line.ts';
import { AuditRotation } from '../../../src/server/audit/audit-rotation.ts';
import { isRotated } from '../../../src/server/audit/audit-sinks.ts';
import { linesOf, sinkOptions, temporaryFolder } from '../../plugins/audit-sinks/chain-fixture.ts';
import { TroubledDisk } from '../../plugins/audit-sinks/troubled-disk.ts';

/** A file is rotated at a hundredth of this, which is one round of records. */
const VOLUME_BYTES = 1_000_000;
const ROUND = 10;
const START_MS = Date.UTC(2026, 0);

/** A sink on a volume that contains its files and `otherBytes`. */
async function volume(
  more: Partial<FileSinkOptions> = {},
  age: { ageMinMs?: number } = { ageMinMs: 0 },
) {
  const folder = temporaryFolder();
  const path = folder.path('audit.log');
  const sink = await openFileSink({ ...sinkOptions(path), ...more });
  const log = { ...quietLogger, warn: vi.fn<Logger['warn']>(), error: vi.fn<Logger['error']>() };
  const targets: { name: string; arrived: number }[] = [];
  const usedBytes = () =>
    readdirSync(dirname(path)).reduce((sum, name) => sum + statSync(folder.path(name)).size, 0);
  const freeBytes = () => VOLUME_BYTES - self.otherBytes - usedBytes();
  const spaceOf = async () => ({ sizeBytes: VOLUME_BYTES, freeBytes: freeBytes() });
  const rotation = new AuditRotation({
    sink,
    targets,
    log,
    metrics: quietMetrics,
    spaceOf,
    ...age,
  });
  const files = async () => (await chainFiles(path)).map((file) => file.path);
  let written = 0;
  const record = () => {
    const time = new Date(START_MS + ++written * 3_600_000).toISOString();
    return { type: 'request' as const, members: [`"time":"${time}","x":"${'x'.repeat(850)}"`] };
  };
  const self = {
    path,
    sink,
    log,
    targets,
    rotation,
    usedBytes,
    freeBytes,
    files,
    otherBytes: 0,
    write: () => Promise.all(Array.from({ length: ROUND }, () => sink.append(record()))),
    async rounds(count: number) {
      for (let round = 0; round < count; round++) {
        await self.write();
        await rotation.run();
      }
    },
    verify: async (mayBeDeleted = false) =>
      verifyAuditFiles(await files(), { firstRecord: 1, mayBeDeleted }),
    async [Symbol.asyncDispose]() {
      await sink.close();
      folder[Symbol.dispose]();
    },
  };
  return self;
}

const everything = {
  fromMs: 0,
  untilMs: Number.POSITIVE_INFINITY,
  before: 0,
  limit: 10_000,
  texts: [],
  matches: () => true,
  isOver: () => false,
};

test('nothing is deleted while a quarter of the volume is free, and the rotated files are one chain', async () => {
  await using disk = await volume();
  await disk.rounds(68);
  expect(await rotatedFiles(disk.path)).toHaveLength(68);
  expect(await disk.verify()).toMatchObject({ isIntact: true, records: 68 * ROUND });
  expect(await searchAudit(disk.path, everything)).toMatchObject({ missingBeforeMs: 0 });
});

test('a log of three times the volume leaves a quarter free, and uses the rest', async () => {
  await using disk = await volume();
  await disk.rounds(300);
  expect(disk.freeBytes() / VOLUME_BYTES).toBeCloseTo(0.255, 1);
  expect(disk.log.warn.mock.lastCall?.[1]).toContain('Deleted the oldest audit file');
});

test('compressed files count with their own size, so the volume holds more, and the oldest are deleted', async () => {
  await using disk = await volume();
  disk.otherBytes = 0.65 * VOLUME_BYTES;
  for (let round = 0; round < 120; round++) {
    await disk.write();
    await Promise.all([disk.rotation.run(), disk.rotation.compress(new CancelSource())]);
  }
  const verdict = await disk.verify(true);
  expect(verdict.isIntact).toBe(true);
  expect(verdict.firstSequence).toBeGreaterThan(1);
  // A tenth of the volume holds ten plain files.
  expect(verdict.records).toBeGreaterThan(60 * ROUND);
  expect(disk.freeBytes()).toBeGreaterThan(0.23 * VOLUME_BYTES);
});

test('verification tells the files that the node deleted from those that somebody else did', async () => {
  await using disk = await volume();
  await disk.rounds(80);
  expect(await disk.verify(true)).toMatchObject({ isIntact: true });
  expect(describeProblems((await disk.verify()).problems)).toEqual([
    expect.stringMatching(/missing: the log says that the node deleted .* --deleted/),
  ]);

  rmSync((await disk.files())[0] ?? '');
  const imitation = '"x":{"type":"sink","time":"","event":"records-deleted","until":9999,"y":1}';
  await disk.sink.append({ type: 'request', members: [imitation] });
  expect(describeProblems((await disk.verify(true)).problems)).toEqual([
    expect.stringMatching(/before it are missing$/),
  ]);
});

test('records stay until every target has them, and the log names the target once', async () => {
  await using disk = await volume();
  const siem = { name: 'siem', arrived: 2 * ROUND + 5 };
  disk.targets.push({ name: 'archive', arrived: Number.POSITIVE_INFINITY }, siem);
  await disk.rounds(90);
  expect(await disk.verify(true)).toMatchObject({ isIntact: true, firstSequence: 2 * ROUND + 1 });
  expect(disk.log.error.mock.calls).toEqual([
    [{ sink: 'main', obstacle: expect.stringContaining('"siem"') }, expect.anything()],
  ]);

  siem.arrived = disk.sink.head().sequence;
  await disk.rotation.run();
  expect(disk.freeBytes()).toBeGreaterThan(0.24 * VOLUME_BYTES);
});

test('a flood of requests is refused before it pushes out a record of the last day, or fills the disk', async () => {
  await using disk = await volume({}, {});
  await expect(disk.rounds(120)).rejects.toMatchObject({ code: 'audit.sink-failed' });
  expect(disk.freeBytes()).toBeGreaterThan(0);
  expect(await disk.verify()).toMatchObject({ isIntact: true, firstSequence: 1 });
  expect(disk.log.error.mock.lastCall?.[0]).toEqual({
    sink: 'main',
    obstacle: expect.stringContaining('ageMinMs'),
  });

  const [first = '', second = '', third = ''] = await disk.files();
  const date = (file: string, days: number) =>
    utimesSync(file, 0, Date.now() / 1000 + days * 86_400);
  date(first, 365);
  date(second, -1.1);
  date(third, -0.9);
  await disk.rotation.run();
  await disk.rotation.run();
  await disk.write();
  expect(await disk.verify(true)).toMatchObject({ isIntact: true, firstSequence: 2 * ROUND + 1 });
});

test('recent records are deleted if a target has them', async () => {
  await using disk = await volume({}, {});
  disk.targets.push({ name: 'siem', arrived: Number.POSITIVE_INFINITY });
  await disk.rounds(80);
  expect(disk.freeBytes()).toBeGreaterThan(0.24 * VOLUME_BYTES);
});

test('a program that fills the volume cannot erase the newest records', async () => {
  await using disk = await volume();
  await disk.rounds(20);
  disk.otherBytes = VOLUME_BYTES;
  await disk.rounds(3);
  expect(disk.usedBytes()).toBeGreaterThanOrEqual(0.05 * VOLUME_BYTES);
  expect(disk.usedBytes()).toBeLessThan(0.07 * VOLUME_BYTES);
});

test("other programs' files are never deleted", async () => {
  await using disk = await volume();
  const names = ['.1', '-20260101.gz', '.until-0000000000000001.gz'];
  for (const name of names) writeFileSync(disk.path + name, 'evidence');
  disk.otherBytes = VOLUME_BYTES;
  await disk.rounds(20);
  expect(names.filter((name) => existsSync(disk.path + name))).toEqual(names);
});

test('a disk that is too full for the record of a deletion is freed, and then takes that record', async () => {
  const troubled = new TroubledDisk();
  await using disk = await volume({ openFile: troubled.open });
  await disk.rounds(20);
  const [oldest = ''] = await disk.files();
  Object.defineProperty(troubled, 'isFull', { get: () => existsSync(oldest) });
  disk.otherBytes = 0.75 * VOLUME_BYTES - disk.usedBytes() + 1;
  await disk.rotation.run();
  expect(await disk.verify(true)).toMatchObject({ isIntact: true, firstSequence: ROUND + 1 });
});

test('if the new file cannot be created, the old one keeps its name and its chain', async () => {
  const troubled = new TroubledDisk();
  const openFile = vi.fn<typeof troubled.open>(troubled.open);
  await using disk = await volume({ openFile });
  openFile.mockRejectedValueOnce(new Error('EMFILE'));
  await expect(disk.rounds(1)).rejects.toThrow('EMFILE');
  expect(await disk.files()).toEqual([disk.path]);
  await disk.rounds(1);
  expect(await disk.verify()).toMatchObject({ isIntact: true, records: 2 * ROUND });
});

test('a file that another program has just moved is left to it', async () => {
  await using disk = await volume();
  await disk.write();
  renameSync(disk.path, `${disk.path}.1`);
  writeFileSync(disk.path, '');
  await disk.rotation.run();
  expect(await rotatedFiles(disk.path)).toEqual([]);
});

test.each(['is empty', 'is missing'])(
  'after a crash in a rotation, when the new file %s, the chain continues from the rotated one',
  async (state) => {
    await using disk = await volume();
    await disk.rounds(2);
    await disk.sink.close();
    if (state === 'is missing') rmSync(disk.path);
    // The last head that the cluster committed is some seconds old.
    const startAfter = JSON.parse(linesOf((await disk.files())[1] ?? '')[3] ?? '');
    const sink = await openFileSink({ ...sinkOptions(disk.path), startAfter });
    await sink.append({ type: 'request', members: ['"n":1'] });
    await sink.close();
    expect(await disk.verify()).toMatchObject({ isIntact: true, records: 2 * ROUND + 1 });
  },
);

test('a line that a power cut tore at the end of a rotated file is removed, and the chain says so', async () => {
  await using disk = await volume();
  await disk.rounds(1);
  await disk.sink.close();
  appendFileSync((await disk.files())[0] ?? '', '{"sequence":11,"prev');
  await (await openFileSink(sinkOptions(disk.path))).close();
  expect(linesOf(disk.path)).toEqual([expect.stringContaining('torn-end-removed')]);
  expect(await disk.verify()).toMatchObject({ isIntact: true });
});

test('a disk that hangs in a rotation refuses requests, until it returns', async () => {
  const troubled = new TroubledDisk();
  const openFile = vi.fn<typeof troubled.open>(troubled.open);
  await using disk = await volume({ openFile });
  await disk.write();
  const returned = deferred<void>();
  openFile.mockImplementationOnce((...args) => returned.promise.then(() => troubled.open(...args)));
  const rotated = disk.sink.rotate();
  await expect(disk.write()).rejects.toThrow('has not finished');
  await rotated;
  expect(disk.sink.isHealthy).toBe(false);
  returned.resolve();
  await expect.poll(() => disk.sink.isHealthy).toBe(true);
  expect(await disk.verify()).toMatchObject({ isIntact: true });
});

test('a file that grew without rotation is not deleted with the newest records in it, and the log names it', async () => {
  await using disk = await volume();
  for (let round = 0; round < 88; round++) await disk.write();
  await disk.rounds(2);
  expect(await disk.verify()).toMatchObject({ isIntact: true });
  const obstacle = expect.stringContaining(
    `${(await disk.files())[0]} also has the newest records`,
  );
  expect(disk.log.error.mock.calls).toEqual([[{ sink: 'main', obstacle }, expect.anything()]]);
});

test('deleted files after one that logrotate has left are accepted by verification, and reported by a search', async () => {
  await using disk = await volume();
  await disk.write();
  renameSync(disk.path, `${disk.path}.1`);
  await disk.sink.reopen();
  await disk.rounds(80);
  expect(await disk.verify(true)).toMatchObject({ isIntact: true, firstSequence: 1 });
  const start = (await chainFiles(disk.path))[1]?.start ?? 0;
  const missingBeforeMs = START_MS + start * 3_600_000;
  for (const before of [0, start])
    expect(await searchAudit(disk.path, { ...everything, before })).toMatchObject({
      missingBeforeMs,
    });
});

test('a log that was replaced by the record of a deletion does not pass as the one with the signed heads', async () => {
  using folder = temporaryFolder();
  const path = folder.path('audit.log');
  const sink = await openFileSink({
    ...sinkOptions(path),
    startAfter: { sequence: 8999, hash: NO_HASH },
  });
  await sink.recordDeletion(8999);
  await sink.close();
  const options = { firstRecord: 1, mayBeDeleted: true };
  expect(await verifyAuditFiles([path], options)).toMatchObject({ isIntact: true });
  const head = {
    clusterId: '0'.repeat(32),
    node: 1,
    sink: 'main',
    sequence: 5000,
    hash: NO_HASH,
    committedAtMs: 1,
  };
  const heads = [signHead(SecretBytes.take(new Uint8Array(32)), head)];
  expect(await verifyAuditFiles([path], { ...options, heads })).toMatchObject({
    problems: [{ kind: 'dropped' }],
  });
});

test('a search says since when there are records, if it needed older ones', async () => {
  await using disk = await volume();
  await disk.rounds(80);
  const { firstSequence = 0 } = await disk.verify(true);
  const missingBeforeMs = START_MS + firstSequence * 3_600_000;
  expect(await searchAudit(disk.path, everything)).toMatchObject({ missingBeforeMs });
  const lastPage = { ...everything, before: firstSequence };
  expect(await searchAudit(disk.path, lastPage)).toMatchObject({ records: [], missingBeforeMs });
  const later = { ...everything, fromMs: missingBeforeMs + 1 };
  expect(await searchAudit(disk.path, later)).toMatchObject({ missingBeforeMs: 0 });
});

test('a search that is interrupted after each read still reaches the beginning of a large file', async () => {
  await using disk = await volume();
  for (let round = 0; round < 400; round++) await disk.write();
  const found: number[] = [];
  let before = 0;
  for (let calls = 0; calls < 10 && (calls === 0 || before !== 0); calls++) {
    const page = await searchAudit(disk.path, { ...everything, before, isOver: () => true });
    found.push(...page.records.map(({ sequence }) => sequence));
    before = page.before;
  }
  expect(found).toEqual(Array.from({ length: 400 * ROUND }, (_, at) => 400 * ROUND - at));
});

test.each([
  ['/var/lib/vault/audit.log', undefined, true],
  ['/var/lib/vault/audit.log', false, false],
  ['/var/lib/vault-logs/audit.log', undefined, false],
  ['/var/log/audit.log', true, true],
])('%s with rotate: %s is rotated: %s', (path, rotate, expected) => {
  const audit = { files: [{ name: 'main', path, sync: false, rotate }], targets: [] };
  const config = { dataDir: '/var/lib/vault', audit };
  expect(isRotated(config, { name: 'main', target: path })).toBe(expected);
});
