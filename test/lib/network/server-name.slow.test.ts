import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { credentials } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { deferred } from '../../../src/lib/index.ts';
import { connectDirectory } from '../../../src/outbound/ldap/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { redis } from '../../../src/plugins/engines/database/redis/redis.ts';
import { openPeerClient } from '../../../src/raft/driver/transport/peer-client.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { freePort } from '../../harness/free-port.ts';
import { serverIdentity } from '../../harness/servers/own-server.ts';
import { detailsOf } from '../../plugins/engines/database/details.ts';

const TLS_HANDSHAKE = 0x16;
const signal = new AbortController().signal;

/** The host in a client's first message of TLS, which is not encrypted. @param server gets what is sent before it. */
async function nameSentBy(client: (port: number) => Promise<unknown>, server?: string) {
  const hello = deferred<string>();
  await using listener = createServer((socket) => {
    const behind =
      server === undefined ? undefined : connect(Number(new URL(server).port), '127.0.0.1');
    behind?.on('error', () => {}).pipe(socket);
    socket.on('error', () => {});
    socket.on('data', (bytes: Buffer) => {
      if (bytes[0] !== TLS_HANDSHAKE) return void behind?.write(bytes);
      hello.resolve(bytes.toString('latin1'));
      behind?.destroy();
      socket.destroy();
    });
  });
  const port = await freePort();
  await once(listener.listen(port, '127.0.0.1'), 'listening');
  await client(port).catch(() => {});
  return /localhost|127\.0\.0\.1/.exec(await hello.promise)?.[0];
}

const ldap = (url: string) =>
  connectDirectory(
    {
      url,
      starttls: true,
      certificate: '',
      clientTlsCert: '',
      clientTlsKey: '',
      tlsMinVersion: 'tls12',
      tlsMaxVersion: 'tls13',
      insecureTls: false,
      binddn: 'cn=ana',
      bindpass: 'secret',
      connectionTimeoutMs: 0,
      requestTimeoutMs: 0,
      reach: anywhere,
    },
    signal,
  );

describe.each([
  ['localhost', 'localhost'],
  ['127.0.0.1', undefined],
])('a connection to %s has the TLS server name %s', (host, name) => {
  it('with LDAPS', async () => {
    expect(await nameSentBy((port) => ldap(`ldaps://${host}:${port}`))).toBe(name);
  });

  it.runIf(hasDirectory)('with StartTLS', async () => {
    await using server = await startDirectory(await serverIdentity());
    expect(await nameSentBy((port) => ldap(`ldap://${host}:${port}`), server.url)).toBe(name);
  });

  it('with Redis', async () => {
    const check = async (port: number) => {
      const details = detailsOf('', { host, port, tls: true });
      const login = { username: 'ana', password: 'secret' };
      await using database = await redis.open({ name: 'app', details, login, reach: anywhere });
      await database.check(signal);
    };
    expect(await nameSentBy(check)).toBe(name);
  });

  it('with tls_server_name', async () => {
    const read = async (port: number) => {
      using http = new VaultHttp({ addresses: [`https://127.0.0.1:${port}`], serverName: host });
      await http.send({ method: 'GET', path: 'sys/health' });
    };
    expect(await nameSentBy(read)).toBe(name);
  });
});

it('a node sends a placeholder instead of the IP address of its peer', async () => {
  const call = (port: number) => {
    const client = openPeerClient(`127.0.0.1:${port}`, credentials.createSsl());
    onTestFinished(() => client.close());
    return Promise.resolve(client.getChannel().getConnectivityState(true));
  };
  expect(await nameSentBy(call)).toBe('localhost');
});
