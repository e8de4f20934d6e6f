import { generateKeyPairSync } from 'node:crypto';
import { SignJWT } from 'jose';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { approle, jwt } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { withoutLeader } from '../../harness/outage.ts';

const DAY_MS = 86_400_000;
const nobody = { 'x-vault-token': '' };
let http: HttpVault;
let mounts = 0;
/** Each test has its own auth method. */
let at: string;
let accessor: string;

const post = async (path: string, body: object = {}) => {
  const { status, json } = await http.ask(`POST /v1/${path}`, body);
  expect(status, `${path}: ${JSON.stringify(json)}`).toBeLessThan(300);
  return json?.data;
};
const allow = (...items: string[]) =>
  http.vault.call('consistency.set', {
    mount: at,
    stalenessMs: 5_000,
    outageMs: DAY_MS,
    outageRoles: { items },
  });
const report = () => http.vault.vault.loginReports.flush(100);
const entity = (id: string) => http.ask(`GET /v1/identity/entity/id/${id}`);
/** Whether a token is valid at the node that issued it, and at another. */
const validity = (token: string) =>
  [http.vault.vault, http.vault.other].map((node) => node.knows(token));
const mayRead = async (token: string, path: string) =>
  (await http.ask(`GET /v1/secret/data/${path}`, undefined, { 'x-vault-token': token })).status ===
  404;
const putPolicy = (name: string, path: string) =>
  post(`sys/policies/acl/${name}`, {
    policy: `path "secret/data/${path}" { capabilities = ["read"] }`,
  });

async function enable(type: string): Promise<void> {
  at = `auth/m${++mounts}`;
  await post(`sys/${at}`, { type });
  accessor = (await http.ask(`GET /v1/sys/${at}`)).json.data.accessor;
  await allow('web');
}

beforeAll(async () => {
  http = await startHttpVault([approle(), jwt('jwt')]);
});
afterAll(() => http[Symbol.asyncDispose]());

