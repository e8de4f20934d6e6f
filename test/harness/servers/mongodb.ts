import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Document, MongoClient } from 'mongodb';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

const SERVER =
  process.env['STRONGROOM_TEST_MONGODB'] ??
  fileURLToPath(new URL('../../../node_modules/.mongodb/bin/mongod', import.meta.url));

export const hasMongodb = requirement(
  'MongoDB',
  existsSync(SERVER),
  'get micromamba, with which `npm run test:long` installs it',
);

type Login = { readonly username: string; readonly password: string };

export type Mongodb = Awaited<ReturnType<typeof startMongodb>>;

const TESTER: Login = { username: 'tester', password: 'tester' };

/**
 * Real MongoDB servers on loopback, which are deleted at the end of their scope.
 * @param members with more than one, they are a replica set whose first member is the primary.
 * @param identity makes them require TLS. Its CA also signs client certificates.
 */
export async function startMongodb({
  members = 1,
  identity,
}: {
  readonly members?: number;
  readonly identity?: TestIdentity;
} = {}) {
  const folder = new ServerFolder('mongodb');
  const ports: number[] = [];
  while (ports.length < members) ports.push(await freePort());
  const each = ports.map((port) => `127.0.0.1:${port}`);
  const hosts = each.join(',');
  const common = [
    '--auth',
    '--bind_ip=127.0.0.1',
    '--nounixsocket',
    '--wiredTigerCacheSizeGB=0.25',
  ];
  if (members > 1) {
    writeFileSync(folder.file('members.key'), 'sharedByTheMembers', { mode: 0o600 });
    common.push('--replSet=set', `--keyFile=${folder.file('members.key')}`);
  }
  if (identity !== undefined) {
    const { ca } = folder.writeIdentity(identity);
    writeFileSync(folder.file('pair.pem'), `${identity.certificate}\n${identity.privateKey}`);
    common.push('--tlsMode=requireTLS', '--tlsAllowConnectionsWithoutCertificates');
    common.push(`--tlsCAFile=${ca}`, `--tlsCertificateKeyFile=${folder.file('pair.pem')}`);
  }
  const launch = (port: number) => {
    mkdirSync(folder.file(`${port}`), { recursive: true });
    const own = [`--port=${port}`, `--dbpath=${folder.file(`${port}`)}`];
    return spawn(SERVER, [...common, ...own], { stdio: 'ignore' });
  };
  const children = ports.map(launch);
  const child = (at: number) => children[at] as (typeof children)[number];
  const client = (to: string, login?: Login, authSource = 'admin') =>
    new MongoClient(`mongodb://${to}/`, {
      directConnection: !to.includes(','),
      ...(login && { auth: { username: login.username, password: login.password }, authSource }),
      ...(identity && { tls: true, ca: identity.ca }),
    });
  const once = async (one: MongoClient, db: string, command: Document) => {
    try {
      return await one.db(db).command(command);
    } finally {
      await one.close();
    }
  };
  const answers = (at: number) =>
    untilAnswering(child(at), () => once(client(each[at] ?? ''), 'admin', { ping: 1 }));
  await Promise.all(ports.map((_, at) => answers(at)));
  const [first = ''] = each;
  if (members > 1) {
    const replSetInitiate = { _id: 'set', members: each.map((host, _id) => ({ _id, host })) };
    await once(client(first), 'admin', { replSetInitiate });
  }
  const tester = { createUser: TESTER.username, pwd: TESTER.password, roles: ['root'] };
  await untilAnswering(child(0), () => once(client(hosts), 'admin', tester));
  return {
    /** All servers, as an address lists them. */
    hosts,
    each,
    /** Runs a command as the administrator. */
    run: (db: string, command: Document) => once(client(hosts, TESTER), db, command),
    /** Runs a command with a login that is stored in `db`; rejects if it is refused. */
    runAs: (login: Login, db: string, command: Document) =>
      once(client(hosts, login, db), db, command),
    /** A client that keeps its connection open. */
    clientOf(login: Login, db: string) {
      const one = client(hosts, login, db);
      return { db: (name: string) => one.db(name), [Symbol.asyncDispose]: () => one.close() };
    },
    /** Stops a server like a crash. */
    kill: (at = 0) => ended(child(at), 'SIGKILL'),
    /** Starts it again with the same data and port. */
    async start(at = 0) {
      children[at] = launch(ports[at] ?? 0);
      await answers(at);
    },
    async [Symbol.asyncDispose]() {
      const running = children.filter(({ signalCode }) => signalCode === null);
      await Promise.all(running.map((one) => ended(one, 'SIGKILL')));
      folder[Symbol.dispose]();
    },
  };
}
