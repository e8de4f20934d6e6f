import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { createConnection } from 'mysql2/promise';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  flags,
  greetingIn,
  loginRequestIn,
  packetOf,
  readPacket,
} from '../../../src/delivery/broker/databases/mysql-packets.ts';
import type { BrokeredService } from '../../../src/formats/broker-rules/index.ts';
import { splitAddress } from '../../../src/lib/index.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { startScripted, withTls } from './harness/scripted-server.ts';
import { startDatabase } from './harness/start-database.ts';

// The server follows "Connection Phase" in the documentation of MySQL's source. A real one is in mysql.slow.test.ts.

const login = { username: 'app', password: 'pencil' };
const [NATIVE, SHA2] = ['mysql_native_password', 'caching_sha2_password'];
const NONCE = 'abcdefghijklmnopqrst';
const OK = '\0\0\0\x02\0\0\0';
const USUAL = flags.protocol41 | flags.secureConnection | flags.pluginAuth | flags.withDatabase;
let identity: TestIdentity;
beforeAll(async () => {
  identity = await testIdentity(['db.test:1']);
});

const bytes = (text: string) => Buffer.from(text, 'latin1');
const number = (value: number) => Buffer.from(Uint32Array.of(value).buffer).toString('latin1');

function greeting(offered: number, plugin = NATIVE): string {
  const [low, high] = [number(offered).slice(0, 2), number(offered).slice(2)];
  return `\x0a8.0\0conn${NONCE.slice(0, 8)}\0${low}\x21\x02\0${high}\x15${'\0'.repeat(10)}${NONCE.slice(8)}\0${plugin}\0`;
}

const loginOf = (wanted: number, rest: string) =>
  bytes(`${number(wanted)}${'\0'.repeat(28)}${rest}`);

/** Whether a server that only stores the double hash of the password accepts the proof. */
function isProof(plugin: string, proof: Buffer): boolean {
  const hash = (...parts: readonly Uint8Array[]) =>
    createHash(plugin === NATIVE ? 'sha1' : 'sha256')
      .update(Buffer.concat(parts))
      .digest();
  const stored = hash(hash(bytes(login.password)));
  const salted = plugin === NATIVE ? hash(bytes(NONCE), stored) : hash(stored, bytes(NONCE));
  return hash(proof.map((byte, at) => byte ^ (salted[at] ?? 0))).equals(stored);
}

interface Script {
  readonly plugin?: string;
  readonly tls?: TestIdentity;
  /** The packets with which the server responds to the login. It reads an answer to each that asks for one. */
  readonly replies?: readonly string[];
  readonly grants?: readonly string[];
}

async function start(
  { plugin, tls, replies = [OK], grants = [] }: Script,
  more: Partial<BrokeredService> & { readonly host?: string } = {},
) {
  const received: { readonly sequence: number; readonly body: Buffer }[] = [];
  const port = await startScripted(async (plain) => {
    let socket: Duplex = plain;
    const read = async () => void received.push(await readPacket(socket));
    const offered = USUAL | flags.compress | flags.zstd | (tls === undefined ? 0 : flags.tls);
    plain.write(packetOf(0, bytes(greeting(offered, plugin))));
    if (tls !== undefined) {
      await readPacket(plain);
      socket = withTls(plain, tls);
    }
    await read();
    for (const reply of replies) {
      socket.write(packetOf(7, bytes(reply)));
      if (reply.startsWith('\xfe') || reply === '\x01\x04') await read();
    }
    await read();
    for (const packet of grants) socket.write(packetOf(1, bytes(packet)));
  });
  const broker = await startDatabase('mysql', { port, ...more }, login);
  onTestFinished(() => broker.broker.close());
  const outcome = (database = '') =>
    createConnection({ ...splitAddress(broker.port), user: 'anybody', database }).then(
      (client) => client.on('error', () => {}) && 'connected',
      (error: Error) => error.message,
    );
  return { ...broker, received, outcome, raw: () => connect(splitAddress(broker.port)) };
}

