import { once } from 'node:events';
import { closeSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { chainFiles, openListed } from '../../../src/plugins/audit-sinks/file/chain-files.ts';
import {
  httpReceiver,
  openFileSink,
  type Receiver,
  Shipper,
  type ShipperOptions,
  socketReceiver,
  stdoutReceiver,
  syslogReceiver,
  verifyAuditFiles,
} from '../../../src/plugins/audit-sinks/index.ts';
import { freePort } from '../../harness/free-port.ts';
import { linesOf, recordOf, sinkOptions, temporaryFolder } from './chain-fixture.ts';

/** Stores everything that it receives, and can drop its connections. */
async function listener(at?: number) {
  const port = at ?? (await freePort());
  const sockets = new Set<Socket>();
  const got: Buffer[] = [];
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on('data', (data) => got.push(data)).on('error', () => undefined);
  });
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    text: () => Buffer.concat(got).toString(),
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}

async function shipping(
  path: string,
  receiver: Receiver,
  mark: { sent?: number },
  more: Partial<Pick<ShipperOptions, 'clock' | 'recordBytesMax'>> = {},
) {
  const sink = await openFileSink(sinkOptions(path));
  const shipper = new Shipper({
    name: 'copy',
    kind: 'socket',
    target: 'there',
    sink,
    receiver,
    mark: {
      read: async () => mark.sent,
      write: async (sequence) => void (mark.sent = sequence),
    },
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
    ...more,
  });
  await shipper.start();
  return {
    sink,
    shipper,
    write: (...numbers: number[]) => Promise.all(numbers.map((n) => sink.append(recordOf(n)))),
    async [Symbol.asyncDispose]() {
      await shipper.close();
      await sink.close();
    },
  };
}

const sequences = (text: string) => [
  ...new Set([...text.matchAll(/"sequence":(\d+)/g)].map(([, n]) => Number(n))),
];

test('records are shipped as they are in the file, across a rotation and a restart', async () => {
  using folder = temporaryFolder();
  const path = folder.path('audit.log');
  const mark = {};
  await using there = await listener();
  const to = `tcp://127.0.0.1:${there.port}`;
  {
    await using s = await shipping(path, socketReceiver({ to }), mark);
    await s.write(1, 2, 3);
    renameSync(path, folder.path('audit.log.1'));
    await s.write(4);
    await s.sink.reopen();
    await s.write(5);
    await vi.waitFor(() => expect(there.text()).toMatch(/"sequence":5,.*\n/));
    const written = [...linesOf(folder.path('audit.log.1')), ...linesOf(path)];
    expect(there.text()).toBe(written.map((line) => `${line}\n`).join(''));
  }
  expect(mark).toEqual({ sent: 5 });
  const sink = await openFileSink(sinkOptions(path));
  await sink.append(recordOf(6));
  await sink.close();
  await using s = await shipping(path, socketReceiver({ to }), mark);
  await s.write(7);
  await vi.waitFor(() => expect(there.text()).toMatch(/"sequence":7,.*\n/));
  expect([...there.text().matchAll(/"sequence":(\d+)/g)].map(([, n]) => n).join('')).toBe(
    '1234567',
  );
});

test('an unreachable target delays no request, and later gets the records that it missed', async () => {
  using folder = temporaryFolder();
  const first = await listener();
  const { port } = first;
  const receiver = socketReceiver({ to: `tcp://127.0.0.1:${port}` });
  await using s = await shipping(folder.path('audit.log'), receiver, {});
  await s.write(1);
  await vi.waitFor(() => expect(sequences(first.text())).toEqual([1]));
  await first[Symbol.asyncDispose]();
  await s.write(2, 3, 4);
  await vi.waitFor(() => expect(s.shipper.isHealthy).toBe(false));
  expect(s.shipper.behind).toBeGreaterThan(0);
  await using second = await listener(port);
  await vi.waitFor(() => expect(sequences(second.text()).slice(-3)).toEqual([2, 3, 4]));
  await vi.waitFor(() => expect(s.shipper).toMatchObject({ isHealthy: true, behind: 0 }));
});

