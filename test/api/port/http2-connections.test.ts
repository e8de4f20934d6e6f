import { once } from 'node:events';
import { connect, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { Http2Connections, type KeepAlive } from '../../../src/api/port/http2-connections.ts';
import { deferred } from '../../../src/lib/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

async function openStream(special: { readonly keepAlive?: KeepAlive } = {}) {
  const clock = new SteppedClock();
  const opened = deferred<ServerHttp2Stream>();
  const connections = new Http2Connections({
    clock,
    ...special,
    connectionStreamsMax: 1,
    onGreeting() {},
    onStream: (stream) => opened.resolve(stream),
  });
  const server = createServer((socket) => connections.take(socket)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => session.destroy());
  const request = session.request({ ':path': '/' });
  const stream = await opened.promise;
  return { clock, connections, session, request, stream };
}

test('a node whose data is still arriving gets signs of life', async () => {
  const keepAlive = { everyMs: 5_000, answerMs: 5_000, showsLife: true };
  const { clock, session, stream } = await openStream({ keepAlive });
  // The request has arrived since the last check. The response to this ping is not needed in time.
  clock.advance(5_000);
  await once(session, 'ping');
  clock.advance(5_000);
  expect(stream.destroyed).toBe(false);
});

test('a stream is still answered minutes after its client was told to reconnect', async () => {
  const { clock, connections, session, request, stream } = await openStream();
  connections.shed(1);
  await once(session, 'goaway');
  for (let minute = 0; minute < 5; minute++) clock.advance(60_000);
  stream.respond();
  stream.end('restored');
  expect(await text(request)).toBe('restored');
});

test('a destroyed stream reports its error, and later errors still have a stack trace', async () => {
  const { request, stream } = await openStream();
  request.on('error', () => {});
  const failure = new Error('The body has failed');
  stream.destroy(failure);
  expect(await once(stream, 'error')).toEqual([failure]);
  expect(new Error('later').stack).toContain('http2-connections.test.ts');
});