describe('a MySQL server', () => {
  it.each([
    [NATIVE, '', '', ''],
    [NATIVE, '', 'shop', 'shop\0'],
    [SHA2, 'other', 'shop', 'other\0'],
  ])(
    'with %s gets a proof, for the database "%s" or "%s"',
    async (plugin, named, database, opened) => {
      const { outcome, received, access } = await start(
        { plugin, replies: ['\x01\x03', OK] },
        { database },
      );
      expect([await outcome(named), access.answers]).toEqual(['connected', [200]]);
      const [{ sequence, body } = { sequence: 0, body: bytes('') }] = received;
      const end = 37 + (body[36] ?? 0);
      expect([sequence, body.toString('latin1', 32, 36)]).toEqual([1, 'app\0']);
      expect(isProof(plugin, body.subarray(37, end))).toBe(true);
      expect(body.toString('latin1', end).startsWith(`${opened}${plugin}\0`)).toBe(true);
      expect(body.readUInt32LE() & (flags.withDatabase | flags.tls)).toBe(
        opened === '' ? 0 : flags.withDatabase,
      );
    },
  );

  it('can switch from a method that the broker does not know', async () => {
    const { outcome, received } = await start({
      plugin: 'other',
      replies: [`\xfe${SHA2}\0${NONCE}\0`, OK],
    });
    expect(await outcome()).toBe('connected');
    expect(received[1]?.sequence).toBe(8);
    expect(isProof(SHA2, received[1]?.body ?? bytes(''))).toBe(true);
  });

  it('on another machine gets no login without TLS and a valid certificate', async () => {
    const remote = { host: 'db.test' };
    expect(await (await start({}, remote)).outcome()).toContain('offers no TLS');
    expect(await (await start({ tls: identity }, remote)).outcome()).toContain('certificate');
  });

  it('gets the password itself only with a certificate of the CA of the service', async () => {
    const [replies, tls, caCert] = [['\x01\x04', OK], identity, identity.ca];
    const trusted = await start({ replies, tls }, { caCert });
    expect([await trusted.outcome(), String(trusted.received[1]?.body)]).toEqual([
      'connected',
      'pencil\0',
    ]);
    for (const script of [{ replies, tls }, { replies }]) {
      const { outcome, received } = await start(script);
      expect([await outcome(), received.length]).toEqual([expect.stringContaining('cleartext'), 1]);
    }
    expect(await (await start({}, { caCert })).outcome()).toContain('offers no TLS');
  });

  it.each([
    ['\xff\x15\x04#28000Access denied', 'login: Access denied', [401]],
    [
      '\xfemysql_clear_password\0',
      'with mysql_clear_password, which the broker does not support',
      [],
    ],
  ])('that responds with %j is reported to the program', async (reply, reason, answers) => {
    const { outcome, access } = await start({ replies: [reply] });
    expect([await outcome(), access.answers]).toEqual([expect.stringContaining(reason), answers]);
  });

  it('that is not ready is reported instead of a greeting', async () => {
    const port = await startScripted((socket) =>
      socket.write(packetOf(0, bytes('\xff\x10\x04Too many'))),
    );
    await using broker = await startDatabase('mysql', { port }, login);
    const body = bytes('\xff\x15\x04The database is not ready: Too many');
    expect(await readPacket(connect(splitAddress(broker.port)))).toEqual({ sequence: 0, body });
  });

  it('offers the program neither TLS nor compression, and refuses an old one', async () => {
    const socket = (await start({ tls: identity })).raw();
    expect((await readPacket(socket)).body).toEqual(bytes(greeting(USUAL)));
    socket.write(packetOf(1, loginOf(0, 'app\0')));
    const body = bytes('\xff\x15\x04#28000The client is too old for the broker');
    expect(await readPacket(socket)).toEqual({ sequence: 2, body });
  });
});

describe('a read-only MySQL service', () => {
  const SELECT = 'GRANT SELECT, SHOW VIEW ON `a`.* TO app';
  const rows = (...all: readonly string[]) => ['\x01', '\x03def', '\xfe', ...all, '\xfe'];

  it.each([
    [rows(`.${SELECT}`, `\xfc..${SELECT}`, `\xfd...${SELECT}`), 'connected'],
    [rows(`.${SELECT}`, '.GRANT INSERT ON `a`.* TO app'), 'is not: GRANT INSERT ON `a`.*. Use'],
    [rows(`.${SELECT} WITH GRANT OPTION`), 'is not: GRANT SELECT'],
    [rows(), 'is not: no grants'],
    [['\xff\x15\x04#28000Denied'], 'The grants are unknown: Denied'],
  ])('depends on the grants of its login: %j', async (grants, expected) => {
    expect(await (await start({ grants }, { readOnly: true })).outcome()).toContain(expected);
  });

  it('reads the first grant, too, of a client that wants no end after the columns', async () => {
    const grants = ['\x01', '\x03def', '.GRANT ALL ON *.* TO app', `.${SELECT}`, '\xfe'];
    const socket = (await start({ grants }, { readOnly: true })).raw();
    await readPacket(socket);
    socket.write(packetOf(1, loginOf(USUAL | flags.noEnd, 'app\0\0\0\0')));
    expect(String((await readPacket(socket)).body)).toContain('is not: GRANT ALL');
  });
});

describe('the packets of MySQL', () => {
  it.each([
    [USUAL, 'app\0\x02\0bshop\0plugin\0rest', 'shop', 'rest'],
    [flags.protocol41 | flags.withDatabase, 'app\0proof\0shop', 'shop', ''],
    [flags.protocol41 | flags.secureConnection, 'app\0\x01arest', '', 'rest'],
  ])('have a login whose fields depend on its flags: %i', (wanted, sent, database, rest) => {
    expect(loginRequestIn(loginOf(wanted, sent))).toMatchObject({ database, rest: bytes(rest) });
  });

  it('have no login in a request for TLS, and no greeting in another protocol', () => {
    expect(loginRequestIn(loginOf(USUAL, ''))).toBeUndefined();
    const whole = greeting(USUAL);
    expect(greetingIn(bytes(whole.slice(0, -1)))).toMatchObject({
      plugin: NATIVE,
      nonce: bytes(NONCE),
    });
    expect(greetingIn(bytes(whole.slice(0, 36)))).toMatchObject({ flags: USUAL });
    for (const other of [`\x09${whole.slice(1)}`, whole.slice(0, 35), `\x0a${'a'.repeat(60)}`])
      expect(greetingIn(bytes(other))).toBeUndefined();
  });
});
