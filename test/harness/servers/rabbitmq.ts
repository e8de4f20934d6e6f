import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

const SERVER = systemFile('/usr/lib/rabbitmq/bin/rabbitmq-server');
const ERLANG = systemFile('/usr/lib/erlang');

export const hasRabbitmq = requirement('RabbitMQ', existsSync(SERVER), 'install rabbitmq-server');

type Login = { readonly username: string; readonly password: string };

export interface Rabbitmq extends AsyncDisposable {
  /** The address of the management API. */
  readonly uri: string;
  /** The port of the same API with TLS. */
  readonly securePort: number;
  readonly username: string;
  readonly password: string;
  /**
   * Sends a request as the administrator.
   * @returns the status and the body.
   */
  ask(method: string, path: string, body?: object): Promise<{ status: number; json: unknown }>;
  askAs(login: Login, path: string): Promise<{ status: number; json: unknown }>;
}

/** A real RabbitMQ server on loopback, which takes some seconds to start. It is deleted at the end of its scope. */
export async function startRabbitmq(identity: TestIdentity): Promise<Rabbitmq> {
  const folder = new ServerFolder('rabbitmq');
  const [username, password] = ['vaultroot', 'first-root-password'];
  const tester = { username: 'tester', password: 'tester' };
  const [amqp, management, securePort, epmd, distribution] = [
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
    await freePort(),
  ];
  const files = folder.writeIdentity(identity);
  const settings = [
    'management.ssl.ip = 127.0.0.1',
    `management.ssl.port = ${securePort}`,
    `management.ssl.cacertfile = ${files.ca}`,
    `management.ssl.certfile = ${files.certificate}`,
    `management.ssl.keyfile = ${files.privateKey}`,
    `listeners.tcp.1 = 127.0.0.1:${amqp}`,
    'management.tcp.ip = 127.0.0.1',
    `management.tcp.port = ${management}`,
    `default_user = ${tester.username}`,
    `default_pass = ${tester.password}`,
  ];
  writeFileSync(folder.file('rabbitmq.conf'), `${settings.join('\n')}\n`);
  writeFileSync(folder.file('plugins'), '[rabbitmq_management].\n');
  // Debian's script has an absolute path, which is wrong for an unpacked Erlang.
  const erl = readFileSync(`${ERLANG}/bin/erl`, 'utf8').replaceAll('/usr/lib/erlang', ERLANG);
  writeFileSync(folder.file('erl'), erl, { mode: 0o755 });
  folder.give();
  // Otherwise, the broker would start one that continues to run without it.
  const mapper = folder.spawn(systemFile('/usr/bin/epmd'), [
    '-port',
    String(epmd),
    '-address',
    '127.0.0.1',
  ]);
  const child = folder.spawn(SERVER, [], {
    PATH: `${folder.path}:${process.env['PATH']}`,
    HOME: folder.path,
    RABBITMQ_NODENAME: `t${management}@localhost`,
    RABBITMQ_MNESIA_BASE: folder.file('mnesia'),
    RABBITMQ_LOG_BASE: folder.file('log'),
    RABBITMQ_CONFIG_FILE: folder.file('rabbitmq'),
    RABBITMQ_ENABLED_PLUGINS_FILE: folder.file('plugins'),
    RABBITMQ_PID_FILE: folder.file('pid'),
    RABBITMQ_CONF_ENV_FILE: '/dev/null',
    RABBITMQ_DIST_PORT: String(distribution),
    ERL_EPMD_PORT: String(epmd),
    ERL_EPMD_ADDRESS: '127.0.0.1',
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-kernel inet_dist_use_interface {127,0,0,1}',
  });
  const uri = `http://127.0.0.1:${management}`;
  const send = async (login: Login, method: string, path: string, body?: object) => {
    const credentials = Buffer.from(`${login.username}:${login.password}`).toString('base64');
    const answer = await fetch(uri + path, {
      method,
      headers: { authorization: `Basic ${credentials}` },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await answer.text();
    return { status: answer.status, json: text === '' ? undefined : JSON.parse(text) };
  };
  const ask: Rabbitmq['ask'] = (method, path, body) => send(tester, method, path, body);
  await untilAnswering(child, async () => {
    const { status } = await ask('PUT', `/api/users/${username}`, {
      password,
      tags: 'administrator',
    });
    if (status !== 201) throw new Error(`It answers ${status}`);
  });
  return {
    uri,
    securePort,
    username,
    password,
    ask,
    askAs: (login, path) => send(login, 'GET', path),
    async [Symbol.asyncDispose]() {
      // It can be killed, because nobody needs its data. The script that started it waits for it.
      const exit = once(child, 'exit');
      process.kill(Number(readFileSync(folder.file('pid'), 'utf8')), 'SIGKILL');
      await exit;
      await ended(mapper, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
