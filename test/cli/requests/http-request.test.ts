import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { requestPath } from '../../../src/cli/requests/http-request.ts';
import { hasCode } from '../../../src/lib/index.ts';

it.each([
  [503, 'raft.outcome-unknown'],
  [409, 'raft.no-leader'],
])(
  'a write that may have been applied is not sent to another node, but a read is: %i %s',
  async (failure, code) => {
    const received: string[] = [];
    const node = async (name: string, status: number, headers: Record<string, string>) => {
      const server = createServer(({ method, url, headers: sent }, response) => {
        if (url === '/v1/sys/seal-status') return void response.end('{}');
        received.push(`${method} ${name} by ${String(sent['x-strongroom-consumer'])}`);
        response.writeHead(status, headers).end('{}');
      }).listen(0, '127.0.0.1');
      await once(server, 'listening');
      return server;
    };
    const unsure = await node('unsure', failure, {
      'x-strongroom-error': code,
      'x-strongroom-refusal': '1-abcdefgh',
    });
    const other = await node('other', 200, {});
    const target = targetOf([unsure, other]);
    const { signal } = new AbortController();
    await expect(
      requestPath(target, { method: 'PUT', path: 'a', body: '{}' }, signal),
    ).rejects.toMatchObject({ code, details: { refusal: '1-abcdefgh' } });
    expect(await requestPath(target, { method: 'GET', path: 'a' }, signal)).toBe('{}');
    expect(received).toEqual([
      'PUT unsure by billing',
      'GET unsure by billing',
      'GET other by billing',
    ]);
    unsure.close();
    other.close();
  },
);

it.each([
  ['1.17.0+strongroom.0.1.0.5d41402abc4b', false],
  ['1.17.0+strongroom-0-3-0-5d41402abc4b', false],
  ['1.17.0+strongroom-0-4-0-5d41402abc4b', true],
  ['1.21.0+ent', true],
])('a write to a server that reports %s is sent: %s', async (version, isSent) => {
  const methods: unknown[] = [];
  await using server = createServer(({ method }, response) => {
    methods.push(method);
    response.end(JSON.stringify({ version }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { signal } = new AbortController();
  const result = await requestPath(targetOf([server]), { method: 'PUT', path: 'a' }, signal).catch(
    (error: unknown) => error,
  );
  expect(hasCode(result, 'node.too-old')).toBe(!isSent);
  expect(methods).toEqual(isSent ? ['GET', 'PUT'] : ['GET']);
});

it('a write goes past an old node to a recent one', async () => {
  const written: string[] = [];
  const node = (version: string) =>
    createServer(({ method }, response) => {
      if (method === 'PUT') written.push(version);
      response.end(JSON.stringify({ version: `1.17.0+strongroom-${version}-5d41402abc4b` }));
    }).listen(0, '127.0.0.1');
  await using old = node('0-3-0');
  await using recent = node('0-4-0');
  await Promise.all([once(old, 'listening'), once(recent, 'listening')]);
  const { signal } = new AbortController();
  await requestPath(targetOf([old, recent]), { method: 'PUT', path: 'a' }, signal);
  expect(written).toEqual(['0-4-0']);
});

function targetOf(servers: readonly Server[]) {
  return {
    addresses: servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`),
    ca: undefined,
    insecurePlaintext: true,
    token: undefined,
    consumer: 'billing',
    namespace: '',
    region: undefined,
    deadlineMs: 20_000,
  };
}