test('a target that closes an idle connection has received everything, and one that closes at once has received nothing', async () => {
  using folder = temporaryFolder();
  const got: string[] = [];
  const [ahead, isThere] = [{ ms: 0 }, { value: true }];
  const server = createServer((socket) =>
    socket.on('data', (data) => {
      got.push(data.toString());
      if (isThere.value) ahead.ms += 6_000;
      socket.end();
    }),
  );
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const mark: { sent?: number } = {};
  const clock = { ...systemClock, monotonicMs: () => performance.now() + ahead.ms };
  const receiver = socketReceiver({ to: `tcp://127.0.0.1:${port}` });
  await using s = await shipping(folder.path('audit.log'), receiver, mark, { clock });
  const times = (n: number) => got.join('').split(`"sequence":${n},`).length - 1;
  await s.write(1);
  // The records count as received, although nobody has confirmed them.
  await vi.waitFor(() => expect(mark.sent).toBe(1));
  // Like a load balancer without a server behind it.
  isThere.value = false;
  await s.write(2);
  await vi.waitFor(() => expect(times(2)).toBeGreaterThan(2));
  expect(mark.sent).toBe(1);
  isThere.value = true;
  await vi.waitFor(() => expect(mark.sent).toBe(2));
  expect(times(1)).toBe(1);
  server.close();
});

