import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Payload, utf8Bytes } from '../../../src/lib/index.ts';
import { plugins } from '../../../src/server/plugins.ts';
import { testedRequest } from '../../../src/server/serving/policies/policy-rule-for.ts';
import { testPolicy } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const DENIED = 'auth.permission-denied';
const MOUNTS = new Map([['plain', 'kv1']]);

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => type === 'kv1'));
  await http.ask('POST /v1/sys/mounts/plain', { type: 'kv' });
});
afterAll(() => http[Symbol.asyncDispose]());

const rule = (path: string, limits = '') =>
  `path "${path}" {\ncapabilities = ["create", "read", "update", "patch", "sudo"]\n${limits}\n}\n`;
const allowed = (fields: string) => `allowed_parameters = { ${fields} }`;
const denied = (fields: string) => `denied_parameters = { ${fields} }`;
const required = (field: string) => `required_parameters = ["${field}"]`;

/** Expects the decision from the HTTP API and from a policy test. @returns the token. */
async function expectDecision(path: string, limits: string, body: Payload, isAllowed: boolean) {
  const policy = rule(path, limits);
  const token = await http.vault.tokenWith(policy);
  const wrapping = path === 'sys/wrapping/wrap' ? { 'x-vault-wrap-ttl': '5m' } : {};
  const { status } = await http.ask(`POST /v1/${path}`, body, {
    'x-vault-token': token,
    ...wrapping,
  });
  expect(isAllowed ? [200, 202, 204] : [403], `POST ${path}`).toContain(status);
  const tested = testPolicy(policy, path, 'update', testedRequest('update', path, body, MOUNTS));
  expect(tested.allowed, `policy test of ${path}`).toBe(isAllowed);
  return token;
}

it.each<[string, Payload, boolean]>([
  [denied('admin = []'), { admin: 1 }, false],
  [denied('admin = []'), { ADMIN: false }, false],
  [denied('admin = []'), { admin: null }, false],
  [denied('admin = []'), { user: 1 }, true],
  [denied('data = ["x"]'), { data: 'x' }, false],
  [denied('data = ["x"]'), { data: 'y' }, true],
  [allowed('env = ["dev"], "*" = []'), { env: 'prod' }, false],
  [allowed('env = ["dev"], "*" = []'), { env: 'dev', a: 1 }, true],
  [allowed('user = []'), { user: 1 }, true],
  [allowed('user = []'), { user: 1, data: 1 }, false],
  [allowed('user = []'), { path: 1 }, false],
  [allowed('user = []'), { body: 1 }, false],
  [required('user'), { user: '' }, true],
])('%s decides about a secret that is the body %j', async (limits, body, isAllowed) => {
  const data = utf8Bytes(JSON.stringify(body));
  for (const [path, operation, request] of [
    ['plain/a', 'kv1.put', { mount: 'plain', path: 'a', data }],
    ['cubbyhole/a', 'cubbyhole.put', { path: 'a', data }],
    [
      'sys/wrapping/wrap',
      'wrapping.wrap',
      { path: 'sys/wrapping/wrap', ttlMs: 1000, body: JSON.stringify(body) },
    ],
  ] as const) {
    const token = await expectDecision(path, limits, body, isAllowed);
    expect(await http.vault.codeOf(operation, request, { token })).toBe(isAllowed ? 'ok' : DENIED);
  }
});

