import { afterAll, expect, test } from 'vitest';
import { plugins } from '../../../../src/server/plugins.ts';
import { startHttpVault, warningOf } from '../../../api/http/http-vault.ts';

const http = await startHttpVault(plugins().filter(({ type }) => type === 'pki' || type === 'ssh'));
afterAll(() => http[Symbol.asyncDispose]());
for (const type of ['pki', 'ssh']) await http.ask(`POST /v1/sys/mounts/${type}`, { type });

const PROTECTION = '/v1/sys/config/protection';
const protect = (enabled: boolean) => http.vault.call('config.putProtection', { enabled });
const read = async (path: string) => (await http.ask(`GET ${path}`)).json.data;
const withPolicy = async (policy: string) => ({
  'x-vault-token': await http.vault.tokenWith(policy),
});

test('only sudo in the root namespace switches the protection off', async () => {
  const plain = await withPolicy('path "sys/*" { capabilities = ["update", "delete"] }');
  await http.vault.call('namespace.create', { path: 'team' });
  const off = { enabled: false };
  expect(await read(PROTECTION)).toEqual(off);
  expect((await http.ask(`POST ${PROTECTION}`, { enabled: true }, plain)).status).toBe(204);
  expect((await http.ask(`POST ${PROTECTION}`, off, plain)).status).toBe(403);
  expect((await http.ask(`POST ${PROTECTION}`, {}, plain)).status).toBe(400);
  expect((await http.ask(`DELETE ${PROTECTION}`, undefined, plain)).status).toBe(403);
  await http.ask(`POST ${PROTECTION}`, off, { 'x-vault-namespace': 'team' });
  expect(await read(PROTECTION)).toEqual({ enabled: true });
  await http.ask(`DELETE ${PROTECTION}`);
  expect(await read(PROTECTION)).toEqual(off);
});

const quota = { rate: 100_000 };
test.each([
  ['sys/quotas/rate-limit/a', 'address', '10.0.0.0/8', '', quota],
  ['sys/quotas/rate-limit/a', 'identity', 'somebody', '', quota],
  ['pki/roles/a', 'allowed_ip_sans_cidr', ['10.0.0.0/8'], [], {}],
  ['pki/roles/a', 'not_after_bound', 'forbid', 'permit', {}],
  ['pki/roles/a', 'not_before_bound', 'forbid', 'permit', {}],
  ['pki/roles/a', 'not_before', '2020-01-01T00:00:00Z', '', {}],
  ['ssh/roles/a', 'issuer_ref', 'staging', '', { key_type: 'ca', allow_user_certificates: true }],
])('%s keeps %s until a write names it', async (path, field, value, none, others) => {
  const write = (sent?: unknown) => http.ask(`POST /v1/${path}`, { ...others, [field]: sent });
  const stored = async () => (await read(`/v1/${path}`))[field];
  await protect(true);
  const { status } = await write(value);
  expect((await write()).status).toBe(status);
  expect(await stored()).toEqual(value);
  await write(none);
  expect(await stored()).not.toEqual(value);

  await protect(false);
  await write(value);
  const warned = await write();
  expect(warned.status).toBe(status);
  expect(warned.text + warningOf(warned)).toContain(`has reset ${field}`);
  expect(await stored()).not.toEqual(value);
  const again = await write();
  expect(again.text + warningOf(again)).not.toContain('has reset');
});

test('a rollback removes a restriction that the earlier version lacks', async () => {
  const path = 'sys/quotas/rate-limit/back';
  await protect(true);
  await http.ask(`POST /v1/${path}`, quota);
  await http.ask(`POST /v1/${path}`, { ...quota, address: '10.0.0.0/8' });
  const { operation, request } = await http.vault.call('config.planRollback', { path, version: 1 });
  await http.vault.call(operation, JSON.parse(request));
  expect(await read(`/v1/${path}`)).not.toHaveProperty('address');
});

test('a retired password stays out of a secret, also after its version is gone', async () => {
  const path = '/v1/secret/data/db';
  const put = (password: string, headers = {}) =>
    http.ask(`POST ${path}`, { data: { host: 'new', password } }, headers);
  const stored = async () => (await read(path)).data;
  await protect(true);
  await http.ask(`POST ${path}`, { data: { host: 'old', password: 'first' } });
  await http.ask('POST /v1/secret/rotation/db', { fields: ['password'] });
  const generated: string[] = [];
  for (let count = 0; count < 12; count++) {
    await http.ask('POST /v1/secret/rotate/db');
    generated.push((await stored()).password);
  }
  expect(new Set(generated).size).toBe(12);
  const current = { host: 'new', password: generated.at(-1) };

  await http.vault.call('kv.rollback', { mount: 'secret', path: 'db' });
  expect((await stored()).password).toBe(current.password);
  expect((await put('first')).text).toMatch(/keeps the current one/);
  expect(await stored()).toEqual(current);
  await http.ask(`PATCH ${path}`, { data: { password: generated[0] } });
  expect(await stored()).toEqual(current);
  const writer = await withPolicy('path "secret/*" { capabilities = ["update"] }');
  expect((await put('first', writer)).status).toBe(400);

  await put('by hand');
  expect((await stored()).password).toBe('by hand');
  await put(String(current.password));
  expect(await stored()).toEqual(current);

  await protect(false);
  expect((await put(String(generated[0]), writer)).json.warnings).toBeNull();
  expect((await put('first')).text).toMatch(/has restored a retired value/);
  expect((await stored()).password).toBe('first');
});

test('a write that mixes a retired value with a new one is refused', async () => {
  const path = '/v1/secret/data/pair';
  await protect(true);
  await http.ask(`POST ${path}`, { data: { id: 'a', key: 'first' } });
  await http.ask('POST /v1/secret/rotation/pair', { fields: ['id', 'key'] });
  await http.ask('POST /v1/secret/rotate/pair');
  expect((await http.ask(`POST ${path}`, { data: { id: 'a', key: 'new' } })).status).toBe(400);
});

test.each([
  ['field', { password: 'source#password' }],
  ['whole', { '*': 'source' }],
])('a link of the kind "%s" stays until a write names it', async (name, links) => {
  const path = `/v1/secret/data/${name}`;
  const put = (body: object, headers = {}) => http.ask(`POST ${path}`, body, headers);
  const stored = async () => (await read(path)).data;
  await protect(true);
  await http.ask('POST /v1/secret/data/source', { data: { password: 'linked' } });
  await http.ask('POST /v1/secret/links/source', { to: [name] });
  await put({ data: { host: 'old' }, links });

  expect((await put({ data: { host: 'new' } })).text).toMatch(/Still linked/);
  expect(await stored()).toEqual({ host: 'new', password: 'linked' });
  const writer = await withPolicy('path "secret/*" { capabilities = ["update"] }');
  expect((await put({ data: { host: 'other' } }, writer)).text).toMatch(/is linked/);
  const ended = Object.fromEntries(Object.keys(links).map((field) => [field, '']));
  for (const ending of [{ links: ended }, { replace_links: true }]) {
    await put({ data: { host: 'new' }, ...ending });
    expect(await stored()).toEqual({ host: 'new' });
    await put({ data: { host: 'old' }, links });
  }

  await protect(false);
  await put({ data: { host: 'new' } });
  expect(await stored()).toEqual({ host: 'new' });
});
