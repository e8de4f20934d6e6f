import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { json, parsed, type VaultFixture } from '../../../harness/vault.ts';

const DENIED = 'auth.permission-denied';
const at = (path: string) => ({ mount: 'secret', path });
const rule = (path: string, capabilities: string, more = '') =>
  `path "secret/${path}" {\n capabilities = ${JSON.stringify(capabilities.split(' '))}\n ${more}\n}\n`;

let http: HttpVault;
let v: VaultFixture;
const put = (path: string, data: object, links = {}) =>
  v.call('kv.put', { ...at(path), data: json(data), links });
const patch = (path: string, data: object, links = {}) =>
  v.call('kv.patch', { ...at(path), data: json(data), links });
const allow = (path: string, to: string[], fields: string[] = []) =>
  v.call('kv.allowLink', { ...at(path), to, fields });
const read = async (path: string, version = 0) =>
  parsed((await v.call('kv.get', { ...at(path), version })).data);
const numberOf = async (path: string) => (await v.call('kv.getMetadata', at(path))).currentVersion;
const linking = (path: string, links: object, options = {}) =>
  v.codeOf('kv.patch', { ...at(path), data: json({}), links: { ...links } }, options);

beforeEach(async () => {
  http = await startHttpVault();
  v = http.vault;
  await put('db', { host: 'db1', port: 5432, password: 'p@ss/1', admin: 'top' });
  await allow('db', ['api'], ['host', 'port', 'password']);
  await put('api', { name: 'shop' }, { host: 'db#host' });
});
afterEach(() => http[Symbol.asyncDispose]());