const withCas = { data: { a: 1 }, options: { cas: 0 } };
const withConfig = { type: 'kv', config: { max_lease_ttl: '1h' } };
it.each<[string, string, Payload, boolean]>([
  ['plain/a', denied('data = []'), { a: 1 }, false],
  ['plain/a', required('data'), { a: 1 }, true],
  ['plain/a', allowed('data = [], cas = []'), { a: 1 }, true],
  ['plain/a', allowed('data = [], user = []'), { a: 1 }, false],
  ['plain/a', allowed('data = ["x"]'), { a: 1 }, false],
  ['plain/a', `${allowed('data = []')}\n${denied('a = []')}`, { a: 1 }, false],
  ['plain/a', `${allowed('data = [], user = []')}\n# parameters: 0.2.0\r`, { a: 1 }, true],
  ['plain/a', `${allowed('data = []')}\n# parameters: 0.2.1`, { a: 1 }, false],
  ['plain/a', `${required('data')}\n# parameters: 0.2.1`, { a: 1 }, false],
  ['sys/mounts/b', `${allowed('type = ["kv"]')}\n# parameters: 0.2.0`, { type: 'kv-v1' }, false],
  ['secret/data/a', required('options'), withCas, true],
  ['secret/data/b', required('cas'), withCas, true],
  ['secret/data/c', allowed('data = [], options = []'), withCas, true],
  ['secret/data/d', allowed('data = [], cas = [0]'), withCas, true],
  ['secret/data/e', allowed('data = [], options = [], cas = [1]'), withCas, false],
  ['secret/data/e', allowed('data = []'), withCas, false],
  ['secret/data/e', denied('options = []'), withCas, false],
  ['secret/data/e', denied('data = [{ a = 1 }]'), withCas, false],
  ['secret/data/e', required('cas'), { data: { cas: 1 }, options: {} }, false],
  ['sys/mounts/a', allowed('type = ["kv"], config = []'), withConfig, true],
  ['sys/mounts/b', denied('max_ttl = ["1h"]'), withConfig, false],
  ['sys/mounts/b', denied('type = ["kv-v2"]'), { type: 'kv-v2' }, false],
  ['sys/mounts/plain/tune', denied('max_lease_ttl = [3600]'), { max_lease_ttl: '1h' }, false],
  ['sys/policies/acl/a', denied('rules = []'), { rules: rule('a') }, false],
  ['sys/leases/revoke', denied('sync = [false]'), { lease_id: 'a', sync: false }, false],
  ['sys/rotate/config', denied('enabled = [false]'), { enabled: false }, false],
  ['sys/wrapping/wrap', allowed('body = [], ttl = ["5m"]'), { a: 1 }, true],
  ['auth/token/create', denied('display_name = ["ci_*"]'), { display_name: 'ci_a' }, false],
])('%s with %s decides about %j', async (...args) => {
  await expectDecision(...args);
});

it.each([
  ['plain/a', 'admin'],
  ['sys/mounts/plain/tune', 'max_lease_ttl'],
])('a refusal at %s names %s as the client does', (path, name) => {
  const request = testedRequest('update', path, { [name]: '1h' }, MOUNTS);
  const policies = new Map([['a', rule(path, allowed('user = []'))]]);
  const { change = '' } = testPolicy(policies, path, 'update', request);
  expect(change).toContain(name);
  expect(testPolicy(change, path, 'update', request).allowed).toBe(true);
});

it('removing the metadata of a namespace counts as sending it', async () => {
  const token = await http.vault.tokenWith(
    rule('sys/namespaces/a', denied('custom_metadata = []')),
  );
  for (const custom_metadata of [null, { a: null }]) {
    const headers = { 'x-vault-token': token };
    expect(
      (await http.ask('PATCH /v1/sys/namespaces/a', { custom_metadata }, headers)).status,
    ).toBe(403);
  }
});

it('a copy and an import in KV 1 are judged by the fields of the secret', async () => {
  const token = await http.vault.tokenWith(rule('plain/*', allowed('user = []')));
  for (const [path, code] of [
    ['user', 'ok'],
    ['admin', DENIED],
  ] as const) {
    await http.ask(`POST /v1/plain/${path}`, { [path]: 1 });
    const copy = { mount: 'plain', path, to: `plain/${path}-copy` };
    expect(await http.vault.codeOf('kv1.copy', copy, { token })).toBe(code);
    const imported = { mount: 'plain', path: `${path}-new`, data: utf8Bytes(`{"${path}":1}`) };
    expect(await http.vault.codeOf('kv1.import', imported, { token })).toBe(code);
  }
});

