import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { type ClientRequest, get as getPlain } from 'node:http';
import { connect } from 'node:http2';
import { Agent, get as getSecure } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { ConnectionGate } from '../../../src/api/index.ts';
import { splitAddress, systemClock, utf8Bytes } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { methods } from '../../../src/lib/wire/index.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { ApiFixture } from '../fixture.ts';

const secret = { mount: 'secret', path: 'a', data: utf8Bytes('{}') };
const error = { errors: [expect.stringMatching(/gRPC|HTTP API/)] };

test.each(['TLS', 'plain text'])(
  'a browser that opens the address learns what it is, in %s',
  async (kind) => {
    await using api = await ApiFixture.start({}, { plaintext: kind !== 'TLS' });
    const { ca } = api.identity;
    const answers: unknown[] = [];
    for (const path of ['/', methods['kv.put'].path]) {
      const request =
        kind === 'TLS'
          ? getSecure(`https://${api.address}${path}`, { ca })
          : getPlain(`http://${api.address}${path}`);
      const [response] = await once(request, 'response');
      answers.push([response.statusCode, JSON.parse(await text(response))]);
    }
    expect(answers).toEqual([
      [404, error],
      [415, error],
    ]);
    const session = connect(`${kind === 'TLS' ? 'https' : 'http'}://${api.address}`, { ca });
    const stream = session.request({ ':path': '/index.html' });
    const [headers] = await once(stream, 'response');
    expect([headers[':status'], JSON.parse(await text(stream))]).toEqual([404, error]);
    const page = session.request({ ':path': '/', accept: 'text/html,*/*' });
    const [sent] = await once(page, 'response');
    expect([sent[':status'], sent['location']]).toEqual([307, '/ui/']);
    session.destroy();
    await api.put(secret);
  },
);

test('plain HTTP at a port with TLS is refused with the advice to use HTTPS', async () => {
  await using api = await ApiFixture.start({}, { plaintext: false });
  for (const request of [{}, { method: 'POST', body: '{}' }]) {
    const response = await fetch(`http://${api.address}/ui/`, request);
    expect(response.status).toBe(400);
    expect(await response.text()).toContain('Use https://');
  }
  await api.put(secret);
});

test('HTTP/2 is known by its first bytes, however few of them come at a time', async () => {
  await using api = await ApiFixture.start({}, { plaintext: true });
  const socket = connectTcp({ ...splitAddress(api.address), noDelay: true });
  for (const piece of ['P', 'R', 'I * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0'])
    await new Promise((sent) => socket.write(piece, 'latin1', sent));
  const [bytes] = (await once(socket, 'data')) as [Buffer];
  // A settings frame, which an HTTP/2 server sends first.
  expect(bytes[3]).toBe(4);
  socket.destroy();
});

test('a new certificate is used for new connections, and existing ones stay open', async () => {
  await using api = await ApiFixture.start();
  await api.put(secret);
  const fresh = await testIdentity();
  api.port?.replace(fresh);
  const socket = connectTls({ ...splitAddress(api.address), ca: fresh.ca, ALPNProtocols: ['h2'] });
  await once(socket, 'secureConnect');
  expect(socket.authorized).toBe(true);
  expect(socket.getProtocol()).toBe('TLSv1.3');
  socket.destroy();
  await api.put(secret);
});

test("with an external certificate, clients that request a node's name get the cluster's certificate", async () => {
  await using api = await ApiFixture.start();
  const [identity, renewed] = await Promise.all([testIdentity(), testIdentity()]);
  const isShown = async (ca: string, servername?: string) => {
    const name = servername === undefined ? {} : { servername };
    const socket = connectTls({
      ...splitAddress(api.address),
      ...name,
      ca,
      ALPNProtocols: ['h2'],
      checkServerIdentity: () => undefined,
    });
    const [error] = await Promise.race([
      once(socket, 'secureConnect'),
      once(socket, 'error'),
    ]).catch((error: unknown) => [error]);
    socket.destroy();
    return error === undefined;
  };
  const serverName = 'node.test';
  for (const other of [identity, renewed]) {
    api.port?.replaceAside({ serverName, identity: other });
    expect(await isShown(other.ca, serverName)).toBe(true);
    expect(await isShown(other.ca, 'localhost')).toBe(false);
    expect(await isShown(api.identity.ca, 'localhost')).toBe(true);
    expect(await isShown(api.identity.ca)).toBe(true);
  }
});

