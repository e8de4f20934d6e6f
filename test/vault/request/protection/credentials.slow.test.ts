import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import { ExternalPlugins } from '../../../../src/plugins/external/index.ts';
import { allOperations, plugins } from '../../../../src/server/plugins.ts';
import { settingKinds } from '../../../../src/vault/index.ts';
import { type Shown, startHttpVault } from '../../../api/http/http-vault.ts';
import { credentialSamples, type Sample } from './credential-samples.ts';

/** The settings whose credentials are bound to nothing, each with the reason. */
const UNBOUND = {
  'acme.configure': 'not stored',
  'acme.putZone': 'a write with another address replaces them',
  'catalog.register': 'each write replaces them',
  'database.putStaticRole': 'its connection cannot change',
  'directory.putStaticRole': 'it has no address',
  'kv.putRotation': 'the key only signs',
  'scep.putRole': 'never sent',
  'userpass.putUser': 'never sent',
};

let connections = 0;
const kinds = settingKinds(allOperations());
const first = await listen();
const second = await listen();
const samples = await credentialSamples(first, second);
const external = new ExternalPlugins();
// No test starts the program, so any name may count as registered.
external.choose = (_storage, _namespace, { kind }) =>
  kind === 'database' ? ({ version: '' } as never) : undefined;
const all = plugins(undefined, true, undefined, undefined, undefined, external);
const http = await startHttpVault(all.filter(({ type }) => type !== 'kv'));
afterAll(() => http[Symbol.asyncDispose]());
afterEach(() => http.vault.call('config.deleteProtection', {}));
const EDITOR = 'path "*" { capabilities = ["create", "update"] }';
const editor = { 'x-vault-token': await http.vault.tokenWith(EDITOR) };
const administrator = {
  'x-vault-token': await http.vault.tokenWith(EDITOR.replace(']', ', "sudo"]')),
};
let created = 0;

test('every secret field that a read lacks is declared as a credential', () => {
  const undeclared = kinds.flatMap(({ put, get, fields, declared }) =>
    Object.entries(fields)
      .filter(([name, { sensitive }]) => sensitive && !(name in get.response))
      .filter(([name]) => !declared.credentials?.fields.includes(name))
      .map(([name]) => `${put.name} ${name}`),
  );
  // The read shows it inside its connection details.
  expect(undeclared).toEqual(['sync.putDestination endpoint']);
});

test('every binding has a sample, and all unbound credentials have a reason', () => {
  const declared = kinds.flatMap(({ put, declared: { credentials } }) => {
    if (credentials === undefined) return [];
    const bindings = Object.keys(credentials.boundTo).map((name) => `${put.name} ${name}`);
    return bindings.length === 0 ? [put.name] : bindings;
  });
  const sampled = samples.flatMap(({ put, breaks }) =>
    Object.keys(breaks).map((name) => `${put} ${name}`),
  );
  expect(new Set(declared)).toEqual(
    new Set([...sampled, ...Object.keys(UNBOUND), 'rabbitmq.putConnection uri']),
  );
});

describe.each(samples)('$put', (sample) => {
  test.each(Object.entries(sample.breaks))('binds its credentials to %s', async (_, change) => {
    const { path, write } = await create(sample);
    const before = await http.ask(`GET ${path}`);
    const connectionsBefore = connections;
    const tested = 'verify_connection' in sample.fields ? { verify_connection: true } : {};
    for (const omitted of Object.keys(sample.secrets)) {
      const refused = await write({
        ...sample.secrets,
        ...change,
        ...tested,
        [omitted]: undefined,
      });
      expect([refused.status, refused.text]).toEqual([
        400,
        expect.stringMatching(/would send the stored/),
      ]);
    }
    expect(connections).toBe(connectionsBefore);
    expect((await http.ask(`GET ${path}`)).json.data).toEqual(before.json.data);
    succeeded(await write({ ...change, ...sample.secrets }));
    succeeded(await (await create(sample)).write(change, administrator));

    await http.vault.call('config.putProtection', { enabled: false });
    succeeded(await (await create(sample)).write(change));
  });

  test('needs no credentials for a write that exposes nothing', async () => {
    const { write } = await create(sample);
    expect((await write(sample.harmless ?? {})).status).toBeLessThan(300);
  });
});

