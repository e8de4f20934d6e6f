import { expect, it } from 'vitest';
import { run } from './fake-io.ts';

const wrap_info = {
  token: 'srt.wrapped',
  accessor: 'acc-1',
  ttl: 300,
  creation_time: '2026-01-01T00:00:00Z',
  creation_path: 'auth/approle/role/shop/secret-id',
  wrapped_accessor: 'sid-1',
};
const wrapped = { data: null, auth: null, wrap_info, warnings: null };

it.each([
  [
    'write auth/approle/role/shop/secret-id --wrap-ttl 5m',
    'PUT auth/approle/role/shop/secret-id',
    {},
  ],
  ['read secret/data/a -wrap-ttl=5m', 'GET secret/data/a', {}],
  [
    'token create --policy app --ttl 90s --wrap-ttl 300',
    'PUT auth/token/create',
    { policies: ['app'], ttl: '90s', no_parent: false },
  ],
  [
    'token create --role ci --orphan --wrap-ttl 300',
    'PUT auth/token/create/ci',
    { no_parent: true },
  ],
])('"%s" prints the wrapping token, and never the response', async (command, asked, fields) => {
  const { out, calls, wrapTtlsMs } = await run(command.split(' '), { [asked]: wrapped });
  expect(out).toMatch(/wrapping_token +srt\.wrapped\n/);
  expect(out).toMatch(/wrapping_token_ttl +5m\n/);
  expect(out).toMatch(/wrapped_accessor +sid-1\n/);
  expect(calls).toEqual([[asked, expect.objectContaining(fields)]]);
  expect(wrapTtlsMs).toEqual([300_000]);
});

it('a secret is wrapped from the path of its engine, in the requested version', async () => {
  const mounts = { 'namespace.findMount': { path: 'team/kv', type: 'kv' } };
  const command = ['kv', 'get', 'team/kv/db/main', '--version=2', '--wrap-ttl=5m'];
  const { calls } = await run(command, { ...mounts, 'GET team/kv/data/db/main': wrapped });
  expect(calls.at(-1)).toEqual(['GET team/kv/data/db/main', { version: '2' }]);
  const plain = { 'namespace.findMount': { path: 'old', type: 'kv1' }, 'GET old/a': wrapped };
  expect((await run(['kv', 'get', 'old/a', '--wrap-ttl=5m'], plain)).status).toBe(0);
});

it('a script gets the token alone, and "unwrap" reads the response with it', async () => {
  const line = ['token', 'create', '--wrap-ttl=5m', '--field', 'wrapping_token'];
  expect((await run(line, { 'PUT auth/token/create': wrapped })).out).toBe('srt.wrapped');
  const auth = { client_token: 'srt.new', accessor: 'acc-2', lease_duration: 90, renewable: true };
  const answers = { 'PUT sys/wrapping/unwrap': { data: null, auth, wrap_info: null } };
  const opened = await run(['unwrap', '-', '-field=token'], answers, { stdin: 'srt.wrapped' });
  expect(opened.calls).toEqual([['PUT sys/wrapping/unwrap', { token: 'srt.wrapped' }]]);
  expect(opened.out).toBe('srt.new');
});

it('the policy that it needs has a rule for wrapping, too', async () => {
  const { out, calls } = await run(['token', 'create', '--wrap-ttl=5m', '--show-policy']);
  expect(out).toContain('path "sys/wrapping/wrap"');
  expect(out).toContain('path "auth/token/create"');
  expect(calls).toEqual([]);
});
