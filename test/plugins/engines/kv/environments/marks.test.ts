import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault, warningOf } from '../../../../api/http/http-vault.ts';
import { rule, secretsOf } from './shop.ts';

let http: HttpVault;
const { at, put, mark } = secretsOf(() => http.vault);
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
  expect(warningOf(await replace({ 'environment-fields': 'DB' }))).toContain('spelling');
});

it('a hundred fields can be marked', async () => {
  const list = Array.from({ length: 100 }, (_, index) => `A_RATHER_LONG_NAME_${index}`).join();
  await replace({ environment_fields: list });
  expect(await tags()).toEqual({ environment_fields: list });
});
