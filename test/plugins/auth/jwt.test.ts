import { generateKeyPairSync } from 'node:crypto';
import { SignJWT, UnsecuredJWT } from 'jose';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { jwt } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';
import { forgetExactAliases } from '../../harness/change-stored.ts';
import {
  type Claims,
  type IdentityProvider,
  startIdentityProvider,
} from '../../harness/identity-provider.ts';

const clientId = 'strongroom';
const clientSecret = 'canary-client-secret';
let http: HttpVault;
let provider: IdentityProvider;
const nobody = { 'x-vault-token': '' };

beforeAll(async () => {
  http = await startHttpVault([jwt('jwt'), jwt('oidc')]);
  const nowMs = () => http.vault.clock.nowMs;
  provider = await startIdentityProvider({ clientId, clientSecret, nowMs });
  for (const type of ['jwt', 'oidc']) {
    await http.ask(`POST /v1/sys/auth/${type}`, { type });
    const config = {
      oidc_discovery_url: provider.issuer,
      oidc_discovery_ca_pem: provider.ca,
      oidc_client_id: clientId,
      oidc_client_secret: clientSecret,
      default_role: 'all',
    };
    await http.ask(`POST /v1/auth/${type}/config`, config);
  }
  await role('all', {});
});
afterAll(async () => {
  await provider[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

const role = (name: string, body: object) =>
  http.ask(`POST /v1/auth/jwt/role/${name}`, {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'vault',
    token_policies: 'team',
    ...body,
  });
const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };
const good: Claims = { sub: 'ana', aud: 'vault' };
const login = (token: string, name?: string) =>
  http.ask('POST /v1/auth/jwt/login', { role: name, jwt: token }, nobody);
const statusOf = async (claims: Claims, name?: string) =>
  (await login(await provider.sign({ ...good, ...claims }), name)).status;
const seconds = () => Math.floor(http.vault.clock.nowMs / 1000);

describe('a login by a signed token', () => {
  it('issues a token to callers that the role accepts', async () => {
    const mapped = {
      claim_mappings: { email: 'mail', '/org/id': 'org' },
      groups_claim: 'groups',
    };
    await role('mapped', mapped);
    const claims = { ...good, email: 'a@b', org: { id: 7 }, groups: ['ops'] };
    const { json } = await login(await provider.sign(claims), 'Mapped');
    expect(json.auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: { role: 'mapped', mail: 'a@b', org: '7' },
    });
    const { data } = (await http.ask(`GET /v1/identity/entity/id/${json.auth.entity_id}`)).json;
    expect(data.aliases[0].metadata).toEqual({ mail: 'a@b', org: '7' });
  });

  it("shows policies the role of their own token, whatever the person's later logins use", async () => {
    const { accessor } = (await http.ask('GET /v1/sys/auth/jwt')).json.data;
    const path = `stages/{{identity.entity.aliases.${accessor}.metadata.role}}`;
    const policy = `path "${path}" { capabilities = ["read"] }`;
    await http.ask('POST /v1/sys/policies/acl/stage', { policy });
    for (const name of ['dev', 'prod']) await role(name, { token_policies: 'stage' });
    const token = (await login(await provider.sign(good), 'dev')).json.auth.client_token;
    await login(await provider.sign(good), 'prod');
    const paths = ['stages/dev', 'stages/prod'];
    const own = { 'x-vault-token': token };
    const { json } = await http.ask('POST /v1/sys/capabilities-self', { paths }, own);
    expect(paths.map((one) => json.data[one])).toEqual([['read'], ['deny']]);
  });

  it('joins a group in any letter case, but not with spaces around its name', async () => {
    const { accessor } = (await http.ask('GET /v1/sys/auth/jwt')).json.data;
    const group = { type: 'external', policies: 'audit' };
    const { id } = (await http.ask('POST /v1/identity/group', group)).json.data;
    const alias = { name: 'audit', mount_accessor: accessor, canonical_id: id };
    await http.ask('POST /v1/identity/group-alias', alias);
    await role('spaces', { groups_claim: 'groups' });
    for (const name of ['audit', ' audit', 'AUDIT', 'audit\u00a0']) {
      const { json } = await login(await provider.sign({ ...good, groups: [name] }), 'spaces');
      expect([name, json.auth.policies.includes('audit')]).toEqual([name, name === name.trim()]);
    }
  });

  it.each<[string, Claims]>([
    ['its issuer', { iss: undefined }],
    ['another issuer', { iss: 'https://other.example' }],
    ['its audience', { aud: undefined }],
    ['another audience', { aud: 'other' }],
    ['its subject', { sub: undefined }],
    ['all of its times', { exp: undefined, iat: undefined }],
    ['an end that has come', { exp: 1 }],
    ['a beginning that has not', { nbf: 4_000_000_000 }],
    ['the time of its making', { iat: 4_000_000_000 }],
  ])('is refused for %s', async (_, claims) => {
    expect(await statusOf(claims)).toBe(400);
    expect(await statusOf({})).toBe(200);
  });

  it('is bound by subject and claims, as texts or patterns', async () => {
    await role('bound', {
      bound_subject: 'ana',
      bound_claims: { team: ['a', 'b'], '/org/id': 7 },
    });
    const { data } = (await http.ask('GET /v1/auth/jwt/role/bound')).json;
    expect(data.bound_claims).toEqual({ team: ['a', 'b'], '/org/id': 7 });
    const claims = { team: 'b', org: { id: 7 } };
    expect(await statusOf(claims, 'bound')).toBe(200);
    expect(await statusOf({ ...claims, sub: 'bob' }, 'bound')).toBe(400);
    expect(await statusOf({ ...claims, team: undefined }, 'bound')).toBe(400);
    expect(await statusOf({ ...claims, team: 'a*' }, 'bound')).toBe(400);
    expect(await statusOf({ ...claims, org: { id: 8 } }, 'bound')).toBe(400);
    await role('glob', { bound_claims: '{"ref":"refs/heads/*"}', bound_claims_type: 'glob' });
    expect(await statusOf({ ref: 'refs/heads/main' }, 'glob')).toBe(200);
    expect(await statusOf({ ref: 'refs/tags/main' }, 'glob')).toBe(400);
  });

  it('has some leeway for clocks, and no more', async () => {
    expect(await statusOf({ exp: seconds() - 30 })).toBe(200);
    expect(await statusOf({ exp: seconds() - 90 })).toBe(400);
    await role('late', { expiration_leeway: 60 });
    expect(await statusOf({ exp: seconds() - 90 }, 'late')).toBe(200);
    expect(await statusOf({ nbf: seconds() + 90 }, 'late')).toBe(400);
    await role('exact', { clock_skew_leeway: -1, expiration_leeway: '-1' });
    expect(await statusOf({ exp: seconds() - 5 }, 'exact')).toBe(400);
    expect(await statusOf({ exp: seconds() + 60 }, 'exact')).toBe(200);
  });

  it('without an expiry is accepted for a short time after it was issued, and never without any time', async () => {
    expect(await statusOf({ exp: undefined, iat: seconds() - 200 })).toBe(200);
    expect(await statusOf({ exp: undefined, iat: seconds() - 220 })).toBe(400);
    expect(await statusOf({ exp: undefined, iat: undefined })).toBe(400);
  });

  it('accepts only signatures by a key of the issuer', async () => {
    const claims = { ...good, iss: provider.issuer, exp: seconds() + 60, iat: seconds() };
    const own = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const jwk = own.publicKey.export({ format: 'jwk' });
    const forge = (header: object) =>
      new SignJWT(claims).setProtectedHeader({ alg: 'ES256', ...header }).sign(own.privateKey);
    const pem = own.publicKey.export({ type: 'spki', format: 'pem' });
    const tokens = [
      new UnsecuredJWT(claims).encode(),
      await forge({}),
      await forge({ jwk }),
      await forge({ jku: `${provider.issuer}/mine`, kid: 'mine' }),
      await new SignJWT(claims).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(pem)),
      await provider.sign(good, { typ: 'logout+jwt' }),
      await provider.sign(good, { crit: ['unheard-of'], 'unheard-of': 1 }),
      'no.token.at-all',
      '',
    ];
    const shown = await Promise.all(tokens.map((token) => login(token)));
    expect(new Set(shown.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    expect(shown[0]?.status).toBe(400);
    expect(provider.asked).not.toContain('/mine');
  });

  it('tries the keys of the issuer for an empty key id', async () => {
    expect((await login(await provider.sign(good, { kid: '' }))).status).toBe(200);
  });

  it('works with keys in PEM, whatever key id the token names', async () => {
    const pairs = [1, 2].map(() => generateKeyPairSync('rsa', { modulusLength: 2048 }));
    const jwt_validation_pubkeys = pairs.map(({ publicKey }) =>
      publicKey.export({ type: 'spki', format: 'pem' }),
    );
    await http.ask('POST /v1/sys/auth/pem', { type: 'jwt' });
    await http.ask('POST /v1/auth/pem/config', { jwt_validation_pubkeys, default_role: 'all' });
    const all = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault' };
    await http.ask('POST /v1/auth/pem/role/all', all);
    for (const { privateKey } of pairs) {
      const signed = await new SignJWT({ ...good, exp: seconds() + 60 })
        .setProtectedHeader({ alg: 'RS256', kid: 'some-key' })
        .sign(privateKey);
      expect((await http.ask('POST /v1/auth/pem/login', { jwt: signed }, nobody)).status).toBe(200);
    }
  });

  it('may accept any subject only on a lenient node, with a warning', async () => {
    const open = { role_type: 'jwt', user_claim: 'sub' };
    expect((await http.ask('POST /v1/auth/jwt/role/open', open)).status).toBe(400);
    const strict = { otherEngines: [jwt('jwt')] };
    await using lenient = await startHttpVault([jwt('jwt', true)], undefined, strict);
    await lenient.ask('POST /v1/sys/auth/jwt', { type: 'jwt' });
    const shown = await lenient.ask('POST /v1/auth/jwt/role/open', open);
    expect(warningOf(shown)).toContain('bound_audiences is empty');
    const config = { oidc_discovery_url: provider.issuer, oidc_discovery_ca_pem: provider.ca };
    await lenient.ask('POST /v1/auth/jwt/config', config);
    await lenient.ask('POST /v1/auth/jwt/role/mailed', { ...open, user_claim: 'email' });
    // Some CI systems sign their tokens like this.
    const signed = await provider.sign({ email: 'a@b' });
    const asked = { role: 'mailed', jwt: signed };
    expect((await lenient.ask('POST /v1/auth/jwt/login', asked, nobody)).status).toBe(200);
    for (const aud of ['another-service', ['another-service', 'vault']]) {
      const forOther = { role: 'mailed', jwt: await provider.sign({ email: 'a@b', aud }) };
      expect((await lenient.ask('POST /v1/auth/jwt/login', forOther, nobody)).status).toBe(400);
      expect(lenient.vault.audit.at(-1)?.fields['check']).toContain('is for an audience');
    }
    await expect(
      lenient.vault.callOther('jwt.login', { mount: 'jwt', ...asked }, { token: undefined }),
    ).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
    expect(lenient.vault.audit.at(-1)?.fields['check']).toContain('bound_audiences');
  });

  it('allows a minute of clock skew if its role says 0, and still shows 0', async () => {
    await role('usual', { clock_skew_leeway: 0 });
    const { data } = (await http.ask('GET /v1/auth/jwt/role/usual')).json;
    expect(data.clock_skew_leeway).toBe(0);
    expect(await statusOf({ exp: seconds() - 30 }, 'usual')).toBe(200);
  });

  it('is refused unless the issuer lists the groups', async () => {
    await role('grouped', { groups_claim: 'groups' });
    expect(await statusOf({ groups: ['ops'] }, 'grouped')).toBe(200);
    expect(await statusOf({ groups: [] }, 'grouped')).toBe(200);
    for (const groups of [undefined, null, [{ name: 'ops' }]])
      expect(await statusOf({ groups }, 'grouped')).toBe(400);
    const elsewhere = {
      _claim_names: { groups: 'src1' },
      _claim_sources: { src1: { endpoint: 'https://graph.example/me/getMemberObjects' } },
    };
    expect(await statusOf(elsewhere, 'grouped')).toBe(400);
    expect(await statusOf(elsewhere)).toBe(200);
  });

  it('fetches new keys on first use, and works without the issuer for a while', async () => {
    const before = await provider.sign(good);
    http.vault.clock.nowMs += 11_000;
    await provider.rotate();
    expect(await statusOf({})).toBe(200);
    expect((await login(before)).status).toBe(400);
    provider.isDown = true;
    http.vault.clock.nowMs += 6 * 60_000;
    expect(await statusOf({})).toBe(200);
    http.vault.clock.nowMs += 60 * 60_000;
    expect(await statusOf({})).toBe(503);
    // The pause between fetches does not bring the expired keys back.
    expect(await statusOf({})).toBe(503);
    provider.isDown = false;
    http.vault.clock.nowMs += 11_000;
    expect(await statusOf({})).toBe(200);
  });

  it('is renewed while the role would still accept the caller', async () => {
    await role('shop', {});
    const { json } = await login(await provider.sign(good), 'shop');
    const self = { 'x-vault-token': json.auth.client_token as string };
    const renew = async () => (await http.ask('POST /v1/auth/token/renew-self', {}, self)).status;
    expect(await renew()).toBe(200);
    await role('shop', { bound_subject: 'bob' });
    expect(await renew()).toBe(400);
  });

  it('has a limited lifetime if its groups cannot be checked again', async () => {
    const [day, period] = [86_400_000, '768h'];
    const tokens: Record<string, string> = {};
    for (const [name, more] of Object.entries({ plain: {}, grouped: { groups_claim: 'groups' } })) {
      await role(name, { token_period: period, ...more });
      const { json } = await login(await provider.sign({ ...good, groups: [] }), name);
      tokens[name] = json.auth.client_token as string;
    }
    const renew = async (name: string) =>
      (
        await http.ask(
          'POST /v1/auth/token/renew-self',
          {},
          { 'x-vault-token': tokens[name] ?? '' },
        )
      ).status;
    const before = http.vault.clock.nowMs;
    http.vault.clock.nowMs += 31 * day;
    expect([await renew('plain'), await renew('grouped')]).toEqual([200, 200]);
    http.vault.clock.nowMs += 2 * day;
    expect([await renew('plain'), await renew('grouped')]).toEqual([200, 400]);
    http.vault.clock.nowMs = before;
  });

  it('needs roles that restrict their tokens, and valid settings', async () => {
    expect((await role('open', { bound_audiences: '' })).status).toBe(400);
    expect((await role('nobody', { user_claim: '' })).status).toBe(400);
    expect((await role('odd', { bound_claims: '{"a":[]}' })).status).toBe(400);
    expect((await role('odd', { claim_mappings: { a: 'x', b: 'x' } })).status).toBe(400);
    const config = (body: object) => http.ask('POST /v1/auth/jwt/config', body);
    expect((await config({ jwks_url: provider.jwksUrl })).status).toBe(400);
    expect((await config({ oidc_discovery_url: 'http://idp.example' })).status).toBe(400);
    expect((await config({ jwt_supported_algs: 'HS256' })).status).toBe(400);
    const { text } = await http.ask('GET /v1/auth/jwt/config');
    expect(text).toContain(provider.issuer);
    expect(text).not.toMatch(/canary|state_key/);
  });
});

describe('a numeric claim beyond 2^53', () => {
  const enter = async (id: string, name = 'by-id') =>
    await login(await provider.sign({ ...good, id: rawJSON(id) }), name);
  beforeAll(async () => {
    await role('by-id', { user_claim: 'id', claim_mappings: { id: 'id' } });
  });

  it('names one person, whose token can be renewed', async () => {
    const { auth } = (await enter('7310000000000000101')).json;
    expect(auth.metadata.id).toBe('7310000000000000101');
    expect((await enter('7310000000000000102')).json.auth.entity_id).not.toBe(auth.entity_id);
    const own = { 'x-vault-token': auth.client_token };
    expect((await http.ask('POST /v1/auth/token/renew-self', {}, own)).status).toBe(200);
  });

  it('matches only its own bound claim', async () => {
    await role('one-id', { bound_claims: { id: rawJSON('7310000000000000101') } });
    expect((await enter('7310000000000000101', 'one-id')).status).toBe(200);
    expect((await enter('7310000000000000102', 'one-id')).status).toBe(400);
  });

  it('leads to an entity under a rounded number only once its alias is confirmed', async () => {
    const rounded = '7320000000000000000';
    const shared = (await enter(rounded)).json.auth.entity_id;
    await forgetExactAliases(http.vault, shared);
    expect((await enter(rounded)).status).toBe(400);
    expect((await enter('7320000000000000001')).json.auth.entity_id).not.toBe(shared);
    const [alias] = (await http.ask(`GET /v1/identity/entity/id/${shared}`)).json.data.aliases;
    await http.ask(`POST /v1/identity/entity-alias/id/${alias.id}`, { name: rounded });
    expect((await enter(rounded)).json.auth.entity_id).toBe(shared);
    expect((await enter('7320000000000000002')).status).toBe(200);
  });
});

describe('a login with a browser', () => {
  const redirect_uri = 'http://localhost:8250/oidc/callback';
  beforeEach(async () => {
    provider.forged = {};
    provider.person = { sub: 'u1', groups: [] };
    await http.ask('POST /v1/auth/oidc/role/all', {
      user_claim: 'sub',
      allowed_redirect_uris: redirect_uri,
      groups_claim: 'groups',
      token_policies: 'people',
    });
  });

  const begin = async (body: object = {}) => {
    const asked = { redirect_uri, client_nonce: 'mine', ...body };
    const shown = await http.ask('POST /v1/auth/oidc/oidc/auth_url', asked, nobody);
    return { status: shown.status, url: String(shown.json.data?.auth_url) };
  };
  /** Acts like a browser: it follows the address, and returns with a code. */
  const browse = async (url: string) => {
    const { get } = await import('node:https');
    const back = await new Promise<string>((resolve, reject) => {
      get(url, { ca: provider.ca, agent: false }, (answer) => {
        answer.resume();
        resolve(String(answer.headers.location));
      }).on('error', reject);
    });
    return new URL(back).searchParams;
  };
  const finish = async (back: URLSearchParams, more: Record<string, string> = {}) => {
    const query = new URLSearchParams({ ...Object.fromEntries(back), ...more });
    return await http.ask(`GET /v1/auth/oidc/oidc/callback?${query.toString()}`, undefined, nobody);
  };

  it('issues one token, to the client that began it', async () => {
    const back = await browse((await begin()).url);
    expect((await finish(back)).status).toBe(400);
    expect((await finish(back, { client_nonce: 'other' })).status).toBe(400);
    const { json } = await finish(back, { client_nonce: 'mine' });
    expect(json.auth).toMatchObject({ policies: ['default', 'people'], metadata: { role: 'all' } });
    expect((await finish(back, { client_nonce: 'mine' })).status).toBe(400);
  });

  it('keeps all digits of a long number in the user info', async () => {
    const { userInfo } = provider;
    provider.forged = { sub: 'ana' };
    provider.userInfo = { sub: 'ana', id: rawJSON('7310000000000000101') };
    await http.ask('POST /v1/auth/oidc/role/all', { claim_mappings: { id: 'id' } });
    const { json } = await finish(await browse((await begin()).url), { client_nonce: 'mine' });
    provider.userInfo = userInfo;
    expect(json.auth.metadata.id).toBe('7310000000000000101');
  });

  it('accepts a token with several audiences, if this vault requested it', async () => {
    provider.forged = { aud: [clientId, 'project'], azp: clientId };
    const back = await browse((await begin()).url);
    expect((await finish(back, { client_nonce: 'mine' })).status).toBe(200);
  });

  it('authenticates with the method that the issuer expects of this client', async () => {
    provider.isPostOnly = true;
    const back = await browse((await begin()).url);
    expect((await finish(back, { client_nonce: 'mine' })).status).toBe(200);
    provider.isPostOnly = false;
  });

  it('that began without its own nonce is completed with the nonce in the address', async () => {
    const { url } = await begin({ client_nonce: '' });
    const nonce = new URL(url).searchParams.get('nonce') ?? '';
    const back = await browse(url);
    expect((await finish(back)).status).toBe(400);
    expect((await finish(back, { nonce })).status).toBe(200);
  });

  it("returns only the request's parameters if the issuer names no login page", async () => {
    await http.ask('POST /v1/sys/auth/programs', { type: 'oidc' });
    await http.ask('POST /v1/auth/programs/config', {
      oidc_discovery_url: `${provider.issuer}/programs`,
      oidc_discovery_ca_pem: provider.ca,
      oidc_client_id: clientId,
      oidc_client_secret: 'secret',
    });
    const role = { user_claim: 'sub', allowed_redirect_uris: redirect_uri };
    await http.ask('POST /v1/auth/programs/role/all', role);
    const asked = { role: 'all', redirect_uri };
    const { json } = await http.ask('POST /v1/auth/programs/oidc/auth_url', asked, nobody);
    expect(json.data.auth_url).toMatch(new RegExp(`^\\?client_id=${clientId}&`));
  });

  it('redirects only to addresses that the role names', async () => {
    const places = ['https://evil.example/', 'http://localhost:8250/other', `${redirect_uri}?a=1`];
    for (const one of places) expect((await begin({ redirect_uri: one })).status).toBe(400);
    const otherPort = 'http://localhost:40000/oidc/callback';
    expect((await begin({ redirect_uri: otherPort })).status).toBe(200);
  });

  it.each<[string, Claims]>([
    ['another nonce', { nonce: 'x' }],
    ['another client', { aud: 'other' }],
    ['strangers beside this client', { aud: [clientId, 'other'] }],
    ['another party that it was given to', { azp: 'other' }],
    ['an access token that is not its own', { at_hash: 'x' }],
    ['a time long ago', { iat: 1 }],
  ])('is refused for %s', async (_, claims) => {
    provider.forged = claims;
    const back = await browse((await begin()).url);
    expect((await finish(back, { client_nonce: 'mine' })).status).toBe(400);
  });

  it('does not work for roles of programs, nor the other way round', async () => {
    const token = await provider.sign({ sub: 'u1', aud: clientId });
    const shown = await http.ask('POST /v1/auth/oidc/login', { jwt: token }, nobody);
    expect(shown.status).toBe(400);
    const asked = { redirect_uri, client_nonce: 'mine' };
    expect((await http.ask('POST /v1/auth/jwt/oidc/auth_url', asked, nobody)).status).toBe(400);
  });
});

describe('the claims of a signed token', () => {
  it('are valid from and until exact moments', async () => {
    await role('timed', { clock_skew_leeway: 10, expiration_leeway: 20, not_before_leeway: 30 });
    http.vault.clock.nowMs = (seconds() + 1) * 1000;
    const now = seconds();
    for (const [valid, invalid] of [
      [
        { iat: now - 60, exp: now - 29 },
        { iat: now - 60, exp: now - 30 },
      ],
      [{ nbf: now + 40 }, { nbf: now + 41 }],
      [{ iat: now + 40 }, { iat: now + 41 }],
    ] as const)
      expect([await statusOf(valid, 'timed'), await statusOf(invalid, 'timed')]).toEqual([
        200, 400,
      ]);
  });

  it('must name the person', async () => {
    await role('by-mail', { user_claim: '/person/mail' });
    for (const person of [undefined, null, {}, { mail: '' }])
      expect(await statusOf({ person }, 'by-mail')).toBe(400);
    expect(await statusOf({ person: { mail: 'a@b' } }, 'by-mail')).toBe(200);
    expect(await statusOf({ '/person/mail': 'a@b' }, 'by-mail')).toBe(200);
  });

  it('have at most 16 KiB', async () => {
    await role('long', {});
    const claims = { ...good, iss: provider.issuer, iat: seconds(), exp: seconds() + 9, more: '' };
    const room = 16 * 1024 - JSON.stringify(claims).length;
    expect(await statusOf({ ...claims, more: 'x'.repeat(room) }, 'long')).toBe(200);
    expect(await statusOf({ ...claims, more: 'x'.repeat(room + 1) }, 'long')).toBe(400);
  });

  it('renew no token whose role is gone', async () => {
    await role('gone', {});
    const token = (await login(await provider.sign(good), 'gone')).json.auth.client_token;
    await http.ask('DELETE /v1/auth/jwt/role/gone');
    expect((await http.ask('POST /v1/auth/token/renew', { token })).status).toBe(400);
  });
});
