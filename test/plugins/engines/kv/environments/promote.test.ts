import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../../../src/lib/index.ts';
import { startVault, type VaultFixture } from '../../../../harness/vault.ts';
import { approvalFor, rule, secretsOf } from './shop.ts';

let v: VaultFixture;
const { at, put, data, mark, preview, planned } = secretsOf(() => v);
beforeAll(async () => {
  v = await startVault();
});
afterAll(() => v[Symbol.asyncDispose]());

const actions = async (...args: Parameters<typeof preview>) =>
  (await preview(...args)).secrets.flatMap(({ fields }) =>
    fields.map(({ name, action }) => `${action} ${name}`),
  );
const promote = async (...args: Parameters<typeof planned>) =>
  await v.call('kv.promote', await planned(...args), { token: args[2] ?? v.rootToken });

describe('kv.promote', () => {
  it('adds and changes fields, and removes the others only with prune', async () => {
    await put('a/staging/app', { SAME: 1, LOG: 'info', NEW: 'on' });
    await put('a/staging/jobs/mail', { KEY: 'k' });
    await put('a/prod/app', { SAME: 1, LOG: 'warn', OLD: 'x' });
    await put('a/prod/extra', { ONLY: 'here' });
    expect(await actions('a/staging/', 'a/prod/')).toEqual(['change LOG', 'add NEW', 'add KEY']);
    expect((await promote('a/staging/', 'a/prod/')).promoted).toBe(2);
    expect(await data('a/prod/jobs/mail')).toEqual({ KEY: 'k' });
    expect(await data('a/prod/app')).toEqual({ SAME: 1, LOG: 'info', NEW: 'on', OLD: 'x' });
    expect(await actions('a/staging/', 'a/prod/')).toEqual([]);
    await promote('a/staging/', 'a/prod/', undefined, true);
    expect(await data('a/prod/app')).toEqual(await data('a/staging/app'));
    expect(await data('a/prod/extra')).toEqual({ ONLY: 'here' });
  });

  it('leaves linked fields alone on both sides, and they go on following their sources', async () => {
    for (const name of ['staging', 'prod']) {
      await put(`l/db-${name}`, { host: name });
      await v.call('kv.allowLink', { ...at(`l/db-${name}`), to: [`l/${name}/app`] });
    }
    const linked = (path: string, fields: string, links: Record<string, string>) =>
      v.call('kv.put', { ...at(path), data: utf8Bytes(fields), links });
    await linked('l/staging/app', '{"LOG":"info","B":"copy"}', { A: 'l/db-staging#host' });
    await linked('l/prod/app', '{"LOG":"warn"}', { B: 'l/db-prod#host' });
    expect(await actions('l/staging/', 'l/prod/')).toEqual(['omit A', 'keep B', 'change LOG']);
    await promote('l/staging/', 'l/prod/');
    await put('l/db-prod', { host: 'new' });
    expect(await data('l/prod/app')).toEqual({ LOG: 'info', B: 'new' });
    const { secrets } = await v.call('kv.diff', { paths: ['secret/l/staging/', 'secret/l/prod/'] });
    expect(secrets[0]?.fields.map(({ cells }) => cells.join())).toEqual([
      'A,missing',
      'A,B',
      'A,A',
    ]);
  });

  it('writes large numbers and odd names unchanged, also to a mount with several parts', async () => {
    const text = '{"__proto__":{"a":null},"n":9007199254740993,"null":null}';
    await v.call('namespace.mount', { path: 'live/kv', type: 'kv' });
    await v.call('kv.put', { ...at('exact/app'), data: utf8Bytes(text) });
    const from = 'secret/exact/';
    const { secrets } = await v.call('kv.previewPromotion', { from, to: 'live/kv/' });
    await v.call('kv.promote', { mount: 'live', path: 'kv/', from, secrets });
    const read = await v.call('kv.get', { mount: 'live/kv', path: 'app' });
    expect(utf8Text(read.data ?? new Uint8Array())).toBe(text);
  });

  it('leaves alone the fields that either side marks or rotates, even if a request names them', async () => {
    await put('own/staging', { DB_URL: 's', DB_USER: 's', DEBUG: 's', password: 's', LOG: 's' });
    await put('own/prod', { DB_URL: 'p', DB_POOL: 'p', password: 'p', LOG: 'p' });
    const before = await planned('own/staging', 'own/prod');
    await mark('own/prod', 'DB_*');
    await mark('own/staging', 'DEBUG');
    await v.call('kv.putRotation', { ...at('own/prod'), rotationPeriodMs: 86_400_000 });
    expect(await v.codeOf('kv.promote', before)).toBe('kv.changed-since-preview');
    expect(await actions('own/staging', 'own/prod', undefined, true)).toEqual([
      'keep DB_POOL',
      'keep DB_URL',
      'omit DB_USER',
      'omit DEBUG',
      'change LOG',
      'keep password',
    ]);
    await promote('own/staging', 'own/prod', undefined, true);
    expect(await data('own/prod')).toEqual({ DB_URL: 'p', DB_POOL: 'p', password: 'p', LOG: 's' });
  });

  it('erases no version, even at max_versions, so that a rollback can undo it', async () => {
    await put('full/staging', { n: 'new' });
    for (let n = 1; n <= 10; n++) await put('full/prod', { n });
    await promote('full/staging', 'full/prod');
    for (let n = 1; n <= 10; n++) expect(await data('full/prod', n)).toEqual({ n });
    expect(await data('full/prod')).toEqual({ n: 'new' });
    await v.call('kv.rollback', at('full/prod'));
    expect([await data('full/prod', 11), await data('full/prod', 12)]).toEqual([
      { n: 'new' },
      { n: 10 },
    ]);
    expect(await v.codeOf('kv.rollback', at('full/staging'))).toBe('kv.version-not-found');
  });

  const recreate = async (path: string) => {
    await v.call('kv.deleteMetadata', at(path));
    await put(path, { n: 'other' });
  };
  it.each<[string, (top: string) => Promise<unknown>]>([
    ['the target was written', (top) => put(`${top}/prod/b`, { n: 'other' })],
    ['the source was written', (top) => put(`${top}/staging/b`, { n: 'other' })],
    ['the source was deleted', (top) => v.call('kv.delete', at(`${top}/staging/b`))],
    ['the source was erased and created again', (top) => recreate(`${top}/staging/b`)],
  ])('promotes no secret of a folder if %s after the preview', async (top, change) => {
    for (const name of ['staging/a', 'staging/b', 'prod/a', 'prod/b'])
      await put(`${top}/${name}`, { n: name });
    const request = await planned(`${top}/staging/`, `${top}/prod/`);
    // The change comes at the last moment: after the handler has run, and before its commit.
    v.set.beforeCommit = async () => void (await change(top));
    expect(await v.codeOf('kv.promote', request)).toBe('kv.changed-since-preview');
    expect(await v.codeOf('kv.promote', request)).toBe('kv.changed-since-preview');
    expect(await data(`${top}/prod/a`)).toEqual({ n: 'prod/a' });
  });

  it('does not write over a deleted target, whose own fields would be lost', async () => {
    for (const name of ['staging', 'prod']) await put(`gone/${name}`, { n: name });
    const request = await planned('gone/staging', 'gone/prod');
    await v.call('kv.delete', at('gone/prod'));
    expect((await preview('gone/staging', 'gone/prod')).blocked).toEqual([
      { name: '', why: expect.stringContaining('undelete') },
    ]);
    expect(await v.codeOf('kv.promote', request)).toBe('kv.promotion-blocked');
  });

  it('refuses a result that is too large, and changes nothing', async () => {
    const big = 'x'.repeat(900_000);
    await put('big/staging', { a: big });
    await put('big/prod', { b: big });
    for (let n = 0; n < 6; n++) await put(`many/staging/${n}`, { big });
    for (const [from, to] of [
      ['big/staging', 'big/prod'],
      ['many/staging/', 'many/prod/'],
    ] as const)
      await expect(promote(from, to)).rejects.toMatchObject({
        code: 'request.too-large',
        message: expect.stringContaining('Cannot promote'),
      });
    expect(await v.codeOf('kv.get', at('many/prod/0'))).toBe('kv.not-found');
  });

  it('refuses names that lead out of the folder', async () => {
    await put('out/staging/app', { n: 1 });
    const request = await planned('out/staging/', 'out/prod/');
    for (const name of ['../app', '/app', 'app/', '']) {
      const secrets = request.secrets.map((secret) => ({ ...secret, name }));
      expect(await v.codeOf('kv.promote', { ...request, secrets })).toBe('request.invalid');
    }
  });
});

