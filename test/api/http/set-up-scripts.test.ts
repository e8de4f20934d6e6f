// Requests that the set-up scripts of Vault's users send, often more than once.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { damageLast } from '../../harness/damage-last.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const ENGINES = ['ssh', 'pki', 'database', 'rabbitmq', 'kmip'];

let http: HttpVault;
const post = (path: string, body: object, token = http.vault.rootToken) =>
  http.ask(`POST /v1/${path}`, body, { 'x-vault-token': token });

beforeAll(async () => {
  http = await startHttpVault(
    plugins().filter(({ type }) => [...ENGINES, 'userpass'].includes(type)),
  );
  for (const type of ENGINES) await post(`sys/mounts/${type}`, { type });
});
afterAll(() => http[Symbol.asyncDispose]());

it('a second SSH CA is refused, and the first one stays', async () => {
  const first = (await post('ssh/config/ca', { key_type: 'ed25519' })).json;
  const { status, text } = await post('ssh/config/ca', { key_type: 'ed25519' });
  expect([status, text]).toEqual([400, expect.stringContaining('keys are already configured')]);
  expect((await http.ask('GET /v1/ssh/config/ca')).json.data).toEqual(first.data);
});

it('the CRL of an issuer without a key is an error, never an empty text', async () => {
  const root = await post('pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  await post('sys/mounts/below', { type: 'pki' });
  const { json } = await post('below/issuers/import/cert', {
    pem_bundle: root.json.data.certificate,
  });
  const line = `GET /v1/below/issuer/${json.data.imported_issuers[0]}/crl`;
  for (const form of ['', '/delta', '/pem', '/der']) {
    const { status, text } = await http.ask(`${line}${form}`);
    expect([status, text]).toEqual([400, expect.stringContaining('unable to find')]);
  }
});

it.each([
  ['database/roles/app', { db_name: 'pg', default_ttl: '2h', max_ttl: '1h' }],
  ['rabbitmq/config/lease', { ttl: '2h', max_ttl: '1h' }],
])('%s accepts a TTL over its maximum with a warning', async (path, body) => {
  expect((await post(path, body)).json.warnings).toEqual([expect.stringContaining('after 3600 s')]);
});

it('a locked user stays locked when changed, but not when deleted and created again', async () => {
  const config = { user_lockout_config: [{ lockout_threshold: 1 }] };
  await post('sys/auth/userpass', { type: 'userpass', config });
  const write = () => post('auth/userpass/users/Ana', { password: 'right' });
  const login = async (password: string) =>
    (await post('auth/userpass/login/ana', { password })).status;
  await write();
  await login('wrong');
  await write();
  expect(await login('right')).toBe(403);
  await http.ask('DELETE /v1/auth/userpass/users/ana');
  await write();
  expect(await login('right')).toBe(200);
});

it.each(['group', 'entity'])(
  '%s names may have slashes, which get around no rule',
  async (kind) => {
    const base = `identity/${kind}`;
    const token = await http.vault.tokenWith(`
    path "identity/*" { capabilities = ["update"] }
    path "${base}/name/+" {
      capabilities = ["update"]
      denied_parameters = { policies = [] }
    }`);
    for (const name of ['/org/devs', 'org/ops']) {
      expect((await post(base, { name, policies: 'admin' }, token)).status).toBe(403);
      const { id } = (await post(base, { name }, token)).json.data;
      expect((await post(`${base}/id/${id}`, { policies: 'admin' }, token)).status).toBe(403);
      expect((await post(`identity/lookup/${kind}`, { name })).json.data.id).toBe(id);
      expect((await http.ask(`LIST /v1/${base}/name`)).json.data.keys).toContain(name);
      expect((await http.ask(`DELETE /v1/${base}/id/${id}`)).status).toBe(204);
    }
    expect((await post(base, { name: 'org/' })).status).toBe(400);
  },
);

it('an exception from a denial of all names needs both spellings of a slash', async () => {
  const token = await http.vault.tokenWith(`
    path "identity/group/name/*" { capabilities = ["deny"] }
    path "identity/group/name/org/*" { capabilities = ["update"] }
    path "identity/group/name/org%2f*" { capabilities = ["update"] }`);
  expect((await post('identity/group/name/org/devs', {}, token)).status).toBe(200);
  expect((await post('identity/group/name/other/devs', {}, token)).status).toBe(403);
});

it('an issuer with a key has a CRL as soon as delta lists are enabled', async () => {
  await post('sys/mounts/keyed', { type: 'pki' });
  const root = await post('keyed/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  await post('keyed/config/crl', { auto_rebuild: true, enable_delta: true });
  const line = `GET /v1/keyed/issuer/${root.json.data.issuer_id}/crl/delta`;
  expect((await http.ask(line)).json.data.crl).toContain('BEGIN X509 CRL');
});

it('creating a KMIP scope returns no body', async () => {
  expect((await post('kmip/scope/shop', {})).status).toBe(204);
});

it('a damaged PKI role can be written once it is deleted', async () => {
  await post('pki/roles/damaged', {});
  await damageLast(http.vault);
  expect((await http.ask('GET /v1/pki/roles/damaged')).status).toBe(500);
  expect((await post('pki/roles/damaged', {})).status).toBe(500);
  expect((await http.ask('DELETE /v1/pki/roles/damaged')).status).toBe(204);
  expect((await post('pki/roles/damaged', {})).status).toBe(200);
  expect((await http.ask('GET /v1/pki/roles/damaged')).status).toBe(200);
});