test("a client's TLS certificate reaches the vault over each protocol, and no header can add to it", async () => {
  await using api = await ApiFixture.start();
  const { ca, certificate, privateKey } = api.identity;
  const shown = { ca, cert: certificate, key: privateKey };
  const [leaf] = certificate.match(/-----BEGIN[^]+?-----END CERTIFICATE-----/) ?? [];
  const der = new X509Certificate(leaf ?? '').raw;
  api.vault.handlers.set('token.lookupSelf', () => Promise.resolve({ payload: {} }));
  const ask = async (tls: object, headers = {}) => {
    const agent = new Agent({ ...tls });
    const url = `https://${api.address}/v1/auth/token/lookup-self`;
    const [response] = await once(getSecure(url, { agent, headers }), 'response');
    await text(response);
    agent.destroy();
    return api.vault.requests.at(-1)?.clientCertificates;
  };
  const [first] = (await ask(shown)) ?? [];
  expect(der.equals(first ?? new Uint8Array())).toBe(true);
  const forged = { 'x-forwarded-client-cert': 'x', 'x-forwarded-for': '127.0.0.1' };
  expect(await ask({ ca }, forged)).toBeUndefined();

  const session = connect(`https://${api.address}`, shown);
  const stream = session.request({ ':path': '/v1/auth/token/lookup-self' });
  await text(stream);
  expect(api.vault.requests.at(-1)?.clientCertificates?.[0]).toEqual(first);
  session.destroy();
});

test('a client of TLS 1.2 is turned away', async () => {
  await using api = await ApiFixture.start();
  const { ca } = api.identity;
  const socket = connectTls({ ...splitAddress(api.address), ca, maxVersion: 'TLSv1.2' });
  const [failure] = await once(socket, 'error').catch((caught: unknown) => [caught]);
  expect(failure).toMatchObject({ code: 'ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION' });
});

test('an HTTP/1.1 client that never ends its headers is disconnected', async () => {
  await using api = await ApiFixture.start(
    {},
    { plaintext: true, connections: { greetingMsMax: 50 } },
  );
  const socket = connectTcp(splitAddress(api.address));
  const closed = once(socket, 'close');
  socket.on('error', () => {});
  socket.resume();
  socket.write('GET / HTTP/1.1\r\nhost: a\r\n');
  expect(await closed).toBeDefined();
});

test('with a CA for clients, only those with one of its certificates can connect', async () => {
  const own = await testIdentity();
  await using api = await ApiFixture.start({}, { port: { clientCa: own.ca } });
  api.port?.replaceAside({ serverName: 'node.test', identity: own });
  const status = async (client: TestIdentity | undefined, servername = 'localhost') => {
    const shown = { cert: client?.certificate, key: client?.privateKey };
    const checked = { ca: [api.identity.ca, own.ca], checkServerIdentity: () => undefined };
    const agent = new Agent({ ...checked, ...shown, servername });
    const request = getSecure(`https://${api.address}`, { agent });
    const [answer] = await once(request, 'response').catch(() => []);
    agent.destroy();
    return answer?.statusCode;
  };
  expect(await status(own)).toBe(404);
  expect(await status(undefined)).toBeUndefined();
  expect(await status(api.identity)).toBeUndefined();
  expect(await status(undefined, 'node.test')).toBeUndefined();
});

test('a server with a certificate can listen for plain text at another address', async () => {
  await using api = await ApiFixture.start();
  const gate = new ConnectionGate(
    'api',
    { connectionsMax: 9, addressConnectionsMax: 9, greetingMsMax: 10_000 },
    { clock: systemClock, log: quietLogger, metrics: quietMetrics },
  );
  const plain = await api.server.listen('127.0.0.1:0', gate, true);
  const status = async (request: ClientRequest) => (await once(request, 'response'))[0].statusCode;
  expect(await status(getPlain(`http://${plain}`))).toBe(404);
  const { ca } = api.identity;
  expect(await status(getSecure(`https://${api.address}`, { ca }))).toBe(404);
  await api.server.leave(plain, 1_000);
  await expect(once(getPlain(`http://${plain}/`), 'response')).rejects.toThrow('ECONNREFUSED');
});
