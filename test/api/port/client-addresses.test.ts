import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { ClientAddresses, type TrustedProxies } from '../../../src/api/port/client-addresses.ts';
import { readProxyHeader } from '../../../src/api/port/proxy-protocol.ts';
import { splitAddress, utf8Bytes } from '../../../src/lib/index.ts';
import { decodeMessage, encodeMessage, methods } from '../../../src/lib/wire/index.ts';
import { ApiFixture } from '../fixture.ts';

const secret = { mount: 'secret', path: 'a', data: utf8Bytes('{}') };
const LOCAL = ['127.0.0.1'];
const LENIENT = { hopsSkipped: 0, refuseOthers: false, refuseMissing: false };
const ASK = 'GET /v1/sys/seal-status HTTP/1.1\r\nHost: a\r\nConnection: close\r\n';

async function start(proxies: TrustedProxies, plaintext = true): Promise<ApiFixture> {
  const api = await ApiFixture.start({}, { plaintext, port: { proxies } });
  api.vault.handlers.set('seal.status', () => Promise.resolve({ payload: {} }));
  return api;
}

/** The address of the last request as the vault sees it, without the port. */
const seen = ({ vault }: ApiFixture) => vault.requests.at(-1)?.remoteAddress.replace(/:\d+$/, '');

async function send(socket: Socket, bytes: string): Promise<string> {
  socket.write(bytes, 'latin1');
  return await text(socket);
}

describe('a trusted proxy', () => {
  it("reports a client's address in X-Forwarded-For, over both versions of HTTP", async () => {
    await using api = await start({ forwardedFor: { ...LENIENT, proxies: LOCAL } });
    await api.put(secret, { 'x-forwarded-for': '198.51.100.1, 203.0.113.9' });
    expect(seen(api)).toBe('203.0.113.9');
    const lines = 'X-Forwarded-For: 198.51.100.1\r\nX-Forwarded-For: [2001:db8::7]:443\r\n';
    await send(connect(splitAddress(api.address)), `${ASK}${lines}\r\n`);
    expect(seen(api)).toBe('2001:db8::7');
    await api.put(secret);
    expect(seen(api)).toBe('127.0.0.1');
  });

  it('reports a separate client for each request of its connection', async () => {
    await using api = await start({ forwardedFor: { ...LENIENT, proxies: LOCAL } });
    const socket = connect(splitAddress(api.address));
    const ask = (client: string) =>
      socket.write(`${ASK.replace('close', 'keep-alive')}X-Forwarded-For: ${client}\r\n\r\n`);
    const found = [];
    for (const client of ['203.0.113.1', '203.0.113.1', '203.0.113.2']) {
      ask(client);
      await once(socket, 'data');
      found.push(seen(api));
    }
    expect(found).toEqual(['203.0.113.1', '203.0.113.1', '203.0.113.2']);
    socket.destroy();
  });

  it('reports the address with both versions of the PROXY protocol, before TLS and plain text', async () => {
    const binary = '\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xcb\0\x71\x09\x7f\0\0\x01\x13\x88\x20\x08';
    for (const plaintext of [true, false])
      for (const header of ['PROXY TCP4 203.0.113.9 127.0.0.1 5000 8200\r\n', binary]) {
        await using api = await start(
          { proxyProtocol: { proxies: LOCAL, refuseOthers: true } },
          plaintext,
        );
        const socket = connect(splitAddress(api.address));
        socket.write(header, 'latin1');
        const { ca } = api.identity;
        await send(plaintext ? socket : connectTls({ socket, ca }), `${ASK}\r\n`);
        expect(api.vault.requests.at(-1)?.remoteAddress).toBe('203.0.113.9:5000');
      }
  });

  it('may connect on its own behalf, as for a health check', async () => {
    await using api = await start({ proxyProtocol: { proxies: LOCAL, refuseOthers: true } });
    for (const header of ['', 'PROXY UNKNOWN\r\n', '\r\n\r\n\0\r\nQUIT\n\x20\0\0\0']) {
      const answer = await send(connect(splitAddress(api.address)), `${header}${ASK}\r\n`);
      expect([answer.slice(0, 8), seen(api)]).toEqual(['HTTP/1.1', '127.0.0.1']);
    }
  });
});

