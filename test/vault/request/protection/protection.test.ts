import { afterAll, afterEach, expect, test } from 'vitest';
import { plugins } from '../../../../src/server/plugins.ts';
import { protectionSetting } from '../../../../src/vault/records/protection.ts';
import { startHttpVault } from '../../../api/http/http-vault.ts';
import { changeStored } from '../../../harness/change-stored.ts';

const http = await startHttpVault(plugins().filter(({ type }) => type === 'pki' || type === 'ssh'));
afterAll(() => http[Symbol.asyncDispose]());
for (const type of ['pki', 'ssh']) await http.ask(`POST /v1/sys/mounts/${type}`, { type });

const PROTECTION = '/v1/sys/config/protection';
const switchOff = () => http.ask(`POST ${PROTECTION}`, { enabled: false });
afterEach(() => http.ask(`DELETE ${PROTECTION}`));
const read = async (path: string) => (await http.ask(`GET ${path}`)).json.data;
const withPolicy = async (policy: string) => ({
  'x-vault-token': await http.vault.tokenWith(policy),
});

test('the protection is on by default, and only sudo in the root namespace switches it off', async () => {
  const plain = await withPolicy('path "sys/*" { capabilities = ["update", "delete"] }');
  await http.vault.call('namespace.create', { path: 'team' });
  const off = { enabled: false };
  expect((await http.ask(`POST ${PROTECTION}`, off, plain)).status).toBe(403);
  expect((await http.ask(`POST ${PROTECTION}`, {}, plain)).status).toBe(400);
  await http.ask(`POST ${PROTECTION}`, off, { 'x-vault-namespace': 'team' });
  expect(await read(PROTECTION)).toEqual({ enabled: true });
  await http.ask(`POST ${PROTECTION}`, off);
  expect(await read(PROTECTION)).toEqual(off);
  expect((await http.ask(`DELETE ${PROTECTION}`, undefined, plain)).status).toBe(204);
  expect(await read(PROTECTION)).toEqual({ enabled: true });
});

test('the protection is on although release 0.4.0 has stored it as off', async () => {
  await changeStored(http.vault, (storage) => protectionSetting.put(storage, { enabled: false }));
  expect(await read(PROTECTION)).toEqual({ enabled: true });
});

const quota = { rate: 100_000 };
const ca = { key_type: 'ca', allow_user_certificates: true };
const otp = { key_type: 'otp', default_user: 'ops' };
test.each([
  ['sys/quotas/rate-limit/a', 'address', '10.0.0.0/8', '', quota],
  ['sys/quotas/rate-limit/a', 'identity', 'somebody', '', quota],
  ['pki/roles/a', 'allowed_ip_sans_cidr', ['10.0.0.0/8'], [], {}],
  ['pki/roles/a', 'not_after_bound', 'forbid', 'permit', {}],
  ['pki/roles/a', 'not_before_bound', 'forbid', 'permit', {}],
  ['pki/roles/a', 'not_before', '2020-01-01T00:00:00Z', '', {}],
  ['pki/roles/a', 'max_ttl', 3600, 0, {}],
  ['pki/roles/a', 'ttl', 600, 0, {}],
  ['pki/roles/a', 'issuer_ref', 'staging', '', {}],
  ['pki/roles/a', 'allow_ip_sans', false, true, {}],
  ['pki/roles/a', 'allow_localhost', false, true, {}],
  ['pki/roles/a', 'allow_wildcard_certificates', false, true, {}],
  ['pki/roles/a', 'server_flag', false, true, {}],
  ['pki/roles/a', 'key_bits', 4096, 0, {}],
  ['pki/roles/a', 'key_usage', ['DigitalSignature'], [], {}],
  ['pki/roles/a', 'cn_validations', ['hostname'], ['disabled'], {}],
  ['ssh/roles/a', 'issuer_ref', 'staging', '', ca],
  ['ssh/roles/a', 'default_critical_options', { 'force-command': 'backup' }, {}, ca],
  ['ssh/roles/a', 'default_critical_options', { 'force-command': 'backup' }, '', ca],
  ['ssh/roles/a', 'allowed_critical_options', 'verify-required', '', ca],
  ['ssh/roles/a', 'allowed_user_key_lengths', { rsa: [4096] }, {}, ca],
  ['ssh/roles/a', 'allowed_user_key_lengths', { rsa: [4096] }, '', ca],
  ['ssh/roles/a', 'max_ttl', 3600, 0, ca],
  ['ssh/roles/a', 'ttl', 600, '0s', ca],
  ['ssh/roles/b', 'exclude_cidr_list', '10.0.0.0/8', '', otp],
])('%s keeps %s until a write names it', async (path, field, value, none, others) => {
  const write = (sent?: unknown) => http.ask(`POST /v1/${path}`, { ...others, [field]: sent });
  const stored = async () => (await read(`/v1/${path}`))[field];
  const { status } = await write(value);
  expect((await write()).status).toBe(status);
  expect(await stored()).toEqual(value);
  await write(none);
  expect(await stored()).not.toEqual(value);

  await switchOff();
  await write(value);
  await write();
  expect(await stored()).not.toEqual(value);
});

