import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import { kv1Engine } from '../../../../src/plugins/engines/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
const put = (path: string, data: Record<string, unknown>) =>
  v.call('kv.put', { mount: 'secret', path, data: json(data) });
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await v.call('namespace.mount', { path: 'plain', type: 'kv1' });
  await v.call('kv1.put', { mount: 'plain', path: 'old', data: json({ db_password: 'x' }) });
  for (const path of ['a/app', 'b/app', 'c/app'])
    await put(path, { DB_PASSWORD: 'canary', DB_HOST: 'db' });
});
afterAll(() => v[Symbol.asyncDispose]());

async function search(text: string, request: Payload = {}, token = v.rootToken) {
  const response = await v.call('search.findFields', { text, ...request }, { token });
  const found = (response['found'] ?? []) as readonly { path: string; fields: string[] }[];
  return { found, paths: found.map(({ path }) => path), next: response['next'] ?? '' };
}

it('secrets are found by the names of their fields, and never by a value', async () => {
  expect((await search('password db', { limit: 2 })).found).toEqual([
    { path: 'plain/old', fields: ['db_password'] },
    { path: 'secret/a/app', fields: ['DB_PASSWORD'] },
  ]);
  expect((await search('db_', { below: 'secret/b' })).paths).toEqual(['secret/b/app']);
  expect((await search('canary')).paths).toEqual([]);
  expect(await v.codeOf('search.findFields', { text: ' ' })).toBe('request.invalid');
  expect(JSON.stringify(v.audit)).not.toMatch(/db_password/i);
});

it('only the current version counts, unless it is deleted', async () => {
  await put('d/app', { FIRST: 1 });
  await put('d/app', { SECOND: 1 });
  expect((await search('first')).paths).toEqual([]);
  expect((await search('second')).paths).toEqual(['secret/d/app']);
  await v.call('kv.delete', { mount: 'secret', path: 'd/app' });
  expect((await search('second')).paths).toEqual([]);
});

it.each([
  'capabilities = ["deny"]',
  'capabilities = ["use", "update"]',
  'capabilities = ["read"]\n min_wrapping_ttl = "1m"',
  'capabilities = ["read"]\n control_group = { factor "x" { identity { group_names = ["x"] } } }',
])('field names stay hidden from a caller whose rule has %j', async (rule) => {
  const token = await v.tokenWith(`
    path "secret/metadata/a/*" { capabilities = ["list", "read"] }
    path "secret/metadata/b/*" { capabilities = ["list", "read"] }
    path "secret/data/*" { capabilities = ["read"] }
    path "secret/data/b/*" { ${rule} }`);
  // The caller may read "c/app", but not list it.
  expect(await search('DB_PASSWORD', {}, token)).toMatchObject({
    paths: ['secret/a/app'],
    next: '',
  });
});

it('one request looks at 2,000 secrets, and the next one continues there', async () => {
  const paths = Array.from({ length: 2_001 }, (_, at) => `many/${10_000 + at}`);
  await Promise.all(paths.map((path, at) => put(path, at < 1_999 ? { a: 1 } : { NEEDLE: 1 })));
  await expect
    .poll(() => search('needle', { below: 'secret/many' }))
    .toMatchObject({ paths: ['secret/many/11999'], next: 'secret/many/11999' });
  expect(await search('needle', { after: 'secret/many/11999' })).toMatchObject({
    paths: ['secret/many/12000'],
    next: '',
  });
});
