import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { requestPath } from '../../../src/cli/requests/http-request.ts';

it.each([
  [503, 'raft.outcome-unknown'],
  [409, 'raft.no-leader'],
])(
  'a write that may have been applied is not sent to another node, but a read is: %i %s',
  async (failure, code) => {
    const received: string[] = [];
    const node = async (name: string, status: number, headers: Record<string, string>) => {
      const server = createServer(({ method, headers: sent }, response) => {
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
    const portOf = (server: Server) => (server.address() as AddressInfo).port;
    const target = {
      addresses: [unsure, other].map((server) => `127.0.0.1:${portOf(server)}`),
      ca: undefined,
      insecurePlaintext: true,
      token: undefined,
      consumer: 'billing',
      namespace: '',
      region: undefined,
      deadlineMs: 20_000,
    };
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