test('a PKI role keeps its only usage, because a certificate without one is valid for all', async () => {
  const signing = { server_flag: false, client_flag: false, ext_key_usage: ['CodeSigning'] };
  for (const role of [signing, { ttl: 60 }]) await http.ask('POST /v1/pki/roles/signing', role);
  expect(await read('/v1/pki/roles/signing')).toMatchObject(signing);
});

const open = {
  default_critical_options: { 'force-command': 'a' },
  allowed_critical_options: 'force-command',
};
test.each([
  [
    'a wider key usage',
    'pki',
    { key_usage: ['CertSign'] },
    {},
    { key_usage: ['DigitalSignature', 'KeyAgreement', 'KeyEncipherment'] },
  ],
  [
    'the length of another type of key',
    'pki',
    { key_bits: 4096 },
    { key_type: 'ec' },
    { key_bits: 256 },
  ],
  ['a TTL above the new maximum', 'pki', { ttl: 600 }, { max_ttl: 60 }, { ttl: 0 }],
  ['a further usage', 'pki', { code_signing_flag: true }, {}, { code_signing_flag: false }],
  [
    'a flag that would leave no usage',
    'pki',
    { server_flag: false },
    { client_flag: false },
    { server_flag: true },
  ],
  [
    'the right to replace a forced command',
    'ssh',
    { ...ca, ...open },
    ca,
    { ...open, allowed_critical_options: '' },
  ],
])('an omission resets %s', async (_, mount, first, second, expected) => {
  const path = `/v1/${mount}/roles/lapsing`;
  await http.ask(`DELETE ${path}`);
  for (const role of [first, second])
    expect((await http.ask(`POST ${path}`, role)).status).toBeLessThan(300);
  expect(await read(path)).toMatchObject(expected);
});

test('Terraform removes by omission only what its provider cannot name otherwise', async () => {
  const run = { displayName: 'terraform', renewable: false, explicitMaxTtlMs: 1_200_000 };
  const { token } = await http.vault.call('token.create', run);
  const path = '/v1/ssh/roles/managed';
  await http.ask(`POST ${path}`, { ...ca, ...open, issuer_ref: 'staging' });
  await http.ask(`POST ${path}`, ca, { 'x-vault-token': token });
  const role = await read(path);
  expect([role.default_critical_options, role.issuer_ref]).toEqual([{}, 'staging']);
});

test('a rollback removes a restriction that the earlier version lacks', async () => {
  const path = 'sys/quotas/rate-limit/back';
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

  await switchOff();
  await put('first');
  expect((await stored()).password).toBe('first');
});

test('a write that mixes a retired value with a new one is refused', async () => {
  const path = '/v1/secret/data/pair';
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

  await switchOff();
  await put({ data: { host: 'new' } });
  expect(await stored()).toEqual({ host: 'new' });
});

test.each([
  ['back-field', { password: 'shared#password' }],
  ['back-whole', { '*': 'shared' }],
])('a rollback of %s keeps a newer link in place of the old copy', async (name, links) => {
  const path = `/v1/secret/data/${name}`;
  const first = { mount: 'secret', path: name, version: 1 };
  await http.ask('POST /v1/secret/data/shared', { data: { password: 'linked' } });
  await http.ask('POST /v1/secret/links/shared', { to: [name] });
  await http.ask(`POST ${path}`, { data: { host: 'old', password: 'copy' } });
  await http.ask(`POST ${path}`, { data: { host: 'new' }, links });

  const token = await http.vault.tokenWith('path "secret/*" { capabilities = ["update"] }');
  expect(await http.vault.codeOf('kv.rollback', first, { token })).toBe('kv.field-is-linked');
  expect(String((await http.vault.call('kv.rollback', first)).warnings)).toMatch(/Still linked/);
  expect((await read(path)).data).toEqual({ host: 'old', password: 'linked' });
  await http.vault.call('kv.rollback', { ...first, replaceLinks: true });
  expect((await read(path)).data).toEqual({ host: 'old', password: 'copy' });
});
