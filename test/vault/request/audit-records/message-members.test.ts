import { afterAll, beforeAll, expect, test } from 'vitest';
import { atOnce } from '../../../../src/lib/index.ts';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../../../src/plugins/engines/index.ts';
import { jsonValues } from '../../../../src/vault/request/audit-records/json-values.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../../api/http/http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([approle(), kv1Engine()]);
  await http.ask('POST /v1/sys/mounts/one', { type: 'kv', options: { version: '1' } });
});
afterAll(() => http[Symbol.asyncDispose]());

const hashOf = async (input: string) =>
  (await http.ask('POST /v1/sys/audit-hash/file', { input })).json.data.hash;

/** The last audit record of a request. */
async function recordOf(...request: Parameters<HttpVault['ask']>) {
  expect((await http.ask(...request)).status).toBeLessThan(300);
  return http.vault.audit.at(-1)?.fields ?? {};
}

test.each(['secret/data/a', 'one/a', 'cubbyhole/a'])(
  'writes and reads of %s record the hash of each value',
  async (path) => {
    for (const password of ['first "\u00e4"', 'second']) {
      const data = { password, deep: { pin: 1234, list: ['inner'] } };
      const hashes = await Promise.all([password, '1234', 'inner'].map(hashOf));
      const written = await recordOf(`POST /v1/${path}`, { data });
      expect(written).toMatchObject({
        request: { data: expect.stringMatching(/^hmac-/) },
        requestValues: hashes,
      });
      expect(await recordOf(`GET /v1/${path}`)).toMatchObject({ responseValues: hashes });
    }
  },
);

test('wrapping and unwrapping record the hash of each value', async () => {
  const hash = await hashOf('wrapped');
  const { json } = await http.ask(
    'POST /v1/sys/wrapping/wrap',
    { key: 'wrapped' },
    { 'x-vault-wrap-ttl': '60' },
  );
  expect(http.vault.audit.at(-1)?.fields['requestValues']).toContain(hash);
  const opened = await recordOf('POST /v1/sys/wrapping/unwrap', { token: json.wrap_info.token });
  expect(opened['responseValues']).toContain(hash);
});

test('the record of a secret with very many values says that some are missing', async () => {
  const list = Array.from({ length: 5_000 }, (_, at) => `value${at}`);
  const record = await recordOf('POST /v1/one/large', { list });
  expect(record['requestValues']).toContain('truncated');
  expect(JSON.stringify(record).length).toBeLessThan(330_000);
});

test('numbers keep their digits, and invalid JSON has no values', () => {
  expect(atOnce(jsonValues('{"id":12345678901234567890}', 9))).toEqual([
    ['id', '12345678901234567890'],
  ]);
  expect(atOnce(jsonValues('{"id":', 9))).toEqual([]);
});

test('only the keys that a mount names are recorded unhashed', async () => {
  await http.ask('POST /v1/sys/mounts/secret/tune', {
    audit_non_hmac_request_keys: ['ticket', 'data', 'path'],
    audit_non_hmac_response_keys: ['owner'],
  });
  const data = { ticket: 'T-1', password: 'hidden', deep: { owner: ['ana', 'bo'] } };
  expect((await recordOf('POST /v1/secret/data/b', { data }))['requestPlain']).toEqual({
    ticket: ['T-1'],
  });
  expect((await recordOf('GET /v1/secret/data/b'))['responsePlain']).toEqual({
    owner: ['ana', 'bo'],
  });
  expect(await recordOf('POST /v1/one/b', data)).not.toHaveProperty('requestPlain');
});

test('a login records the named keys unhashed, but never its token', async () => {
  const config = {
    audit_non_hmac_request_keys: ['role_id'],
    audit_non_hmac_response_keys: ['token', 'client_token', 'accessor'],
  };
  await http.ask('POST /v1/sys/auth/approle', { type: 'approle', config });
  await http.ask('POST /v1/auth/approle/role/app', {});
  const { role_id } = (await http.ask('GET /v1/auth/approle/role/app/role-id')).json.data;
  const { secret_id } = (await http.ask('POST /v1/auth/approle/role/app/secret-id', {})).json.data;
  const record = await recordOf('POST /v1/auth/approle/login', { role_id, secret_id });
  expect(record['requestPlain']).toEqual({ role_id: [role_id] });
  expect(record).not.toHaveProperty('responsePlain');
});

test('a cubbyhole stays hashed, and its tuning says so', async () => {
  const tuned = await http.ask('POST /v1/sys/mounts/cubbyhole/tune', {
    audit_non_hmac_request_keys: ['key'],
  });
  expect([tuned.status, warningOf(tuned)]).toEqual([204, expect.stringContaining('no effect')]);
  expect(await recordOf('POST /v1/cubbyhole/c', { key: 'x' })).not.toHaveProperty('requestPlain');
});

test.each(['one', 'cubbyhole'])(
  'the empty key in the tuning of %s names nothing',
  async (mount) => {
    const tuned = await http.ask(`POST /v1/sys/mounts/${mount}/tune`, {
      audit_non_hmac_request_keys: [''],
    });
    expect([tuned.status, warningOf(tuned)]).toEqual([204, '']);
    expect(await recordOf(`POST /v1/${mount}/e`, { '': 'hidden' })).not.toHaveProperty(
      'requestPlain',
    );
  },
);

test('a refused request has no hashes of values', async () => {
  const token = await http.vault.tokenWith('path "other" { capabilities = ["read"] }');
  expect((await http.ask('POST /v1/one/a', { a: 'b' }, { 'x-vault-token': token })).status).toBe(
    403,
  );
  expect(http.vault.audit.at(-1)?.fields).not.toHaveProperty('requestValues');
});

test('repeated and tiny values do not inflate a record', async () => {
  const valuesOf = async (list: unknown[]) =>
    (await recordOf('POST /v1/one/tiny', { list }))['requestValues'] as string[];
  expect(await valuesOf([1, 1, '1'])).toHaveLength(1);
  const values = await valuesOf([...Array(1_000).keys(), 'password']);
  expect(values.slice(64)).toEqual([await hashOf('password'), 'truncated']);
});