describe('a link', () => {
  it('gives a client of Vault the value, with rights on its own path only', async () => {
    await patch(
      'api',
      {},
      { port: 'db#port', url: 'pg://${#name}:${db#password|url}@${db#host}/$${x}' },
    );
    const headers = { 'x-vault-token': await v.tokenWith(rule('data/api', 'read')) };
    const { json: body } = await http.ask('GET /v1/secret/data/api', undefined, headers);
    expect(body.data.data).toEqual({
      name: 'shop',
      host: 'db1',
      port: 5432,
      url: 'pg://shop:p%40ss%2F1@db1/${x}',
    });
    expect((await http.ask('GET /v1/secret/data/db', undefined, headers)).status).toBe(403);
  });

  it('causes a warning when a write removes its field, but not another one', async () => {
    const warned = [expect.stringContaining('1 secret links to this one')];
    expect((await put('db', { host: 'db2' })).warnings).toBeUndefined();
    expect((await patch('db', { host: null })).warnings).toEqual(warned);
    expect((await put('db', { host: 'db3' })).warnings).toBeUndefined();
    const renamed = await http.ask('POST /v1/secret/data/db', { data: { hostname: 'db3' } });
    expect(renamed.json.warnings).toEqual(warned);
  });

  it('does not reveal the name of its field to a writer who may not read the source', async () => {
    const token = await v.tokenWith(rule('data/db', 'update'));
    const written = await v.call('kv.put', { ...at('db'), data: json({ guess: 1 }) }, { token });
    expect(written.warnings).toBeUndefined();
  });

  it('is never made of stored text', async () => {
    const data = { a: '${db#host}', b: 'db#host', links: { c: 'db#host' } };
    await put('api', data, { host: '' });
    expect(await read('api')).toEqual(data);
    const forged = Buffer.from('\x01[["a","db#host"]]\n{}');
    expect(await v.codeOf('kv.put', { ...at('api'), data: forged })).toBe('kv.invalid-data');
  });

  it('to a whole secret has the allowed fields, also later ones', async () => {
    await patch('api', {}, { '*': 'db' });
    expect(await read('api')).toEqual({
      name: 'shop',
      host: 'db1',
      port: 5432,
      password: 'p@ss/1',
    });
    await allow('db', ['api']);
    await patch('db', { tls: true, name: 'theirs' });
    expect(await read('api')).toMatchObject({ admin: 'top', tls: true, name: 'shop' });
  });

  it('is refused alike for a field that is not allowed and a secret that does not exist', async () => {
    expect(await linking('api', { a: 'db#admin' })).toBe('kv.link-not-allowed');
    expect(await linking('api', { a: 'db#none' })).toBe('kv.link-not-allowed');
    expect(await linking('api', { a: 'none#a' })).toBe('kv.link-not-allowed');
  });

  it('cannot pass a value on to a secret that the source has not allowed', async () => {
    await put('third', {});
    await allow('api', ['third']);
    expect(await linking('third', { host: 'api#host' })).toBe('kv.link-not-allowed');
    await allow('db', ['third'], ['host']);
    expect(await linking('third', { host: 'api#host' })).toBe('ok');
    expect(await read('third')).toEqual({ host: 'db1' });
  });

  it('is refused in a cycle, and after four others', async () => {
    expect(await linking('api', { a: '#b', b: '#a' })).toBe('kv.link-broken');
    expect(await linking('api', { a: '#host', b: '#a', c: '#b' })).toBe('ok');
    expect(await linking('api', { d: '#c' })).toBe('kv.link-broken');
  });

  it('is refused if templates multiply a value beyond the size of a secret', async () => {
    await patch('api', { big: 'x'.repeat(10_000) });
    const times = (field: string) => `\${#${field}}`.repeat(60);
    const links = { a: times('big'), b: times('a'), c: times('b') };
    expect(await linking('api', links)).toBe('kv.link-broken');
  });

  it('stays when a client reads the secret and writes it back', async () => {
    await http.ask('POST /v1/secret/data/api', { data: { name: 'new', host: 'db1' } });
    await patch('db', { host: 'db2' });
    expect(await read('api')).toEqual({ name: 'new', host: 'db2' });
    const changed = { ...at('api'), data: json({ host: 'mine' }) };
    expect(await v.codeOf('kv.put', changed)).toBe('kv.field-is-linked');
    expect(await v.codeOf('kv.patch', changed)).toBe('kv.field-is-linked');
  });

  it('to a whole secret does not become a copy when somebody who may not read it all writes back', async () => {
    await put('api', {}, { '*': 'db' });
    const back = { ...at('api'), data: json({ password: 'p@ss/1' }) };
    const partial = await v.tokenWith(
      rule('data/api', 'read patch', 'readable_fields = ["password"]'),
    );
    expect(await v.codeOf('kv.patch', back, { token: partial })).toBe('kv.field-is-linked');
    const blind = await v.tokenWith(rule('data/api', 'update'));
    expect(await v.codeOf('kv.put', back, { token: blind })).toBe('kv.field-is-linked');
  });

  it('does not reveal the length of its value by a rollback', async () => {
    const token = await v.tokenWith(rule('data/api', 'update patch'));
    const data = json({ fill: 'x'.repeat(1024 * 1024 - 30) });
    await v.call('kv.patch', { ...at('api'), data }, { token });
    expect(await v.codeOf('kv.get', at('api'))).toBe('kv.link-broken');
    expect(await v.codeOf('kv.rollback', { ...at('api'), version: 2 }, { token })).toBe('ok');
  });

  it('keeps a reported leak open until the source has changed', async () => {
    await put('api', {}, { password: 'db#password' });
    await v.call('leak.report', { path: 'secret/api' });
    // This one shows that the leaks were looked at.
    await put('other', { password: 'x' });
    await v.call('leak.report', { path: 'secret/other' });
    await put('other', { password: 'y' });
    v.vault.start();
    const open = async () => {
      v.clock.advance(10_000);
      return (await v.call('leak.list', { open: true })).leaks.map(({ path }) => path);
    };
    await expect.poll(open).toEqual(['secret/api']);
    await patch('db', { password: 'changed' });
    await expect.poll(open).toEqual([]);
  });

  it('lets nobody test a guess who may only write', async () => {
    const token = await v.tokenWith(rule('data/*', 'update patch'));
    const guess = (path: string, host: string) =>
      v.codeOf('kv.patch', { ...at(path), data: json({ host }) }, { token });
    expect(await guess('api', 'db1')).toBe(await guess('api', 'wrong'));
    const before = await numberOf('api');
    await guess('db', 'db1');
    expect(await numberOf('api')).toBe(before + 1);
  });

  it('shows a reader of single fields neither the others nor their declarations', async () => {
    await patch('api', {}, { url: 'pg://literal:${db#password}' });
    const token = await v.tokenWith(rule('data/api', 'read patch', 'readable_fields = ["host"]'));
    const response = await v.call('kv.get', at('api'), { token });
    expect(parsed(response.data)).toEqual({ host: 'db1' });
    expect(JSON.stringify(response)).not.toContain('literal');
    expect(await linking('api', { host: '#url' }, { token })).toBe(DENIED);
  });
});

