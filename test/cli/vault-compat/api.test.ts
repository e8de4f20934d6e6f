import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { runVaultLine } from '../vault-command.ts';

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const read = (address: string, env = {}) =>
  runVaultLine('read -field=token one/a', {
    env: { VAULT_ADDR: address, VAULT_TOKEN: 'mine', ...env },
  });

it('"vault" follows a redirect to the leader with its token, unless redirects are turned off', async () => {
  const leader = await serve(({ headers }, response) =>
    response.end(JSON.stringify({ data: { token: headers['x-vault-token'] } })),
  );
  const follower = await serve(({ url }, response) =>
    response.writeHead(307, { location: `${leader}${url}` }).end(),
  );
  expect(await read(follower)).toMatchObject({ status: 0, out: 'mine' });
  expect((await read(follower, { VAULT_DISABLE_REDIRECTS: 'true' })).err).toContain(
    'which is not followed',
  );
});

it('a response that stalls in its body is reported as a timeout by both clients', async () => {
  const address = await serve((_, response) => response.write('{"data":'));
  expect((await read(address, { VAULT_CLIENT_TIMEOUT: '200ms' })).err).toContain(
    'the request timed out',
  );
  using http = new VaultHttp({ addresses: [address], timeoutMs: 200 });
  await expect(http.send({ method: 'POST', path: 'one/a' })).rejects.toThrow(
    'timed out after 200 ms',
  );
});

it('a response that is cut off or too large is never returned', async () => {
  const cut = await serve((_, response) => response.write('{"data":{}}', () => response.destroy()));
  const large = await serve((_, response) => response.end('x'.repeat(11)));
  expect((await read(cut)).err).toMatch(/aborted|ECONNRESET/);
  const send = async (address: string, answerBytesMax: number) => {
    using http = new VaultHttp({ addresses: [address] });
    return await http.send({ method: 'POST', path: 'one/a', answerBytesMax });
  };
  await expect(send(cut, 100)).rejects.toMatchObject({ code: 'request.deadline-exceeded' });
  await expect(send(large, 10)).rejects.toThrow('the response is too large');
});
