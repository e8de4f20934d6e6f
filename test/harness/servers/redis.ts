import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createClient } from '@redis/client';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

/** To test another server, such as Valkey, set this to its program. */
const SERVER = process.env['STRONGROOM_TEST_REDIS'] ?? systemFile('/usr/bin/redis-server');

export const hasRedis = requirement('Redis', existsSync(SERVER), 'install redis-server');

type Login = { readonly username: string; readonly password: string };

export interface Redis extends AsyncDisposable {
  readonly port: number;
  /** The port with TLS; 0 without an identity. */
  readonly securePort: number;
  readonly username: string;
  readonly password: string;
  /** Sends a command as the administrator. */
  send(...command: readonly string[]): Promise<unknown>;
  /** Sends one command with another login; rejects if it is refused. */
  sendAs(login: Login, ...command: readonly string[]): Promise<unknown>;
  /** Stops it like a crash. */
  kill(): Promise<void>;
  /** Starts it again with the same data and port. */
  start(): Promise<void>;
}

/**
 * A real Redis server on loopback, which is deleted at the end of its scope.
 * @param keeps whether it stores its accounts in a file.
 */
export async function startRedis(keeps = true, identity?: TestIdentity): Promise<Redis> {
  const folder = new ServerFolder('redis');
  const [username, password] = ['vaultroot', 'first-root-password'];
  const tester = { username: 'tester', password: 'tester' };
  const port = await freePort();
  const users = [
    'user default off',
    `user ${username} on >${password} ~* &* +@all`,
    `user ${tester.username} on >${tester.password} ~* &* +@all`,
  ];
  writeFileSync(folder.file('users.acl'), `${users.join('\n')}\n`);
  // In a separate folder, because a test may forbid the server to write its aclfile, but not this one.
  mkdirSync(folder.file('settings'));
  writeFileSync(folder.file('settings/redis.conf'), '');
  const files = identity && folder.writeIdentity(identity);
  const securePort = files === undefined ? 0 : await freePort();
  folder.give();
  const args = [
    ...(keeps ? [folder.file('settings/redis.conf')] : []),
    ...(files === undefined
      ? []
      : [
          '--tls-port',
          String(securePort),
          '--tls-auth-clients',
          'no',
          '--tls-ca-cert-file',
          files.ca,
          '--tls-cert-file',
          files.certificate,
          '--tls-key-file',
          files.privateKey,
        ]),
    '--port',
    String(port),
    '--bind',
    '127.0.0.1',
    '--dir',
    folder.path,
    '--save',
    '',
    ...(keeps
      ? ['--aclfile', folder.file('users.acl')]
      : users.flatMap((line) => ['--user', ...line.split(' ').slice(1)])),
  ];
  let child = folder.spawn(SERVER, args);
  const sendAs = async (
    { username: name, password: word }: Login,
    ...command: readonly string[]
  ) => {
    const client = createClient({
      username: name,
      password: word,
      RESP: 2,
      disableClientInfo: true,
      socket: { host: '127.0.0.1', port, reconnectStrategy: false, connectTimeout: 30_000 },
    });
    client.on('error', () => {});
    await client.connect();
    try {
      return await client.sendCommand([...command]);
    } finally {
      client.destroy();
    }
  };
  const send = (...command: readonly string[]) => sendAs(tester, ...command);
  await untilAnswering(child, () => send('PING'));
  return {
    port,
    securePort,
    username,
    password,
    send,
    sendAs,
    async kill() {
      await ended(child, 'SIGKILL');
    },
    async start() {
      child = folder.spawn(SERVER, args);
      await untilAnswering(child, () => send('PING'));
    },
    async [Symbol.asyncDispose]() {
      await ended(child, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
