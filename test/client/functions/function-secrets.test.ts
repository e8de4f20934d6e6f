import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { openSecrets, type SecretsOptions } from '../../../src/client/functions/index.ts';
import { aws } from '../../../src/plugins/auth/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { ACCOUNT, type AwsApi, startAwsApi } from '../../harness/aws-api.ts';
import { release } from '../../harness/release.ts';
import { riddle } from '../../harness/riddle.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';

const accountFolder = mkdtempSync(join(tmpdir(), 'accounts-'));
let vault: TlsVault;
let cloud: AwsApi;

beforeAll(async () => {
  vault = await startTlsVault([aws(), riddle(), accounts(new AccountFolder(accountFolder))]);
  vault.vault.clock.nowMs = Date.now();
  cloud = await startAwsApi();
  const arn = `arn:aws:sts::${ACCOUNT}:assumed-role/shop/fn`;
  cloud.keys.set('FN', { secret: 'right', arn, userId: 'AROASHOPXXXXXXXXXXXXX:fn' });
  await write('sys/auth/aws', { type: 'aws' });
  // Without this address, the vault would ask AWS.
  await write('auth/aws/config/client', { sts_endpoint: cloud.url });
  const bound_iam_principal_arn = `arn:aws:iam::${ACCOUNT}:role/*`;
  const policy =
    'path "secret/data/shop/*" { capabilities = ["read"] } path "accounts/*" { capabilities = ["read"] }';
  await write('sys/policies/acl/shop', { policy });
  await write('auth/aws/role/shop', { bound_iam_principal_arn, token_policies: 'shop' });
  await write('sys/auth/gate', { type: 'riddle' });
  await write('auth/gate/riddle/sphinx', { answer: 'a river', policies: 'shop' });
  for (const name of ['db', 'mail']) await write(`secret/data/shop/${name}`, { data: { name } });
});
afterAll(async () => {
  rmSync(accountFolder, { recursive: true });
  await cloud[Symbol.asyncDispose]();
  await vault[Symbol.asyncDispose]();
});
beforeEach(() => {
  vi.useRealTimers();
  vault.vault.audit.length = 0;
});

async function write(path: string, body: object): Promise<void> {
  const { status, json } = await vault.ask(`POST ${path}`, body);
  if (status >= 300) throw new Error(`POST ${path}: ${status} ${JSON.stringify(json)}`);
}
const open = (options: SecretsOptions = {}) =>
  openSecrets({
    addresses: [vault.address],
    ca: vault.identity.ca,
    login: () => ({ path: 'auth/gate/login', data: { name: 'sphinx', answer: 'a river' } }),
    ...options,
  });
const madeBy = (operation: string) =>
  vault.vault.audit.filter(
    ({ type, fields }) => type === 'response' && fields['operation'] === operation,
  );
/** Moves the time of the function, as if it had been frozen. */
const later = (ms: number) => vi.setSystemTime(Date.now() + ms);

test('a function on AWS logs in and gets all its secrets with one request', async () => {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'FN');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'right');
  using secrets = open({
    login: { method: 'aws', role: 'shop' },
    paths: ['secret/data/shop/mail'],
  });
  expect(await secrets.get('secret/data/shop/db')).toEqual({ name: 'db' });
  expect(await secrets.get('secret/data/shop/mail')).toEqual({ name: 'mail' });
  expect(madeBy('aws.login')).toHaveLength(1);
  // The records of one request have the same id.
  const ids = vault.vault.audit.map(({ fields }) => fields['correlationId']);
  expect(new Set(ids).size).toBe(1);
});

test('secrets are read again after a while, with the same token', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  using secrets = open({ refreshMs: 60_000 });
  const read = () =>
    Promise.all(['db', 'mail'].map((name) => secrets.get(`secret/data/shop/${name}`)));
  const [first] = await read();
  expect((await read())[0]).toBe(first);
  await write('secret/data/shop/db', { data: { name: 'new' } });
  later(61_000);
  expect(await read()).toEqual([{ name: 'new' }, { name: 'mail' }]);
  expect(madeBy('riddle.login')).toHaveLength(1);
  expect(madeBy('kv.get')).toHaveLength(4);
  await write('secret/data/shop/db', { data: { name: 'db' } });
});

test('a new login replaces a token before its end, and one that was revoked', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  await write('sys/auth/gate/tune', { default_lease_ttl: '30m' });
  using secrets = open({ refreshMs: 1_000 });
  const read = () => secrets.get('secret/data/shop/db');
  await read();
  later(21 * 60_000);
  await read();
  expect(madeBy('riddle.login')).toHaveLength(2);
  await write('sys/leases/revoke-prefix/auth/gate/login', {});
  later(11_000);
  expect(await read()).toEqual({ name: 'db' });
  expect(madeBy('riddle.login')).toHaveLength(3);
});

