import {
  appendFileSync,
  chmodSync,
  constants,
  existsSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { hex, SYNCS_BY_WRITE } from '../../../src/lib/index.ts';
import { promMetrics, quietLogger } from '../../../src/lib/telemetry/index.ts';
import type { OpenFile } from '../../../src/plugins/audit-sinks/file/chain-file.ts';
import { openFileSink, verifyAuditFiles } from '../../../src/plugins/audit-sinks/index.ts';
import {
  type ChainHead,
  EMPTY_CHAIN,
} from '../../../src/plugins/audit-sinks/verify/chained-line.ts';
import { chainLine, linesOf, recordOf, sinkOptions, temporaryFolder } from './chain-fixture.ts';
import { TroubledDisk } from './troubled-disk.ts';

describe('the file sink', () => {
  test('writes a line of JSON a record, in the order they came, in a file of mode 0600', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const sink = await openFileSink(sinkOptions(path));
    await Promise.all([1, 2, 3].map((n) => sink.append(recordOf(n))));
    const lines = linesOf(path).map((line): unknown => JSON.parse(line));
    expect(lines).toMatchObject([
      { sequence: 1, previous: '0'.repeat(64), type: 'response', n: 1, operation: 'kv.put' },
      { sequence: 2, n: 2, text: 'ä "quoted" \n line' },
      { sequence: 3, n: 3 },
    ]);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(sink.head().sequence).toBe(3);
    expect(lines[2]).toMatchObject({ hash: hex(sink.head().hash) });
    await sink.close();
  });

  test('writes exactly the bytes of the format, even for batches longer than its buffer', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const records = [
      recordOf(1),
      { type: 'request' as const, members: [`"big":"${'ä'.repeat(200_000)}"`] },
      ...Array.from({ length: 700 }, (_, n) => recordOf(n)),
    ];
    const sink = await openFileSink(sinkOptions(path));
    await Promise.all(records.map((record) => sink.append(record)));
    await sink.append(recordOf(2));
    await sink.close();
    let head: ChainHead = EMPTY_CHAIN;
    const expected = [...records, recordOf(2)].map(({ type, members }) => {
      const made = chainLine(head, type, members.join(''));
      head = made.head;
      return made.line;
    });
    expect(linesOf(path)).toEqual(expected);
  });

  test('has a record in the file when its promise resolves', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const sink = await openFileSink(sinkOptions(path));
    for (let n = 1; n <= 5; n++) {
      await sink.append(recordOf(n));
      expect(linesOf(path)).toHaveLength(n);
    }
    await sink.close();
  });

  test('syncs every written record to disk, if configured to', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    await (await openFileSink(sinkOptions(path))).close();
    const files: { readonly isSyncedByWrite: boolean; syncs: number }[] = [];
    const openFile: OpenFile = async (...asked) => {
      const handle = await open(...asked);
      const isSyncedByWrite = SYNCS_BY_WRITE && (asked[1] & constants.O_DSYNC) !== 0;
      const file = { isSyncedByWrite, syncs: 0 };
      files.push(file);
      const counted = (sync: () => Promise<void>) => () => {
        file.syncs++;
        return sync();
      };
      return Object.assign(handle, {
        sync: counted(handle.sync.bind(handle)),
        datasync: counted(handle.datasync.bind(handle)),
      });
    };
    const sink = await openFileSink({ ...sinkOptions(path), openFile, isSynced: true });
    expect(files, 'what was there before is synced first').toMatchObject([{ syncs: 1 }]);
    await sink.append(recordOf(1));
    renameSync(path, folder.path('audit.log.1'));
    await sink.reopen();
    await sink.append(recordOf(2));
    await sink.close();
    expect(files).toHaveLength(2);
    for (const { isSyncedByWrite, syncs } of files) expect(isSyncedByWrite || syncs > 1).toBe(true);
  });

  test('writes the records of one turn of the event loop together', async () => {
    using folder = temporaryFolder();
    let writes = 0;
    const observed = { observe: () => void (writes += 1) };
    const { metrics } = sinkOptions('');
    const sink = await openFileSink({
      ...sinkOptions(folder.path('audit.log')),
      metrics: { ...metrics, histogram: () => observed },
    });
    await Promise.all(Array.from({ length: 500 }, (_, n) => sink.append(recordOf(n))));
    expect(writes).toBe(1);
    await sink.close();
  });

  test('exports zero refused records at first, so that the alert notices the first refusal', async () => {
    using folder = temporaryFolder();
    const metrics = promMetrics();
    const sink = await openFileSink({ ...sinkOptions(folder.path('audit.log')), metrics });
    expect(await metrics.text()).toMatch(/^strongroom_audit_failures_total\{sink="\w+"\} 0$/m);
    await sink.close();
  });

  test('continues the chain after a restart', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    for (let run = 0; run < 3; run++) {
      const sink = await openFileSink(sinkOptions(path));
      await Promise.all([1, 2].map((n) => sink.append(recordOf(n))));
      await sink.close();
    }
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 6 });
  });

  test('cuts off a torn last line, and says so in the log and in the chain', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const first = await openFileSink(sinkOptions(path));
    await first.append(recordOf(1));
    await first.close();
    appendFileSync(path, '{"sequence":2,"previous":"ab');
    const warnings: string[] = [];
    const log = { ...quietLogger, warn: (_: unknown, message: string) => warnings.push(message) };
    const second = await openFileSink({ ...sinkOptions(path), log });
    await second.append(recordOf(2));
    await second.close();
    expect(warnings).toHaveLength(1);
    expect(JSON.parse(linesOf(path)[1] ?? '')).toMatchObject({
      sequence: 2,
      type: 'sink',
      event: 'torn-end-removed',
      tornBytes: 28,
    });
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 3 });
  });

  test('opens on the full disk that tore its last line, and notes that in the chain once there is space', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const first = await openFileSink(sinkOptions(path));
    await first.append(recordOf(1));
    await first.close();
    appendFileSync(path, '{"sequence":2,"previous":"ab');
    const disk = new TroubledDisk();
    disk.isFull = true;
    const second = await openFileSink({ ...sinkOptions(path), openFile: disk.open });
    expect(second.isHealthy).toBe(false);
    const well = new Promise<void>((resolve) => second.onHealthChange(() => resolve()));
    disk.isFull = false;
    await well;
    await second.close();
    expect(linesOf(path).some((line) => line.includes('"torn-end-removed"'))).toBe(true);
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true });
  });

  test('continues after a last line that was changed, but not in a file with other content', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const sink = await openFileSink(sinkOptions(path));
    await sink.append(recordOf(1));
    await sink.close();
    const text = readFileSync(path, 'utf8').replace('kv.put', 'kv.get');
    writeFileSync(path, text);
    const next = await openFileSink(sinkOptions(path));
    await next.append(recordOf(2));
    await next.close();
    expect(readFileSync(path, 'utf8'), 'the evidence stays').toContain(text);
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: false, records: 2 });
    writeFileSync(path, 'not an audit file\n');
    await expect(openFileSink(sinkOptions(path))).rejects.toMatchObject({
      code: 'audit.chain-broken',
    });
  });

  test('continues in a new file after the old one was moved away', async () => {
    using folder = temporaryFolder();
    const [path, old] = [folder.path('audit.log'), folder.path('audit.log.1')];
    const sink = await openFileSink(sinkOptions(path));
    await sink.append(recordOf(1));
    renameSync(path, old);
    const late = sink.append(recordOf(2));
    await Promise.all([late, sink.reopen()]);
    await sink.append(recordOf(3));
    await sink.reopen();
    await sink.append(recordOf(4));
    await sink.close();
    expect(await verifyAuditFiles([old, path])).toMatchObject({ isIntact: true, records: 4 });
    expect(linesOf(path).length).toBeGreaterThanOrEqual(2);
  });

  test('does not continue in a file that holds another chain', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const other = await openFileSink(sinkOptions(folder.path('other.log')));
    await other.append(recordOf(7));
    await other.close();
    const sink = await openFileSink(sinkOptions(path));
    await sink.append(recordOf(1));
    renameSync(path, folder.path('audit.log.1'));
    renameSync(folder.path('other.log'), path);
    await expect(sink.reopen()).rejects.toMatchObject({ code: 'audit.sink-failed' });
    await sink.append(recordOf(2));
    await sink.close();
    expect(linesOf(folder.path('audit.log.1'))).toHaveLength(2);
    expect(linesOf(path)).toHaveLength(1);
  });

  test('continues a new file from the head that the cluster committed', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const startAfter = { sequence: 41, hash: 'ab'.repeat(32) };
    const sink = await openFileSink({ ...sinkOptions(path), startAfter });
    await sink.append(recordOf(1));
    await sink.close();
    expect(JSON.parse(linesOf(path)[0] ?? '')).toMatchObject({
      sequence: 42,
      previous: startAfter.hash,
    });
  });

  test('refuses records while the disk is full, leaves no torn line, and recovers by itself', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const disk = new TroubledDisk();
    const sink = await openFileSink({ ...sinkOptions(path), openFile: disk.open });
    await sink.append(recordOf(1));
    disk.isFull = true;
    const refused = await Promise.allSettled([2, 3].map((n) => sink.append(recordOf(n))));
    for (const one of refused) {
      expect(one).toMatchObject({ status: 'rejected', reason: { code: 'audit.sink-failed' } });
    }
    expect(sink.isHealthy).toBe(false);
    expect(sink.head().sequence).toBe(1);
    disk.isFull = false;
    await sink.append(recordOf(4));
    expect(sink.isHealthy).toBe(true);
    await sink.close();
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 2 });
  });

  test('recovers once it can be written, and notes the refused records in the chain', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const disk = new TroubledDisk();
    const sink = await openFileSink({ ...sinkOptions(path), openFile: disk.open });
    disk.isFull = true;
    await Promise.allSettled([1, 2, 3].map((n) => sink.append(recordOf(n))));
    const well = new Promise<void>((resolve) => sink.onHealthChange(() => resolve()));
    disk.isFull = false;
    await well;
    expect(sink.isHealthy).toBe(true);
    await sink.close();
    const lines = linesOf(path).map((line): unknown => JSON.parse(line));
    expect(lines).toMatchObject([{ type: 'sink', event: 'writes-again', refusedRecords: 3 }]);
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 1 });
  });

  test.concurrent('refuses new and waiting records while a write hangs, and recovers when it ends', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const disk = new TroubledDisk();
    const sink = await openFileSink({ ...sinkOptions(path), openFile: disk.open });
    const hanging = disk.hang();
    const refused = { status: 'rejected', reason: { code: 'audit.sink-failed' } };
    const first = sink.append(recordOf(1));
    await hanging.begun;
    expect(await Promise.allSettled([first, sink.append(recordOf(2))])).toMatchObject([
      refused,
      refused,
    ]);
    expect(sink.isHealthy).toBe(false);
    await expect(sink.append(recordOf(3))).rejects.toMatchObject(refused.reason);
    const well = new Promise<void>((resolve) => sink.onHealthChange(() => resolve()));
    hanging.end();
    await well;
    await sink.append(recordOf(4));
    await sink.close();
    // The hanging write did finish, so its record is in the file. Those that waited behind it aren't.
    expect(linesOf(path).map((line) => JSON.parse(line).n)).toEqual([1, 4]);
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 2 });
  });

  test.concurrent('is closed though a write hangs', async () => {
    using folder = temporaryFolder();
    const disk = new TroubledDisk();
    const sink = await openFileSink({
      ...sinkOptions(folder.path('audit.log')),
      openFile: disk.open,
    });
    const hanging = disk.hang();
    const outcome = sink.append(recordOf(1)).catch((error: unknown) => error);
    await hanging.begun;
    await sink.close();
    expect(await outcome).toMatchObject({ code: 'audit.sink-failed' });
    hanging.end();
  });

  test('refuses what it cannot write, and only that', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const sink = await openFileSink(sinkOptions(path));
    const refused = { code: 'audit.sink-failed' };
    const outcomes = await Promise.allSettled([
      sink.append(recordOf(1)),
      sink.append({
        type: 'request',
        members: ['"big":"', 'ä'.repeat(300_000), 'ä'.repeat(300_000), '"'],
      }),
      sink.append(recordOf(2)),
    ]);
    expect(outcomes).toMatchObject([
      { status: 'fulfilled' },
      { status: 'rejected', reason: refused },
      { status: 'fulfilled' },
    ]);
    await sink.close();
    await expect(sink.append(recordOf(3))).rejects.toMatchObject(refused);
    expect(await verifyAuditFiles([path])).toMatchObject({ isIntact: true, records: 2 });
  });

  test('holds a bounded number of waiting records', async () => {
    using folder = temporaryFolder();
    const sink = await openFileSink(sinkOptions(folder.path('audit.log')));
    const all = Array.from({ length: 10_005 }, (_, n) => sink.append(recordOf(n)));
    const outcomes = await Promise.allSettled(all);
    expect(outcomes.filter(({ status }) => status === 'rejected')).toHaveLength(5);
    await sink.close();
  });

  test('writes accepted records before it closes', async () => {
    using folder = temporaryFolder();
    const path = folder.path('audit.log');
    const sink = await openFileSink(sinkOptions(path));
    const all = Array.from({ length: 50 }, (_, n) => sink.append(recordOf(n)));
    await sink.close();
    await Promise.all(all);
    expect(linesOf(path)).toHaveLength(50);
  });

  test('does not follow links, writes only to regular files, and tightens a loose mode', async () => {
    using folder = temporaryFolder();
    const [path, link] = [folder.path('audit.log'), folder.path('link.log')];
    writeFileSync(folder.path('target'), '');
    symlinkSync(folder.path('target'), link);
    const refused = { code: 'audit.sink-failed' };
    await expect(openFileSink(sinkOptions(link))).rejects.toMatchObject(refused);
    await expect(openFileSink(sinkOptions(folder.path('.')))).rejects.toMatchObject(refused);
    writeFileSync(path, '');
    chmodSync(path, 0o644);
    await (await openFileSink(sinkOptions(path))).close();
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(existsSync(link)).toBe(true);
  });
});