describe('a login during an outage', () => {
  let secretId: string;
  const role = (body: object) => post(`${at}/role/web`, body);
  const newSecretId = async (body: object = {}) => {
    secretId = (await post(`${at}/role/web/secret-id`, body)).secret_id;
  };
  const login = (ageMs?: number) =>
    withoutLeader(
      http.vault,
      () => http.ask(`POST /v1/${at}/login`, { role_id: 'id', secret_id: secretId }, nobody),
      ageMs,
    );
  const changes: Record<string, () => Promise<unknown>> = {
    'a destroyed secret id': () =>
      post(`${at}/role/web/secret-id/destroy`, { secret_id: secretId }),
    'a deleted role': () => http.ask(`DELETE /v1/${at}/role/web`),
    'another role id': () => role({ role_id: 'other' }),
    'a limit on uses': () => role({ token_num_uses: 3 }),
    'an unlisted role': () => allow('other'),
    'a lockout rule': () =>
      post(`sys/${at}/tune`, { user_lockout_config: { lockout_threshold: '3' } }),
    'a second factor': async () => {
      const { method_id: id } = await post('identity/mfa/method/totp', { issuer: 'test' });
      await post('identity/mfa/login-enforcement/all', {
        mfa_method_ids: [id],
        auth_method_accessors: [accessor],
      });
    },
    'a disabled entity': async () => {
      const { id } = await post('identity/entity', { disabled: true });
      await post('identity/entity-alias', {
        name: 'id',
        canonical_id: id,
        mount_accessor: accessor,
      });
    },
  };

  beforeEach(async () => {
    await enable('approle');
    await role({ role_id: 'id', token_period: '1h', token_policies: 'own' });
    await newSecretId({ metadata: '{"team":"shop"}' });
  });

  it('gets a short batch token with the permissions of the service token', async () => {
    await putPolicy('own', `{{identity.entity.aliases.${accessor}.metadata.team}}`);
    // The role was just found to need the leader.
    expect((await login(100)).status).toBe(503);
    const { auth } = (await login()).json;
    expect(auth).toMatchObject({ token_type: 'batch', lease_duration: 900, renewable: false });
    expect(await mayRead(auth.client_token, 'shop')).toBe(true);
    expect(await mayRead(auth.client_token, 'bank')).toBe(false);
    http.vault.clock.nowMs += 900_000;
    expect(validity(auth.client_token)).toEqual([false, false]);
  });

  it('gets no token that outlasts the limit', async () => {
    expect((await login(DAY_MS - 30_000)).json.auth.lease_duration).toBe(30);
    for (const ageMs of [DAY_MS - 500, DAY_MS + 1]) expect((await login(ageMs)).status).toBe(503);
  });

  it('stays valid after healing, unrelated changes and a key rotation', async () => {
    const { auth } = (await login()).json;
    await report();
    await newSecretId();
    await post(`${at}/role/other`);
    await http.vault.rotateKeyring();
    expect(validity(auth.client_token)).toEqual([true, true]);
  });

  it.each(Object.entries(changes))('is withdrawn, and then refused, with %s', async (_, change) => {
    const { auth } = (await login()).json;
    expect(validity(auth.client_token)).toEqual([true, true]);
    await change();
    expect(validity(auth.client_token)).toEqual([false, false]);
    await report();
    expect(validity(auth.client_token)).toEqual([false, false]);
    expect((await login()).status).toBe(503);
  });

  it('is refused alike for a counted and a wrong secret id, and only the audit log says why', async () => {
    await newSecretId({ num_uses: 2 });
    const counted = await login();
    expect(JSON.stringify(http.vault.audit.at(-1))).toContain('count of uses');
    secretId = 'wrong';
    const wrong = await login();
    expect(JSON.stringify(http.vault.audit.at(-1))).toContain('no such secret id');
    expect([counted.status, wrong.status]).toEqual([503, 503]);
    expect(JSON.stringify([counted.json, wrong.json])).not.toMatch(/secret id|uses/);
  });

  it('is checked again if it came before the node noticed the cut, but not if it came earlier', async () => {
    const { clock, vault } = http.vault;
    const reportCut = () => {
      vault.loginReports.addCut({ fromMs: clock.nowMs - 3_000, untilMs: clock.nowMs });
      return report();
    };
    await role({ token_period: 0, token_type: 'batch' });
    const connected = (await login(100)).json.auth.client_token;
    clock.nowMs += 10_000;
    const unnoticed = (await login(2_000)).json.auth.client_token;
    await reportCut();
    expect(validity(unnoticed)).toEqual([true, true]);
    await post(`${at}/role/web/secret-id/destroy`, { secret_id: secretId });
    // More cuts than are stored separately.
    for (let cuts = 0; cuts < 70; cuts++) {
      expect([connected, unnoticed].flatMap(validity)).toEqual([true, true, false, false]);
      clock.nowMs += 5_000;
      await reportCut();
    }
  });

  it('works for an unlisted batch role only within the staleness, and is checked again', async () => {
    await role({ token_period: 0, token_type: 'batch' });
    await allow();
    expect((await login(6_000)).status).toBe(503);
    const { auth } = (await login(4_000)).json;
    expect(validity(auth.client_token)).toEqual([true, true]);
    await role({ token_policies: 'less' });
    expect(validity(auth.client_token)).toEqual([false, false]);
  });
});

