import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { aws } from '../../../src/plugins/auth/index.ts';
import { ACCOUNT, type AwsApi, startAwsApi } from '../../harness/aws-api.ts';
import { freePort } from '../../harness/free-port.ts';
import { startLambda, unpackLayer } from '../../harness/lambda.ts';
import { startSilentFront } from '../../harness/silent-front.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';

const DB = 'secret/data/shop/db';
let vault: TlsVault;
let cloud: AwsApi;
let folder: string;
let opt: string;
let proxyPort: number;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'strongroom-lambda-'));
  opt = unpackLayer(folder);
  vault = await startTlsVault([aws()]);
  vault.vault.clock.nowMs = Date.now();
  cloud = await startAwsApi();
  const arn = `arn:aws:sts::${ACCOUNT}:assumed-role/shop/fn`;
  cloud.keys.set('FN', { secret: 'canary-of-fn', arn, userId: 'AROASHOPXXXXXXXXXXXXX:fn' });
  await write('sys/auth/aws', { type: 'aws' });
  // Without this address, the vault would ask AWS.
  await write('auth/aws/config/client', { sts_endpoint: cloud.url });
  const policy = 'path "secret/*" { capabilities = ["read", "list", "create", "update"] }';
  await write('sys/policies/acl/shop', { policy });
  const bound_iam_principal_arn = `arn:aws:iam::${ACCOUNT}:role/*`;
  await write('auth/aws/role/shop', { bound_iam_principal_arn, token_policies: 'shop' });
  writeFileSync(join(folder, 'ca.pem'), vault.identity.ca);
});
afterAll(async () => {
  await cloud[Symbol.asyncDispose]();
  await vault[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});
beforeEach(async () => {
  proxyPort = await freePort();
  await write(DB, { data: { password: 'canary-1' } });
  vault.vault.audit.length = 0;
});

async function write(path: string, body: object): Promise<void> {
  const { status, json } = await vault.ask(`POST ${path}`, body);
  if (status >= 300) throw new Error(`POST ${path}: ${status} ${JSON.stringify(json)}`);
}
/** The variables of a function that used HashiCorp's extension. */
const start = (more: Readonly<Record<string, string>> = {}) =>
  startLambda(opt, {
    VAULT_ADDR: `https://${vault.address}`,
    VAULT_CACERT: join(folder, 'ca.pem'),
    VAULT_AUTH_PROVIDER: 'aws',
    VAULT_AUTH_ROLE: 'shop',
    AWS_ACCESS_KEY_ID: 'FN',
    AWS_SECRET_ACCESS_KEY: 'canary-of-fn',
    AWS_EC2_METADATA_DISABLED: 'true',
    // Port 8200 of this machine may be in use.
    STRONGROOM_PROXY_LISTEN: `127.0.0.1:${proxyPort}`,
    ...more,
  });
/** A request of the function, which has no token. */
async function ask(line: string, headers: Readonly<Record<string, string>> = {}, body?: object) {
  const [method = '', path = ''] = line.split(' ');
  const sent = request({
    port: proxyPort,
    host: '127.0.0.1',
    method,
    path: `/v1/${path}`,
    headers,
  });
  const answer = new Promise<{
    readonly status: number;
    readonly json: ReturnType<typeof JSON.parse>;
  }>((resolve, reject) => {
    sent.on('error', reject);
    sent.on('response', (given) => {
      text(given).then((shown) => {
        resolve({ status: given.statusCode ?? 0, json: shown === '' ? null : JSON.parse(shown) });
      }, reject);
    });
  });
  sent.end(body === undefined ? undefined : JSON.stringify(body));
  return await answer;
}
const madeBy = (operation: string) =>
  vault.vault.audit.filter(
    ({ type, fields }) => type === 'response' && fields['operation'] === operation,
  ).length;

test('a function finds its files when it starts, and reaches the vault through the proxy', async () => {
  const [first, second] = [join(folder, 'a/secret.json'), join(folder, 'b.json')];
  await using lambda = await start({
    VAULT_SECRET_PATH: DB,
    VAULT_SECRET_FILE: first,
    VAULT_SECRET_PATH_SAME: DB,
    VAULT_SECRET_FILE_SAME: second,
  });
  const { headers } = await lambda.until('register');
  // Lambda starts the function now, and knows the extension by the name of its file.
  expect(headers['lambda-extension-name']).toBe('strongroom');
  for (const file of [first, second]) {
    expect(JSON.parse(readFileSync(file, 'utf8')).data.data).toEqual({ password: 'canary-1' });
    expect(statSync(file).mode & 0o777).toBe(0o600);
  }
  await lambda.until('event/next');
  expect([madeBy('aws.login'), madeBy('kv.get')]).toEqual([1, 1]);

  lambda.send('INVOKE');
  expect((await ask(`GET ${DB}`)).json.data.data).toEqual({ password: 'canary-1' });
  expect((await ask('LIST secret/metadata/shop')).json.data.keys).toEqual(['db']);
  const written = await ask('POST secret/data/shop/new', {}, { data: { a: 'b' } });
  expect(written.status).toBe(200);
  await vault.ask('DELETE secret/metadata/shop/new');
  await lambda.until('event/next', 2);
  expect(madeBy('aws.login')).toBe(1);

  lambda.send('SHUTDOWN');
  expect(await lambda.ended).toBe(0);
  // Nothing that the function had is left in the vault.
  expect(madeBy('token.revokeSelf')).toBe(1);
  expect(lambda.output).not.toContain('canary');
});

test('on a Managed Instance, the extension starts and refreshes its files without invocations', async () => {
  const file = join(temporaryFolder(), 'secret.json');
  await using lambda = await start({
    AWS_LAMBDA_INITIALIZATION_TYPE: 'lambda-managed-instances',
    VAULT_SECRET_PATH: DB,
    VAULT_SECRET_FILE: file,
    VAULT_DEFAULT_CACHE_TTL: '50ms',
  });
  await lambda.until('event/next');
  await write(DB, { data: { password: 'canary-2' } });
  await expect.poll(() => readFileSync(file, 'utf8')).toContain('canary-2');
  lambda.send('SHUTDOWN');
  expect(await lambda.ended).toBe(0);
});

test('the proxy caches nothing unasked, and files follow what it has read or written', async () => {
  const file = join(temporaryFolder(), 'secret.json');
  await using lambda = await start({ VAULT_SECRET_PATH: DB, VAULT_SECRET_FILE: file });
  await lambda.until('event/next');
  const read = async (headers = {}) => (await ask(`GET ${DB}`, headers)).json.data.data.password;
  await write(DB, { data: { password: 'canary-2' } });
  expect(await read()).toBe('canary-2');
  expect(await read({ 'X-Vault-Cache-Control': 'recache' })).toBe('canary-2');
  lambda.send('INVOKE');
  await lambda.until('event/next', 2);
  expect(readFileSync(file, 'utf8')).toContain('canary-2');
  await ask(`POST ${DB}`, {}, { data: { password: 'canary-3' } });
  expect(await read({ 'X-Vault-Cache-Control': 'cache' })).toBe('canary-3');
  for (const headers of [{ origin: 'https://page.example' }, { host: 'page.example' }])
    expect((await ask(`GET ${DB}`, headers)).status).toBe(403);
});

test('secrets that are named beforehand are loaded before the function requests them', async () => {
  await using lambda = await start({ STRONGROOM_PREFETCH: DB });
  await lambda.until('event/next');
  expect((await ask(`GET ${DB}`)).json.data.data).toEqual({ password: 'canary-1' });
  expect([madeBy('aws.login'), madeBy('kv.get')]).toEqual([1, 1]);
});

test('the cache works as its variables and the headers of a request say', async () => {
  await using lambda = await start({
    VAULT_DEFAULT_CACHE_TTL: '15m',
    VAULT_DEFAULT_CACHE_ENABLED: 'true',
  });
  await lambda.until('event/next');
  const read = async (control?: string) => {
    const headers: Record<string, string> =
      control === undefined ? {} : { 'X-Vault-Cache-Control': control };
    return (await ask(`GET ${DB}`, headers)).json.data.data.password;
  };
  expect(await read()).toBe('canary-1');
  await write(DB, { data: { password: 'canary-2' } });
  expect(await read()).toBe('canary-1');
  expect(await read('nocache')).toBe('canary-2');
  expect(await read()).toBe('canary-1');
  expect(await read('recache')).toBe('canary-2');
  expect(await read()).toBe('canary-2');
});

test('a function can log in with another role that it may assume', async () => {
  const bound_iam_principal_arn = `arn:aws:iam::${ACCOUNT}:role/bank`;
  const role = { bound_iam_principal_arn, token_policies: 'shop', resolve_aws_unique_ids: false };
  await write('auth/aws/role/bank', role);
  await using own = await start({ VAULT_AUTH_ROLE: 'bank', VAULT_RUN_MODE: 'proxy' });
  await own.until('event/next');
  expect((await ask(`GET ${DB}`)).status).toBe(403);
  own.send('SHUTDOWN');
  await own.ended;
  await using assumed = await start({
    VAULT_AUTH_ROLE: 'bank',
    VAULT_ASSUMED_ROLE_ARN: `arn:aws:iam::${ACCOUNT}:role/bank`,
    AWS_ENDPOINT_URL_STS: cloud.url,
  });
  await assumed.until('event/next');
  expect((await ask(`GET ${DB}`)).status).toBe(200);
});

test('without its files, the function does not start, and Lambda learns why', async () => {
  await using lambda = await start({ VAULT_AUTH_ROLE: 'none', VAULT_SECRET_PATH: DB });
  const { headers, body } = await lambda.until('init/error');
  expect(headers['lambda-extension-function-error-type']).toBe('Extension.NoSecrets');
  expect(JSON.parse(body).errorMessage).toContain('Cannot log in');
  expect(await lambda.ended).toBe(1);
  expect(lambda.calls.map(({ path }) => path)).toEqual(['register', 'init/error']);
  expect(lambda.output).not.toContain('canary');
});

test('a function that only uses the proxy starts while the vault is slow', async () => {
  await using front = await startSilentFront(Number(vault.address.split(':')[1]), 1);
  await using lambda = await start({
    VAULT_ADDR: `https://127.0.0.1:${front.port}`,
    VAULT_CLIENT_TIMEOUT: '3s',
  });
  // The first connection never gets an answer. The next one does.
  await lambda.until('event/next');
  expect(lambda.output).not.toContain('Cannot log in yet');
  lambda.send('INVOKE');
  expect((await ask(`GET ${DB}`)).status).toBe(502);
  expect((await ask(`GET ${DB}`)).status).toBe(200);
});

test('for other languages, a layer can bring its own Node, and says so if it is missing', () => {
  const own = temporaryFolder();
  const node = join(own, 'some-node');
  writeFileSync(node, '#!/bin/sh\necho "own Node: $2"\n');
  const run = (at: string) =>
    spawnSync(join(at, 'extensions/strongroom'), { env: { PATH: '/nowhere' }, encoding: 'utf8' });
  expect(run(unpackLayer(own, ['--node', node])).stdout).toBe('own Node: strongroom\n');
  const { status, stderr } = run(opt);
  expect(status).toBe(1);
  expect(stderr).toContain('strongroom lambda-layer --node FILE');
});

test('during an outage of the vault, the cache serves for the configured time', async () => {
  await using lambda = await start({
    VAULT_DEFAULT_CACHE_TTL: '1ms',
    VAULT_DEFAULT_CACHE_ENABLED: 'true',
    STRONGROOM_OFFLINE_TTL: '1h',
  });
  await lambda.until('event/next');
  expect((await ask(`GET ${DB}`)).status).toBe(200);
  vault.vault.set.sealed = true;
  try {
    expect((await ask(`GET ${DB}`)).json.data.data).toEqual({ password: 'canary-1' });
    expect((await ask(`GET ${DB}`, { 'X-Vault-Cache-Control': 'nocache' })).status).toBe(503);
  } finally {
    vault.vault.set.sealed = false;
  }
});
