import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { requireResponse, VaultHttp } from '../../../src/client/vault-http/index.ts';

const servers: Server[] = [];
afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
});

async function listen(listener: RequestListener, path?: string): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await new Promise<void>((resolve) =>
    path === undefined ? server.listen(0, '127.0.0.1', resolve) : server.listen(path, resolve),
  );
  return path === undefined
    ? `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    : `unix://${path}`;
}
/** Nothing listens at port 1 of loopback. */
const NOBODY = 'http://127.0.0.1:1';
const quick = { random: { below: () => 0 } as never, clock: quickClock() };

function quickClock() {
  const after = (_: number, done: () => void) => {
    setImmediate(done);
    return { cancel() {} };
  };
  return { after, wallMs: () => 0, monotonicMs: () => 0 } as never;
}

it('the client uses the first server that answers, with addresses as people write them', async () => {
  const address = await listen((request, response) => {
    const { 'x-vault-token': token, 'x-vault-namespace': namespace } = request.headers;
    response.end(JSON.stringify({ data: [request.method, request.url, token, namespace] }));
  });
  using vault = new VaultHttp({ addresses: [NOBODY, address], token: 't', namespace: 'team' });
  const { body } = await vault.send({
    method: 'GET',
    path: 'secret/a b/ü?',
    query: { after: 'x' },
  });
  expect(body).toEqual({ data: ['GET', '/v1/secret/a%20b/%C3%BC%3F?after=x', 't', 'team'] });
});

it('the client can use a Unix socket', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'vault-http-'));
  try {
    const address = await listen(
      (_, response) => response.end('{"big": 12345678901234567890}'),
      join(folder, 's'),
    );
    using vault = new VaultHttp({ addresses: [address] });
    const answer = await vault.send({ method: 'GET', path: 'sys/health' });
    expect(answer.bytes.toString()).toContain('12345678901234567890');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it('the client retries what a server could not answer, as often as configured', async () => {
  let asked = 0;
  const address = await listen((_, response) => {
    asked++;
    response.writeHead(asked < 3 ? 503 : 200).end('{}');
  });
  using vault = new VaultHttp({ addresses: [address], retriesMax: 2, ...quick });
  expect((await vault.send({ method: 'POST', path: 'a', body: {} })).status).toBe(200);
  expect(asked).toBe(3);
});

it('the client retries a read, but not a write that may have been applied', async () => {
  let asked = 0;
  const address = await listen((request) => {
    asked++;
    request.socket.destroy();
  });
  using vault = new VaultHttp({ addresses: [address], retriesMax: 2, ...quick });
  const codeOf = (method: 'GET' | 'POST') =>
    vault.send({ method, path: 'a' }).catch((error: { code?: string }) => error.code);
  expect(await codeOf('POST')).toBe('request.deadline-exceeded');
  expect(asked).toBe(1);
  expect(await codeOf('GET')).toBe('request.deadline-exceeded');
  expect(asked).toBe(4);
});

it("a refusal is reported in the server's words, with its status", async () => {
  const address = await listen((_, response) =>
    response.writeHead(403).end('{"errors": ["permission denied"]}'),
  );
  using vault = new VaultHttp({ addresses: [address] });
  const answer = await vault.send({ method: 'GET', path: 'a' });
  expect(() => requireResponse(answer, 'Cannot read a')).toThrow(
    expect.objectContaining({
      message: 'Cannot read a: permission denied (403)',
      details: { status: 403 },
    }),
  );
});

it('a list of errors, as Vault sends it, is reported in one line', async () => {
  const errors = ['2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n', 'ask again'];
  const address = await listen((_, response) =>
    response.writeHead(403).end(JSON.stringify({ errors })),
  );
  using vault = new VaultHttp({ addresses: [address] });
  const answer = await vault.send({ method: 'GET', path: 'a' });
  expect(() => requireResponse(answer, 'Cannot read a')).toThrow(
    'Cannot read a: permission denied; invalid token; ask again (403)',
  );
});

it('repeatable requests pass sealed and broken servers, and stay with the one that answers', async () => {
  let refusals = 0;
  const addresses = [
    await listen((_, response) => response.writeHead(503).end(`${++refusals}`)),
    await listen((request) => request.socket.destroy()),
    await listen((_, response) => response.end('{}')),
  ];
  using vault = new VaultHttp({ addresses, isRepeatable: true });
  expect((await vault.send({ method: 'POST', path: 'a' })).status).toBe(200);
  expect((await vault.send({ method: 'POST', path: 'b' })).status).toBe(200);
  expect(refusals).toBe(1);
});