test('a target that ends each connection for a record that is too long is reported', async () => {
  using folder = temporaryFolder();
  const there: string[] = [];
  const server = createServer((socket) => {
    let got = '';
    socket.on('error', () => undefined);
    socket.on('data', (data) => {
      got += data.toString();
      if (got.split('\n').some((line) => line.length > 1_000)) socket.destroy();
      else there.push(data.toString());
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const to = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const errors = vi.spyOn(quietLogger, 'error');
  const long = JSON.stringify({ paths: 'a'.repeat(2_000) }).slice(1, -1);
  const mark: { sent?: number } = {};
  {
    await using s = await shipping(folder.path('audit.log'), socketReceiver({ to }), mark);
    await s.write(1);
    await s.sink.append({ type: 'request', members: [long] });
    await vi.waitFor(() => expect(s.shipper).toMatchObject({ isHealthy: false, behind: 2 }));
    expect(errors.mock.lastCall?.[1]).toContain('set recordBytesMax');
  }
  // Below the limit, it continues where it was.
  let aheadMs = 0;
  const clock = { ...systemClock, monotonicMs: () => performance.now() + aheadMs };
  const more = { recordBytesMax: 900, clock };
  await using s = await shipping(folder.path('audit.log'), socketReceiver({ to }), mark, more);
  await vi.waitFor(() => expect(sequences(there.join('')).at(-1)).toBe(2));
  aheadMs = 6_000;
  await vi.waitFor(() => expect(s.shipper).toMatchObject({ isHealthy: true, behind: 0 }));
  server.close();
});

test('a target with a size limit gets the chain fields of long records, and whatever else fits', async () => {
  using folder = temporaryFolder();
  await using there = await listener();
  const receiver = socketReceiver({ to: `tcp://127.0.0.1:${there.port}` });
  await using s = await shipping(folder.path('audit.log'), receiver, {}, { recordBytesMax: 1024 });
  const long = { who: 'ana', paths: 'ä'.repeat(2_000), operation: 'kv.put' };
  await s.write(1);
  await s.sink.append({ type: 'request', members: [JSON.stringify(long).slice(1, -1)] });
  await s.write(3);
  await vi.waitFor(() => expect(there.text()).toMatch(/"sequence":3,.*\n/));
  const lines = there.text().split('\n').slice(0, -1);
  expect(Math.max(...lines.map((line) => Buffer.byteLength(line)))).toBeLessThanOrEqual(1024);
  expect(JSON.parse(lines[1] ?? '')).toMatchObject({
    sequence: 2,
    shortened: ['paths'],
    type: 'request',
    who: 'ana',
    operation: 'kv.put',
  });
  const copy = folder.path('copy.log');
  writeFileSync(copy, there.text());
  const taken = await verifyAuditFiles([copy], { mayBeShortened: true });
  expect(taken).toMatchObject({ isIntact: true, records: 3, shortened: 1 });
  // In a file that was never shortened, this is a gap.
  const { problems } = await verifyAuditFiles([copy]);
  expect(problems).toEqual([{ kind: 'shortened', file: copy, line: 2, sequence: 2 }]);
  writeFileSync(copy, there.text().replace('"n":3', '"n":4'));
  expect((await verifyAuditFiles([copy], { mayBeShortened: true })).isIntact).toBe(false);
});

test('syslog gets each record as one message with its length', async () => {
  using folder = temporaryFolder();
  await using there = await listener();
  const receiver = syslogReceiver({ to: `tcp://127.0.0.1:${there.port}` });
  await using s = await shipping(folder.path('audit.log'), receiver, {});
  await s.write(1, 2);
  await vi.waitFor(() => expect(sequences(there.text())).toEqual([1, 2]));
  let rest = Buffer.from(there.text());
  const messages = [];
  while (rest.length > 0) {
    const blank = rest.indexOf(' ');
    const end = blank + 1 + Number(rest.subarray(0, blank));
    messages.push(rest.subarray(blank + 1, end).toString());
    rest = rest.subarray(end);
  }
  expect(messages.map((one) => one.replace(/^<86>1 \S+ \S+ strongroom \d+ audit - /, ''))).toEqual(
    linesOf(folder.path('audit.log')),
  );
});

test('an HTTP target gets records again unless it answered with 2xx', async () => {
  using folder = temporaryFolder();
  const bodies: string[] = [];
  const server = createHttpServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (data: Buffer) => chunks.push(data));
    request.on('end', () => {
      bodies.push(Buffer.concat(chunks).toString());
      const isLetIn = request.headers.authorization === 'Bearer let-me-in';
      response.writeHead(isLetIn && bodies.length > 1 ? 204 : 503).end();
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const to = `http://127.0.0.1:${(server.address() as AddressInfo).port}/audit`;
  const authorization = async () => 'Bearer let-me-in';
  {
    await using s = await shipping(folder.path('a.log'), httpReceiver({ to, authorization }), {});
    await s.write(1);
    await vi.waitFor(() => expect(bodies).toHaveLength(2));
    expect(bodies[1]).toBe(bodies[0]);
    await vi.waitFor(() => expect(s.shipper).toMatchObject({ isHealthy: true, behind: 0 }));
    await s.write(2);
    await vi.waitFor(() => expect(bodies.slice(2).map(sequences)).toEqual([[2]]));
  }
  server.close();
  server.closeAllConnections();
});

test('standard output gets each record on its own line, and reports when it is blocked', async () => {
  using folder = temporaryFolder();
  const path = folder.path('stdout');
  const descriptor = openSync(path, 'w');
  const receiver = stdoutReceiver(descriptor);
  const long = `{"n":"${'a'.repeat(10_000)}"}\n`;
  await receiver.deliver(Buffer.from(`{"n":1}\n${long}{"n":2}\n`));
  expect(readFileSync(path, 'utf8')).toBe(`{"n":1}\n${long}{"n":2}\n`);
  closeSync(descriptor);
  await expect(receiver.deliver(Buffer.from('{"n":3}\n'))).rejects.toMatchObject({
    code: 'audit.sink-failed',
  });
});

test('every record is shipped once and in order, while the sink rotates after each one', async () => {
  using folder = temporaryFolder();
  await using there = await listener();
  const receiver = socketReceiver({ to: `tcp://127.0.0.1:${there.port}` });
  await using s = await shipping(folder.path('audit.log'), receiver, {});
  const numbers = Array.from({ length: 100 }, (_, at) => at + 1);
  for (const n of numbers) {
    await s.write(n);
    await s.sink.rotate();
  }
  await vi.waitFor(() => expect(there.text()).toMatch(/"sequence":100,.*\n/), 20_000);
  expect([...there.text().matchAll(/"sequence":(\d+)/g)].map(([, n]) => Number(n))).toEqual(
    numbers,
  );
});

test('a reader gets the file that it listed, even if a new one has its name by now', async () => {
  using folder = temporaryFolder();
  const path = folder.path('audit.log');
  const sink = await openFileSink(sinkOptions(path));
  await sink.append(recordOf(1));
  const [listed = { path, start: 0 }] = await chainFiles(path);
  await sink.rotate();
  await sink.append(recordOf(2));
  await sink.close();
  await using file = await openListed(path, listed);
  expect(sequences(file === undefined ? '' : await text(file.bytes()))).toEqual([1]);
});
