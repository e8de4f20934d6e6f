import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  messageOf,
  readMessage,
  readStart,
  requests,
  startOf,
  texts,
} from '../../../src/delivery/broker/databases/postgres-messages.ts';
import { readBytes } from '../../../src/delivery/broker/databases/read-bytes.ts';
import { ScramClient } from '../../../src/delivery/broker/databases/scram.ts';
import type { BrokeredService } from '../../../src/formats/broker-rules/index.ts';
import { splitAddress } from '../../../src/lib/index.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { startScripted, withTls } from './harness/scripted-server.ts';
import { startDatabase } from './harness/start-database.ts';

// The server follows "Message Flow" and "SASL Authentication" in PostgreSQL's manual, and RFC 5802 3. A real one is in
// postgres.slow.test.ts, but it can't be made to cheat.

const login = { username: 'app', password: 'pencil' };
const KEY = 'pid.key.';
let identity: TestIdentity;
beforeAll(async () => {
  identity = await testIdentity(['db.test:1']);
});

const send = (socket: Duplex, type: string, body: string) =>
  socket.write(messageOf(type, Buffer.from(body, 'latin1')));
const ask = (socket: Duplex, kind: number, data = '') =>
  send(socket, 'R', `\0\0\0${String.fromCharCode(kind)}${data}`);
const answerOf = async (socket: Duplex) => String((await readMessage(socket)).body);
const hmac = (key: Buffer, data: string) => createHmac('sha256', key).update(data).digest();

/** Checks a login with SCRAM. @param sign returns the server's last message, or none. */
const scram =
  (sign = (signature: string): string | undefined => `v=${signature}`) =>
  async (socket: Duplex) => {
    ask(socket, 10, 'SCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0');
    const [bare = '', nonce] = /n=,r=(.+)$/.exec(await answerOf(socket)) ?? [];
    const challenge = `r=${nonce}more,s=${btoa('salt')},i=1`;
    ask(socket, 11, challenge);
    const [final, proof = ''] = (await answerOf(socket)).split(',p=');
    const salted = pbkdf2Sync(login.password, 'salt', 1, 32, 'sha256');
    const [all, key] = [`${bare},${challenge},${final}`, hmac(salted, 'Client Key')];
    const signature = hmac(createHash('sha256').update(key).digest(), all);
    if (!key.equals(Buffer.from(proof, 'base64').map((byte, at) => byte ^ (signature[at] ?? 0))))
      throw new Error('Wrong proof');
    const last = sign(hmac(hmac(salted, 'Server Key'), all).toString('base64'));
    if (last !== undefined) ask(socket, 12, last);
  };

interface Script {
  readonly check?: (socket: Duplex) => unknown;
  readonly tls?: TestIdentity;
  /** The message with which each query is answered. */
  readonly result?: readonly [type: string, body: string];
}

async function start(
  { check, tls, result }: Script = {},
  more: Partial<BrokeredService> & { readonly host?: string } = {},
) {
  const starts: string[] = [];
  const port = await startScripted(async (plain) => {
    await readBytes(plain, 8);
    plain.write(tls === undefined ? 'N' : 'S');
    const socket = tls === undefined ? plain : withTls(plain, tls);
    const { code, body } = await readStart(socket);
    starts.push(String(body).replaceAll('\0', ' ').trim());
    if (code === requests.cancel) return;
    await check?.(socket);
    ask(socket, 0);
    send(socket, 'K', KEY);
    for (;;) {
      send(socket, 'Z', 'I');
      await readMessage(socket);
      if (result !== undefined) send(socket, ...result);
    }
  });
  const broker = await startDatabase('postgresql', { port, ...more }, login);
  onTestFinished(() => broker.broker.close());
  const open = async (database = 'anybody') => {
    const client = new pg.Client({
      ...splitAddress(broker.port),
      user: 'anybody',
      database,
      ssl: false,
    });
    await client.on('error', () => {}).connect();
    return client;
  };
  const outcome = () =>
    open().then(
      () => 'connected',
      (error: Error) => error.message,
    );
  return { ...broker, starts, open, outcome, raw: () => connect(splitAddress(broker.port)) };
}

describe('a login with SCRAM', () => {
  it('succeeds if the server proves that it knows the password', async () => {
    const { outcome, access } = await start({ check: scram() });
    expect([await outcome(), access.answers]).toEqual(['connected', [200]]);
  });

  it.each([
    ['is wrong', scram(() => `v=${Buffer.alloc(32).toString('base64')}`)],
    ['is too short', scram((signature) => `v=${signature.slice(0, 8)}`)],
    ['is an error', scram(() => 'e=other-error')],
    ['is left out', scram(() => undefined)],
    ['is empty, and comes before a challenge', (socket: Duplex) => ask(socket, 12)],
  ])("is refused if the server's signature %s", async (_, check) => {
    const { outcome, access } = await start({ check });
    expect(await outcome()).toBe('The database cannot prove that it knows the password');
    expect(access.answers).not.toContain(200);
  });

  it.each(['r=other,s=YQ==,i=1', 'r=own1,s=YQ==,i=0', 'r=own1,s=YQ==,i=1000001', 'nonsense'])(
    'is refused for the challenge %s',
    async (challenge) => {
      await expect(new ScramClient('pencil', 'own').final(challenge)).rejects.toThrow(
        'invalid SCRAM challenge',
      );
    },
  );
});