describe('the permissions of kv.promote', () => {
  const source = rule('data/r/staging/*', 'read');
  const target = rule('data/r/prod/*', 'create read update');
  const DENIED = 'auth.permission-denied';
  const APPROVAL = 'auth.approval-needed';
  const fields = 'readable_fields = ["n"]';
  const reset = async () => {
    await v.call('kv.deleteMetadata', at('r/prod/new'));
    for (const name of ['staging/app', 'staging/new']) await put(`r/${name}`, { n: 'staging' });
    await put('r/prod/app', { n: 'prod', hidden: 'prod' });
  };

  it.each([
    ['read and write', source + target, 'ok'],
    ['no source', target, DENIED],
    ['some fields of the source', rule('data/r/staging/*', 'read', fields) + target, DENIED],
    ['an unapproved source', rule('data/r/s*', 'read', approvalFor('read')) + target, DENIED],
    ['no create', source + rule('data/r/prod/*', 'read update'), DENIED],
    ['no update', source + target + rule('data/r/prod/app', 'read'), DENIED],
    ['neither read nor patch', source + rule('data/r/prod/*', 'create update'), DENIED],
    ['some fields', source + rule('data/r/prod/*', 'create read update', fields), DENIED],
    ['one denied secret', source + target + rule('data/r/prod/app', 'deny'), DENIED],
    ['promotions denied', source + target + rule('promote/r/prod/*', 'deny'), DENIED],
    [
      'approval for one secret',
      source + target + rule('data/r/prod/app', 'read update', approvalFor('update')),
      APPROVAL,
    ],
    [
      'approval for new secrets',
      source + rule('data/r/prod/*', 'create read update', approvalFor('create')),
      APPROVAL,
    ],
    [
      'approval for promotions',
      source + target + rule('promote/r/prod/*', 'update', approvalFor('update')),
      APPROVAL,
    ],
  ])('decide a policy with %s', async (_, policy, code) => {
    await reset();
    const request = await planned('r/staging/', 'r/prod/');
    expect(await v.codeOf('kv.promote', request, { token: await v.tokenWith(policy) })).toBe(code);
    expect(await data('r/prod/app')).toMatchObject({ n: code === 'ok' ? 'staging' : 'prod' });
  });

  it('let somebody with patch promote to a target that they may not read', async () => {
    await reset();
    const token = await v.tokenWith(source + rule('data/r/prod/*', 'update patch'));
    const between = ['r/staging/app', 'r/prod/app', token] as const;
    expect(await actions(...between)).toEqual(['overwrite n']);
    expect((await preview(...between, true)).blocked).toHaveLength(1);
    await promote(...between);
    expect(await data('r/prod/app')).toEqual({ n: 'staging', hidden: 'prod' });
    // The values are equal now, and the preview doesn't show that.
    expect(await actions(...between)).toEqual(['overwrite n']);
  });
});
