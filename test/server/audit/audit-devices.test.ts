import { openSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { openFileSink, stdoutReceiver } from '../../../src/plugins/audit-sinks/index.ts';
import { AuditDevices } from '../../../src/server/audit/audit-devices.ts';
import { forgetTarget, openTarget } from '../../../src/server/audit/audit-targets.ts';
import { SystemRecords } from '../../../src/server/cluster/records/system-records.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault } from '../../harness/vault.ts';

test('clients can enable audit devices for standard output or for discarding, and neither counts as a working sink', async () => {
  const folder = temporaryFolder();
  await using v = await startVault();
  const quiet = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  const own = await openFileSink({ name: 'own', path: join(folder, 'audit.log'), ...quiet });
  const parts = { config: { dataDir: folder }, ...quiet };
  const stdout = join(folder, 'stdout');
  const sinks = [own];
  await using devices = new AuditDevices({
    folders: [],
    records: new SystemRecords(v.store, (tx, signal) => v.backend.commit(tx, signal)),
    sinks,
    isTaken: (name) => name === 'siem',
    open: () => Promise.reject(new Error('Only files are opened so')),
    openStdout: (name) =>
      openTarget(parts, {
        name,
        kind: 'file',
        target: 'stdout',
        sink: own,
        receiver: stdoutReceiver(openSync(stdout, 'a')),
      }),
    forgetStdout: (name) => forgetTarget(parts, name),
    log: quietLogger,
  });
  const context = { signal: new AbortController().signal } as never;
  const enable = (name: string, path: string) =>
    devices.enable(context, {
      name,
      path,
      type: 'file',
      description: '',
      sync: false,
      mode: 0,
      local: name === 'none',
    });
  await enable('file', 'stdout');
  await enable('none', 'DISCARD');
  expect(['file', 'none'].map((name) => devices.notesOf(name).local)).toEqual([false, true]);
  await expect(enable('siem', 'stdout')).rejects.toThrow('path already in use');
  await expect(enable('other', '/etc/cron.d/x')).rejects.toThrow('profile.auditFolders');
  expect(devices.sideDevices.map(({ name, target }) => [name, target])).toEqual([
    ['file', 'stdout'],
    ['none', 'discard'],
  ]);
  expect(sinks).toEqual([own]);
  await own.append({ type: 'request', members: ['"n":1'] });
  await vi.waitFor(() => expect(readFileSync(stdout, 'utf8')).toMatch(/"n":1,.*\n$/));
  await devices.disable(context, { name: 'file' });
  expect(devices.sideDevices.map(({ name }) => name)).toEqual(['none']);
  await own.close();
});

test('the file of a device gets its mode, but is never executable', async () => {
  const folder = temporaryFolder();
  await using v = await startVault();
  await using devices = new AuditDevices({
    folders: [folder],
    records: new SystemRecords(v.store, (tx, signal) => v.backend.commit(tx, signal)),
    sinks: [],
    isTaken: () => false,
    open: (file) =>
      openFileSink({ ...file, clock: systemClock, log: quietLogger, metrics: quietMetrics }),
    openStdout: () => Promise.reject(new Error('Only files are opened')),
    forgetStdout: async () => {},
    log: quietLogger,
  });
  const context = { signal: new AbortController().signal } as never;
  const path = join(folder, 'shared.log');
  const device = { name: 'shared', path, type: 'file', description: '', sync: false, local: false };
  await expect(devices.enable(context, { ...device, mode: 0o755 })).rejects.toThrow('its mode');
  await devices.enable(context, { ...device, mode: 0o640 });
  expect(statSync(path).mode & 0o777).toBe(0o640);
});
