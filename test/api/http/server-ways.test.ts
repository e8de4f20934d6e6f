import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Fields } from '../../../src/api/http/fields/fields.ts';
import type { RouteCall } from '../../../src/api/http/route.ts';
import { sealRoutes } from '../../../src/api/http/vault-api/seal.ts';
import { RESTORING_REFUSAL } from '../../../src/lib/index.ts';
import { aLeader } from '../fixture.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

it.each(['health', 'seal-status', 'init'])(
  'sys/%s does not wait for other nodes, even if the client sends its token',
  async (path) => {
    const invoke = vi.spyOn(http.runner, 'invoke');
    onTestFinished(() => invoke.mockRestore());
    await http.ask(`GET /v1/sys/${path}`);
    // Only callers with a token get the reports of other nodes.
    expect(invoke.mock.calls.map(([name, , { token }]) => [name, token])).toEqual([
      ['seal.status', undefined],
    ]);
  },
);

it.each([
  ['root', false],
  ['root/', false],
  ['team', true],
])('a path of the whole cluster in the namespace "%s" is refused: %s', async (name, isRefused) => {
  const response = await http.ask('GET /v1/sys/health', undefined, { 'x-vault-namespace': name });
  expect(response.text.includes('unavailable in namespaces')).toBe(isRefused);
});

describe('a token lookup', () => {
  it('shows the issue time and whether the token is renewable, even if it never expires', async () => {
    const { data } = (await http.ask('GET /v1/auth/token/lookup-self')).json;
    expect(data).toMatchObject({
      expire_time: null,
      ttl: 0,
      renewable: false,
      issue_time: expect.any(String),
    });
  });
});

describe('a role for tokens', () => {
  it('shows the lifetime of its tokens under both names, even if it was not set', async () => {
    await http.ask('POST /v1/auth/token/roles/plain', {});
    expect((await http.ask('GET /v1/auth/token/roles/plain')).json.data).toMatchObject({
      token_period: 0,
      period: 0,
      token_explicit_max_ttl: 0,
      explicit_max_ttl: 0,
    });
  });
});

describe('a wrapped answer', () => {
  it('cannot be looked up by a request that names no token at all', async () => {
    const stranger = { 'x-vault-token': '' };
    const found = await http.ask('GET /v1/sys/wrapping/lookup', undefined, stranger);
    expect(found.status).toBe(403);
  });
});

describe('help', () => {
  it.each(['sys', 'auth/token', 'identity', 'cubbyhole'])(
    'at %s describes all paths below it',
    async (path) => {
      const { status, json } = await http.ask(`GET /v1/${path}?help=1`);
      expect(status).toBe(200);
      expect(json.help).toContain(`GET ${path}/`);
    },
  );
});

describe('a policy', () => {
  it('with an invalid name is not found, and deleting it succeeds', async () => {
    for (const base of ['sys/policy', 'sys/policies/acl']) {
      expect((await http.ask(`DELETE /v1/${base}/of%2Cnobody`)).status).toBe(204);
      expect((await http.ask(`GET /v1/${base}/of%2Cnobody`)).status).toBe(404);
      const policy = 'path "a" { capabilities = ["read"] }';
      expect((await http.ask(`PUT /v1/${base}/of%2Cnobody`, { policy })).status).toBe(400);
    }
  });
});

describe('an external group', () => {
  it('reports no members of its own, as clients expect', async () => {
    await http.ask('POST /v1/identity/group', { name: 'outer', type: 'external' });
    await http.ask('POST /v1/identity/group', { name: 'inner' });
    const members = async (name: string) =>
      (await http.ask(`GET /v1/identity/group/name/${name}`)).json.data.member_entity_ids;
    expect([await members('outer'), await members('inner')]).toEqual([null, []]);
  });
});

describe('a namespace', () => {
  const within = { 'x-vault-namespace': 'team' };

  it('that is written again keeps its contents, and stores the new metadata', async () => {
    const write = async (custom_metadata?: object) =>
      (await http.ask('PUT /v1/sys/namespaces/team', { custom_metadata })).json.data;
    const made = await write({ owner: 'a', cost: '7' });
    expect(await write()).toEqual(made);
    expect(await write({ owner: 'b' })).toEqual({ ...made, custom_metadata: { owner: 'b' } });
    await http.ask('POST /v1/sys/mounts/taken', { type: 'kv-v2' });
    expect((await http.ask('PUT /v1/sys/namespaces/taken')).status).toBe(400);
  });

  it('is listed by its name relative to its parent', async () => {
    await http.ask('PUT /v1/sys/namespaces/inner', {}, within);
    const { data } = (await http.ask('LIST /v1/sys/namespaces', undefined, within)).json;
    expect(data.keys).toEqual(['inner/']);
    expect(data.key_info['inner/'].path).toBe('team/inner/');
  });

  it('reports the progress of its deletion, and deleting it again succeeds', async () => {
    await http.ask('PUT /v1/sys/namespaces/brief');
    const deleted = await http.ask('DELETE /v1/sys/namespaces/brief');
    expect([deleted.status, deleted.json.data]).toEqual([200, { status: 'in-progress' }]);
    const { status, json } = await http.ask('DELETE /v1/sys/namespaces/none');
    expect([status, json.warnings]).toEqual([200, ['requested namespace does not exist']]);
  });
});

describe('an attempt to unseal a node', () => {
  it('is refused for an invalid key, even if the node is unsealed', async () => {
    const unseal = (body: object) => http.ask('POST /v1/sys/unseal', body);
    for (const key of ['nonsense', 'bm9uc2Vuc2U=', '0a0b'])
      expect([key, (await unseal({ key })).status]).toEqual([key, 400]);
    expect((await unseal({ reset: true })).status).toBe(200);
  });

  it('keeps its nonce from the first share to the last, and the next attempt gets a new one', async () => {
    let sharesGiven = 0;
    const routes = sealRoutes(
      () => aLeader,
      () => 0,
    );
    const status = routes.find(({ template }) => template === 'sys/seal-status');
    const nonce = async (given: number) => {
      sharesGiven = given;
      const reply = await status?.handle({
        method: 'GET',
        path: {},
        fields: Fields.none,
        query: Fields.none,
        body: () => new Uint8Array(),
        token: undefined,
        accept: '',
        wrapMs: undefined,
        invoke: (() =>
          Promise.resolve({
            sealed: true,
            sharesGiven,
            sealType: 'shamir',
          })) as RouteCall['invoke'],
      });
      return (reply?.bare as { readonly nonce: string } | undefined)?.nonce;
    };
    expect(await nonce(0)).toBe('');
    const first = await nonce(1);
    expect(first).not.toBe('');
    expect(await nonce(2)).toBe(first);
    expect(await nonce(0)).toBe('');
    expect(await nonce(1)).not.toBe(first);
  });
});

it.each([
  [503, RESTORING_REFUSAL],
  [474, 'it has no leader'],
])('sys/health of a voter without a leader is %i if %s', async (status, refusal) => {
  const routes = sealRoutes(
    () => ({ ...aLeader, isLeader: false, leaderAddress: undefined }),
    () => 0,
  );
  const invoke = (() => Promise.resolve({ initialized: true, refusal })) as RouteCall['invoke'];
  const health = routes.find(({ template }) => template === 'sys/health');
  const reply = await health?.handle({ query: Fields.none, invoke } as RouteCall);
  expect(reply).toMatchObject({ status, bare: { refusal } });
});
