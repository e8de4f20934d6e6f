import { expect, it } from 'vitest';
import { deferred } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { AuditRecord, AuditSink } from '../../../../src/vault/index.ts';
import { Auditor } from '../../../../src/vault/request/audit-records/auditor.ts';
import { SteppedClock } from '../../../harness/vault.ts';

const record: AuditRecord = { type: 'request', members: ['"n":1'] };

function sink(name: string, append: AuditSink['append']): AuditSink {
  return {
    name,
    kind: 'memory',
    target: 'memory',
    append,
    head: () => ({ sequence: 0, hash: new Uint8Array(32) }),
    close: () => Promise.resolve(),
  };
}

const turns = async () => {
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
};

it('a sink that hangs keeps one request waiting for a moment, and the next ones not at all', async () => {
  const clock = new SteppedClock();
  let written = deferred<void>();
  const asked: string[] = [];
  const slow = sink('slow', () => {
    asked.push('slow');
    return written.promise;
  });
  const auditor = new Auditor([sink('good', () => Promise.resolve()), slow], String, {
    clock,
    log: quietLogger,
    metrics: quietMetrics,
  });
  const isDone = async (append: Promise<void>) => {
    let done = false;
    void append.then(() => {
      done = true;
    });
    await turns();
    return done;
  };
  const first = auditor.append(record);
  expect(await isDone(first)).toBe(false);
  clock.advance(5);
  expect(await isDone(first)).toBe(true);
  expect(await isDone(auditor.append(record))).toBe(true);
  // It still receives all records, and counts again as soon as it writes.
  expect(asked).toHaveLength(2);
  written.resolve();
  await turns();
  written = deferred();
  expect(await isDone(auditor.append(record))).toBe(false);
  written.resolve();
});

it('while all sinks hang, a request waits for the first that writes', async () => {
  const clock = new SteppedClock();
  const writes = [deferred<void>(), deferred<void>()];
  const sinks = writes.map(({ promise }, at) => sink(`${at}`, () => promise));
  const parts = { clock, log: quietLogger, metrics: quietMetrics };
  const auditor = new Auditor(sinks, String, parts);
  let done = 0;
  const count = () => {
    done++;
  };
  const appends = [auditor.append(record).then(count), auditor.append(record).then(count)];
  clock.advance(60_000);
  await turns();
  expect(done).toBe(0);
  writes[1]?.resolve();
  await turns();
  clock.advance(5);
  await Promise.all(appends);
  expect(done).toBe(2);
});

it('a request continues only after its record is on disk, if a sink syncs', async () => {
  const clock = new SteppedClock();
  const written = deferred<void>();
  const synced = { ...sink('synced', () => written.promise), isSynced: true };
  const parts = { clock, log: quietLogger, metrics: quietMetrics };
  const auditor = new Auditor([sink('good', () => Promise.resolve()), synced], String, parts);
  let outcome = 'waits';
  const append = auditor.append(record).catch((error: unknown) => {
    outcome = String(error);
  });
  clock.advance(60_000);
  await turns();
  expect(outcome).toBe('waits');
  written.reject(new Error('The disk is full'));
  await append;
  expect(outcome).toContain('The disk is full');
});

it('the failure of a sink that does not sync refuses nothing if another sink syncs', async () => {
  const synced = { ...sink('synced', () => Promise.resolve()), isSynced: true };
  const failing = sink('failing', () => Promise.reject(new Error('The disk is full')));
  const parts = { clock: new SteppedClock(), log: quietLogger, metrics: quietMetrics };
  const answer = new Auditor([failing, synced], String, parts).append(record);
  await expect(answer).resolves.toBeUndefined();
});

it.each([false, true])(
  'a device that is enabled later gets each record from then on (traced: %s)',
  async (isTraced) => {
    const clock = new SteppedClock();
    const parts = { clock, log: quietLogger, metrics: quietMetrics };
    const trace = (write: () => Promise<void>) => write();
    const taken: string[] = [];
    const taking = (name: string) => sink(name, () => Promise.resolve(void taken.push(name)));
    const devices = [taking('first')];
    const auditor = new Auditor(devices, String, isTraced ? { ...parts, trace } : parts);
    await auditor.append(record);
    devices.push(taking('later'));
    await auditor.append(record);
    expect(taken).toEqual(['first', 'first', 'later']);
  },
);