describe('an untrusted proxy', () => {
  const others = ['10.0.0.0/8'];

  it("cannot report a client's address", async () => {
    await using api = await start({
      forwardedFor: { ...LENIENT, proxies: others },
      proxyProtocol: { proxies: others, refuseOthers: false },
    });
    await api.put(secret, { 'x-forwarded-for': '10.0.0.1' });
    expect(seen(api)).toBe('127.0.0.1');
    const header = 'PROXY TCP4 10.0.0.1 127.0.0.1 5000 8200\r\n';
    const forwarded = 'X-Forwarded-For: 203.0.113.9\r\n';
    await send(connect(splitAddress(api.address)), `${header}${ASK}${forwarded}\r\n`);
    expect(seen(api)).toBe('127.0.0.1');
  });

  it('cannot report an address if no proxies are configured', async () => {
    await using api = await ApiFixture.start({}, { plaintext: true });
    await api.put(secret, { 'x-forwarded-for': '10.0.0.1' });
    expect(seen(api)).toBe('127.0.0.1');
  });

  it('is refused if the configuration says so', async () => {
    await using strict = await start({
      forwardedFor: { ...LENIENT, proxies: others, refuseOthers: true, refuseMissing: true },
    });
    for (const [header, why] of [
      ['X-Forwarded-For: 10.0.0.1\r\n', 'an address that may not send it'],
      ['', 'comes without X-Forwarded-For'],
    ] as const) {
      const answer = await send(connect(splitAddress(strict.address)), `${ASK}${header}\r\n`);
      expect(answer).toMatch(/^HTTP\/1.1 400/);
      expect(answer).toContain(why);
    }
    await using closed = await start({ proxyProtocol: { proxies: others, refuseOthers: true } });
    const socket = connect(splitAddress(closed.address));
    socket.on('error', () => {});
    await once(socket, 'close');
    expect([strict.vault.requests, closed.vault.requests]).toEqual([[], []]);
  });
});

it('a member that has lost the others finds them even if requests must come through a proxy', async () => {
  await using api = await start({
    forwardedFor: { ...LENIENT, proxies: ['10.0.0.0/8'], refuseOthers: true, refuseMissing: true },
  });
  api.vault.handlers.set('cluster.locate', () => Promise.resolve({ payload: { node: 2 } }));
  const { path, request, response } = methods['cluster.locate'];
  const answer = await api.call(path, encodeMessage(request, {})).answer;
  expect(decodeMessage(response, answer).node).toBe(2);
  await expect(api.put(secret)).rejects.toThrow('comes without X-Forwarded-For');
});

it("the client's address is the one before the configured number of proxies, and must be valid", () => {
  const of = (header: string, hopsSkipped = 0) => {
    const forwardedFor = { ...LENIENT, proxies: LOCAL, hopsSkipped };
    return new ClientAddresses({ forwardedFor }).of('::ffff:127.0.0.1:5000', header);
  };
  expect(of('203.0.113.1,203.0.113.2,203.0.113.3', 1)).toBe('203.0.113.2:5000');
  expect(of('203.0.113.1:4711')).toBe('203.0.113.1:5000');
  for (const header of ['', 'unknown', '203.0.113.1,', '_hidden'])
    expect(() => of(header)).toThrow('names no client');
  expect(() => of('203.0.113.1', 1)).toThrow('names no client');
});

it("a client on its proxy's machine is not mistaken for one on the node's machine", () => {
  const proxies = ['10.0.0.0/8'];
  const addresses = new ClientAddresses({
    forwardedFor: { ...LENIENT, proxies },
    proxyProtocol: { proxies, refuseOthers: true },
  });
  const from = { remoteAddress: { value: '10.0.0.2' }, remotePort: { value: 5000 } };
  for (const client of ['127.0.0.1', '::1', '::ffff:127.0.0.1']) {
    expect(addresses.of('10.0.0.1:5000', client)).toBe('10.0.0.1:5000');
    addresses.announce(Object.create(new Socket(), from) as Socket, `${client}:4711`);
    expect(addresses.of('10.0.0.2:5000', undefined)).toBe('10.0.0.2:5000');
  }
});

it('a PROXY header may arrive in pieces, and is refused if it is invalid', () => {
  const kind = (bytes: string) => readProxyHeader(Buffer.from(bytes, 'latin1')).kind;
  const whole = 'PROXY TCP6 2001:db8::7 ::1 5000 8200\r\n';
  for (let length = 1; length < whole.length; length++)
    expect(kind(whole.slice(0, length))).toBe('unfinished');
  expect(readProxyHeader(Buffer.from(`${whole}GET`))).toEqual({
    kind: 'read',
    bytes: whole.length,
    client: '2001:db8::7:5000',
  });
  expect(['PRI * HTTP/2', 'GET / HTTP', '\x16\x03\x01'].map(kind)).toEqual([
    'none',
    'none',
    'none',
  ]);
  const odd = ['PROXY TCP4 ::1 ::1 1 2\r\n', `PROXY ${'a'.repeat(200)}`];
  for (const header of [
    ...odd,
    '\r\n\r\n\0\r\nQUIT\n\x21\x11\xff\xff',
    '\r\n\r\n\0\r\nQUIT\n\x31\x11\0\0',
  ])
    expect(kind(header)).toBe('malformed');
});

it('the address that an unknown proxy reports is not trusted', () => {
  expect(new ClientAddresses({}).of('127.0.0.1:5000', '192.0.2.7')).toBe('127.0.0.1:5000');
});
