import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import { expect, test } from 'vitest';
import { ACCOUNT, startAwsApi } from '../harness/aws-api.ts';
import { startAzureApi } from '../harness/azure-api.ts';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../harness/development-node.ts';
import { hasDirectory, startDirectory } from '../harness/directory.ts';
import { startGoogleApi } from '../harness/google-api.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** The program that people run. */
const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const LOCKOUT_THRESHOLD = 3;

function poster({ address }: DevelopmentNode) {
  return async (path: string, body: object, token = rootToken) => {
    const headers = token === '' ? {} : { 'x-vault-token': token };
    const url = `http://${address}/v1/${path}`;
    const { status } = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
    return status;
  };
}

test.skipIf(!hasDirectory)(
  'the built program refuses a wrong LDAP password, and locks the user out after a few',
  async () => {
    await using directory = await startDirectory();
    await using node = await startDevelopmentNode([cli], temporaryFolder());
    const people = `ou=people,${directory.base}`;
    await directory.admin.add(people, { objectClass: 'organizationalUnit', ou: 'people' });
    for (const uid of ['ana', 'bob'])
      await directory.admin.add(`uid=${uid},${people}`, {
        objectClass: 'inetOrgPerson',
        uid,
        cn: uid,
        sn: uid,
        userPassword: 'right',
      });
    const post = poster(node);
    const login = (user: string, password: string) =>
      post(`auth/ldap/login/${user}`, { password }, '');
    expect(await post('sys/auth/ldap', { type: 'ldap' })).toBe(204);
    const lockout = { lockout_threshold: String(LOCKOUT_THRESHOLD), lockout_duration: '1h' };
    expect(await post('sys/auth/ldap/tune', { user_lockout_config: lockout })).toBe(204);
    const config = {
      url: directory.secureUrl,
      certificate: directory.ca,
      binddn: directory.root,
      bindpass: directory.rootPassword,
      userdn: people,
      userattr: 'uid',
    };
    expect(await post('auth/ldap/config', config)).toBe(204);

    expect(await login('ana', 'right')).toBe(200);
    for (let tries = 0; tries < LOCKOUT_THRESHOLD; tries++)
      expect(await login('ana', 'wrong')).toBe(400);
    expect(await login('ana', 'right')).toBe(403);
    expect(await login('bob', 'right')).toBe(200);
  },
);

test('the built program refuses a JWT that is signed by another key, has expired or is malformed', async () => {
  await using node = await startDevelopmentNode([cli], temporaryFolder());
  const post = poster(node);
  const [own, other] = [await generateKeyPair('ES256'), await generateKeyPair('ES256')];
  const sign = (key: typeof own, expires: string) =>
    new SignJWT({ sub: 'ana', aud: 'vault' })
      .setProtectedHeader({ alg: 'ES256' })
      .setExpirationTime(expires)
      .sign(key.privateKey);
  const login = (jwt: string) => post('auth/jwt/login', { role: 'people', jwt }, '');
  expect(await post('sys/auth/jwt', { type: 'jwt' })).toBe(204);
  const keys = { jwt_validation_pubkeys: [await exportSPKI(own.publicKey)] };
  expect(await post('auth/jwt/config', keys)).toBe(204);
  const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: ['vault'] };
  expect(await post('auth/jwt/role/people', role)).toBe(204);

  expect(await login(await sign(own, '1h'))).toBe(200);
  expect(await login(await sign(other, '1h'))).toBe(400);
  expect(await login(await sign(own, '1h ago'))).toBe(400);
  expect(await login('none')).toBe(400);
});