it.each([
  [allowed('data = [], options = []'), 'ok'],
  [required('cas'), 'ok'],
  [required('data'), 'ok'],
  [required('links'), DENIED],
  [allowed('options = []'), DENIED],
  [denied('data = []'), DENIED],
  [denied('from = []'), DENIED],
])('a promotion under %s is judged as the write that it makes', async (limits, code) => {
  await http.ask('POST /v1/secret/data/dev', { data: { a: limits } });
  await http.ask('DELETE /v1/secret/metadata/prod');
  await http.ask('POST /v1/secret/data/prod', { data: { b: 1 } });
  const token = await http.vault.tokenWith(
    rule('secret/data/dev') + rule('secret/subkeys/prod') + rule('secret/data/prod', limits),
  );
  const request = { mount: 'secret', path: 'prod', from: 'secret/dev' };
  const between = { from: request.from, to: 'secret/prod' };
  const { secrets } = await http.vault.call('kv.previewPromotion', between, { token });
  expect(await http.vault.codeOf('kv.promote', { ...request, secrets }, { token })).toBe(code);
});

it.each<[string, Payload]>([
  [denied('admin = []'), { data: {}, admin: 1 }],
  [allowed('user = []'), { data: {}, admin: 1 }],
  [allowed('user = []'), { data: {}, auth: { admin: 1 } }],
  [denied('user = ["root"]'), { data: { user: 'root' }, user: 'ana' }],
])('%s refuses to wrap the envelope %j', async (limits, body) => {
  const path = 'sys/wrapping/wrap';
  const token = await http.vault.tokenWith(rule(path, limits));
  const request = { path, ttlMs: 1000, body: JSON.stringify(body) };
  expect(await http.vault.codeOf('wrapping.wrap', request, { token })).toBe(DENIED);
});

it('the mode of an audit device is one of its options', () => {
  const path = 'sys/audit/a';
  const policy = rule(path, allowed('type = [], options = [{ file_path = "/a", mode = "0640" }]'));
  const allows = (mode: string) => {
    const body = { type: 'file', options: { file_path: '/a', mode } };
    return testPolicy(policy, path, 'update', testedRequest('update', path, body, MOUNTS)).allowed;
  };
  expect(['0640', '0644'].map(allows)).toEqual([true, false]);
});

it.each([
  [required('data'), DENIED],
  [required('cas'), 'ok'],
  [allowed('data = [], options = [], version = []'), 'ok'],
])('%s decides alike about a rollback and an undo', async (limits, code) => {
  const at = { mount: 'secret', path: 'undone' };
  await http.vault.call('kv.deleteMetadata', at);
  for (const a of [1, 2]) await http.ask('POST /v1/secret/data/undone', { data: { a } });
  const token = await http.vault.tokenWith(rule('secret/data/undone', limits));
  const secrets = [{ name: '', version: 2 }];
  expect(await http.vault.codeOf('kv.undoPromotion', { ...at, secrets }, { token })).toBe(code);
  expect(await http.vault.codeOf('kv.rollback', { ...at, version: 1, cas: 3 }, { token })).toBe(
    code,
  );
});

it('a rollback without cas satisfies cas_required, but no rule that requires or denies it', async () => {
  const at = { mount: 'secret', path: 'checked' };
  for (const a of [1, 2]) await http.ask('POST /v1/secret/data/checked', { data: { a } });
  await http.vault.call('kv.putMetadata', { ...at, casRequired: true });
  for (const limits of [required('cas'), required('options'), 'denied_parameters = { cas = [] }']) {
    const token = await http.vault.tokenWith(rule('secret/data/checked', limits));
    expect(await http.vault.codeOf('kv.rollback', at, { token })).toBe(DENIED);
  }
  expect(await http.vault.codeOf('kv.rollback', { ...at, cas: 1 })).toBe(
    'kv.check-and-set-mismatch',
  );
  expect(await http.vault.codeOf('kv.rollback', at)).toBe('ok');
});

it('a policy in JSON names its release in the comment of a rule', async () => {
  const limited = {
    capabilities: ['create'],
    allowed_parameters: { data: [] },
    comment: 'parameters: 0.2.1',
  };
  const token = await http.vault.tokenWith(JSON.stringify({ path: { 'plain/*': limited } }));
  const write = (body: Payload) =>
    http.ask('POST /v1/plain/json', body, { 'x-vault-token': token });
  expect((await write({ a: 1 })).status).toBe(403);
  expect((await write({ data: 1 })).status).toBe(204);
});
