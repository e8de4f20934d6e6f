import { expect, it } from 'vitest';
import { isPolicyName } from '../../../src/vault/policy/policy-name.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

it('a policy may have any name that Vault allows, and applies under that name', async () => {
  await using http = await startHttpVault();
  const policy = 'path "secret/data/a" { capabilities = ["read"] }';
  const names = ['ana@example.com', 'odd policy', 'team/app:reader+1', 'grün'];
  await http.ask('POST /v1/secret/data/a', { data: { a: 1 } });
  for (const name of names) {
    const path = name.split('/').map(encodeURIComponent).join('/');
    expect((await http.ask(`PUT /v1/sys/policies/acl/${path}`, { policy })).status).toBe(204);
    expect((await http.ask(`GET /v1/sys/policies/acl/${path}`)).json.data).toMatchObject({ name });
    const { auth } = (await http.ask('POST /v1/auth/token/create', { policies: [name] })).json;
    expect(auth.policies).toEqual([name, 'default'].sort());
    const headers = { 'x-vault-token': auth.client_token };
    expect((await http.ask('GET /v1/secret/data/a', undefined, headers)).status).toBe(200);
  }
  const { keys } = (await http.ask('LIST /v1/sys/policies/acl')).json.data;
  expect(keys).toEqual(expect.arrayContaining(names));
  const [, , deep = ''] = names;
  expect((await http.ask(`DELETE /v1/sys/policies/acl/${deep}`)).status).toBe(204);
  expect((await http.ask(`GET /v1/sys/policies/acl/${deep}`)).status).toBe(404);
});

it('a policy cannot have a name that a list, a path or a reader would mistake for another', () => {
  const paths = ['', '.', '..', 'a/../b', 'a//b', '/a', 'a/', 'a /b'];
  const others = ['a,b', ' root', 'root ', 'ro\u200bot', 'a\nb', 'x'.repeat(129)];
  expect([...paths, ...others].filter(isPolicyName)).toEqual([]);
});