test('the built program logs in with its role in AWS, and with no key that AWS refuses', async () => {
  await using cloud = await startAwsApi();
  cloud.keys.set('WEB', {
    secret: 'secret-of-web',
    arn: `arn:aws:sts::${ACCOUNT}:assumed-role/web/i-0abc`,
    userId: 'AROAWEBXXXXXXXXXXXXXX:i-0abc',
  });
  await using node = await startDevelopmentNode([cli], temporaryFolder());
  const post = poster(node);
  expect(await post('sys/auth/aws', { type: 'aws' })).toBe(204);
  // Without this address, the node would ask AWS.
  expect(await post('auth/aws/config/client', { sts_endpoint: cloud.url })).toBe(204);
  const role = { bound_iam_principal_arn: `arn:aws:iam::${ACCOUNT}:role/*` };
  expect(await post('auth/aws/role/web', role)).toBe(204);

  const home = temporaryFolder();
  const login = async (secret: string, command: readonly string[]) => {
    const env = {
      PATH: process.env['PATH'],
      HOME: home,
      STRONGROOM_ADDR: node.address,
      STRONGROOM_INSECURE_PLAINTEXT: '1',
      VAULT_ADDR: `http://${node.address}`,
      AWS_ACCESS_KEY_ID: 'WEB',
      AWS_SECRET_ACCESS_KEY: secret,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
    await promisify(execFile)(process.execPath, [cli, ...command], { env });
  };
  const own = ['login', '--method', 'aws', 'role=web'];
  await login('secret-of-web', own);
  const token = readFileSync(join(home, '.strongroom-token'), 'utf8').trim();
  expect(await post('auth/token/renew-self', {}, token)).toBe(200);
  await login('secret-of-web', ['vault', 'login', '-method=aws', 'role=web']);
  await expect(login('wrong', own)).rejects.toThrow('refused by STS');
});

test('the built program logs in as its service account in Google Cloud, and runs another with its secrets from Azure', async () => {
  await using google = await startGoogleApi();
  await using azure = await startAzureApi();
  await using node = await startDevelopmentNode([cli], temporaryFolder());
  const post = poster(node);
  const email = 'web@shop-prod.iam.gserviceaccount.com';
  const home = temporaryFolder();
  const key = join(home, 'key.json');
  writeFileSync(key, google.keyFile(email));
  // Without these addresses, the node would ask Google and Azure.
  const [api, authority] = [google.url, azure.url];
  const resource = 'api://vault.example';
  const token_policies = 'app';
  const requests: readonly (readonly [string, object])[] = [
    ['sys/auth/gcp', { type: 'gcp' }],
    ['auth/gcp/config', { custom_endpoint: { api } }],
    ['auth/gcp/role/shop', { type: 'iam', bound_service_accounts: email }],
    ['sys/auth/azure', { type: 'azure' }],
    ['auth/azure/config', { tenant_id: 'tenant', resource, custom_endpoint: { authority } }],
    ['auth/azure/role/shop', { bound_service_principal_ids: 'oid-of-app', token_policies }],
    ['sys/policies/acl/app', { policy: 'path "secret/*" { capabilities = ["read"] }' }],
  ];
  for (const [path, body] of requests) expect(await post(path, body)).toBe(204);
  expect(await post('secret/data/shop', { data: { PASSWORD: 'canary' } })).toBe(200);
  const env = {
    PATH: process.env['PATH'],
    HOME: home,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_INSECURE_PLAINTEXT: '1',
    METADATA_SERVER_DETECTION: 'none',
    IDENTITY_ENDPOINT: `${azure.url}/msi/token`,
    IDENTITY_HEADER: 'of-the-app',
  };
  const run = async (...command: readonly string[]) =>
    (await promisify(execFile)(process.execPath, [cli, ...command], { env })).stdout;
  await run('login', '--method', 'gcp', 'role=shop', `credentials=${key}`);
  const token = readFileSync(join(home, '.strongroom-token'), 'utf8').trim();
  expect(await post('auth/token/renew-self', {}, token)).toBe(200);
  const program = ['--from', 'secret/shop', '--', 'printenv', 'PASSWORD'];
  const login = ['--login', 'azure', 'role=shop', `resource=${resource}`];
  expect(await run('run', ...login, ...program)).toBe('canary\n');
});
