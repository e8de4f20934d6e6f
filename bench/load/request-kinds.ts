// The kinds of request that are compared with Vault. They follow the tests of HashiCorp's `vault-benchmark`.
import { generateKeyPairSync, sign } from 'node:crypto';
import type { GoRequest } from './go-load.ts';

/** Reads a path or writes the body to it, as an administrator. @returns the response's `data` */
export type Call = (path: string, body?: object) => Promise<Readonly<Record<string, string>>>;

/** Sets up what a kind needs. A kind with `stored` gets that body written to each of its keys first. */
type Kind = (call: Call) => Promise<GoRequest & { readonly stored?: object }>;

const KEYS = 1_000;
const VALUE = { password: 'x'.repeat(32) };
const TEXT = Buffer.alloc(128, 'x').toString('base64');
const NAME = { common_name: 'app.example.test', ttl: '1h' };
const LOGIN = { token_policies: ['reader'], token_ttl: '1h' };

export const KV_READ = { path: 'secret/data/{key}', keys: KEYS, stored: { data: VALUE } };
export const KV_WRITE = { path: 'secret/data/{key}', keys: KEYS, body: { data: VALUE } };

export const REQUEST_KINDS: Readonly<Record<string, Kind>> = {
  'KV 2 read': async () => KV_READ,
  'KV 2 write': async () => KV_WRITE,
  'KV 2 write of 64 KiB': async () => ({
    path: 'secret/data/large/{key}',
    keys: 100,
    body: { data: { text: 'x'.repeat(64 * 1024) } },
  }),
  'KV 2 write of one secret': async () => ({ path: 'secret/data/one', body: { data: VALUE } }),
  'KV 1 read': async () => ({ path: 'old/{key}', keys: KEYS, stored: VALUE }),
  'KV 1 write': async () => ({ path: 'old/{key}', keys: KEYS, body: VALUE }),
  'cubbyhole read': async () => ({ path: 'cubbyhole/one', stored: VALUE }),
  'cubbyhole write': async () => ({ path: 'cubbyhole/one', body: VALUE }),
  'AppRole login': (call) => appRoleLogin(call, 'service'),
  'AppRole login for a batch token': (call) => appRoleLogin(call, 'batch'),
  'JWT login': jwtLogin,
  'certificate login': certificateLogin,
  async 'password login'(call) {
    const body = { password: 'correct horse' };
    await call('auth/userpass/users/ann', { ...LOGIN, ...body });
    return { path: 'auth/userpass/login/ann', body };
  },
  'encrypt with RSA': async () => ({ path: 'transit/encrypt/rsa', body: { plaintext: TEXT } }),
  async 'decrypt with RSA'(call) {
    const { ciphertext } = await call('transit/encrypt/rsa', { plaintext: TEXT });
    return { path: 'transit/decrypt/rsa', body: { ciphertext } };
  },
  'sign with RSA': async () => ({ path: 'transit/sign/rsa', body: { input: TEXT } }),
  'encrypt with AES': async () => ({ path: 'transit/encrypt/aes', body: { plaintext: TEXT } }),
  'certificate with a new EC key': async () => ({ path: 'pki/issue/ec', body: NAME }),
  'certificate with a new RSA key': async () => ({ path: 'pki/issue/rsa', body: NAME }),
  async 'certificate for a CSR'(call) {
    const { csr } = await call('pki/intermediate/generate/exported', { ...NAME, key_type: 'ec' });
    return { path: 'pki/sign/ec', body: { ...NAME, csr } };
  },
  async 'read a group'(call) {
    const { id } = await call('identity/group', { name: 'team', policies: ['reader'] });
    return { path: `identity/group/id/${id}` };
  },
  'sys/seal-status': async () => ({ path: 'sys/seal-status' }),
  'sys/ha-status': async () => ({ path: 'sys/ha-status' }),
};

/** Adds what the kinds share to a cluster that has KV 2 at `secret/`. The policy `load` allows all of them. */
export async function prepareKinds(call: Call): Promise<void> {
  const policies = {
    load: 'path "*" { capabilities = ["create", "read", "update", "sudo"] }',
    reader: 'path "secret/data/*" { capabilities = ["read"] }',
  };
  for (const [name, policy] of Object.entries(policies))
    await call(`sys/policies/acl/${name}`, { policy });
  for (const type of ['approle', 'jwt', 'cert', 'userpass'])
    await call(`sys/auth/${type}`, { type });
  await call('sys/mounts/old', { type: 'kv' });
  await call('sys/mounts/transit', { type: 'transit' });
  await call('transit/keys/rsa', { type: 'rsa-2048' });
  await call('transit/keys/aes', { type: 'aes256-gcm96' });
  await call('sys/mounts/pki', { type: 'pki' });
  await call('pki/root/generate/internal', { common_name: 'Root', ttl: '24h' });
  for (const key_type of ['ec', 'rsa'])
    await call(`pki/roles/${key_type}`, { key_type, allow_any_name: true });
}

async function appRoleLogin(call: Call, token_type: string): Promise<GoRequest> {
  const role = `auth/approle/role/${token_type}`;
  await call(role, { ...LOGIN, token_type });
  const { role_id } = await call(`${role}/role-id`);
  const { secret_id } = await call(`${role}/secret-id`, {});
  return { path: 'auth/approle/login', body: { role_id, secret_id } };
}

export async function jwtLogin(call: Call): Promise<GoRequest & { readonly body: object }> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = publicKey.export({ type: 'spki', format: 'pem' });
  await call('auth/jwt/config', { jwt_validation_pubkeys: [key] });
  const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: ['vault'] };
  await call('auth/jwt/role/app', { ...LOGIN, ...role, bound_subject: 'app' });
  const now = Math.floor(Date.now() / 1000);
  const signed = [{ alg: 'RS256' }, { sub: 'app', aud: 'vault', iat: now, exp: now + 3600 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = sign('sha256', Buffer.from(signed), privateKey).toString('base64url');
  return { path: 'auth/jwt/login', body: { role: 'app', jwt: `${signed}.${signature}` } };
}

async function certificateLogin(call: Call): Promise<GoRequest> {
  const { certificate = '', private_key = '', issuing_ca } = await call('pki/issue/ec', NAME);
  await call('auth/cert/certs/app', { ...LOGIN, certificate: issuing_ca });
  return { path: 'auth/cert/login', body: { name: 'app' }, certificate, privateKey: private_key };
}
