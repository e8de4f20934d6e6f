import { createPrivateKey, X509Certificate } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { kmipClients, MOVES, OPERATIONS } from '../../src/formats/kmip-clients/index.ts';
import { type Payload, StrongroomError } from '../../src/lib/index.ts';
import { anyMethods } from '../../src/lib/wire/index.ts';
import { kmipEngine } from '../../src/plugins/engines/index.ts';
import { flagNameOf, servedNames } from '../../src/plugins/engines/kmip/served-operations.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { startVault } from '../harness/vault.ts';
import { type Answers, run } from './fake-io.ts';

const mount = 'kmip';
const at = { mount, scope: 'shop', role: 'mongodb' };
const port = { address: 'a.example:5696', mount };

async function start(configuration: Answers[string] = { kmipPorts: [port] }) {
  const vault = await startVault({ plugins: [kmipEngine()] });
  onTestFinished(() => vault[Symbol.asyncDispose]());
  vault.clock.nowMs = Date.now();
  await vault.call('namespace.mount', { path: mount, type: 'kmip' });
  await vault.call('kmip.putConfig', { mount });
  const answers: Answers = {
    ...Object.fromEntries(
      [...anyMethods.keys()].map((name) => [name, (payload: Payload) => vault.call(name, payload)]),
    ),
    'cluster.status': { members: [{}] },
    'cluster.configuration': configuration,
  };
  const out = join(temporaryFolder(), 'client');
  const connect = (line: string, ...more: readonly string[]) =>
    run(['kmip', 'connect', ...line.split(' '), ...more, '--out', out], answers);
  return { vault, out, connect };
}

it('the help names every client, and roles know every served operation', async () => {
  const { out } = await run(['kmip', 'connect', '--help']);
  for (const name of kmipClients.keys()) expect(out).toContain(name);
  expect(new Set([...OPERATIONS, ...MOVES])).toEqual(new Set(servedNames.map(flagNameOf)));
});

it('files are private, and only a renewal of the same client replaces them', async () => {
  const { vault, out, connect } = await start();
  const modeOf = (name: string) => statSync(join(out, name)).mode & 0o777;
  const text = (name: string) => readFileSync(join(out, name), 'utf8');
  expect((await connect('mongodb shop')).err).not.toContain('Warning');
  expect(['', ...readdirSync(out)].map(modeOf)).toEqual([0o700, 0o600, 0o600, 0o600, 0o600]);
  const first = text('client.pem');
  expect((await connect('mongodb shop')).err).toContain('add --renew');
  expect((await connect('mongodb bank --renew')).err).toContain('Cannot renew');
  await vault.call('namespace.mount', { path: 'staging', type: 'kmip' });
  await vault.call('kmip.putConfig', { mount: 'staging' });
  expect((await connect('mongodb shop --renew --mount staging')).err).toContain(
    'no CA of this mount',
  );
  expect((await connect('mongodb shop --renew --ttl 1h')).err).toContain('tls_client_ttl=3600s');
  const { keys } = await vault.call('kmip.listCredentials', at);
  expect([text('client.pem'), keys.length]).toEqual([first, 1]);
  chmodSync(join(out, 'key.pem'), 0o640);
  expect((await connect('mongodb shop --renew')).err).toContain(`serial_number=${keys[0]}`);
  expect(text('client.pem')).not.toBe(first);
  expect(modeOf('key.pem')).toBe(0o640);
  expect(
    new X509Certificate(text('cert.pem')).checkPrivateKey(createPrivateKey(text('key.pem'))),
  ).toBe(true);
});

it('a scope that allows duplicate names keeps that when a client is connected', async () => {
  const { vault, connect } = await start();
  const scope = { mount, scope: 'shop' };
  await vault.call('kmip.putScope', { ...scope, uniqueNames: false });
  await connect('pg-tde shop');
  expect(await vault.call('kmip.listRoles', scope)).toMatchObject({ keys: ['pg-tde'] });
  expect(await vault.call('kmip.getScope', scope)).toMatchObject({ uniqueNames: false });
});

