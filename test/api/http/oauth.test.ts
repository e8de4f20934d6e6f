import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { profileArea } from '../../../src/vault/identity/oauth-profiles.ts';
import type { OAuthProfile } from '../../../src/vault/records/oauth-profile.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
} from '../../../src/vault/records/record-areas.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

/** Requests of Vault's clients and of Terraform's provider, and the values that they compare. */
const PATH = '/v1/sys/config/oauth-resource-server/idp';
const ALGORITHMS = 'RS256 RS384 RS512 ES256 ES384 ES512 PS256 PS384 PS512'.split(' ');
let http: HttpVault;
let key: Awaited<ReturnType<typeof generateKeyPair>>;
let pem = '';
beforeAll(async () => {
  http = await startHttpVault();
  key = await generateKeyPair('ES256');
  pem = `${await exportSPKI(key.publicKey)}\n`;
});
afterAll(() => http[Symbol.asyncDispose]());

/** Terraform sends its defaults with every request. */
const usual = {
  use_jwks: false,
  no_default_policy: false,
  user_claim: 'sub',
  supported_algorithms: ALGORITHMS,
  jwt_type: 'access_token',
  clock_skew_leeway: 0,
  enabled: true,
  optional_authorization_details: false,
};
const profile = () => ({
  ...usual,
  issuer_id: 'https://idp.example/',
  public_keys: [{ key_id: 'k1', pem }],
  audiences: ['vault'],
});
const put = (body: object) => http.ask(`PUT ${PATH}`, body);

describe('the profile of an OAuth issuer', () => {
  it('is read back as it was written, and keeps its id', async () => {
    const made = await put(profile());
    expect([made.status, warningOf(made)]).toEqual([204, '']);
    const { data } = (await http.ask(`GET ${PATH}`)).json;
    expect(data).toMatchObject({ ...profile(), profile_name: 'idp', local: false });
    expect(data).not.toHaveProperty('jwks_uri');
    await put({ ...profile(), clock_skew_leeway: 30 });
    expect((await http.ask(`GET ${PATH}`)).json.data).toMatchObject({
      config_id: data.config_id,
      clock_skew_leeway: 30,
    });
    expect((await http.ask('LIST /v1/sys/config/oauth-resource-server')).json.data.keys).toEqual([
      'idp',
    ]);
  });

  it('drops its former keys when it changes to an address, and back', async () => {
    await put(profile());
    const jwks = { use_jwks: true, jwks_uri: 'https://127.0.0.1:1/keys' };
    expect((await put(jwks)).status).toBe(204);
    const { data } = (await http.ask(`GET ${PATH}`)).json;
    expect(data).toMatchObject(jwks);
    expect(data).not.toHaveProperty('public_keys');
    const { public_keys } = profile();
    expect((await put({ use_jwks: false, public_keys })).status).toBe(204);
    expect((await http.ask(`GET ${PATH}`)).json.data).not.toHaveProperty('jwks_uri');
  });

  it.each([
    ['another issuer', { issuer_id: 'https://other.example' }],
    ['no audiences', { audiences: [] }],
    ['no keys', { use_jwks: true }],
    ['both kinds of keys', { jwks_uri: 'https://127.0.0.1:1/keys' }],
    ['keys without TLS', { use_jwks: true, public_keys: [], jwks_uri: 'ftp://127.0.0.1:1/keys' }],
    ['a shared secret', { supported_algorithms: ['HS256'] }],
    ['an invalid key', { public_keys: [{ key_id: 'k1', pem: 'x' }] }],
    ['another type of tokens', { jwt_type: 'transaction_token' }],
    ['storage in one cluster only', { local: true }],
  ])('is refused with %s', async (_, more) => {
    await put(profile());
    expect((await put({ ...profile(), ...more })).status).toBe(400);
  });

  it('is refused with a private key, which does not appear in the answer', async () => {
    const pair = await generateKeyPair('ES256', { extractable: true });
    const { exportPKCS8 } = await import('jose');
    const secret = await exportPKCS8(pair.privateKey);
    const refused = await put({ ...profile(), public_keys: [{ key_id: 'k1', pem: secret }] });
    expect(refused.status).toBe(400);
    expect(refused.text).not.toContain(secret.slice(40, 80));
  });

  it('is unique for each issuer, however the issuer is spelled', async () => {
    await put(profile());
    const other = { ...profile(), issuer_id: 'https://IDP.example' };
    const path = '/v1/sys/config/oauth-resource-server/second';
    expect((await http.ask(`PUT ${path}`, other)).status).toBe(400);
    expect((await http.ask(`DELETE ${PATH}`)).status).toBe(204);
    expect((await http.ask(`PUT ${path}`, other)).status).toBe(204);
    expect((await http.ask(`GET ${PATH}`)).status).toBe(404);
    await http.ask(`DELETE ${path}`);
  });
});

