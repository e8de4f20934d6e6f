import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { splitAddress } from '../../../src/lib/index.ts';
import { ApiFixture } from '../fixture.ts';

async function start(connections = {}): Promise<ApiFixture> {
  const api = await ApiFixture.start({}, { plaintext: true, connections });
  const status = { initialized: true, sealed: false };
  api.vault.handlers.set('seal.status', () => Promise.resolve({ payload: status }));
  return api;
}

it.each([204, 205, 304])(
  'an answer of status %i has no body, in either version of HTTP',
  async (status) => {
    await using api = await start();
    const path = `/v1/sys/health?activecode=${status}`;
    const session = connectHttp2(`http://${api.address}`);
    const stream = session.request({ ':path': path });
    const [headers] = await once(stream, 'response');
    expect([headers[':status'], headers['content-length'], await text(stream)]).toEqual([
      status,
      undefined,
      '',
    ]);
    session.destroy();
    const socket = connect(splitAddress(api.address));
    socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`);
    expect(await text(socket)).toMatch(/^HTTP\/1.1 \d+ [\w ]+\r\n(?:.+\r\n)+\r\n$/);
  },
);

it('an HTTP/2 client that expects 100 Continue gets it', async () => {
  await using api = await start();
  const session = connectHttp2(`http://${api.address}`);
  const stream = session.request({
    ':path': '/v1/sys/unseal',
    ':method': 'POST',
    expect: '100-continue',
  });
  await once(stream, 'continue');
  stream.end('{}');
  const [headers] = await once(stream, 'response');
  expect(headers[':status']).toBeGreaterThan(100);
  session.destroy();
});

it('an HTTP/1.0 client gets a keep-alive header, and reuses its connection', async () => {
  await using api = await start();
  const socket = connect(splitAddress(api.address));
  for (let turn = 0; turn < 2; turn++) {
    socket.write('GET /v1/sys/health HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n');
    const [bytes] = (await once(socket, 'data')) as [Buffer];
    expect(bytes.toString()).toMatch(/^HTTP\/1.1 200 OK\r\n[^]*\r\nconnection: keep-alive\r\n/);
  }
  socket.destroy();
});

it('a client with a slow body is not mistaken for a silent one', async () => {
  await using api = await start({ connectionsMax: 1, addressConnectionsMax: 1 });
  const slow = connect(splitAddress(api.address));
  const head = 'POST /v1/sys/nothing HTTP/1.1\r\nHost: a\r\nConnection: close\r\n';
  slow.write(`${head}Expect: 100-continue\r\nContent-Length: 2\r\n\r\n`);
  await once(slow, 'data');
  // A silent connection is closed to make room for the next one.
  const next = connect(splitAddress(api.address));
  next.on('error', () => {});
  await once(next, 'close');
  slow.write('{}');
  expect(await text(slow)).toMatch(/^HTTP\/1.1 4/);
});
