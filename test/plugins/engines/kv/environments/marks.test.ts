import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault, warningOf } from '../../../../api/http/http-vault.ts';
import { rule, secretsOf } from './shop.ts';

let http: HttpVault;
const { at, put, mark, planned, preview } = secretsOf(() => http.vault);
beforeAll(async () => {
  http = await startHttpVault();
  await put('app', { DB: 'prod' });
});
afterAll(() => http[Symbol.asyncDispose]());

const tags = async () => (await http.vault.call('kv.getMetadata', at('app'))).customMetadata;
const replace = (entries: object, headers = {}) =>
  http.ask('POST /v1/secret/metadata/app', { custom_metadata: entries }, headers);

it('marks stay until a request names them', async () => {
  await mark('app', 'DB');
  const response = await replace({ owner: 'ana' });
  expect([response.status, warningOf(response)]).toEqual([
    204,
    expect.stringContaining('not removed'),
  ]);
  expect(await tags()).toEqual({ owner: 'ana', environment_fields: 'DB' });
  await mark('app', '');
  expect(await tags()).toEqual({});
  await mark('app', 'DB');
  await http.vault.call('kv.patchMetadata', {
    ...at('app'),
    customMetadata: { remove: ['environment_fields'] },
  });
  expect(await tags()).toEqual({});
});

it('a misspelt mark is reported only to a caller who may see the fields', async () => {
  const entries = { environment_fields: 'DB, BD, NEW_*' };
  expect(warningOf(await replace(entries))).toMatch(/have: "BD"$/);
  const token = await http.vault.tokenWith(rule('metadata/app', 'update'));
  expect(warningOf(await replace(entries, { 'x-vault-token': token }))).toBe('');
});

it.each(['environment-fields', 'environment_feilds_2'])(
  'the misspelt key %s blocks promotions',
  async (key) => {
    await put(`${key}/prod`, { DB: 'prod' });
    await put('test', { DB: 'test' });
    const request = await planned('test', `${key}/prod`);
    await http.vault.call('kv.putMetadata', {
      ...at(`${key}/prod`),
      customMetadata: { entries: { [key]: 'DB' } },
    });
    await expect(http.vault.call('kv.promote', request)).rejects.toThrow('target resembles');
    expect(JSON.stringify(await preview(`${key}/prod`, 'test'))).toContain('source resembles');
  },
);

it('a long list continues under further keys', async () => {
  const refused = await replace({ environment_fields: 'A'.repeat(513) });
  expect(refused.json.errors[0]).toContain('environment_fields_2');
  await replace({ environment_fields: 'A', environment_fields_2: 'DB' });
  await replace({ owner: 'ana' });
  await put('dev', { DB: 'dev', NEW: '1' });
  expect((await preview('dev', 'app')).secrets[0]?.fields).toContainEqual(
    expect.objectContaining({ action: 'keep' }),
  );
});

it('retained marks leave room for 64 keys, and null removes them', async () => {
  await mark('app', 'DB');
  const full = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [`k${index}`, 'v']));
  expect((await replace(full)).status).toBe(204);
  expect((await replace({ ...full, more: 'v' })).status).toBe(413);
  await http.ask(
    'PATCH /v1/secret/metadata/app',
    { custom_metadata: null },
    { 'content-type': 'application/merge-patch+json' },
  );
  expect(await tags()).toEqual({});
});
