import { expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

const rule = (path: string, team: string, terms = '') => `path "identity/${path}" {
  capabilities = ["create", "update"]
  control_group = { ${terms}
 factor "f" { identity { group_names = ["${team}"] approvals = 1 } } }
}\n`;

it.each([
  ['leads', '', 200],
  ['board', '', 403],
  ['leads', 'ttl = "1h"', 200],
  ['leads', 'ttl = "5m"', 403],
  ['leads', 'reason_required = true', 403],
])(
  'an alias that the leads approved after ten minutes, of an entity that the %s guard with {%s}, gets status %i',
  async (team, terms, status) => {
    await using http = await startHttpVault([userpass()]);
    const post = (path: string, body: object, token = http.vault.rootToken) =>
      http.ask(`POST /v1/${path}`, body, { 'x-vault-token': token });
    const { accessor } = await http.vault.call('namespace.enableAuth', {
      path: 'userpass',
      type: 'userpass',
    });
    const person = async (name: string, policy: string) => {
      await post(`sys/policies/acl/${name}`, { policy });
      await post(`auth/userpass/users/${name}`, { password: 'ink', token_policies: name });
      return (await post(`auth/userpass/login/${name}`, { password: 'ink' })).json.auth;
    };
    const ana = await person('ana', rule('entity-alias', 'leads') + rule('entity/*', team, terms));
    const ben = await person('ben', 'path "sys/control-group/*" { capabilities = ["update"] }');
    await post('identity/group', { name: 'leads', member_entity_ids: [ben.entity_id] });
    const { id } = (await post('identity/entity', { name: 'cleo' })).json.data;
    const alias = { name: 'cleo', canonical_id: id, mount_accessor: accessor };
    const { wrap_info: request } = (await post('identity/entity-alias', alias, ana.client_token))
      .json;
    http.vault.clock.advance(600_000);
    await post('sys/control-group/authorize', { accessor: request.accessor }, ben.client_token);
    expect((await post('sys/wrapping/unwrap', {}, request.token)).status).toBe(status);
  },
);

it("a change by id needs the reason and has the time limit of the rule for the entity's name", async () => {
  await using http = await startHttpVault([userpass()]);
  const post = (path: string, body: object) => http.ask(`POST /v1/${path}`, body);
  const terms = 'ttl = "5m"\n reason_required = true';
  const policy = rule('entity/id/*', 'leads') + rule('entity/name/cleo', 'leads', terms);
  await post('sys/policies/acl/ana', { policy });
  await post('sys/auth/userpass', { type: 'userpass' });
  await post('auth/userpass/users/ana', { password: 'ink', token_policies: 'ana' });
  const token = (await post('auth/userpass/login/ana', { password: 'ink' })).json.auth.client_token;
  const { id } = (await post('identity/entity', { name: 'cleo' })).json.data;
  const change = { operation: 'identity.putEntityById', request: JSON.stringify({ id }) };
  const ask = (reason: string) => http.vault.call('approval.ask', { ...change, reason }, { token });
  await expect(ask('')).rejects.toThrow('requires a reason');
  expect(await ask('A new team')).toMatchObject({ ttlMs: 300_000 });
});
