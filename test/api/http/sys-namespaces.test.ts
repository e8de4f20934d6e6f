import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { riddle } from '../../harness/riddle.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([riddle()]);
});
afterAll(() => http[Symbol.asyncDispose]());

const within = (namespace: string, token?: string) => ({
  'x-vault-namespace': namespace,
  ...(token === undefined ? {} : { 'x-vault-token': token }),
});

describe('a namespace', () => {
  it('stores custom metadata, which can be patched', async () => {
    const noted = { custom_metadata: { owner: 'a', cost: '7' } };
    const made = await http.ask('POST /v1/sys/namespaces/noted', noted);
    expect(made.json.data).toMatchObject({ path: 'noted/', locked: false, ...noted });
    const change = { custom_metadata: { owner: null, place: 'x' } };
    const changed = await http.ask('PATCH /v1/sys/namespaces/noted', change);
    expect(changed.json.data.custom_metadata).toEqual({ cost: '7', place: 'x' });
    const listed = await http.ask('LIST /v1/sys/namespaces');
    expect(listed.json.data.key_info['noted/'].custom_metadata).toEqual({ cost: '7', place: 'x' });
    expect((await http.ask('PATCH /v1/sys/namespaces/none', change)).status).toBe(404);
    const long = { custom_metadata: { a: 'x'.repeat(513) } };
    expect((await http.ask('PATCH /v1/sys/namespaces/noted', long)).status).toBe(400);
  });

  it('serves nobody while it is locked, nor do its children, and unauthenticated clients learn nothing', async () => {
    await http.ask('POST /v1/sys/namespaces/shut');
    await http.ask('POST /v1/sys/namespaces/shut/inner');
    await http.ask('POST /v1/sys/auth/riddle', { type: 'riddle' }, within('shut'));
    const { json } = await http.ask('POST /v1/sys/namespaces/api-lock/lock', {}, within('shut/'));
    const key = json.data.unlock_key as string;
    expect((await http.ask('POST /v1/sys/namespaces/api-lock/lock/shut')).status).toBe(400);
    expect((await http.ask('GET /v1/sys/namespaces/shut')).json.data.locked).toBe(true);
    for (const place of ['shut', 'shut/inner']) {
      const refused = await http.ask('GET /v1/sys/mounts', undefined, within(place));
      expect([refused.status, refused.json.errors[0]]).toEqual([
        503,
        expect.stringContaining('API access to this namespace has been locked'),
      ]);
      const stranger = await http.ask('GET /v1/sys/mounts', undefined, within(place, 'none'));
      expect([stranger.status, stranger.json.errors[0]]).toEqual([
        403,
        expect.stringContaining('permission denied'),
      ]);
    }
    const login = { name: 'a', answer: 'b' };
    const came = await http.ask('POST /v1/auth/riddle/login', login, within('shut', ''));
    expect(came.status).toBe(503);
    const mayUnlock = await http.vault.tokenWith(
      'path "sys/namespaces/api-lock/unlock/shut" { capabilities = ["update"] }',
    );
    const unlock = (unlock_key: string) =>
      http.ask(
        'POST /v1/sys/namespaces/api-lock/unlock/shut',
        { unlock_key },
        { 'x-vault-token': mayUnlock },
      );
    expect((await unlock('another')).status).toBe(400);
    expect((await unlock(key)).status).toBe(204);
    expect((await http.ask('GET /v1/sys/mounts', undefined, within('shut/inner'))).status).toBe(
      200,
    );
    expect((await http.ask('POST /v1/sys/namespaces/api-lock/lock')).status).toBe(400);
  });
});

describe('a token that is created for somebody else', () => {
  it('can only have an entity alias that its role allows', async () => {
    const role = { allowed_entity_aliases: ['Bob', 'ci-*'], allowed_policies: ['default'] };
    await http.ask('POST /v1/auth/token/roles/for', role);
    const make = (entity_alias: string, path = 'create/for') =>
      http.ask(`POST /v1/auth/token/${path}`, { entity_alias });
    const first = (await make('bob')).json.auth.entity_id as string;
    expect(first).not.toBe('');
    expect((await make('BOB')).json.auth.entity_id).toBe(first);
    const other = (await make('ci-7')).json.auth;
    expect(other.entity_id).not.toBe(first);
    const found = await http.ask(`GET /v1/identity/entity/id/${other.entity_id}`);
    expect(found.json.data.aliases[0].name).toBe('ci-7');
    expect((await make('eve')).status).toBe(400);
    expect((await make('bob', 'create')).status).toBe(400);
    await http.ask(`POST /v1/identity/entity/id/${first}`, { disabled: true });
    expect((await make('bob')).status).toBe(400);
  });
});
