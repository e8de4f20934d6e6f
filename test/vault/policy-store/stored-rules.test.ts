import { afterAll, beforeAll, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { importedPolicy } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';

const rule = (path: string, ...limits: string[]) =>
  `path "${path}" { capabilities = ["create", "update"], ${limits.join(', ')} }\n`;
const [OF_020, OF_021] = ['# parameters: 0.2.0\n', '# parameters: 0.2.1\n'];
const DATA = 'allowed_parameters = { data = [] }';
const own = (...limits: string[]) => rule('cubbyhole/*', ...limits);
const mounts = (kind: string, ...types: string[]) =>
  rule('sys/mounts/*', `${kind}_parameters = { type = ${JSON.stringify(types)} }`);
const wrap = (limits: string) => rule('sys/wrapping/wrap', limits);
const DELETED = '';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => type === 'kv1'));
});
afterAll(() => http[Symbol.asyncDispose]());

/** Writes the versions of a new policy, and returns its name. */
async function written(...texts: string[]): Promise<string> {
  const name = crypto.randomUUID();
  for (const policy of texts)
    if (policy === DELETED) await http.vault.call('policy.delete', { name });
    else await http.vault.call('policy.put', { name, policy });
  return name;
}

async function statusOf(path: string, policies: string[], headers = {}) {
  const { token } = await http.vault.call('token.create', { policies });
  return (
    await http.ask(`POST /v1/${path}`, { type: 'kv' }, { 'x-vault-token': token, ...headers })
  ).status;
}

it.each([
  ['requiring data', [OF_021 + own(DATA), own(DATA, 'required_parameters = ["data"]')], 403],
  ['a deletion is undone', [OF_021 + own(DATA), own(DATA), DELETED, own(DATA)], 403],
  ['an overwrite is undone', [OF_021 + own(DATA), own(DATA), '#', own(DATA)], 403],
  ['a comment is undone', [own(DATA), OF_021 + own(DATA), own(DATA)], 204],
])('data means the same after %s', async (_, texts, status) => {
  expect(await statusOf('cubbyhole/a', [await written(...texts)])).toBe(status);
});

it.each([
  ['denied', ['pki'], ['pki', 'kv'], 403],
  ['denied', ['kv'], ['pki', 'kv'], 204],
  ['allowed', ['pki', 'kv'], ['kv'], 403],
  ['allowed', ['pki'], ['pki', 'kv'], 204],
])(
  '%s types %j of 0.2.0, edited to %j, answer %d for KV 1',
  async (kind, before, after, status) => {
    const name = await written(OF_020 + mounts(kind, ...before), mounts(kind, ...after));
    expect(await statusOf(`sys/mounts/${name}`, [name])).toBe(status);
  },
);

it('a policy that only denies does not change what the allowed fields of another mean', async () => {
  const denying = await written(wrap('denied_parameters = { admin = [] }'));
  for (const [release, status] of [
    [OF_020, 403],
    [OF_021, 200],
  ] as const) {
    const allowing = await written(release + wrap('allowed_parameters = { body = [] }'));
    expect(
      await statusOf('sys/wrapping/wrap', [allowing, denying], { 'x-vault-wrap-ttl': '1h' }),
    ).toBe(status);
  }
});

it.each([
  own(DATA),
  own('required_parameters = ["data"]'),
  '{"path":{"cubbyhole/*":{"capabilities":["create"],"allowed_parameters":{"data":[]}}}}',
  '{"path":{"cubbyhole/*":{"comment":"ours","capabilities":["create"],"allowed_parameters":{"data":[]}}}}',
])('data stays a field in the imported policy %s', async (text) => {
  expect(await statusOf('cubbyhole/a', [await written(text)])).toBe(204);
  expect(await statusOf('cubbyhole/a', [await written(importedPolicy(text))])).toBe(403);
});

it.each([rule('secret/data/*', DATA), own('denied_parameters = { data = [] }'), 'path {'])(
  'an import leaves the policy %s unchanged',
  (text) => expect(importedPolicy(text)).toBe(text),
);