it('a policy that lists the allowed parameters of a write allows what it did, and no link', async () => {
  const token = await v.tokenWith(
    rule('data/api', 'read update', 'allowed_parameters = { data = [] }'),
  );
  const write = async (body: object) =>
    (await http.ask('POST /v1/secret/data/api', body, { 'x-vault-token': token })).status;
  expect(await write({ data: { a: 1 } })).toBe(200);
  expect(await write({ data: {}, links: { port: 'db#port' } })).toBe(403);
});

describe('a permission', () => {
  it.each([
    ['links', rule('links/db', 'update')],
    ['reading', rule('links/db', 'update') + rule('data/db', 'read')],
    ['writing', rule('links/db', 'update') + rule('data/db', 'update')],
    ['the data', rule('data/db', 'read update')],
    [
      'one field',
      rule('links/db', 'update') + rule('data/db', 'read update', 'readable_fields = ["host"]'),
    ],
    [
      'wrapped reads',
      rule('links/db', 'update') + rule('data/db', 'read update', 'min_wrapping_ttl = "1s"'),
    ],
  ])('cannot be given with rights for only %s', async (_, policy) => {
    const token = await v.tokenWith(policy);
    expect(await v.codeOf('kv.allowLink', { ...at('db'), to: ['mine'] }, { token })).toBe(DENIED);
  });

  it('ends at once for every version when it is withdrawn', async () => {
    await patch('api', { name: 'second' });
    const { json: body } = await http.ask('DELETE /v1/secret/links/db?to=api');
    expect(body.warnings).toEqual([expect.stringContaining('1 secret links')]);
    for (const query of ['', '?version=1'])
      expect((await http.ask(`GET /v1/secret/data/api${query}`)).status).toBe(409);
    const rest = await http.ask('GET /v1/secret/data/api?skip_broken_links=true');
    expect(rest.json.data.data).toEqual({ name: 'second' });
    expect(rest.json.data.broken_links.host).toContain('does not allow');
  });

  it('does not pass to a new secret at the path of an erased source', async () => {
    await v.call('kv.deleteMetadata', at('db'));
    await put('db', { host: 'of somebody else' });
    expect(await v.codeOf('kv.get', at('api'))).toBe('kv.link-broken');
  });

  it('is checked again if it is withdrawn while a link is being written', async () => {
    v.set.beforeCommit = async () => {
      await v.callOther('kv.withdrawLink', { ...at('db'), to: ['api'] });
    };
    expect(await linking('api', { port: 'db#port' })).toBe('kv.link-not-allowed');
  });

  it('makes who-can and why name the way through the link', async () => {
    const token = await v.tokenWith(rule('data/api', 'read'));
    const { holders } = await v.call('why.whoCan', { path: 'secret/db' });
    expect(holders).toContainEqual(
      expect.objectContaining({ kind: 'token', through: ['secret/data/api'] }),
    );
    const refused = await http.ask('GET /v1/secret/data/db', undefined, { 'x-vault-token': token });
    const why = await v.call('why.get', { id: refused.headers['x-strongroom-refusal'] ?? '' });
    expect(why.explanation).toContain('"secret/data/api", which is allowed to link');
  });
});

