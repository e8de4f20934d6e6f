import assert from 'node:assert/strict';
import { createLocalJWKSet, exportSPKI, generateKeyPair, jwtVerify, SignJWT } from 'jose';
import { presentCode } from './engines.ts';
import { base64, LASTING, LONG, mount, type Thing } from './thing.ts';
import type { Json, VaultApi } from './vault-api.ts';

const PASSWORD = 'correct horse größe';
const CALLBACK = 'https://app.example/callback';
const READER = `path "apps/data/team/*" { capabilities = ["read"] }
path "auth/token/create" { capabilities = ["update"] }
path "identity/oidc/token/*" { capabilities = ["read"] }`;
const DEFAULT = `path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
path "cubbyhole/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "identity/oidc/provider/+/authorize" { capabilities = ["read", "update"] }
path "plain/config" { capabilities = ["read"] }`;

const asAna = async (vault: VaultApi) =>
  await vault.login('people/login/ana', { password: PASSWORD });

/** Checks that a token has the policy "reader", and no more. */
export async function requireReader(vault: VaultApi, token: string): Promise<void> {
  assert.ok(await vault.as(token).read('apps/data/team/db'));
  assert.equal((await vault.as(token).send('GET apps/data/top')).status, 403);
}

export async function accessorOf(vault: VaultApi, path: string): Promise<string> {
  return (await vault.read('sys/auth'))[`${path}/`].accessor;
}