test('a leased account is dropped with a revoked token, but not after a denied read', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  await write('sys/mounts/accounts', { type: 'accounts' });
  using secrets = open();
  const first = await secrets.get('accounts/creds/app');
  await write('sys/leases/revoke-prefix/auth/gate/login', {});
  later(11_000);
  await secrets.get('secret/data/shop/db');
  const second = await secrets.get('accounts/creds/app');
  expect(second).not.toEqual(first);
  later(11_000);
  await expect(secrets.get('secret/data/other')).rejects.toThrow('403');
  expect(await secrets.get('accounts/creds/app')).toEqual(second);
});

test('cached values serve for the given time during an outage of the vault', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const parts = { refreshMs: 1_000, timeoutMs: 2_000 };
  using patient = open({ ...parts, offlineMs: 3_600_000 });
  using strict = open(parts);
  const read = (from: typeof patient) => from.get('secret/data/shop/db');
  await Promise.all([read(patient), read(strict)]);
  vault.vault.set.sealed = true;
  try {
    later(2_000);
    expect(await read(patient)).toEqual({ name: 'db' });
    await expect(read(strict)).rejects.toMatchObject({ code: 'seal.sealed' });
    later(3_600_000);
    await expect(read(patient)).rejects.toMatchObject({ code: 'seal.sealed' });
  } finally {
    vault.vault.set.sealed = false;
  }
  expect(await read(patient)).toEqual({ name: 'db' });
});

test('a refused secret is not used any more, and the error says why', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  using secrets = open({ refreshMs: 1_000, offlineMs: 3_600_000 });
  await write('secret/data/shop/old', { data: { a: 'b' } });
  await secrets.get('secret/data/shop/old');
  await vault.ask('DELETE secret/metadata/shop/old');
  later(2_000);
  await expect(secrets.get('secret/data/shop/old')).rejects.toMatchObject({ code: 'kv.not-found' });
  await expect(secrets.get('secret/data/bank/db')).rejects.toMatchObject({
    code: 'auth.permission-denied',
  });
  using wrong = open({ login: () => ({ path: 'auth/gate/login', data: { name: 'nobody' } }) });
  await expect(wrong.get('secret/data/shop/db')).rejects.toMatchObject({
    code: 'auth.wrong-credentials',
  });
});

test('another address is used if the nearest does not answer', async () => {
  using secrets = open({ addresses: ['127.0.0.1:1', vault.address] });
  expect(await secrets.get('secret/data/shop/db')).toEqual({ name: 'db' });
  vault.cut();
  expect(await secrets.get('secret/data/shop/mail')).toEqual({ name: 'mail' });
});

test('a server that knows no batches gets a login and reads', async () => {
  const lines: string[] = [];
  const answers: Readonly<Record<string, object>> = {
    'POST /v1/auth/gate/login': { auth: { client_token: 'hvs.x', lease_duration: 3600 } },
    'GET /v1/secret/data/a': { data: { data: { a: 1 }, metadata: { version: 1 } } },
    'GET /v1/old/b': { data: { b: 2 } },
  };
  const server = createServer(({ method, url, headers }, response) => {
    const line = `${method} ${url}`;
    lines.push(line);
    const found =
      method === 'GET' && headers['x-vault-token'] !== 'hvs.x' ? undefined : answers[line];
    // As other servers answer a request without a token, whether they have the path or not.
    response.writeHead(found === undefined ? 403 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? { errors: ['permission denied'] }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  try {
    using secrets = open({ addresses: [`http://127.0.0.1:${port}`] });
    const found = await Promise.all(['secret/data/a', 'old/b'].map((path) => secrets.get(path)));
    expect(found).toEqual([{ a: 1 }, { b: 2 }]);
    expect(lines).toEqual(['POST /v1/sys/batch-read', ...Object.keys(answers)]);
  } finally {
    server.close();
  }
});

test.each(['cjs', 'esm'] as const)(
  'people can bundle the client with their function (%s)',
  async (format) => {
    const folder = temporaryFolder();
    const source = join(folder, 'function.js');
    const outfile = join(folder, format === 'cjs' ? 'bundled.cjs' : 'bundled.mjs');
    const module = JSON.stringify(join(release, 'functions/index.js'));
    // An address where nobody listens, so that it gets as far as the connection.
    writeFileSync(
      source,
      `import { openSecrets } from ${module};
    const login = { method: 'aws', role: 'shop' };
    const secrets = openSecrets({ addresses: ['127.0.0.1:1'], login });
    secrets.get('secret/data/shop/db').catch((error) => console.log(error.code));`,
    );
    await build({ entryPoints: [source], outfile, format, bundle: true, platform: 'node' });
    const env = { AWS_ACCESS_KEY_ID: 'FN', AWS_SECRET_ACCESS_KEY: 'right' };
    expect(execFileSync(process.execPath, [outfile], { env }).toString()).toBe(
      'client.unreachable\n',
    );
  },
);