describe('a change of the source', () => {
  it('gives a new version number to the secrets that use the field, and to no others', async () => {
    await patch('db', { admin: 'other' });
    expect(await numberOf('api')).toBe(1);
    await patch('db', { host: 'db2' });
    expect(await numberOf('api')).toBe(2);
    const stale = { ...at('api'), data: json({}), cas: 1 };
    expect(await v.codeOf('kv.patch', stale)).toBe('kv.check-and-set-mismatch');
  });

  it('pushes no version out of the history, and reveals no old value', async () => {
    await patch('api', { name: 'second' });
    for (let n = 0; n < 12; n++) await patch('db', { host: `host-${n}` });
    expect(await read('api', 1)).toEqual({ name: 'shop', host: 'host-11' });
    await v.call('kv.rollback', { ...at('api'), version: 1 });
    await patch('db', { host: 'last' });
    expect(await read('api')).toEqual({ name: 'shop', host: 'last' });
  });

  it('is not what a rollback of the linking secret undoes, and does not make that secret younger', async () => {
    const { version } = await patch('api', { name: 'bad' });
    v.clock.advance(60_000);
    await patch('db', { host: 'db2' });
    expect((await v.call('kv.get', at('api'))).version?.createdAtMs).toBe(version?.createdAtMs);
    await v.call('kv.rollback', at('api'));
    expect(await read('api')).toEqual({ name: 'shop', host: 'db2' });
  });

  it('keeps an earlier number from destroying the current version, with a warning', async () => {
    await patch('db', { host: 'db2' });
    const { warnings } = await v.call('kv.destroy', { ...at('api'), versions: [1] });
    expect(warnings).toEqual([expect.stringContaining('Version 1 was not changed')]);
    expect(await read('api')).toMatchObject({ host: 'db2' });
  });

  it('reaches all linking secrets, also those that do not fit into its transaction', async () => {
    const paths = Array.from({ length: 30 }, (_, n) => `large/${n}`);
    await allow('db', paths);
    for (const path of paths) await put(path, { fill: 'x'.repeat(700_000) }, { host: 'db#host' });
    await patch('db', { host: 'db2' });
    expect(await numberOf('large/29')).toBe(1);
    expect(await read('large/29')).toMatchObject({ host: 'db2' });
    v.vault.start();
    const numbers = () => {
      v.clock.advance(1_000);
      return Promise.all(paths.map(numberOf));
    };
    await expect.poll(numbers).toEqual(paths.map(() => 2));
  });

  it('warns when it breaks links, which work again after an undelete', async () => {
    expect((await v.call('kv.delete', at('db'))).warnings).toHaveLength(1);
    expect(await v.codeOf('kv.get', at('api'))).toBe('kv.link-broken');
    await v.call('kv.undelete', { ...at('db'), versions: [1] });
    expect(await read('api')).toEqual({ name: 'shop', host: 'db1' });
  });
});

describe('a move', () => {
  it('of either secret keeps the link', async () => {
    await v.call('kv.move', { ...at('db'), to: 'secret/shared/db' });
    await v.call('kv.move', { ...at('api'), to: 'secret/shop/api' });
    await patch('shared/db', { host: 'db2' });
    expect(await read('shop/api')).toEqual({ name: 'shop', host: 'db2' });
    expect(await numberOf('shop/api')).toBe(2);
  });

  it('or a copy cannot take the value to a path that the owner has not allowed', async () => {
    const token = await v.tokenWith(
      rule('*', 'create read update delete') + rule('links/*', 'deny'),
    );
    for (const how of ['kv.move', 'kv.copy'])
      expect(await v.codeOf(how, { ...at('api'), to: 'secret/x' }, { token })).toBe(
        'kv.link-not-allowed',
      );
    expect(await read('api')).toEqual({ name: 'shop', host: 'db1' });
  });
});