describe('a first-time caller at a replica', () => {
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const atLeader = async (claims: object = {}, headers: object = {}) => {
    const exp = Math.floor(http.vault.clock.nowMs / 1000) + 60;
    const signed = await new SignJWT({ sub: 'ana', aud: 'vault', groups: [], exp, ...claims })
      .setProtectedHeader({ alg: 'ES256' })
      .sign(keys.privateKey);
    const body = { role: 'web', jwt: signed };
    return (await http.ask(`POST /v1/${at}/login`, body, { ...nobody, ...headers })).json.auth;
  };
  const login = (claims: object = {}, ageMs = 100) =>
    withoutLeader(http.vault, () => atLeader(claims), ageMs);
  const clients = async () =>
    (await http.ask('GET /v1/sys/internal/counters/activity/monthly')).json.data.clients;

  beforeEach(async () => {
    await enable('jwt');
    const pem = keys.publicKey.export({ type: 'spki', format: 'pem' });
    await post(`${at}/config`, { jwt_validation_pubkeys: [pem], jwt_supported_algs: ['ES256'] });
    await post(`${at}/role/web`, {
      role_type: 'jwt',
      user_claim: 'sub',
      groups_claim: 'groups',
      bound_audiences: 'vault',
      token_type: 'batch',
      token_policies: 'own',
    });
    await putPolicy('own', '{{identity.entity.id}}');
    await putPolicy('ops', 'ops');
    const { id } = await post('identity/group', { type: 'external', policies: ['ops'] });
    await post('identity/group-alias', { name: 'ops', canonical_id: id, mount_accessor: accessor });
  });

  it('has their groups and templated policies before and after the leader stores them', async () => {
    const unknown = Array.from({ length: 500 }, (_, index) => `a-group-without-alias-${index}`);
    const { client_token: token, entity_id: id } = await login({ groups: ['ops', ...unknown] });
    for (const status of [404, 200]) {
      expect([await mayRead(token, id), await mayRead(token, 'ops')]).toEqual([true, true]);
      expect((await entity(id)).status).toBe(status);
      await report();
    }
  });

  it('gets the same entity in every region, in any spelling of an address', async () => {
    const { entity_id: ofSubject } = await login({ sub: 'cy@example.com' });
    expect((await login({ sub: 'Cy@example.com' })).entity_id).not.toBe(ofSubject);
    await post(`${at}/role/web`, { user_claim: 'email' });
    const { entity_id: id } = await login({ email: 'ana@example.com' });
    expect((await login({ email: 'Ana@example.com' })).entity_id).toBe(id);
    expect((await atLeader({ email: 'ANA@example.com' })).entity_id).toBe(id);
    expect((await login({ email: 'bob@example.com' })).entity_id).not.toBe(id);
  });

  it('is not brought back by a late report or a new login, once deleted', async () => {
    const first = await login({ groups: ['ops'] });
    await atLeader();
    await http.ask(`DELETE /v1/identity/entity/id/${first.entity_id}`);
    const second = await login();
    await report();
    expect(validity(first.client_token)).toEqual([false, false]);
    expect(validity(second.client_token)).toEqual([true, true]);
    expect((await entity(first.entity_id)).status).toBe(404);
  });

  it('joins the entity that an operator has created meanwhile', async () => {
    const auth = await login();
    const { id } = await post('identity/entity');
    await post('identity/entity-alias', {
      name: 'ana',
      canonical_id: id,
      mount_accessor: accessor,
    });
    expect(await mayRead(auth.client_token, id)).toBe(true);
    await report();
    expect((await entity(id)).json.data.merged_entity_ids).toEqual([auth.entity_id]);
  });

  it('is stored before an operation that refers to their entity', async () => {
    const { client_token: token, entity_id: id } = await login();
    await post('sys/policies/acl/own', { policy: 'path "identity/*" { capabilities = ["read"] }' });
    const own = await http.ask(`GET /v1/identity/entity/id/${id}`, undefined, {
      'x-vault-token': token,
    });
    expect(own.json.data.aliases).toMatchObject([{ name: 'ana' }]);
  });

  it('needs the leader to change groups later, but in an outage they apply to one token', async () => {
    const before = await atLeader({ groups: ['ops'] });
    expect(await login()).toBeUndefined();
    const after = await login({}, 60_000);
    await report();
    expect(await mayRead(before.client_token, 'ops')).toBe(true);
    expect(await mayRead(after.client_token, 'ops')).toBe(false);
    expect(await mayRead(after.client_token, before.entity_id)).toBe(true);
  });

  it('loses a group from an outage once a later login at the leader lacks it', async () => {
    const { client_token: token } = await login({ groups: ['ops'] }, 60_000);
    await report();
    expect(await mayRead(token, 'ops')).toBe(true);
    http.vault.clock.nowMs += 1_000;
    await atLeader();
    expect(await mayRead(token, 'ops')).toBe(false);
  });

  it('is stored with the groups of their latest login', async () => {
    await login({ groups: ['ops'] });
    http.vault.clock.nowMs += 1_000;
    const { client_token: token } = await login();
    await report();
    expect(await mayRead(token, 'ops')).toBe(false);
  });

  it('needs no leader in the next month, and is counted afterwards', async () => {
    await atLeader();
    http.vault.clock.nowMs += 32 * DAY_MS;
    expect((await login()).token_type).toBe('batch');
    expect(await clients()).toBe(0);
    await report();
    expect(await clients()).toBe(1);
  });

  it.each([100, 60_000])(
    'is refused without a rule, but blocks no known caller (age %i ms)',
    async (ageMs) => {
      await http.vault.call('consistency.delete', { mount: at });
      await atLeader();
      const eventual = (sub: string) =>
        atLeader({ sub }, { 'x-strongroom-consistency': 'eventual' });
      const both = async () => {
        http.vault.set.cutOff = false;
        return [await eventual('new'), await eventual('ana')];
      };
      expect(await withoutLeader(http.vault, both, ageMs)).toMatchObject([
        undefined,
        { token_type: 'batch' },
      ]);
    },
  );
});
