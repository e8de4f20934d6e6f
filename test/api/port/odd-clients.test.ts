import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { deferred, splitAddress } from '../../../src/lib/index.ts';
import { startMetricsServer } from '../../../src/server/monitoring/metrics-server.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';
import type { FakeVault } from '../fake-vault.ts';
import { ApiFixture } from '../fixture.ts';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
  await v.call('kv.put', { mount: 'secret', path: 'db', data: json({ user: 'app' }) });
});
afterAll(() => v[Symbol.asyncDispose]());

/** The bytes of a text in UTF-8, as one character each. */
const raw = (name: string) => Buffer.from(name).toString('latin1');
const head = (line: string, ...more: readonly string[]) =>
  [`${line} HTTP/1.1`, 'Host: a', `X-Vault-Token: ${v.rootToken}`, ...more, '\r\n'].join('\r\n');
const statuses = (heard: string) =>
  [...heard.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, one]) => Number(one));
const isIntact = async () =>
  expect(await v.codeOf('kv.get', { mount: 'secret', path: 'db' })).toBe('ok');

describe.each(['plain text', 'TLS'])('in %s', (kind) => {
  let api: ApiFixture;
  beforeAll(async () => {
    const vault = v.vault as unknown as FakeVault;
    api = await ApiFixture.start({}, { vault, plaintext: kind !== 'TLS' });
  });
  afterAll(() => api[Symbol.asyncDispose]());

  const open = (): Socket =>
    kind === 'TLS'
      ? connectTls({ ...splitAddress(api.address), ca: api.identity.ca })
      : connect(splitAddress(api.address));

  /** Sends bytes, closes the sending side, and returns all that comes until the node closes the connection. */
  const exchange = (sent: string) => text(open().end(sent, 'latin1'));

  async function overHttp2(line: string, more: object = {}): Promise<number> {
    const [method, path] = line.split(' ');
    const scheme = kind === 'TLS' ? 'https' : 'http';
    const session = connectHttp2(`${scheme}://${api.address}`, { ca: api.identity.ca });
    const sent = { ':method': method, ':path': path, 'x-vault-token': v.rootToken, ...more };
    const [headers] = await once(session.request(sent, { endStream: true }), 'response');
    session.destroy();
    return headers[':status'];
  }

  async function overBoth(line: string, more: Readonly<Record<string, string>> = {}) {
    const lines = Object.entries(more).map((one) => one.join(': '));
    return [...statuses(await exchange(head(line, ...lines))), await overHttp2(line, more)];
  }

  it('a client that closes its sending side gets the answers to all its requests', async () => {
    const body = '{"data":{"a":"b"}}';
    const write = head('POST /v1/secret/data/half', `Content-Length: ${body.length}`) + body;
    const heard = await exchange(write + head('GET /v1/secret/data/half'));
    expect(statuses(heard)).toEqual([200, 200]);
    expect(heard).toContain('"data":{"a":"b"}');
  });

  it('such a client can save and restore a snapshot', async () => {
    const path = '/v1/sys/storage/raft/snapshot';
    api.snapshots.toSave = [Buffer.alloc(1 << 22, 'a'), Buffer.from('last')];
    expect((await exchange(head(`GET ${path}`))).slice(-11)).toBe('last\r\n0\r\n\r\n');
    const restore = head(`POST ${path}`, 'Content-Length: 3');
    expect(statuses(await exchange(`${restore}abc`))).toEqual([204]);
    expect(statuses(await exchange(`${restore}ab`))).toEqual([400]);
  });

  it('a request that ends early is refused, and does not run', async () => {
    const sent = head('DELETE /v1/secret/metadata/db', 'Content-Length: 2');
    expect(statuses(await exchange(sent))).toEqual([400]);
    await isIntact();
  });

  it('a stream of events ends when its client closes its sending side', async () => {
    const socket = open();
    socket.write(head('GET /v1/sys/monitor'));
    await once(socket, 'readable');
    expect(statuses(await text(socket.end()))).toEqual([200]);
    expect(statuses(await exchange(head('GET /v1/sys/monitor')))).toHaveLength(1);
  });

  it('no request can hide behind the end of a chunked body', async () => {
    const hidden = head('DELETE /v1/secret/metadata/db');
    const first = `${head('POST /v1/sys/tools/random', 'Transfer-Encoding: chunked')}0\r\n\n`;
    const second = head('POST /v1/sys/tools/random', `Content-Length: ${hidden.length}`) + hidden;
    expect(statuses(await exchange(first + second))).toEqual([400]);
    await isIntact();
  });

  it('only the method itself, in capitals, decides what a request does', async () => {
    expect(await overBoth('delete /v1/secret/metadata/db')).toEqual([405, 405]);
    const overrides = { 'x-http-method-override': 'DELETE', 'x-http-method': 'DELETE' };
    const line = 'GET /v1/secret/metadata/db?_method=DELETE';
    expect(await overBoth(line, overrides)).toEqual([200, 200]);
    await isIntact();
  });

  it.each(['café', 'Äpfel'])('the name %s has to be percent-encoded as UTF-8', async (name) => {
    await v.call('kv.put', { mount: 'secret', path: name, data: json({}) });
    const encoded = encodeURIComponent(name);
    expect(await overBoth(`GET /v1/secret/data/${encoded}`)).toEqual([200, 200]);
    expect(await overBoth(`LIST /v1/secret/metadata?after=${encoded.slice(0, 3)}%FF`)).toEqual([
      400, 400,
    ]);
    expect(await overBoth(`GET /v1/secret/data/${raw(name)}`)).toEqual([400, 400]);
    expect(await overBoth(`LIST /v1/secret/metadata?after=${raw(name)}`)).toEqual([400, 400]);
    const inNamespace = { 'x-vault-namespace': raw(name) };
    expect(await overBoth('GET /v1/secret/data/db', inNamespace)).toEqual([400, 400]);
  });

  it('a form in another character set is refused, because its values would change', async () => {
    const type = 'Content-Type: application/x-www-form-urlencoded';
    const write = (form: string) =>
      head('POST /v1/cubbyhole/form', type, `Content-Length: ${form.length}`) + form;
    const heard = await exchange(
      write('a=caf%C3%A9') + write('a=caf%E9') + head('GET /v1/cubbyhole/form'),
    );
    expect(statuses(heard)).toEqual([204, 400, 200]);
    expect(heard).toContain('"a":"café"');
  });

  it('each request on a shared HTTP/2 connection counts with its own path, token and namespace', async () => {
    const scheme = kind === 'TLS' ? 'https' : 'http';
    const session = connectHttp2(`${scheme}://${api.address}`, { ca: api.identity.ca });
    const usual = { ':path': '/v1/secret/data/db', 'x-vault-token': v.rootToken };
    const others = [
      [{ ':path': '/v1/secret/data/none' }, 404],
      [{ 'x-vault-token': 'wrong' }, 403],
      [{ 'x-vault-namespace': 'none' }, 404],
    ] as const;
    for (const [changed, status] of others) {
      const sent = [usual, usual, usual, { ...usual, ...changed }, usual];
      const responses = sent.map((headers) => once(session.request(headers).resume(), 'response'));
      const statuses = (await Promise.all(responses)).map(([headers]) => headers[':status']);
      expect(statuses).toEqual([200, 200, 200, status, 200]);
    }
    session.destroy();
  });

  it('a header in UTF-8 is recorded in the audit log as it was written', async () => {
    await exchange(head('POST /v1/sys/config/auditing/request-headers/x-team'));
    await exchange(head('GET /v1/sys/mounts', `X-Team: ${raw('Küche')}`));
    expect(v.audit.at(-1)?.fields['headers']).toEqual({ 'x-team': 'Küche' });
  });
});

it('a client that closes its sending side gets the metrics', async () => {
  const hasEnded = deferred<string>();
  await using server = await startMetricsServer({
    listen: '127.0.0.1:0',
    text: () => hasEnded.promise,
    contentType: 'text/plain',
    ready: () => true,
    refusal: () => '',
  });
  const socket = connect(splitAddress(server.address));
  await new Promise<void>((sent) => socket.end('GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n', sent));
  // Once it has answered a later client, the server has seen the end of the first.
  await (await fetch(`http://${server.address}/livez`)).text();
  hasEnded.resolve('up 1\n');
  expect(await text(socket)).toContain('up 1');
});
