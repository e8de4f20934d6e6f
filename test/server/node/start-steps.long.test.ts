import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CancelSource, systemClock } from '../../../src/lib/index.ts';
import { promMetrics, quietLogger } from '../../../src/lib/telemetry/index.ts';
import { RetainedRoot } from '../../../src/seal/index.ts';
import { LiveConfig, parseNodeConfig, startNode } from '../../../src/server/index.ts';
import { Closers } from '../../../src/server/machine/process/closers.ts';
import { freePort } from '../../harness/free-port.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** The pending timers, each named by where it was set. Every background job that runs has one. */
const timers = new Set<Error>();
const metrics = promMetrics();

beforeEach(() => {
  timers.clear();
  const after = systemClock.after.bind(systemClock);
  vi.spyOn(systemClock, 'after').mockImplementation((delayMs, callback) => {
    const origin = new Error(`timer of ${delayMs} ms`);
    // The metrics of the event loop and the cache of parsed keys belong to the process, and outlive its nodes.
    if (!/loop-delay|key-pairs/.test(origin.stack ?? '')) timers.add(origin);
    const timer = after(delayMs, () => {
      timers.delete(origin);
      callback();
    });
    return {
      cancel() {
        timers.delete(origin);
        timer.cancel();
      },
    };
  });
});
afterEach(() => vi.restoreAllMocks());

test('whichever step of a start fails, nothing stays open, and the node can start again', async () => {
  const settings = await nodeSettings();
  const before = openThings();
  const add = Reflect.get(Closers.prototype, 'add');
  const failed: string[] = [];
  let step = 0;
  // Each step ends by handing over what it has opened.
  vi.spyOn(Closers.prototype, 'add').mockImplementation(function (this: Closers, name, close) {
    add.call(this, name, close);
    if (step++ === failed.length) throw new Error('planted', { cause: name });
  });
  for (;;) {
    step = 0;
    const error = await startAndStop(settings).catch((thrown: unknown) => thrown as Error);
    await expectClosed(before, String(error?.cause));
    if (error === undefined) break;
    expect(error.message).toBe('planted');
    failed.push(String(error.cause));
  }
  expect(failed).toEqual(expect.arrayContaining(['data directory', 'seal', 'KMIP port', 'duties']));
});

test.each(['metrics', 'peer', 'api', 'second', 'kmip'] as const)(
  'nothing stays open if the %s port is taken',
  async (name) => {
    const settings = await nodeSettings();
    const { listen } = { ...settings, second: settings.api.alsoListen[0] }[name];
    await using other = createServer().listen(Number(listen.split(':')[1]), '127.0.0.1');
    await once(other, 'listening');
    const before = openThings();
    await expect(startAndStop(settings)).rejects.toMatchObject({
      code: 'node.address-unavailable',
    });
    await expectClosed(before, name);
  },
);

test.each(['audit file', 'audit target', 'webhook'] as const)(
  'nothing stays open if the last %s cannot be opened',
  async (name) => {
    const settings = await nodeSettings();
    const folder = temporaryFolder();
    const receiver = { name: 'a', to: `https://127.0.0.1:${await freePort()}` };
    const target = { ...receiver, kind: 'http' };
    const broken = { name: 'b', caFile: folder };
    const files = [
      { name: 'a', path: join(folder, 'audit.log') },
      { name: 'b', path: folder },
    ];
    const added = {
      'audit file': { audit: { files } },
      'audit target': { audit: { targets: [target, { ...target, ...broken }] } },
      webhook: { inventory: { webhooks: [{ ...receiver, signingKeyFile: folder }] } },
    }[name];
    const before = openThings();
    await expect(startAndStop({ ...settings, ...added })).rejects.toThrow(folder);
    await expectClosed(before, name);
  },
);

async function nodeSettings() {
  const port = async () => ({ listen: `127.0.0.1:${await freePort()}` });
  return {
    name: 'a',
    dataDir: temporaryFolder(),
    bootstrap: true,
    seal: { slots: [{ name: 'people', kind: 'shamir' }] },
    api: { ...(await port()), alsoListen: [await port()] as const },
    peer: await port(),
    metrics: await port(),
    kmip: await port(),
  };
}

async function startAndStop(settings: object): Promise<undefined> {
  using retainedRoot = new RetainedRoot(systemClock);
  const live = new LiveConfig(() => parseNodeConfig(JSON.stringify(settings), 'of a test'));
  const node = await startNode(live, {
    isTemporary: false,
    log: quietLogger as never,
    metrics,
    signal: new CancelSource(),
    retainedRoot,
    askPin: () => Promise.reject(new Error('No slot has a PIN')),
  });
  await node.stop();
}

/** The files, sockets, timers and signal handlers of this process. */
function openThings(): readonly unknown[] {
  const descriptors = readdirSync('/proc/self/fd').flatMap((number) => {
    try {
      return readlinkSync(`/proc/self/fd/${number}`);
    } catch {
      // The descriptor of the listing itself is gone.
      return [];
    }
  });
  return [
    ...descriptors.filter((target) => /^(socket:|\/(?!dev\/))/.test(target)),
    ...[...timers].map(({ stack }) => stack),
    ...process.listeners('SIGHUP'),
  ];
}

async function expectClosed(before: readonly unknown[], step: string): Promise<void> {
  const left = () => openThings().filter((thing) => !before.includes(thing));
  await expect.poll(left, { message: `after ${step}`, timeout: 10_000 }).toEqual([]);
}