it('signed tokens need no activation, but clients can still request it', async () => {
  const flags = { activated: ['oauth-resource-server'], unactivated: [] };
  const path = '/v1/sys/activation-flags';
  const activated = await http.ask(`PUT ${path}/oauth-resource-server/activate`, {});
  expect([activated.status, activated.json.data]).toEqual([200, flags]);
  expect((await http.ask(`GET ${path}`)).json.data).toEqual(flags);
  expect((await http.ask(`PUT ${path}/secrets-sync/activate`, {})).status).toBe(400);
});

describe('a signed token over HTTP', () => {
  let token = '';
  beforeAll(async () => {
    await put(profile());
    const rule = 'path "secret/*" { capabilities = ["read", "update", "create"] }';
    await http.ask('PUT /v1/sys/policies/acl/app', { policy: rule });
    const entity = { name: 'robot', policies: ['app'] };
    const { id } = (await http.ask('PUT /v1/identity/entity', entity)).json.data;
    const { mount_accessor } = (await http.ask(`GET ${PATH}`)).json.data;
    const alias = { name: 'robot', canonical_id: id, mount_accessor };
    await http.ask('PUT /v1/identity/entity-alias', alias);
    await http.ask('PUT /v1/agent-registry/register', { display_name: 'robot', entity_id: id });
    const seconds = Math.floor(http.vault.clock.wallMs() / 1000);
    const details = Array.from({ length: 60 }, (_, at) => ({
      type: 'vault:path_access',
      path: at === 0 ? 'secret/data/a' : `secret/data/a-long-name-of-something-else/${at}`,
      capabilities: ['create', 'read', 'update'],
    }));
    token = await new SignJWT({
      iss: 'https://idp.example',
      aud: ['vault'],
      sub: 'robot',
      exp: seconds + 60,
      authorization_details: details,
    })
      .setProtectedHeader({ alg: 'ES256', kid: 'k1', typ: 'at+jwt' })
      .sign(key.privateKey);
  });

  it('is accepted in the header for tokens, also if it is long', async () => {
    expect(token.length).toBeGreaterThan(8192);
    const headers = { 'x-vault-token': token };
    const body = { data: { a: 'x'.repeat(300_000) } };
    expect((await http.ask('PUT /v1/secret/data/a', body, headers)).status).toBe(200);
    expect((await http.ask('GET /v1/secret/data/a', undefined, headers)).status).toBe(200);
    expect((await http.ask('GET /v1/secret/data/b', undefined, headers)).status).toBe(403);
  });

  it('is refused by a profile that was stored without audiences, until it has some', async () => {
    await changeStored(http.vault, (storage) => {
      const area = profileArea(ROOT_NAMESPACE);
      const stored = decodeRecord<OAuthProfile>(storage.get(area, ['idp']) ?? new Uint8Array());
      const changes = stored.changes + 1;
      storage.put(area, ['idp'], encodeRecord({ ...stored, audiences: [], changes }));
    });
    const write = async () =>
      (await http.ask('PUT /v1/secret/data/a', { data: {} }, { 'x-vault-token': token })).status;
    expect(await write()).toBe(403);
    await put({ audiences: ['vault'] });
    expect(await write()).toBe(200);
  });
});
