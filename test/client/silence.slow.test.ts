import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { Server as GrpcServer, ServerCredentials } from '@grpc/grpc-js';
import { describe, expect, test } from 'vitest';
import { connect } from '../../src/client/index.ts';
import {
  type Clock,
  deferred,
  StrongroomError,
  systemClock,
  utf8Bytes,
} from '../../src/lib/index.ts';
import { ApiFixture, sharedIdentity } from '../api/fixture.ts';
import { freePort } from '../harness/free-port.ts';
import { LossyProxy } from '../harness/lossy-proxy.ts';
import { SteppedClock } from '../harness/vault.ts';

const secret = { mount: 'secret', path: 'team/db', data: utf8Bytes('{"a":"b"}') };

/** A clock that runs ten times as fast, because only the order matters. */
const quick: Clock = {
  monotonicMs: () => performance.now() * 10,
  wallMs: () => Date.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs / 10);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** A server that accepts connections and never sends anything. */
async function standingStill() {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})));
  const connected = once(server, 'connection');
  server.listen(await freePort(), '127.0.0.1');
  await once(server, 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Existing connections stay open. */
    async stopListening() {
      await connected;
      server.close();
    },
    [Symbol.dispose]() {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

describe('a client', () => {
  // These tests run in parallel, because most of their time is spent waiting.
  // If a process hangs or its network is cut, its connections are never refused.
  test.concurrent('opens a new connection to a node after an attempt got no response', async () => {
    using still = await standingStill();
    const { ca } = await sharedIdentity();
    await using client = await connect({ addresses: [still.address], ca, token: 't' });
    const put = client.call('kv.put', secret, { timeoutMs: 20_000, address: still.address });
    await still.stopListening();
    // The running attempt isn't cancelled, because the client can't know that it is useless.
    await using api = await ApiFixture.start({}, { address: still.address });
    expect(await put).toMatchObject({ revision: 1 });
    expect(api.vault.requests).toHaveLength(1);
  });

  test.concurrent('retries a named node over a new connection if the first one has died silently', async () => {
    await using api = await ApiFixture.start();
    using way = await LossyProxy.to(api.address);
    const { ca } = await sharedIdentity();
    await using client = await connect({ addresses: [way.address], ca, token: 't' });
    await client.call('kv.put', secret);
    way.silence();
    const options = { address: way.address, timeoutMs: 60_000 };
    expect(await client.call('kv.get', secret, options)).toMatchObject({ revision: 1 });
  });

  test.concurrent('abandons a pipeline that is silent, even after a cancellation', async () => {
    const identity = await sharedIdentity();
    const opened: unknown[] = [];
    const server = new GrpcServer();
    // The node's process lives, but its pipelines are dead: it answers pings, but not calls.
    const path = '/strongroom.v1.PipelineService/Open';
    const asItIs = (bytes: Buffer) => bytes;
    server.addService(
      {
        Open: {
          path,
          requestStream: true,
          responseStream: true,
          requestSerialize: asItIs,
          requestDeserialize: asItIs,
          responseSerialize: asItIs,
          responseDeserialize: asItIs,
        },
      },
      {
        Open: (call: { on(event: string, listener: () => void): void }) => {
          call.on('data', () => {});
          call.on('error', () => {});
          opened.push(call);
        },
      },
    );
    const port = await new Promise<number>((resolve, reject) => {
      const { certificate, privateKey } = identity;
      const pair = { private_key: Buffer.from(privateKey), cert_chain: Buffer.from(certificate) };
      server.bindAsync('127.0.0.1:0', ServerCredentials.createSsl(null, [pair]), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      );
    });
    await using client = await connect({
      addresses: [`127.0.0.1:${port}`],
      ca: identity.ca,
      token: 't',
      clock: quick,
    });
    const { signal, abort } = abortable();
    const call = client.call('kv.get', { path: 'x' }, { timeoutMs: 3_600_000, signal });
    call.catch(() => {});
    await expect.poll(() => opened.length).toBeGreaterThan(1);
    abort();
    await expect(call).rejects.toMatchObject({ code: 'request.cancelled' });
    server.forceShutdown();
  });

  test.concurrent('keeps a pipeline whose node confirms a cancellation, however slow the call was', async () => {
    await using api = await ApiFixture.start();
    const { ca } = await sharedIdentity();
    await using client = await connect({ addresses: [api.address], ca, token: 't', clock: quick });
    api.vault.handlers.set('kv.get', () => new Promise(() => {}));
    const ended = deferred<void>();
    const init = deferred<void>();
    api.vault.handlers.set('seal.init', async () => {
      init.resolve();
      await ended.promise;
      return { payload: { rootToken: 'r' } };
    });
    const long = client.call('seal.init', {}, { timeoutMs: 3_600_000 });
    await init.promise;
    const slow = client.call('kv.get', { path: 'x' }, { timeoutMs: 15_000 });
    await expect(slow).rejects.toMatchObject({ code: 'request.deadline-exceeded' });
    ended.resolve();
    expect(await long).toMatchObject({ rootToken: 'r' });
  });

  test("waits for a connection only until the caller's timeout or cancellation", async () => {
    using still = await standingStill();
    await using client = await connect({ addresses: [still.address], token: 't' });
    const patient = client.call('kv.put', secret, { timeoutMs: 600_000, attemptsMax: 1 });
    patient.catch(() => {});
    const hasty = client.call('kv.put', secret, { timeoutMs: 200 });
    await expect(hasty).rejects.toMatchObject({ code: 'client.unreachable' });
    const { signal, abort } = abortable();
    const unwanted = client.call('kv.put', secret, { signal });
    abort();
    await expect(unwanted).rejects.toMatchObject({ code: 'request.cancelled' });
  });

  test('does not wait for a connection for a cancelled watch or snapshot', async () => {
    using still = await standingStill();
    const clock = { ...systemClock, after: () => ({ cancel: () => undefined }) };
    await using client = await connect({ addresses: [still.address], token: 't', clock });
    const { signal, abort } = abortable();
    const watch = client.watch({ mount: 'm', path: '' }, { signal });
    const firstBatch = watch[Symbol.asyncIterator]().next();
    const saved = client.saveSnapshot({ signal })[Symbol.asyncIterator]().next();
    saved.catch(() => {});
    setImmediate(abort);
    expect(await firstBatch).toMatchObject({ done: true });
    await expect(saved).rejects.toMatchObject({ code: 'request.cancelled' });
  });

  test('counts the search for the nearest node against the timeout of a stale read', async () => {
    using still = await standingStill();
    const clock = new SteppedClock();
    const addresses = [still.address];
    await using client = await connect({ addresses, token: 't', region: 'eu', clock });
    const options = { consistency: { kind: 'eventual' }, timeoutMs: 400 } as const;
    const read = client.call('kv.get', secret, options).catch((error: unknown) => error);
    let isOver = false;
    void read.then(() => {
      isOver = true;
    });
    // The call may use all of its time, but no more.
    for (let step = 0; step < 4; step++) {
      clock.advance(100);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await expect.poll(() => (clock.advance(0), isOver)).toBe(true);
    expect(await read).toBeInstanceOf(StrongroomError);
  });

  test('reports the last failure before the timeout', async () => {
    await using api = await ApiFixture.start();
    const { ca } = await sharedIdentity();
    await using client = await connect({ addresses: [api.address], ca, token: 't' });
    await client.call('kv.put', secret);
    let requests = 0;
    api.vault.handlers.set('kv.get', () => {
      if (++requests > 1) return new Promise(() => {});
      return Promise.reject(new StrongroomError('replication.behind', 'It has revision 7'));
    });
    const late = client.call('kv.get', { path: 'x' }, { timeoutMs: 500 });
    await expect(late).rejects.toMatchObject({
      code: 'request.deadline-exceeded',
      message: expect.stringContaining('It has revision 7'),
    });
  });

  test('continues after its cluster was rebuilt with fewer revisions, unless the caller named a revision', async () => {
    await using api = await ApiFixture.start();
    const { ca } = await sharedIdentity();
    await using client = await connect({ addresses: [api.address], ca, token: 't' });
    for (const path of ['a', 'b', 'c']) await client.call('kv.put', { ...secret, path });
    api.vault.handlers.set('kv.get', ({ consistency }) => {
      if (consistency?.kind !== 'at-least' || consistency.revision <= 1)
        return Promise.resolve({ payload: { revision: 1 } });
      throw new StrongroomError('replication.unknown-revision', 'Never made', {
        details: { revision: 1 },
      });
    });
    const eventual = { consistency: { kind: 'eventual' } } as const;
    await expect(client.call('kv.get', { path: 'a' }, eventual)).resolves.toBeDefined();
    expect(client.revision).toBe(1);
    const named = { consistency: { kind: 'at-least', revision: 3 } } as const;
    await expect(client.call('kv.get', { path: 'a' }, named)).rejects.toMatchObject({
      code: 'replication.unknown-revision',
    });
  });
});

function abortable() {
  const controller = new AbortController();
  return { signal: controller.signal, abort: () => controller.abort() };
}