describe('a PostgreSQL server', () => {
  const password = (kind: number, salt: string, expected: string) => async (socket: Duplex) => {
    ask(socket, kind, salt);
    if ((await answerOf(socket)) !== `${expected}\0`) throw new Error('Wrong password');
  };
  const cleartext = password(3, '', login.password);

  it('can ask for MD5', async () => {
    const md5 = (data: string) => createHash('md5').update(data).digest('hex');
    const { outcome } = await start({
      check: password(5, 'salt', `md5${md5(`${md5('pencilapp')}salt`)}`),
    });
    expect(await outcome()).toBe('connected');
  });

  it('on another machine gets no login without TLS and a valid certificate', async () => {
    const remote = { host: 'db.test' };
    expect(await (await start({}, remote)).outcome()).toContain('offers no TLS');
    expect(await (await start({ tls: identity }, remote)).outcome()).toContain('certificate');
  });

  it('gets the password itself only with a certificate of the CA of the service', async () => {
    const [tls, caCert] = [identity, identity.ca];
    const outcome = async (...how: Parameters<typeof start>) => (await start(...how)).outcome();
    expect(await outcome({ check: cleartext, tls }, { caCert })).toBe('connected');
    expect(await outcome({ check: cleartext, tls })).toContain('requires a cleartext password');
    expect(await outcome({ check: cleartext })).toContain('requires a cleartext password');
    expect(await outcome({}, { caCert })).toContain('offers no TLS');
    const other = await testIdentity(['other.test:1']);
    expect(await outcome({ tls: other }, { caCert })).toContain('certificate');
    expect(await outcome({ tls: other }, { caCert: other.ca })).toContain('certificate');
  });

  it.each([
    ['another mechanism', (socket: Duplex) => ask(socket, 10, 'OTHER\0\0'), 'does not support', []],
    ['Kerberos', (socket: Duplex) => ask(socket, 7), 'does not support', []],
    [
      'an error',
      (socket: Duplex) => send(socket, 'E', 'SFATAL\0Mwrong\0\0'),
      'login: wrong',
      [401],
    ],
    [
      'an error without a text',
      (socket: Duplex) => send(socket, 'E', ''),
      'login: no reason',
      [401],
    ],
    [
      'an error after the login',
      (socket: Duplex) => ask(socket, 0) && send(socket, 'E', ''),
      'closed the session',
      [],
    ],
    ['a huge message', (socket: Duplex) => socket.write('Rhuge'), 'does not speak', []],
    ['a negative length', (socket: Duplex) => socket.write('R\0\0\0\0'), 'does not speak', []],
  ])('that responds with %s is reported to the program', async (_, check, reason, answers) => {
    const { outcome, access } = await start({ check });
    expect([await outcome(), access.answers]).toEqual([expect.stringContaining(reason), answers]);
  });

  it('is refused if it sends more than its consent to TLS', async () => {
    const port = await startScripted((socket) => socket.once('data', () => socket.write('Sextra')));
    await using broker = await startDatabase('postgresql', { port }, login);
    const client = new pg.Client({ ...splitAddress(broker.port), user: 'anybody' });
    await expect(client.connect()).rejects.toThrow('sends data before TLS');
  });
});

describe('a PostgreSQL session', () => {
  it.each([
    ['anybody', 'shop', 'shop'],
    ['other', 'shop', 'other'],
    ['anybody', '', 'anybody'],
  ])('for the database %s, with the default "%s", opens %s', async (named, database, opened) => {
    const { open, starts, access } = await start({}, { database });
    await open(named);
    expect(starts[0]).toContain(`user app database ${opened}`);
    expect(starts[0]).not.toContain('read_only');
    expect(access.used).toMatchObject([{ method: 'CONNECT', path: `/${opened}` }]);
  });

  it.each([
    ['shop', 'shop'],
    ['', 'app'],
  ])(
    'declines encryption, and without a database and with the default "%s" opens %s',
    async (database, opened) => {
      const { raw, starts } = await start({}, { database });
      const socket = raw();
      for (const code of [requests.gss, requests.tls]) socket.write(startOf(code, Buffer.alloc(0)));
      socket.write(startOf(196_608, texts('user', 'anybody', '')));
      expect(String(await readBytes(socket, 3))).toBe('NNR');
      expect(starts).toEqual([`user app database ${opened}`]);
    },
  );

  it.each([
    [['D', '\0\x01\0\0\0\0'], 'connected'],
    [['D', '\0\x01\0\0\0\x06writes'], 'its login is not: writes'],
    [['E', 'Mfailed\0\0'], 'its login is not: failed'],
    [['C', 'SET\0'], 'its permissions are unknown'],
  ] as const)(
    'of a read-only service depends on the rights of its login: %j',
    async (result, expected) => {
      const { outcome, starts } = await start({ result }, { readOnly: true });
      expect(await outcome()).toContain(expected);
      expect(starts[0]).toContain('default_transaction_read_only on');
    },
  );

  it("is cancelled with its own key only, and ends with the program's access", async () => {
    const { open, raw, starts, access } = await start();
    const client = await open();
    for (const key of ['pid.othe', KEY]) {
      const socket = raw();
      socket.write(startOf(requests.cancel, Buffer.from(key)));
      expect(await text(socket)).toBe('');
    }
    await expect.poll(() => starts.slice(1)).toEqual([KEY]);
    const ended = once(client, 'error');
    access.end('db');
    expect(String((await ended)[0])).toContain('terminated');
  });

  it('is refused without a login, and for a start that is too short', async () => {
    const { outcome, raw } = await start({}, { credentials: [] });
    expect(await outcome()).toBe('The service "db" has no login');
    const socket = raw();
    socket.write('\0\0\0\x07abc');
    expect(await text(socket)).toContain('not the protocol of PostgreSQL');
  });
});
