import { EventEmitter, once } from 'node:events';
import { statSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { derOf } from '../../../src/delivery/broker/authority.ts';
import { Certificates } from '../../../src/delivery/broker/certificates.ts';
import { newAuthority } from '../../../src/delivery/broker/index.ts';
import { Networks, SystemRandom, splitAddress } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { credential, service, TestAccess } from './harness/access.ts';
import { exchangeRaw } from './harness/program.ts';
import { startScripted } from './harness/scripted-server.ts';
import { startBroker } from './harness/start-broker.ts';
import { startPlain } from './harness/start-plain.ts';
import { token } from './harness/start-service.ts';

const head = (...lines: readonly string[]) => `${lines.join('\r\n')}\r\n\r\n`;
const raw = (address: string, bytes: string) => exchangeRaw(connect(splitAddress(address)), bytes);
const passing = { otherHosts: 'pass', allowAddresses: new Networks(['127.0.0.1']) } as const;

/** A log that keeps its messages, each after its level. */
function listeningLog() {
  const lines: string[] = [];
  const reasons: unknown[] = [];
  const at = (level: string) => (facts: object, message: string) => {
    lines.push(`${level} ${message}`);
    if ('reason' in facts) reasons.push(facts.reason);
  };
  const log = Object.assign(Object.create(quietLogger) as typeof quietLogger, {
    debug: at('debug'),
    warn: at('warn'),
  });
  return { lines, reasons, log };
}

describe('the broker itself', () => {
  it('gives everybody its CA, and only programs their placeholders and notices', async () => {
    const { address, broker } = await startPlain(undefined, undefined, {
      accessFor: async () => undefined,
    });
    const get = (path: string) => raw(address, head(`GET ${path} HTTP/1.1`, 'Connection: close'));
    expect(await get('/ca.pem')).toContain(broker.caCert);
    for (const path of ['/variables', '/notices'])
      expect(await get(path)).toMatch(/^HTTP\/1.1 407/);
  });

  it('lists placeholders, and streams notices until the program leaves', async () => {
    const credentials = [
      credential({ variable: 'KEY' }),
      credential({}),
      credential({ insertion: 'aws' }),
    ];
    const { address, access } = await startPlain(undefined, () => ({ credentials }));
    const get = async (path: string) =>
      (
        await once(request({ ...splitAddress(address), path, agent: false }).end(), 'response')
      )[0] as IncomingMessage;
    const variables = JSON.parse(await text(await get('/variables'))) as object;
    expect(Object.keys(variables)).toEqual(['KEY', 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']);
    const notices = await get('/notices');
    for (const listener of access.listeners) listener('Blocked');
    expect(String((await once(notices, 'data'))[0])).toBe('Blocked\n');
    notices.destroy();
    await expect.poll(() => access.listeners.size).toBe(0);
  });

  it('reports each blocked host as the pattern that would allow it', async () => {
    const { program, access, server } = await startPlain();
    const host = `other.test:${server.port}`;
    await expect(program.tunnel(host)).rejects.toThrow(`--allow-host ${host}`);
    await program.send(`http://${host}/`);
    expect(access.blockedHosts).toEqual([host, `http://${host}`]);
    await expect(startBroker(access, { otherHosts: [`${host}/a/`] })).rejects.toThrow(
      'Cannot allow',
    );
  });

  it('is the same to programs as another with its authority, and has a private socket', async () => {
    const authority = await newAuthority(new SystemRandom());
    const { broker, address, access } = await startPlain(undefined, undefined, { authority });
    expect(broker.caCert).toBe(authority.caCert);
    const port = await broker.listen(`${temporaryFolder()}/socket`);
    expect(statSync(port.address).mode & 0o777).toBe(0o600);
    await expect(broker.listen(address)).rejects.toMatchObject({
      code: 'node.address-unavailable',
    });
    for (const name of ['app', 'none'])
      await expect(broker.listenForDatabase('127.0.0.1:0', access, name)).rejects.toThrow(
        'no database service',
      );
    expect(() => derOf('text')).toThrow('not valid PEM');
  });

  it('reuses the certificate of a host for half of its life', async () => {
    const random = new SystemRandom();
    const certificates = await Certificates.create(random, await newAuthority(random));
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
    const first = await certificates.contextFor('api.test');
    expect(await certificates.contextFor('api.test')).toBe(first);
    now.mockReturnValue(Date.now() + 15 * 86_400_000);
    expect(await certificates.contextFor('api.test')).not.toBe(first);
  });

  it('logs its own failures, and tells the program no details', async () => {
    const { lines, log } = listeningLog();
    const { program, url, access, server } = await startPlain(undefined, undefined, { log });
    await program.send(`http://other.test:${server.port}/`);
    vi.spyOn(access, 'fieldsOf').mockRejectedValue(new Error('details'));
    expect(await program.send(url)).toMatchObject({
      status: 500,
      body: 'The broker failed; its log says why\n',
    });
    expect(lines).toEqual([
      'debug A request was refused',
      "warn Cannot respond to a program's request",
    ]);
    expect(access.answers).toEqual([0]);
  });
});

describe('a tunnel', () => {
  it.each([
    [['CONNECT api.test HTTP/1.1'], 'CONNECT needs HOST:PORT'],
    [['CONNECT HOST HTTP/1.1', 'Host: b.test'], 'The Host header must name api.test'],
    [['CONNECT HOST HTTP/1.1', 'Host: HOST', 'Host: HOST'], 'The Host header must name api.test'],
    [['CONNECT HOST HTTP/1.1', '', 'CONNECT HOST HTTP/1.1'], 'There is already a tunnel'],
    [
      ['CONNECT HOST HTTP/1.1', '', 'OPTIONS * HTTP/1.1', 'Host: HOST', 'Connection: close'],
      'is ambiguous',
    ],
  ])('is refused for %j', async (lines, reason) => {
    const { address, host } = await startPlain();
    const answer = await raw(address, head(...lines).replaceAll(' HOST', ` ${host}`));
    expect(answer).toContain('HTTP/1.1 400');
    expect(answer).toContain(reason);
  });

  it.each([
    ['20', 20_000],
    ['soon', undefined],
  ])('can be without TLS, and ask to wait "%s" for approvals', async (wait, approvalWaitMs) => {
    const { address, host, server, access } = await startPlain();
    const open = head(`CONNECT ${host} HTTP/1.1`, `X-Strongroom-Approval-Wait: ${wait}`);
    const answer = await raw(
      address,
      open + head('GET /ca.pem HTTP/1.1', `Host: ${host}`, 'Connection: close'),
    );
    expect(answer).toMatch(/hello$/);
    expect(server.received[0]?.headers.authorization).toBe(`Bearer ${token}`);
    expect(access.options).toEqual([{ approvalWaitMs }]);
  });

  it('to an address has a certificate for it, and a warning if the program distrusts that', async () => {
    const { lines, reasons, log } = listeningLog();
    const { program, server, broker } = await startPlain(
      undefined,
      (url) => ({ hosts: [url.replace('api.test', '127.0.0.1')] }),
      { log },
    );
    const host = `127.0.0.1:${server.port}`;
    const open = async (more: object) =>
      await once(
        connectTls({ socket: await program.tunnel(host), host: '127.0.0.1', ...more }),
        'secureConnect',
      );
    await open({ ca: broker.caCert });
    await expect(open({})).rejects.toThrow('certificate');
    await expect.poll(() => lines.join()).toContain("Does it trust the broker's CA");
    await expect(open({ ca: broker.caCert, servername: '0x7f.1' })).rejects.toThrow(
      /TLS|SSL|ECONNRESET/,
    );
    await expect.poll(() => reasons).toEqual([expect.any(String), expect.any(String)]);
  });

  it('to another host still receives after the program has finished sending', async () => {
    const port = await startScripted(async (socket) => {
      socket.allowHalfOpen = true;
      await once(socket.resume(), 'end');
      socket.end('answer');
    });
    const { address } = await startPlain(undefined, undefined, passing);
    const socket = connect({ ...splitAddress(address), allowHalfOpen: true });
    socket.write(head(`CONNECT other.test:${port} HTTP/1.1`));
    await once(socket, 'data');
    expect(await text(socket.end('request'))).toBe('answer');
  });
});

describe('a connection to a service', () => {
  const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

  async function startWith(script: (socket: Socket) => unknown) {
    const url = `http://api.test:${await startScripted(script)}`;
    const broker = await startBroker(new TestAccess([service('app', [url])], {}), passing);
    onTestFinished(() => broker.broker.close());
    return { ...broker, url };
  }

  it.each([
    ['GET', '', 200, 2],
    ['DELETE', '', 502, 1],
    ['GET', 'body', 502, 1],
  ])(
    'that was idle and is reset: %s with the body "%s" gets %i',
    async (method, body, status, count) => {
      let connections = 0;
      const { program, url } = await startWith((socket) => {
        connections++;
        socket.once('data', () => socket.once('data', () => socket.resetAndDestroy()).write(OK));
      });
      await program.send(url);
      const headers = { 'content-length': String(body.length) };
      const answer = await program.send(url, { method, body, headers });
      expect([answer.status, connections]).toEqual([status, count]);
    },
  );

  it.each([
    ['is reset at its first request', 0, (socket: Socket) => socket.resetAndDestroy()],
    ['gets an invalid response', 1, (socket: Socket) => socket.write('nonsense\r\n\r\n')],
  ])('is not tried again if it %s', async (_, before, fail) => {
    let requests = 0;
    const { program, url } = await startWith((socket) =>
      socket.on('data', () => (requests++ < before ? socket.write(OK) : fail(socket))),
    );
    if (before > 0) await program.send(url);
    expect(await program.send(url)).toMatchObject({
      status: 502,
      body: expect.stringContaining('cannot connect'),
    });
    expect(requests).toBe(before + 1);
  });

  it.each([
    ['before the response', ''],
    ['during the response', 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\na\n'],
  ])('is closed if the program leaves %s', async (_, sent) => {
    const server = new EventEmitter();
    const { address, url } = await startWith((socket) =>
      socket.once('data', () => socket.write(sent, () => server.emit('sent', socket))),
    );
    const program = connect(splitAddress(address));
    program.write(head(`GET ${url}/ HTTP/1.1`, `Host: ${url.slice('http://'.length)}`));
    const [socket] = (await once(server, 'sent')) as [Socket];
    if (sent !== '') await once(program, 'data');
    program.resetAndDestroy();
    await once(socket, 'close');
    expect(socket.destroyed).toBe(true);
  });

  it('passes on the status text, and frames a request by its own body', async () => {
    const received: string[] = [];
    const { program, url } = await startWith((socket) =>
      socket.on('data', (bytes) => {
        received.push(String(bytes));
        socket.write('HTTP/1.1 204 All done\r\nContent-Encoding: odd\r\nAlt-Svc: h3=":1"\r\n\r\n');
      }),
    );
    const answer = await program.open(url);
    expect(answer).toMatchObject({ statusCode: 204, statusMessage: 'All done' });
    expect(answer.headers).not.toHaveProperty('alt-svc');
    expect(received.join()).not.toMatch(/content-length|transfer-encoding/i);
  });

  it('keeps the bytes that come with the start of a WebSocket, in both directions', async () => {
    const frame = '\x01\x02hi';
    const upgrade = ['Connection: Upgrade', 'Upgrade: websocket'];
    const { address, url } = await startWith((socket) =>
      socket.once('data', () => {
        socket.write(`${head('HTTP/1.1 101 OK', ...upgrade)}\x09\x01a`);
        socket.once('data', (bytes) => socket.end(`\x09\x04${String(bytes)}`));
      }),
    );
    const start = head(`GET ${url}/ HTTP/1.1`, `Host: ${url.slice('http://'.length)}`, ...upgrade);
    expect(await raw(address, start + frame)).toContain(`\r\n\r\n\x09\x01a\x09\x04${frame}`);
  });

  it.each(['api.test', 'other.test'])(
    'to %s passes on the refusal of a WebSocket, and ends',
    async (name) => {
      const { address, server } = await startPlain(undefined, undefined, passing);
      const host = `${name}:${server.port}`;
      const start = head(
        `GET http://${host}/ HTTP/1.1`,
        `Host: ${host}`,
        'Connection: Upgrade',
        'Upgrade: WebSocket',
      );
      expect(await raw(address, start)).toMatch(/^HTTP\/1.1 200 [^]*Connection: close[^]*hello$/);
    },
  );

  it('is not opened for a WebSocket to this machine, unless a service names it', async () => {
    const { address, server } = await startPlain(undefined, undefined, { otherHosts: 'pass' });
    const host = `other.test:${server.port}`;
    const start = head(
      `GET http://${host}/ HTTP/1.1`,
      `Host: ${host}`,
      'Connection: Upgrade',
      'Upgrade: websocket',
    );
    expect(await raw(address, start)).toMatch(/^HTTP\/1.1 403 /);
  });

  it('serves an offer of HTTP/2 as HTTP/1.1, and a body in chunks', async () => {
    const { address, host, url, server } = await startPlain();
    const lines = [`Host: ${host}`, 'Connection: Upgrade, close', 'Transfer-Encoding: chunked'];
    for (const [method, protocol] of [
      ['GET', 'h2c'],
      ['POST', 'websocket'],
    ])
      await raw(
        address,
        `${head(`${method} ${url}/ HTTP/1.1`, ...lines, `Upgrade: ${protocol}`)}2\r\nhi\r\n0\r\n\r\n`,
      );
    expect(server.received).toMatchObject([
      { method: 'GET', body: 'hi' },
      { method: 'POST', body: 'hi' },
    ]);
  });
});