it('a linked field cannot rotate, and a rotation of its source reaches it', async () => {
  const settings = (field: string) => ({ fields: { items: [field] }, rotationPeriodMs: 3_600_000 });
  expect(await v.codeOf('kv.putRotation', { ...at('api'), ...settings('host') })).toBe(
    'kv.field-is-linked',
  );
  await patch('api', {}, { '*': 'db' });
  expect(await v.codeOf('kv.putRotation', { ...at('api'), ...settings('password') })).toBe(
    'kv.field-is-linked',
  );
  await v.call('kv.putRotation', { ...at('db'), ...settings('password') });
  await v.call('kv.putRotation', { ...at('api'), ...settings('name') });
  await v.call('kv.runRotation', at('api'));
  const before = await numberOf('api');
  await v.call('kv.runRotation', at('db'));
  const { password } = (await read('db')) as { password: string };
  expect(password).not.toBe('p@ss/1');
  expect(await read('api')).toMatchObject({ password, host: 'db1' });
  expect(await numberOf('api')).toBeGreaterThan(before);
});

describe('a copy in place of a link', () => {
  const warningsOf = async (data: object, links = {}) =>
    String((await put('api', data, links)).warnings ?? '');
  const copy = { name: 'shop', host: 'db1' };

  it.each([
    ['a deletion', () => put('api', copy).then(() => v.call('kv.delete', at('api')))],
    ['unlinking', () => put('api', copy, { host: '' })],
  ])('is reported to a client of Vault that rolls back after %s', async (_, end) => {
    await end();
    const { data } = (await http.ask('GET /v1/secret/data/api?version=1')).json.data;
    const { status, json: body } = await http.ask('POST /v1/secret/data/api', { data });
    expect([status, String(body.warnings)]).toEqual([
      200,
      expect.stringContaining('No longer linked: "host"'),
    ]);
    expect(await warningsOf({ ...copy, more: 1 })).toBe('');
  });

  it('is reported for a renamed field, without its value', async () => {
    const warnings = String((await patch('api', { host: null, server: 'db1' })).warnings);
    expect(warnings).toContain('"server"');
    expect(warnings).not.toContain('db1');
  });

  it('is reported for a rollback that replaces the links', async () => {
    await patch('api', { port: 1 });
    await patch('api', {}, { port: 'db#port' });
    const { warnings } = await v.call('kv.rollback', { ...at('api'), replaceLinks: true });
    expect(String(warnings)).toContain('No longer linked: "port"');
  });

  it('is reported if it hides the link to a whole secret', async () => {
    await put('api', {}, { '*': 'db', host: '' });
    await put('api', {}, { '*': '' });
    expect(await warningsOf({ port: 5432 }, { '*': 'db' })).toContain('"port"');
  });

  it('is not reported if the link stays, or the request ends it by name', async () => {
    expect(await warningsOf(copy)).toBe('');
    expect(await warningsOf(copy, { host: '' })).toBe('');
  });

  it('is reported alike for right and wrong guesses of a caller who may not read', async () => {
    const token = await v.tokenWith(rule('data/api', 'update'));
    for (const guess of ['db1', 'db2']) {
      await put('api', {}, { host: 'db#host' });
      const { warnings } = await v.call(
        'kv.put',
        { ...at('api'), data: json({ guess }), replaceLinks: true },
        { token },
      );
      expect(warnings).toEqual([expect.stringContaining('This write ends links')]);
    }
  });
});

it('a linking secret has the expiry of its source, and a new number if that gets earlier', async () => {
  await v.call('kv.putMetadata', { ...at('db'), deleteVersionAfterMs: 60_000 });
  const { version } = await patch('db', { admin: 'other' });
  expect((await v.call('kv.get', at('api'))).version).toMatchObject({
    version: 2,
    deletedAtMs: version?.deletedAtMs,
  });
  expect((await v.call('kv.get', { ...at('api'), version: 2 })).version?.deletedAtMs).toBe(0);
});