it('an existing role is not widened, and a port of another mount does not count', async () => {
  const kmipPorts = [
    { ...port, namespace: 'tenant' },
    { ...port, mount: 'other' },
  ];
  const { vault, connect } = await start({ apiAddress: 'a.example:8200', kmipPorts });
  await vault.call('kmip.putScope', { mount, scope: at.scope });
  await vault.call('kmip.putRole', { ...at, operationNone: true });
  const { err, out } = await connect('pg-tde shop --role mongodb --client-folder', "/Ann's");
  expect(err).toMatch(/lacks .*Register.*No node has a KMIP port.*short-lived/s);
  expect(out).toContain("kmip_key_path => '/Ann''s/key.pem'");
  expect(await vault.call('kmip.getRole', at)).toMatchObject({ operationNone: true });
});

it("a tenant names the servers, which are added to the server's certificate", async () => {
  const { vault, connect } = await start(new StrongroomError('auth.permission-denied', 'Denied'));
  expect((await connect('mongodb shop')).err).toContain('with --server');
  expect((await connect('mongodb shop --server https://lb.example')).err).toContain(
    'Invalid --server',
  );
  const { out, err } = await connect(
    'mongodb shop --server lb.example,192.0.2.1 --client-folder',
    '/a: "b" #',
  );
  expect(err).toContain('Not every node could be checked');
  expect(parse(out).security.kmip).toMatchObject({
    connectRetries: 5,
    serverName: 'lb.example,192.0.2.1',
    serverCAFile: '/a: "b" #/ca.pem',
  });
  expect(await vault.call('kmip.getConfig', { mount })).toMatchObject({
    serverHostnames: ['lb.example', 'localhost'],
    serverIps: ['192.0.2.1'],
  });
});

it("a renewal follows its role's new CA to a port that accepts it", async () => {
  const kmipPorts: Payload[] = [port];
  const { vault, out, connect } = await start(() => ({ kmipPorts }));
  const next = { mount, name: 'next' };
  await connect('mongodb shop');
  const before = readFileSync(join(out, 'ca.pem'), 'utf8');
  const { certificate } = await vault.call('kmip.generateCa', {
    ...next,
    keyType: 'ec',
    keyBits: 256,
  });
  await vault.call('kmip.putListener', { ...next, ca: 'next', address: '0.0.0.0:5697' });
  await vault.call('kmip.putRole', {
    ...at,
    ca: 'next',
    tlsClientKeyType: 'ec',
    tlsClientKeyBits: 256,
  });
  expect((await connect('mongodb shop --renew')).err).toContain('does not accept the CA next');
  kmipPorts.push({ mount, address: 'a.example:5697', listener: 'next' });
  expect((await connect('mongodb shop --renew')).out).toContain('port: 5697');
  await connect('mongodb shop --renew --server lb.example:5697');
  expect(await vault.call('kmip.getListener', next)).toMatchObject({
    serverHostnames: ['lb.example'],
  });
  expect(readFileSync(join(out, 'ca.pem'), 'utf8')).toBe(`${before}${certificate}\n`);
});

it.each([
  ['pg-tde', 'b.example:5696, c.example:5697'],
  ['ceph', 'b.example:5696, c.example:5697'],
  ['mysql', 'c.example:5697'],
  ['mongodb', 'c.example:5697'],
  ['vsphere', undefined],
])('a warning names the servers that %s cannot use', async (product, unused) => {
  const { connect } = await start();
  const { err } = await connect(`${product} shop --server a.example,b.example,c.example:5697`);
  expect(/has no setting for (.+), so it cannot fail over/.exec(err)?.[1]).toBe(unused);
});

it("Veeam's operator is warned of what the server's certificate lacks", async () => {
  const { connect } = await start();
  const { err } = await connect('veeam shop --server first.example');
  expect(err).toContain('names no CRL');
  expect(err).not.toContain('as the subject');
  expect((await connect('veeam shop --renew --server second.example')).err).toMatch(
    /expects second.example as the subject .* which is first.example/,
  );
});

it("Barbican's key is read-only, also after a renewal", async () => {
  const { out, connect } = await start();
  for (const line of ['barbican shop', 'barbican shop --renew']) {
    expect((await connect(line)).out).toContain(`keyfile = ${out}/key.pem`);
    expect(statSync(join(out, 'key.pem')).mode & 0o777).toBe(0o400);
  }
});