/** Policies, logins, identities and tokens, by the name of their check. They need the secrets of `engines`. */
export const logins: Readonly<Record<string, Thing>> = {
  policies: {
    async fill(vault) {
      await vault.write('sys/auth/token/tune', LASTING);
      await vault.write('sys/policies/acl/reader', { policy: READER });
      await vault.write('sys/policies/acl/default', { policy: DEFAULT });
      const policy = 'length = 31\nrule "charset" { charset = "abcdefgh" }';
      await vault.write('sys/policies/password/letters', { policy });
      await vault.write('sys/quotas/rate-limit/plain', { path: 'plain/', rate: 5000 });
    },
    async use(vault) {
      assert.equal((await vault.read('sys/policies/acl/reader')).policy, READER);
      const { password } = await vault.read('sys/policies/password/letters/generate');
      assert.match(password, /^[a-h]{31}$/);
      assert.equal((await vault.read('sys/quotas/rate-limit/plain')).rate, 5000);
    },
  },
  'a password': {
    async fill(vault) {
      await mount(vault, 'auth/people', 'userpass');
      const user = { password: PASSWORD, token_policies: ['reader'], token_ttl: '400000h' };
      await vault.write('auth/people/users/ana', user);
    },
    async use(vault) {
      await requireReader(vault, (await asAna(vault)).client_token);
      const wrong = await vault.as('').send('POST auth/people/login/ana', { password: 'wrong' });
      assert.equal(wrong.status, 400);
    },
  },
  'a secret id': {
    async fill(vault) {
      await mount(vault, 'auth/approle', 'approle');
      await vault.write('auth/approle/role/web', { token_policies: ['reader'], token_ttl: 600 });
      const { role_id } = await vault.read('auth/approle/role/web/role-id');
      const made = await vault.write('auth/approle/role/web/secret-id', {
        metadata: '{"host":"web-1"}',
      });
      return { role_id, secret_id: made.secret_id, accessor: made.secret_id_accessor };
    },
    async use(vault, { role_id, secret_id, accessor }) {
      const { client_token, metadata } = await vault.login('approle/login', { role_id, secret_id });
      await requireReader(vault, client_token);
      assert.equal(metadata.host, 'web-1');
      const found = await vault.write('auth/approle/role/web/secret-id/lookup', { secret_id });
      assert.equal(found.secret_id_accessor, accessor);
    },
  },
  'a signed login': {
    async fill(vault) {
      const { publicKey, privateKey } = await generateKeyPair('ES256');
      await mount(vault, 'auth/jwt', 'jwt');
      await vault.write('auth/jwt/config', {
        jwt_validation_pubkeys: [await exportSPKI(publicKey)],
        bound_issuer: 'https://ci.example',
      });
      await vault.write('auth/jwt/role/ci', {
        role_type: 'jwt',
        user_claim: 'sub',
        groups_claim: 'teams',
        bound_audiences: ['vault'],
        bound_claims: { branch: 'main' },
        token_ttl: 600,
      });
      const group = { name: 'builders', type: 'external', policies: ['reader'] };
      await vault.write('identity/group-alias', {
        name: 'build',
        canonical_id: (await vault.write('identity/group', group)).id,
        mount_accessor: await accessorOf(vault, 'jwt'),
      });
      const claims = { iss: 'https://ci.example', sub: 'job', aud: 'vault', branch: 'main' };
      const signer = new SignJWT({ ...claims, teams: ['build'] });
      signer.setProtectedHeader({ alg: 'ES256' }).setIssuedAt().setExpirationTime('50y');
      return { jwt: await signer.sign(privateKey) };
    },
    async use(vault, { jwt }) {
      const { client_token } = await vault.login('jwt/login', { role: 'ci', jwt });
      await requireReader(vault, client_token);
    },
  },
  'settings of logins at other servers': {
    async fill(vault) {
      const { certificate } = await vault.read('pki/cert/ca');
      await mount(vault, 'auth/cert', 'cert');
      await vault.write('auth/cert/certs/web', {
        certificate,
        allowed_dns_sans: ['a.example.com'],
        token_policies: ['reader'],
      });
      await mount(vault, 'auth/ldap', 'ldap');
      await vault.write('auth/ldap/config', {
        url: 'ldaps://ldap.example',
        userdn: 'ou=people,dc=example',
        binddn: 'cn=vault,dc=example',
        bindpass: 'directory password',
      });
      await vault.write('auth/ldap/groups/staff', { policies: ['reader'] });
      await vault.write('auth/ldap/users/bo', { groups: ['staff'] });
      await mount(vault, 'auth/kubernetes', 'kubernetes');
      await vault.write('auth/kubernetes/config', {
        kubernetes_host: 'https://kubernetes.example',
        kubernetes_ca_cert: certificate,
        token_reviewer_jwt: 'e30.e30.c2ln',
        disable_local_ca_jwt: true,
      });
      await vault.write('auth/kubernetes/role/web', {
        bound_service_account_names: ['web'],
        bound_service_account_namespaces: ['shop'],
        audience: 'vault',
      });
    },
    async use(vault) {
      const { allowed_dns_sans } = await vault.read('auth/cert/certs/web');
      assert.deepEqual(allowed_dns_sans, ['a.example.com']);
      assert.equal((await vault.read('auth/ldap/config')).userdn, 'ou=people,dc=example');
      assert.deepEqual((await vault.read('auth/ldap/groups/staff')).policies, ['reader']);
      assert.equal((await vault.read('auth/kubernetes/role/web')).audience, 'vault');
    },
  },
  'identities with their ids': {
    async fill(vault) {
      const { entity_id: entity } = await asAna(vault);
      const accessor = await accessorOf(vault, 'people');
      const own = `path "apps/data/home/{{identity.entity.aliases.${accessor}.name}}" { capabilities = ["read"] }`;
      await vault.write('sys/policies/acl/home', { policy: own });
      await vault.write('apps/data/home/ana', { data: { mine: true } });
      await vault.write(`identity/entity/id/${entity}`, { name: 'ana', metadata: { desk: '7' } });
      const team = await vault.write('identity/group', {
        name: 'team',
        member_entity_ids: [entity],
      });
      const all = { name: 'all', member_group_ids: [team.id], policies: ['home'] };
      return { entity, accessor, group: (await vault.write('identity/group', all)).id };
    },
    async use(vault, { entity, accessor, group }) {
      const { entity_id, client_token } = await asAna(vault);
      assert.equal(entity_id, entity);
      assert.equal(await accessorOf(vault, 'people'), accessor);
      assert.equal((await vault.read(`identity/group/id/${group}`)).name, 'all');
      assert.equal((await vault.read(`identity/entity/id/${entity}`)).metadata.desk, '7');
      assert.ok(await vault.as(client_token).read('apps/data/home/ana'));
    },
  },
  'a second factor': {
    async fill(vault) {
      await mount(vault, 'auth/admins', 'userpass');
      await vault.write('auth/admins/users/bo', { password: PASSWORD, token_policies: ['reader'] });
      const { entity_id } = await vault.login('admins/login/bo', { password: PASSWORD });
      const { method_id } = await vault.write('identity/mfa/method/totp', { issuer: 'Example' });
      const enrolment = { method_id, entity_id };
      const { url } = await vault.write('identity/mfa/method/totp/admin-generate', enrolment);
      await vault.write('identity/mfa/login-enforcement/admins', {
        mfa_method_ids: [method_id],
        auth_method_accessors: [await accessorOf(vault, 'admins')],
      });
      return { method: method_id, seed: new URL(url).searchParams.get('secret') };
    },
    async use(vault, { method, seed }) {
      const first = await vault.login('admins/login/bo', { password: PASSWORD });
      assert.equal(first.client_token, '');
      const { auth } = await vault.as('').ask('POST sys/mfa/validate', {
        mfa_request_id: first.mfa_requirement.mfa_request_id,
        mfa_payload: { [method]: [presentCode(seed)] },
      });
      await requireReader(vault, auth.client_token);
    },
  },
  tokens: {
    async fill(vault) {
      const create = async (as: VaultApi, path: string, body: object) =>
        (await as.ask(`POST auth/token/${path}`, body)).auth;
      const login = await asAna(vault);
      const child = await create(vault.as(login.client_token), 'create', { ttl: '300000h' });
      await vault.write('auth/token/roles/jobs', { allowed_policies: ['reader'], orphan: true });
      const ofRole = await create(vault, 'create/jobs', { period: LONG });
      const ofRoot = await create(vault, 'create', { policies: ['reader'], meta: { for: 'cron' } });
      await vault.as(child.client_token).write('cubbyhole/notes/a', { only: 'mine' });
      const held = ({ client_token, accessor }: Json) => ({ token: client_token, accessor });
      return { login: held(login), child: held(child), ofRole: held(ofRole), ofRoot: held(ofRoot) };
    },
    async use(vault, held) {
      for (const { token, accessor } of Object.values<Json>(held)) {
        await requireReader(vault, token);
        const { auth } = await vault.as(token).ask('POST auth/token/renew-self', {});
        assert.ok(auth.lease_duration > 0);
        const found = await vault.write('auth/token/lookup-accessor', { accessor });
        assert.deepEqual(found.policies, ['default', 'reader']);
      }
      assert.deepEqual(await vault.as(held.child.token).read('cubbyhole/notes/a'), {
        only: 'mine',
      });
    },
  },
  'an identity token': {
    async fill(vault) {
      const times = { rotation_period: '87600h', verification_ttl: LONG };
      const key = { ...times, algorithm: 'ES256', allowed_client_ids: ['*'] };
      await vault.write('identity/oidc/key/apps', key);
      await vault.write('identity/oidc/role/web', { key: 'apps', ttl: '400000h' });
      const ana = vault.as((await asAna(vault)).client_token);
      const { token, client_id } = await ana.read('identity/oidc/token/web');
      await vault.write('identity/oidc/key/apps/rotate');
      return { token, audience: client_id };
    },
    async use(vault, { token, audience }) {
      const keys = createLocalJWKSet(await vault.ask('GET identity/oidc/.well-known/keys'));
      const ana = vault.as((await asAna(vault)).client_token);
      for (const signed of [token, (await ana.read('identity/oidc/token/web')).token])
        await jwtVerify(signed, keys, { audience });
    },
  },
  'an OpenID client': {
    async fill(vault) {
      await vault.write('identity/oidc/scope/desk', {
        template: '{"desk": {{identity.entity.metadata.desk}}}',
      });
      const { id } = await vault.read('identity/group/name/team');
      await vault.write('identity/oidc/assignment/team', { group_ids: [id] });
      const client = { key: 'apps', redirect_uris: [CALLBACK], assignments: ['team'] };
      await vault.write('identity/oidc/client/wiki', client);
      const { client_id, client_secret } = await vault.read('identity/oidc/client/wiki');
      const provider = { allowed_client_ids: [client_id], scopes_supported: ['desk'] };
      await vault.write('identity/oidc/provider/staff', provider);
      return { client_id, client_secret };
    },
    async use(vault, { client_id, client_secret }) {
      const at = 'identity/oidc/provider/staff';
      const common = { client_id, redirect_uri: CALLBACK };
      const asked = { ...common, scope: 'openid desk', response_type: 'code', state: 's' };
      const ana = vault.as((await asAna(vault)).client_token);
      const { code } = await ana.ask(
        `GET ${at}/authorize?${new URLSearchParams(asked).toString()}`,
      );
      const redeem = { code, grant_type: 'authorization_code', redirect_uri: CALLBACK };
      const basic = { authorization: `Basic ${base64(`${client_id}:${client_secret}`)}` };
      const { id_token } = await vault.as('').ask(`POST ${at}/token`, redeem, basic);
      const keys = createLocalJWKSet(await vault.ask(`GET ${at}/.well-known/keys`));
      const { payload } = await jwtVerify(id_token, keys, { audience: client_id });
      assert.equal(payload['desk'], '7');
    },
  },
  namespaces: {
    async fill(vault) {
      await vault.write('sys/namespaces/shop', { custom_metadata: { cost: '12' } });
      await vault.in('shop').write('sys/namespaces/eu');
      const eu = vault.in('shop/eu');
      await mount(eu, 'plain', 'kv');
      await eu.write('plain/key', { of: 'eu' });
      const policy = 'path "plain/*" { capabilities = ["read"] }';
      await eu.write('sys/policies/acl/local', { policy });
      await mount(eu, 'auth/people', 'userpass');
      await eu.write('auth/people/users/cy', { password: PASSWORD, token_policies: ['local'] });
      const { client_token, entity_id } = await eu.login('people/login/cy', { password: PASSWORD });
      return { token: client_token, entity: entity_id };
    },
    async use(vault, { token, entity }) {
      const eu = vault.in('shop/eu');
      assert.deepEqual(await eu.as(token).read('plain/key'), { of: 'eu' });
      assert.equal((await vault.as(token).send('GET plain/a/b')).status, 403);
      assert.equal((await eu.login('people/login/cy', { password: PASSWORD })).entity_id, entity);
      assert.ok(await eu.read(`identity/entity/id/${entity}`));
      assert.equal((await vault.read('sys/namespaces/shop')).custom_metadata.cost, '12');
    },
  },
};
