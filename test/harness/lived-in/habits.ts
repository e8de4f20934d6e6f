import assert from 'node:assert/strict';
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { FlattenedSign } from 'jose';
import { SSH_USER } from '../everything/engines.ts';
import { base64, mount } from '../everything/thing.ts';
import type { Json, VaultApi } from '../everything/vault-api.ts';
import { type Checks, requireRefused, tokenWith } from './check.ts';

const ACME = 'https://vault.example/v1/ca';
const input = base64('card 4111');
const rule = (path: string, ...capabilities: readonly string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

const POLICIES = {
  events:
    'path "plain/a/*" { capabilities = ["read", "subscribe"]\n subscribe_event_types = ["*"] }',
  // The rule grants no read, and takes precedence over the wider one.
  narrow: rule('plain/deep/*', 'read') + rule('plain/deep/hidden', 'subscribe'),
  unfilled: rule(`plain/$\{env}/*`, 'read'),
  generated: Array.from({ length: 3000 }, (_, n) =>
    rule(`plain/services/number-${n}/*`, 'read'),
  ).join(''),
  'team/a:admins@eu': rule('plain/team', 'read'),
};

/** Settings that must read the same afterwards. */
const SETTINGS: Readonly<Record<string, object>> = {
  'sys/quotas/config': {
    rate_limit_exempt_paths: ['plain/free'],
    enable_rate_limit_response_headers: true,
  },
  'sys/quotas/rate-limit/all': { rate: 9000, interval: 2, block_interval: 5 },
  'sys/config/cors': { allowed_origins: ['https://app.example'] },
  'sys/mounts/ca/tune': {
    audit_non_hmac_request_keys: ['common_name'],
    listing_visibility: 'unauth',
  },
  'ca/roles/plain': {},
  'ca/config/crl': { expiry: '24h' },
  'ca/config/urls': { enable_templating: true, issuing_certificates: ['{{cluster_path}}/ca'] },
  'ca/config/auto-tidy': { enabled: true, tidy_revoked_certs: true, tidy_acme: true },
  'auth/token/roles/short': { token_type: 'batch', orphan: true, renewable: false },
  'auth/gcp/role/web': {
    type: 'iam',
    bound_service_accounts: ['web@shop-prod.iam.gserviceaccount.com'],
  },
  'auth/azure/role/web': { bound_group_ids: ['11111111-2222-3333-4444-555555555555'] },
};

async function postAcme(vault: VaultApi, path: string, { jwk, kid }: Json, payload: object) {
  const { headers } = await vault.send('GET ca/acme/new-nonce');
  const { d: _, ...published } = jwk;
  const header = {
    alg: 'ES256',
    nonce: headers['replay-nonce'],
    url: `${ACME}/acme/${path}`,
    ...(kid ? { kid } : { jwk: published }),
  };
  const signer = new FlattenedSign(Buffer.from(JSON.stringify(payload))).setProtectedHeader(header);
  const body = await signer.sign(createPrivateKey({ key: jwk, format: 'jwk' }));
  return await vault
    .as('')
    .send(`POST ca/acme/${path}`, body, { 'content-type': 'application/jose+json' });
}

/** What accumulates in a vault over the years. */
export const habits: Checks = {
  'unusual policies': {
    async fill(vault) {
      for (const [name, policy] of Object.entries(POLICIES))
        await vault.write(`sys/policies/acl/${name}`, { policy });
      for (const path of ['deep/hidden', 'services/number-2999/a', 'team'])
        await vault.write(`plain/${path}`, { a: 'b' });
      return await tokenWith(vault, { policies: Object.keys(POLICIES) });
    },
    async use(vault, token) {
      for (const path of ['a/b', 'services/number-2999/a', 'team'])
        await vault.as(token).read(`plain/${path}`);
      await requireRefused(vault.as(token), 'GET plain/deep/hidden');
    },
  },
  'unusual tokens': {
    async fill(vault) {
      const create = (more: object) => tokenWith(vault, { policies: ['reader'], ...more });
      await vault.as(await create({ id: 'my-own-token' })).write('cubbyhole/a', { mine: true });
      await vault.write('auth/token/roles/remote', { token_bound_cidrs: '10.0.0.0/8' });
      const { auth } = await vault.ask('POST auth/token/create/remote', { policies: ['reader'] });
      const [revoked, spent] = [await create({}), await create({ num_uses: 1 })];
      await vault.write('auth/token/revoke', { token: revoked });
      await vault.as(spent).read('apps/data/team/db');
      for (const path of ['apps/data/top', 'transit/keys/same', 'pki/roles/web', 'sys/mounts'])
        await vault.ask(`GET ${path}`, undefined, { 'x-vault-wrap-ttl': '5h' });
      return {
        refused: [revoked, spent, auth.client_token],
        fixed: await create({ renewable: false }),
      };
    },
    async use(vault, { refused, fixed }) {
      assert.deepEqual(await vault.as('my-own-token').read('cubbyhole/a'), { mine: true });
      for (const token of refused) await requireRefused(vault.as(token), 'GET apps/data/team/db');
      await requireRefused(vault.as(fixed), 'POST auth/token/renew-self', {});
    },
  },
  'moved, upgraded and removed mounts': {
    async fill(vault) {
      for (const path of ['first', 'gone', 'upgraded', 'secret']) {
        await mount(vault, path, 'kv', { seal_wrap: true });
        await vault.write(`${path}/a/b`, { n: 1 });
      }
      await vault.ask('DELETE sys/mounts/gone');
      await vault.write('sys/remount', { from: 'first', to: 'teams/second' });
      await vault.write('sys/mounts/upgraded/tune', { options: { version: '2' } });
      await vault.write('sys/rotate');
      await vault.write('sys/audit/file', { type: 'file', options: { file_path: 'discard' } });
      await vault.write('sys/config/auditing/request-headers/x-trace', { hmac: true });
    },
    async use(vault) {
      assert.equal((await vault.read('secret/a/b')).n, 1);
      assert.equal((await vault.read('teams/second/a/b')).n, 1);
      assert.equal((await vault.read('upgraded/data/a/b')).data.n, 1);
      assert.equal(
        (await vault.read('sys/config/auditing/request-headers')).headers['x-trace'].hmac,
        true,
      );
    },
  },
  'more types of keys': {
    async fill(vault) {
      await mount(vault, 'keys', 'transit');
      await vault.read('keys/wrapping_key');
      await vault.write('keys/cache-config', { size: 50 });
      const held = [];
      for (const type of ['aes128-gcm96', 'ecdsa-p384', 'ecdsa-p521', 'rsa-3072', 'ed25519']) {
        const context = type === 'ed25519' ? { context: input } : {};
        await vault.write(`keys/keys/${type}`, {
          type,
          derived: 'context' in context,
          exportable: true,
          allow_plaintext_backup: true,
          auto_rotate_period: '720h',
        });
        const { signature, hmac } = await vault.write(
          `keys/${type.startsWith('aes') ? 'hmac' : 'sign'}/${type}`,
          { input, ...context },
        );
        await vault.write(`keys/restore/copy-${type}`, await vault.read(`keys/backup/${type}`));
        held.push([type, { input, signature, hmac, ...context }]);
      }
      return held;
    },
    async use(vault, held) {
      for (const [type, proof] of held)
        for (const name of [type, `copy-${type}`])
          assert.ok((await vault.write(`keys/verify/${name}`, proof)).valid);
    },
  },
  'an RSA ciphertext with the old padding': {
    async fill(vault) {
      const padding = { padding_scheme: 'pkcs1v15' };
      const { ciphertext } = await vault.write('keys/encrypt/rsa-3072', {
        plaintext: input,
        ...padding,
      });
      return { ciphertext, ...padding };
    },
    async use(vault, held) {
      assert.equal((await vault.write('keys/decrypt/rsa-3072', held)).plaintext, input);
    },
  },
  'an identity token that is introspected': {
    async fill(vault) {
      await vault.write('identity/oidc/config', { issuer: 'https://vault.example' });
      const { client_token } = await vault.login('userpass/login/jo.doe', { password: 'p' });
      return (await vault.as(client_token).read('identity/oidc/token/web')).token;
    },
    async use(vault, token) {
      assert.ok((await vault.ask('POST identity/oidc/introspect', { token })).active);
    },
  },
  'a secret id whose tokens are for another network': {
    fill: (vault) =>
      vault.write('auth/approle/role/batch/secret-id', { token_bound_cidrs: '10.0.0.0/8' }),
    async use(vault, { secret_id }) {
      const { client_token } = await vault.login('approle/login', {
        role_id: 'batch-jobs',
        secret_id,
      });
      await requireRefused(vault.as(client_token), 'GET auth/token/lookup-self');
    },
  },
  'SSH with its defaults': {
    async fill(vault) {
      await mount(vault, 'hosts', 'ssh');
      await vault.write('hosts/config/ca');
      await vault.write('hosts/roles/any', {
        key_type: 'ca',
        allow_user_certificates: true,
        allowed_users: 'ops',
      });
      await vault.write('hosts/roles/once', {
        key_type: 'otp',
        default_user: 'ops',
        cidr_list: '10.0.0.0/8',
      });
      return (await vault.write('hosts/creds/once', { ip: '10.0.0.1' })).key;
    },
    async use(vault, otp) {
      await vault.write('hosts/sign/any', { public_key: SSH_USER, valid_principals: 'ops' });
      await requireRefused(vault, 'POST hosts/sign/any', {
        public_key: SSH_USER,
        valid_principals: 'root',
      });
      assert.equal((await vault.write('hosts/verify', { otp })).username, 'ops');
    },
  },
  'an account of ACME': {
    async fill(vault) {
      await mount(vault, 'ca', 'pki');
      await vault.write('sys/mounts/ca/tune', {
        allowed_response_headers: ['Replay-Nonce', 'Link', 'Location'],
      });
      await vault.write('ca/root/generate/internal', { common_name: 'Unnamed' });
      await vault.write('ca/config/cluster', { path: ACME });
      await vault.write('ca/config/acme', { enabled: true });
      await vault.write('ca/tidy', { tidy_cert_store: true });
      const jwk = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
        format: 'jwk',
      });
      const { headers } = await postAcme(
        vault,
        'new-account',
        { jwk },
        { termsOfServiceAgreed: true },
      );
      const account = { jwk, kid: headers.location };
      const order = { identifiers: [{ type: 'dns', value: 'a.example.com' }] };
      await postAcme(vault, 'new-order', account, order);
      return { account, order, binding: await vault.write('ca/acme/new-eab') };
    },
    async use(vault, { account, order, binding }) {
      assert.equal((await postAcme(vault, 'new-order', account, order)).status, 201);
      const jwk = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
        format: 'jwk',
      });
      const externalAccountBinding = await new FlattenedSign(
        Buffer.from(JSON.stringify({ ...jwk, d: undefined })),
      )
        .setProtectedHeader({ alg: 'HS256', kid: binding.id, url: `${ACME}/acme/new-account` })
        .sign(Buffer.from(binding.key, 'base64url'));
      assert.equal(
        (await postAcme(vault, 'new-account', { jwk }, { externalAccountBinding })).status,
        201,
      );
    },
  },
  'more settings': {
    async fill(vault) {
      for (const type of ['gcp', 'azure']) await mount(vault, `auth/${type}`, type);
      for (const [path, settings] of Object.entries(SETTINGS)) await vault.write(path, settings);
    },
    async use(vault) {
      for (const [path, settings] of Object.entries(SETTINGS))
        assert.partialDeepStrictEqual(await vault.read(path), settings);
    },
  },
};
