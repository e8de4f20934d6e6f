import type { EventEmitter } from 'node:events';
import { createSecureServer, type Http2ServerResponse } from 'node:http2';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ChangeStream } from '../../../src/delivery/agent/changes/change-stream.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';

/** The result of a watch that `server` answers: the code of its failure, or undefined. */
async function endOf(
  serve: (keys: { readonly cert: string; readonly key: string }) => Server & EventEmitter,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const { ca, certificate: cert, privateKey: key }: TestIdentity = await testIdentity();
  const server = serve({ cert, key });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const stream = new ChangeStream({ addresses: [`https://127.0.0.1:${port}`], ca });
  const request = { mount: 'secret', path: '' };
  try {
    for await (const batch of stream.watch(request, signal && { signal })) expect(batch).toBeNull();
    return undefined;
  } catch (error) {
    return (error as { readonly code: string }).code;
  }
}

/** A node whose answer has begun. */
function node(then: (answer: Http2ServerResponse) => void) {
  return (keys: object) =>
    createSecureServer(keys, (_, answer) => {
      answer.writeHead(200, { 'content-type': 'application/grpc+proto' });
      answer.write('', () => then(answer));
    });
}

it('a change stream ends without a failure when it is closed, such as to watch more secrets', async () => {
  const over = new AbortController();
  expect(
    await endOf(
      node(() => over.abort()),
      over.signal,
    ),
  ).toBeUndefined();
  expect(
    await endOf(
      node(() => {}),
      over.signal,
    ),
  ).toBeUndefined();
});

it('a change stream treats a stopping node as unreachable, not as one without change reports', async () => {
  expect(await endOf(node((answer) => answer.end()))).toBe('client.unreachable');
  expect(await endOf(node((answer) => answer.stream.session?.destroy()))).toBe(
    'client.unreachable',
  );
  const balancer = (keys: object) =>
    createSecureServer(keys, (_, answer) => void answer.writeHead(503).end());
  expect(await endOf(balancer)).toBe('client.unreachable');
});

it('a change stream recognises servers without change reports, also behind a load balancer without HTTP/2', async () => {
  const other = (keys: object) =>
    createSecureServer(keys, (_, answer) => void answer.writeHead(404).end());
  expect(await endOf(other)).toBe('request.unknown-operation');
  expect(await endOf((keys) => createServer(keys))).toBe('request.unknown-operation');
});
