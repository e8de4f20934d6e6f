import { expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

const rule = (path: string, team: string) => `path "identity/${path}" {
  capabilities = ["create", "update"]
  control_group = { factor "f" { identity { group_names = ["${team}"] approvals = 1 } } }
}\n`;

it.each([
  ['leads', 200],
  ['board', 403],
])(
  'an alias that the leads approved, of an entity that the %s guard, gets status %i',
  async (team, status) => {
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
    const ana = await person('ana', rule('entity-alias', 'leads') + rule('entity/*', team));
    const ben = await person('ben', 'path "sys/control-group/*" { capabilities = ["update"] }');
    await post('identity/group', { name: 'leads', member_entity_ids: [ben.entity_id] });
    const { id } = (await post('identity/entity', { name: 'cleo' })).json.data;
    const alias = { name: 'cleo', canonical_id: id, mount_accessor: accessor };
    const { wrap_info: request } = (await post('identity/entity-alias', alias, ana.client_token))
      .json;
    await post('sys/control-group/authorize', { accessor: request.accessor }, ben.client_token);
    expect((await post('sys/wrapping/unwrap', {}, request.token)).status).toBe(status);
  },
);
