import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createTlsServer, request } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { CancelSource } from '../../../src/lib/index.ts';
import { egressAgent } from '../../../src/outbound/egress/index.ts';
import { anywhere, LimitedReach } from '../../../src/outbound/reach/index.ts';
import { sendByPost } from '../../../src/plugins/audit-sinks/ship/http-receiver.ts';
import { requestJson } from '../../../src/plugins/auth/outside/request-json.ts';
import { S3Client } from '../../../src/server/backups/storage/s3-client.ts';
import { testIdentity } from '../../harness/tls.ts';

const HOST = 'login.example.org';
const signal = new CancelSource();
const BUSY_MS = 100;
const cell = new Int32Array(new SharedArrayBuffer(4));
let ca = '';
/** Names that were requested from the proxy, because only it resolves them. */
const tunnels: string[] = [];
const sockets = new Set<Socket>();

const proxy = createHttpServer();
let site: ReturnType<typeof createTlsServer>;

beforeAll(async () => {
  const identity = await testIdentity([`${HOST}:1`]);
  ca = identity.ca;
  site = createTlsServer(
    { cert: identity.certificate, key: identity.privateKey },
    (asked, answer) => {
      asked.resume();
      answer.end(asked.url === '/json' ? '{"is":"here"}' : '<ListBucketResult/>');
    },
  );
  proxy.on('connect', (asked, client: Socket) => {
    tunnels.push(`${asked.url} ${asked.headers['proxy-authorization']}`);
    const there = connect((site.address() as AddressInfo).port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      client.pipe(there).pipe(client);
    });
    for (const socket of [client, there]) sockets.add(socket.on('error', () => socket.destroy()));
  });
  for (const server of [proxy, site]) {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  }
});

afterAll(() => {
  for (const socket of sockets) socket.destroy();
  proxy.close();
  site.close();
});

it('issuers, S3 stores and HTTP targets are called through the proxy that HTTPS_PROXY names', async () => {
  const { port } = proxy.address() as AddressInfo;
  vi.stubEnv('HTTPS_PROXY', `http://me:pass@127.0.0.1:${port}`);
  vi.stubEnv('NO_PROXY', 'elsewhere.example.org');
  const url = new URL(`https://${HOST}/json`);
  const shown = await requestJson(url, {
    ca,
    reach: anywhere,
    signal: AbortSignal.timeout(120_000),
  });
  expect(shown).toEqual({ status: 200, json: { is: 'here' } });
  await sendByPost({ to: url.href, ca }, 'application/json', Buffer.from('{}'));
  using client = new S3Client({
    scheme: 's3',
    bucket: 'backups',
    prefix: '',
    endpoint: `https://${HOST}`,
    region: 'us-east-1',
    isPathStyle: true,
    ca,
    credentials: { accessKeyId: 'a', secretAccessKey: 'b', sessionToken: undefined },
  });
  expect((await client.request('look', { method: 'GET' }, signal)).texts.size).toBe(1);
  const basic = `Basic ${Buffer.from('me:pass').toString('base64')}`;
  expect(tunnels).toEqual(Array(3).fill(`${HOST}:443 ${basic}`));
});

describe('behind a proxy, a limited request', () => {
  /** Only the proxy connects to these addresses, and it leads all of them to the test's site. */
  const send = (isStrict: boolean, address: string | undefined) => {
    vi.stubEnv('HTTPS_PROXY', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
    tunnels.length = 0;
    const reach = new LimitedReach({
      id: '',
      isStrict,
      isAllowed: (one) => one === '127.0.0.5',
      source: (_, __, done) =>
        address ? done(null, [{ address, family: 4 }]) : done(new Error('No such name'), ''),
    });
    const signal = AbortSignal.timeout(120_000);
    return requestJson(new URL(`https://${HOST}/json`), { ca, reach, signal });
  };

  it.each([true, false])(
    'is refused if its name has a forbidden address (strict: %s)',
    async (isStrict) => {
      await expect(send(isStrict, '127.0.0.6')).rejects.toMatchObject({ code: 'EPERM' });
      expect(tunnels).toEqual([]);
    },
  );

  it("names the checked address if it is strict, and still checks the certificate for the server's name", async () => {
    await expect(send(true, undefined)).rejects.toThrow('No such name');
    expect(tunnels).toEqual([]);
    expect((await send(true, '127.0.0.5')).status).toBe(200);
    expect(tunnels).toEqual(['127.0.0.5:443 undefined']);
  });

  it('otherwise leaves a name that the node cannot resolve to the proxy', async () => {
    expect((await send(false, undefined)).status).toBe(200);
    expect(tunnels).toEqual([`${HOST}:443 undefined`]);
  });
});

it('a request through a proxy works even if the server is faster than this process', async () => {
  const identity = await testIdentity([`${HOST}:1`]);
  const script = `
    const { parentPort, workerData } = require('node:worker_threads');
    const site = require('node:https').createServer(workerData, (_, answer) => answer.end('here'));
    const proxy = require('node:http').createServer().on('connect', (_, client) => {
      client.write('HTTP/1.1 200 OK\\r\\n\\r\\n');
      site.emit('connection', client);
    });
    proxy.listen(0, '127.0.0.1', () => parentPort.postMessage(proxy.address().port));`;
  const workerData = { cert: identity.certificate, key: identity.privateKey };
  const worker = new Worker(script, { eval: true, workerData });
  const [port] = await once(worker, 'message');
  vi.stubEnv('HTTPS_PROXY', `http://127.0.0.1:${port}`);
  const agent = await egressAgent(new URL(`https://${HOST}`));
  // This process is busy until the answer to its part of the handshake has arrived.
  agent?.on('proxyConnect', () => process.nextTick(() => Atomics.wait(cell, 0, 0, BUSY_MS)));
  const asked = request({ host: HOST, agent, ca: identity.ca }).end();
  const [answer] = await once(asked, 'response');
  expect(answer.statusCode).toBe(200);
  answer.destroy();
  await worker.terminate();
});