test('sudo implies reuse_credentials, unless the request or the policy rules that out', async () => {
  const sample = sampleOf('sync.putDestination');
  const { path } = await create(sample);
  const patch = async (capabilities: string, reuse?: boolean, rule = '') => {
    const token = await http.vault.tokenWith(
      `path "sys/sync/*" { capabilities = [${capabilities}]\n${rule} }`,
    );
    const body = { ...sample.breaks['caCert'], reuse_credentials: reuse };
    return (await http.ask(`PATCH ${path}`, body, { 'x-vault-token': token })).status;
  };
  expect(await patch('"patch", "sudo"', false)).toBe(400);
  expect(await patch('"patch"', true)).toBe(403);
  expect(await patch('"patch"')).toBe(400);
  const denial = 'denied_parameters = { reuse_credentials = [] }';
  expect(await patch('"patch", "sudo"', undefined, denial)).toBe(400);
  expect(await patch('"patch", "sudo"')).toBe(200);
});

test('a broker keeps its omitted CA, and its password never follows its address', async () => {
  const sample = sampleOf('rabbitmq.putConnection');
  const { path, write } = await create(sample);
  succeeded(await write({ tls_ca: undefined }));
  expect((await http.ask(`GET ${path}`)).json.data.tls_ca).toBe(sample.fields['tls_ca']);
  expect((await write({ tls_ca: '' })).text).toMatch(/another CA/);
  expect((await write({ connection_uri: `https://${second}` })).text).toMatch(/missing password/);
});

test('a password in the new address counts as provided', async () => {
  const sample = sampleOf('database.putConnection');
  const { write } = await create(sample);
  const moved = { connection_url: `postgresql://vault:secret@${second}/app`, password: undefined };
  expect((await write({ ...sample.secrets, ...moved })).status).toBe(200);
});

test('a new connection does not borrow a password for weaker TLS', async () => {
  const sample = sampleOf('database.putConnection');
  const { path } = await create(sample);
  const same = { ...sample.fields, ...sample.secrets, password: undefined };
  const weaker = await http.ask(`POST ${path}-new`, {
    ...same,
    ...sample.breaks['tlsMode'],
    reuse_credentials: false,
  });
  expect(weaker.text).toMatch(/stored password over weaker TLS/);
  succeeded(await http.ask(`POST ${path}-new`, same));
  // The order of the store is random, so most candidates are unsuitable.
  for (const name of 'abcdefgh')
    succeeded(await http.ask(`POST ${path}-${name}`, { ...same, reuse_credentials: false }));
  const weak = { ...same, ...sample.breaks['tlsMode'] };
  succeeded(await http.ask(`POST ${path}-weak`, { ...weak, password: sample.secrets['password'] }));
  succeeded(await http.ask(`POST ${path}-borrowing`, { ...weak, reuse_credentials: false }));
});

function sampleOf(name: string): Sample {
  return samples.find(({ put }) => put === name) ?? assert.fail(name);
}

async function create({ put, fields, secrets }: Sample) {
  const { engine, pathTemplate } =
    kinds.find((kind) => kind.put.name === put)?.put ?? assert.fail(put);
  const name = `n${created++}`;
  const table = pathTemplate.startsWith('auth/') ? 'auth' : 'mounts';
  if (engine !== undefined)
    succeeded(await http.ask(`POST /v1/sys/${table}/${name}`, { type: engine }));
  const path = `/v1/${pathTemplate.replace('{type}', 'azure-kv').replace(/\{\w+\}/g, name)}`;
  const write = (change: Payload, as = editor) =>
    http.ask(`POST ${path}`, { ...fields, ...change }, as);
  succeeded(await write(secrets, administrator));
  return { path, write };
}

function succeeded(response: Shown): Shown {
  assert(response.status < 300, response.text);
  return response;
}

/** Starts a server that counts connections and closes them. */
async function listen(): Promise<string> {
  const server = createServer((socket) => {
    connections++;
    socket.destroy();
  });
  afterAll(() => server[Symbol.asyncDispose]());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = server.address();
  assert(typeof address === 'object');
  return `127.0.0.1:${address?.port}`;
}

test('a zone retains its credential only for a write with cas to the same server', async () => {
  succeeded(await http.ask('POST /v1/sys/mounts/zones', { type: 'acme' }));
  const zone = { provider: 'rfc2136', server: first, tsig_name: 'key' };
  const write = (change: Payload) =>
    http.ask('POST /v1/zones/zones/a.test', { ...zone, ...change });
  succeeded(await write({ tsig_secret: 'c2VjcmV0' }));
  for (const change of [{}, { cas: 1, server: second }])
    expect((await write(change)).text).toContain('tsig_secret is missing');
  succeeded(await write({ cas: 1, propagation_delay: 5 }));
});
