import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes } from '../../../../../src/lib/index.ts';
import type { ResponseOf } from '../../../../../src/lib/wire/index.ts';
import { kv1Engine } from '../../../../../src/plugins/engines/index.ts';
import { startVault, type VaultFixture } from '../../../../harness/vault.ts';
import { approvalFor, rule, secretsOf } from './shop.ts';

let v: VaultFixture;
const { at, put, mark, diff } = secretsOf(() => v);
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await put('shop/dev/app', { LOG: 'debug', PORT: '80', NEW: 'on' });
  await put('shop/staging/app', { LOG: 'info', PORT: '80', NEW: 'on' });
  await put('shop/prod/app', { LOG: 'info', PORT: '80' });
  await put('shop/dev/jobs/mail', { KEY: 'k' });
});
afterAll(() => v[Symbol.asyncDispose]());

const rows = ({ secrets }: ResponseOf<'kv.diff'>) =>
  secrets.flatMap(({ name, fields }) =>
    fields.map((field) => [name, field.name, ...field.cells, field.result].join(' ').trim()),
  );

describe('kv.diff', () => {
  it('finds the environments of a folder, in the order in which a change passes them', async () => {
    const compared = await diff('shop/');
    expect(compared).toMatchObject({
      paths: ['secret/shop/dev/', 'secret/shop/staging/', 'secret/shop/prod/'],
      differs: true,
      complete: true,
    });
    expect(rows(compared)).toEqual([
      'app LOG A B B different',
      'app NEW A A missing missing',
      'app PORT A A A same',
      'jobs/mail KEY A missing missing missing',
    ]);
  });

  it('compares values and not their spelling, and large numbers exactly', async () => {
    const write = (path: string, text: string) =>
      v.call('kv.put', { ...at(path), data: utf8Bytes(text) });
    await write('json/a', '{"o":{"x":1,"y":"\\u0041"},"n":9007199254740993,"t":1,"__proto__":1}');
    await write('json/b', '{"o":{ "y":"A","x":1},"n":9007199254740992,"t":"1","__proto__":2}');
    expect(rows(await diff('json/'))).toEqual([
      '__proto__ A B different',
      'n A B different',
      'o A A same',
      't A B different',
    ]);
  });

  it('lets a marked field differ only in the environments that mark it', async () => {
    for (const name of ['dev', 'staging', 'prod']) await put(`own/${name}`, { DB_URL: name });
    await mark('own/prod', 'DB_*');
    expect(await diff('own/staging own/prod')).toMatchObject({ differs: false, complete: true });
    // A promotion from dev to staging would still overwrite it.
    expect(rows(await diff('own/'))).toEqual(['DB_URL A B C different']);
    await mark('own/staging', 'other, DB_URL');
    expect(rows(await diff('own/'))).toEqual(['DB_URL A B C own']);
    await put('own/prod', {});
    expect(rows(await diff('own/'))).toEqual(['DB_URL A B missing missing']);
  });

  it('requires a marked field everywhere, unless it is optional', async () => {
    await put('only/dev', { DEBUG: 'on' });
    await put('only/prod', {});
    await mark('only/dev', 'DEBUG');
    expect(rows(await diff('only/'))).toEqual(['DEBUG A missing missing']);
    await v.call('kv.patchMetadata', {
      ...at('only/dev'),
      customMetadata: { entries: { optional_fields: 'DEB*' } },
    });
    expect(rows(await diff('only/'))).toEqual(['DEBUG A missing own']);
  });

  it.each([
    ['PW', 'source#PW'],
    ['*', 'source'],
  ])('fails if the link of %s is lacking or broken', async (field, text) => {
    const to = ['linked/dev', 'linked/prod'];
    // A put would retain the links of the previous case.
    for (const path of to) await v.call('kv.deleteMetadata', at(path));
    const link = (path: string) =>
      v.call('kv.put', { ...at(path), data: utf8Bytes('{}'), links: { [field]: text } });
    const check = () => diff('linked/', undefined, true);
    await put('source', { PW: 'x' });
    await v.call('kv.allowLink', { ...at('source'), to });
    await link('linked/dev');
    await put('linked/prod', {});
    expect((await check()).differs).toBe(true);
    await link('linked/prod');
    expect((await check()).differs).toBe(false);
    await v.call('kv.withdrawLink', { ...at('source'), to });
    expect((await check()).differs).toBe(true);
    expect(rows(await check())).toEqual([`${field} broken broken missing`]);
  });

  it('counts a deleted secret as missing, also if the other has no fields', async () => {
    for (const name of ['a', 'b']) await put(`gone/${name}`, {});
    expect((await diff('gone/')).differs).toBe(false);
    await v.call('kv.delete', at('gone/b'));
    expect(await diff('gone/')).toMatchObject({
      differs: true,
      secrets: [{ result: 'missing', states: ['present', 'deleted'] }],
    });
  });

  it('checks that no field is missing for a caller who may read only the names', async () => {
    const token = await v.tokenWith(rule('subkeys/shop/*', 'read'));
    const both = 'shop/dev/app shop/staging/app';
    expect(await diff(both, token, true)).toMatchObject({ differs: false, complete: true });
    const withValues = await diff(both, token);
    expect(withValues.complete).toBe(false);
    expect(rows(withValues)[0]).toBe('LOG present present unknown');
  });

  it.each([
    ['has no rule', ''],
    ['needs approval', rule('data/shop/prod/*', 'read', approvalFor('read'))],
    ['may read single fields', rule('data/shop/prod/*', 'read', 'readable_fields = ["PORT"]')],
    ['must wrap', rule('data/shop/prod/*', 'read', 'min_wrapping_ttl = "1m"')],
  ])('is incomplete, and never "same", for a caller who %s', async (_, prod) => {
    const token = await v.tokenWith(rule('data/shop/staging/*', 'read') + prod);
    const compared = await diff('shop/staging/app shop/prod/app', token);
    expect(compared.complete).toBe(false);
    expect(rows(compared)).toEqual(['LOG', 'NEW', 'PORT'].map((f) => `${f} A denied unknown`));
  });

  it('names the folders that the caller may not list', async () => {
    const token = await v.tokenWith(rule('*', 'read list') + rule('metadata/shop/dev/j*', 'deny'));
    expect(await diff('shop/', token)).toMatchObject({
      complete: false,
      unlisted: ['secret/shop/dev/jobs/'],
      secrets: [{ name: 'app' }],
    });
  });

  it('does not reveal to a caller without rights which mounts exist', async () => {
    const token = await v.tokenWith(rule('data/other', 'read'));
    const compare = (mount: string) =>
      v.call('kv.diff', { paths: [`${mount}/shop/dev/app`, `${mount}/shop/prod/app`] }, { token });
    expect((await compare('secret')).secrets).toEqual((await compare('nowhere')).secrets);
  });

  it('refuses paths that it cannot compare', async () => {
    await v.call('namespace.mount', { path: 'plain', type: 'kv1' });
    for (const [paths, code] of [
      [[], 'request.invalid'],
      [['secret/shop/dev/app'], 'request.invalid'],
      [['secret/shop/dev/', 'secret/shop/prod/app'], 'request.invalid'],
      [['secret/shop/', 'secret/shop/dev/'], 'request.invalid'],
      [['secret/shop/dev/app', '/secret/shop/dev/app'], 'request.invalid'],
      [['secret/shop/dev/app', 'secret/shop//prod/app'], 'request.invalid'],
      [['secret/shop/dev/', 'secret/shop/x/../prod/'], 'request.invalid'],
      [['secret/shop/dve/', 'secret/shop/prdo/'], 'kv.not-found'],
      [['secret/shop/dev', 'secret/shop/prod'], 'kv.not-found'],
      [['secret/shop/dev/', 'plain/shop/'], 'mount.not-found'],
    ] as const)
      expect([paths, await v.codeOf('kv.diff', { paths })]).toEqual([paths, code]);
  });
});
