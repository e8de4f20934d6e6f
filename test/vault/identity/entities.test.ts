import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { riddle } from '../../harness/riddle.ts';

let http: HttpVault;
let accessors: Readonly<Record<string, string>>;
let count = 0;
/** Each test has a user of its own. */
let who = '';

beforeAll(async () => {
  http = await startHttpVault([approle(), userpass(), riddle()]);
  for (const type of ['approle', 'userpass', 'riddle'])
    await http.ask(`POST /v1/sys/auth/${type}`, { type });
  const { json } = await http.ask('GET /v1/sys/auth');
  accessors = Object.fromEntries(
    Object.entries(json.data as Record<string, { accessor: string }>).map(([path, one]) => [
      path.replace('/', ''),
      one.accessor,
    ]),
  );
});
afterAll(() => http[Symbol.asyncDispose]());
beforeEach(() => {
  who = `who-${++count}`;
});

const post = (path: string, body: object = {}, headers = {}) =>
  http.ask(`POST /v1/identity/${path}`, body, headers);
const get = async (path: string) => (await http.ask(`GET /v1/identity/${path}`)).json?.data;
const made = async (path: string, body: object): Promise<string> =>
  (await post(path, body)).json.data.id;
const withToken = (token: string) => ({ 'x-vault-token': token });

/** Logs in as a user without any policies of their own. */
async function login(name: string) {
  await http.vault.call('riddle.set', { mount: 'riddle', name, answer: 'ink' });
  const asked = { name, answer: 'ink' };
  const { json } = await http.ask('POST /v1/auth/riddle/login', asked, withToken(''));
  return json.auth as { client_token: string; entity_id: string; identity_policies?: string[] };
}
async function policy(name: string, path: string): Promise<void> {
  await http.ask(`PUT /v1/sys/policies/acl/${name}`, {
    policy: `path "${path}" { capabilities = ["read", "list", "update"] }`,
  });
}
const may = async (token: string, path: string) =>
  (await http.ask(`GET /v1/${path}`, undefined, withToken(token))).status !== 403;

describe('an entity', () => {
  it('is created, found by id and by name in any case, changed and deleted', async () => {
    const body = { name: who, metadata: { team: 'db' }, policies: ['Reader'] };
    const created = await post('entity', body);
    expect(created).toMatchObject({ status: 200, json: { data: { name: who, aliases: null } } });
    const { id } = created.json.data;
    expect(await get(`entity/name/${who.toUpperCase()}`)).toMatchObject({
      id,
      metadata: { team: 'db' },
      policies: ['reader'],
      disabled: false,
      aliases: [],
      namespace_id: 'root',
    });
    expect(await post(`entity/id/${id}`, { name: `${who}-b` })).toMatchObject({ status: 204 });
    expect(await get(`entity/id/${id}`)).toMatchObject({ name: `${who}-b`, policies: ['reader'] });
    expect(await http.ask(`GET /v1/identity/entity/name/${who}`)).toMatchObject({ status: 404 });
    const { keys, key_info: info } = (await http.ask('LIST /v1/identity/entity/id')).json.data;
    expect(keys).toContain(id);
    expect(info[id]).toEqual({ name: `${who}-b`, aliases: [] });
    expect((await http.ask('GET /v1/identity/entity/name?list=true')).json.data.keys).toContain(
      `${who}-b`,
    );
    expect(await http.ask(`DELETE /v1/identity/entity/id/${id}`)).toMatchObject({ status: 204 });
    expect(await http.ask(`DELETE /v1/identity/entity/name/x`)).toMatchObject({ status: 204 });
    expect(await http.ask(`GET /v1/identity/entity/id/${id}`)).toMatchObject({ status: 404 });
  });

  it('may look at itself, and at nobody else', async () => {
    const { client_token: token, entity_id: id } = await login(who);
    const other = (await login(`${who}-other`)).entity_id;
    expect(await may(token, `identity/entity/id/${id}`)).toBe(true);
    expect(await may(token, `identity/entity/id/${other}`)).toBe(false);
    const { client_token: nobodys } = (
      await http.ask('POST /v1/auth/token/create', {
        policies: 'default',
      })
    ).json.auth;
    expect(await may(nobodys, `identity/entity/id/${id}`)).toBe(false);
  });

  it('has a unique name, and cannot be created with a chosen id', async () => {
    const id = await made('entity', { name: who });
    await made('entity', { name: `${who}-other` });
    const taken = await post(`entity/id/${id}`, { name: `${who}-OTHER` });
    expect(taken).toMatchObject({ status: 400 });
    expect(taken.text).toContain('already in use');
    expect((await post('entity', { id: 'nobody', name: 'x' })).status).toBe(400);
  });

  it('has policies that apply at once to all its tokens, and end at once', async () => {
    await policy('seers', 'identity/entity/id');
    const { client_token: token, entity_id: id } = await login(who);
    expect(await may(token, 'identity/entity/id?list=true')).toBe(false);
    await post(`entity/id/${id}`, { policies: 'seers' });
    expect(await may(token, 'identity/entity/id?list=true')).toBe(true);
    const looked = await http.ask('GET /v1/auth/token/lookup-self', undefined, withToken(token));
    expect(looked.json.data).toMatchObject({ entity_id: id, identity_policies: ['seers'] });
    expect((await login(who)).identity_policies).toEqual(['seers']);
    await post(`entity/id/${id}`, { policies: [] });
    expect(await may(token, 'identity/entity/id?list=true')).toBe(false);
  });

  it('that is disabled has no login, no renewal and no use of a token', async () => {
    const { client_token: token, entity_id: id } = await login(who);
    await post(`entity/id/${id}`, { disabled: true });
    for (const path of ['lookup-self', 'renew-self'])
      expect((await http.ask(`POST /v1/auth/token/${path}`, {}, withToken(token))).status).toBe(
        403,
      );
    expect((await http.ask('POST /v1/auth/token/renew', { token })).status).toBe(400);
    expect(await login(who)).toBeUndefined();
    await post(`entity/id/${id}`, { disabled: false });
    expect((await login(who)).entity_id).toBe(id);
    expect(await may(token, 'auth/token/lookup-self')).toBe(true);
  });

  it('that is deleted takes its tokens with it, and the next login creates a new one', async () => {
    const { client_token: token, entity_id: id } = await login(who);
    await http.ask(`DELETE /v1/identity/entity/id/${id}`);
    expect(await may(token, 'auth/token/lookup-self')).toBe(false);
    expect((await login(who)).entity_id).not.toBe(id);
  });

  it('never grants root, however that is spelled, nor does a group', async () => {
    for (const kind of ['entity', 'group'])
      for (const name of ['root', 'ROOT', ' rOOt ', 'root,a'])
        expect(await post(kind, { name: `${who}-r`, policies: name })).toMatchObject({
          status: 400,
        });
    expect((await post('entity', { name: who, policies: [' Root'] })).text).toContain('root');
  });

  it('refuses fields of the wrong type without crashing the vault', async () => {
    for (const kind of ['entity', 'group', 'entity-alias', 'group-alias', 'lookup/entity'])
      for (const value of [null, [], {}, [null], { a: { b: 1 } }, 7, 'a/b', '..'])
        for (const field of ['id', 'name', 'policies', 'metadata', 'canonical_id'])
          expect((await post(kind, { [field]: value })).status).toBeLessThan(500);
  });
});

describe('an alias', () => {
  it('maps a login to its entity, in the spelling of its auth method', async () => {
    const id = await made('entity', { name: who });
    const alias = { name: ` ${who.toUpperCase()} `, canonical_id: id };
    const { json } = await post('entity-alias', {
      ...alias,
      mount_accessor: accessors['userpass'],
    });
    expect(json.data).toEqual({ id: expect.any(String), canonical_id: id });
    await http.ask(`POST /v1/auth/userpass/users/${who}`, { password: 'right' });
    const enter = async () => {
      const path = `POST /v1/auth/userpass/login/${who}`;
      return (await http.ask(path, { password: 'right' }, withToken(''))).json.auth.entity_id;
    };
    expect(await enter()).toBe(id);
    expect((await get(`entity/id/${id}`)).aliases).toMatchObject([
      { id: json.data.id, name: who, mount_type: 'userpass', mount_path: 'auth/userpass/' },
    ]);
    expect(await get(`entity-alias/id/${json.data.id}`)).toMatchObject({ canonical_id: id });
    const list = await http.ask('LIST /v1/identity/entity-alias/id');
    expect(list.json.data.keys).toContain(json.data.id);
    await http.ask(`DELETE /v1/identity/entity-alias/id/${json.data.id}`);
    expect(await enter()).not.toBe(id);
  });

  it('is refused for an unknown mount, entity or id, and a second one at the same auth method', async () => {
    const id = await made('entity', { name: who });
    const right = { name: who, canonical_id: id, mount_accessor: accessors['userpass'] };
    const refused = async (body: object) => {
      const { status, text } = await post('entity-alias', body);
      expect(status).toBe(400);
      return text;
    };
    expect(await refused({ ...right, mount_accessor: 'no' })).toContain('invalid mount accessor');
    expect(await refused({ ...right, canonical_id: 'no' })).toContain('invalid canonical ID');
    expect(await refused({ ...right, id: 'no' })).toContain('invalid alias ID');
    expect(await refused({ name: who })).toContain("'mount_accessor' and 'name' must be provided");
    expect((await post('entity-alias', right)).status).toBe(200);
    expect(await refused({ ...right, name: `${who}-b` })).toContain('already has an alias');
  });

  it('can be moved to another entity only by a caller with rights over both', async () => {
    const admin = await made('entity', { name: who });
    await http.ask('PUT /v1/sys/policies/acl/aliases', {
      policy:
        'path "identity/entity-alias*" { capabilities = ["update"] }\npath "identity/entity/merge" { capabilities = ["update"] }',
    });
    const { json } = await http.ask('POST /v1/auth/token/create', { policies: 'aliases' });
    const clerk = withToken(json.auth.client_token);
    const own = (await login(`${who}-clerk`)).entity_id;
    const mount_accessor = accessors['approle'];
    const alias = { name: who, canonical_id: admin, mount_accessor };
    expect((await post('entity-alias', alias, clerk)).status).toBe(403);
    const merge = { from_entity_ids: [own], to_entity_id: admin };
    expect((await post('entity/merge', merge, clerk)).status).toBe(403);
    expect((await post('entity-alias', { name: who, mount_accessor }, clerk)).status).toBe(200);
  });
});

describe('entities that are merged', () => {
  it('are one person from then on, with all tokens, logins and groups', async () => {
    const { client_token: token, entity_id: from } = await login(who);
    const to = await made('entity', { name: `${who}-to`, metadata: { kept: 'yes' } });
    const groupId = await made('group', { name: who, member_entity_ids: [from] });
    const merge = { from_entity_ids: [from], to_entity_id: to };
    expect(await post('entity/merge', merge)).toMatchObject({ status: 204 });
    const looked = await http.ask('GET /v1/auth/token/lookup-self', undefined, withToken(token));
    expect(looked.json.data.entity_id).toBe(to);
    expect((await login(who)).entity_id).toBe(to);
    expect(await get(`entity/id/${from}`)).toMatchObject({
      id: to,
      merged_entity_ids: [from],
      direct_group_ids: [groupId],
      metadata: { kept: 'yes' },
    });
    expect((await get(`group/id/${groupId}`)).member_entity_ids).toEqual([to]);
    expect((await http.ask('LIST /v1/identity/entity/id')).json.data.keys).not.toContain(from);
  });

  it('keep their denials, and are not merged if a more specific rule would lift one', async () => {
    const { client_token: token, entity_id: from } = await login(who);
    await http.ask('PUT /v1/sys/policies/acl/not-pay', {
      policy: 'path "secret/data/pay/*" { capabilities = ["deny"] }',
    });
    await policy('wide', 'secret/data/*');
    await policy('narrow', 'secret/data/pay/may');
    await post(`entity/id/${from}`, { policies: ['not-pay'] });
    const to = await made('entity', { policies: ['wide', 'narrow'] });
    const merge = () => post('entity/merge', { from_entity_ids: [from], to_entity_id: to });
    expect((await merge()).text).toMatch(/lift the denial of .*pay\/may/);
    await post(`entity/id/${to}`, { policies: ['wide'] });
    expect((await merge()).status).toBe(204);
    const read = async (path: string) =>
      (await http.ask(`GET /v1/secret/data/${path}`, undefined, withToken(token))).status;
    expect([await read('pay/may'), await read('other')]).toEqual([403, 404]);
  });

  it('cannot have two aliases in the same auth method', async () => {
    const [a, b] = [await login(`${who}-a`), await login(`${who}-b`)];
    const merge = { from_entity_ids: [a.entity_id], to_entity_id: b.entity_id };
    const { status, text } = await post('entity/merge', merge);
    expect({ status, text }).toMatchObject({ status: 400, text: expect.stringContaining('both') });
    expect((await login(`${who}-a`)).entity_id).toBe(a.entity_id);
  });

  it('keep the one of two aliases that the caller chooses', async () => {
    const [a, b] = [await login(`${who}-a`), await login(`${who}-b`)];
    const aliasOf = async (id: string) => (await get(`entity/id/${id}`)).aliases[0].id as string;
    const [ofA, ofB] = [await aliasOf(a.entity_id), await aliasOf(b.entity_id)];
    const merge = { from_entity_ids: [a.entity_id], to_entity_id: b.entity_id };
    const keep = (ids: readonly string[]) =>
      post('entity/merge', { ...merge, conflicting_alias_ids_to_keep: ids });
    for (const unclear of [[], [ofA, ofB], ['none']])
      expect((await keep(unclear)).status).toBe(400);
    expect((await keep([ofA])).status).toBe(204);
    expect((await login(`${who}-a`)).entity_id).toBe(b.entity_id);
    expect((await login(`${who}-b`)).entity_id).not.toBe(b.entity_id);
  });

  it('are changed and deleted under the remaining id, and not by a rule for another', async () => {
    const [from, to] = [await made('entity', {}), await made('entity', { name: who })];
    await post('entity/merge', { from_entity_ids: [from], to_entity_id: to });
    await http.ask('PUT /v1/sys/policies/acl/former', {
      policy: `path "identity/entity/id/${from}" { capabilities = ["update", "delete"] }`,
    });
    const clerk = withToken(
      (await http.ask('POST /v1/auth/token/create', { policies: ['former'] })).json.auth
        .client_token,
    );
    const change = await post(`entity/id/${from}`, { policies: ['more'] }, clerk);
    expect(change.status).toBe(400);
    const gone = await http.ask(`DELETE /v1/identity/entity/id/${from}`, undefined, clerk);
    expect(gone.status).toBe(204);
    expect(await get(`entity/id/${to}`)).toMatchObject({ name: who, policies: [] });
  });
});

describe('a list', () => {
  it('shows the auth methods and aliases of each entity, group and alias', async () => {
    const { riddle: mount_accessor } = accessors;
    const { entity_id: entity } = await login(who);
    const named = { mount_accessor, mount_path: 'auth/riddle/', mount_type: 'riddle' };
    const group = await made('group', { name: who, type: 'external' });
    const parent = { name: `${who}-all`, member_group_ids: [group] };
    await post('group', parent);
    const alias = { name: who, mount_accessor, canonical_id: group };
    const groupAlias = await made('group-alias', alias);
    const listed = async (kind: string) =>
      (await http.ask(`LIST /v1/identity/${kind}/id`)).json.data.key_info;
    const [own] = (await get(`entity/id/${entity}`)).aliases;
    expect((await listed('entity'))[entity].aliases).toEqual([{ ...named, id: own.id, name: who }]);
    expect((await listed('group'))[group]).toEqual({
      name: who,
      num_parent_groups: 1,
      alias: { ...named, id: groupAlias, name: who },
    });
    const expected = { ...named, name: who };
    expect((await listed('entity-alias'))[own.id]).toEqual({ ...expected, canonical_id: entity });
    expect((await listed('group-alias'))[groupAlias]).toEqual({ ...expected, canonical_id: group });
  });
});

describe('a group', () => {
  it('gives its members, and those of the groups in it, what it may do', async () => {
    await policy('listers', 'identity/group/id');
    const { client_token: token, entity_id: id } = await login(who);
    const inner = await made('group', { name: `${who}-in`, member_entity_ids: id });
    const outer = await made('group', {
      name: `${who}-out`,
      policies: 'listers',
      member_group_ids: [inner],
    });
    expect(await may(token, 'identity/group/id?list=true')).toBe(true);
    expect(await get(`entity/id/${id}`)).toMatchObject({
      direct_group_ids: [inner],
      inherited_group_ids: [outer],
    });
    expect(await get(`group/name/${who}-OUT`)).toMatchObject({
      type: 'internal',
      member_group_ids: [inner],
      member_entity_ids: [],
      parent_group_ids: null,
      alias: {},
    });
    await post(`group/id/${outer}`, { member_group_ids: [] });
    expect(await may(token, 'identity/group/id?list=true')).toBe(false);
    await post(`group/id/${inner}`, { policies: 'listers' });
    expect(await may(token, 'identity/group/id?list=true')).toBe(true);
    await http.ask(`DELETE /v1/identity/group/id/${inner}`);
    expect(await may(token, 'identity/group/id?list=true')).toBe(false);
  });

  it('cannot be in a cycle, or nested without limit', async () => {
    const ids: string[] = [];
    for (let at = 0; at < 3; at++)
      ids.push(await made('group', { name: `${who}-${at}`, member_group_ids: ids.slice(-1) }));
    const circle = await post(`group/id/${ids[0]}`, { member_group_ids: [ids[2]] });
    expect(circle).toMatchObject({ status: 400, text: expect.stringContaining('cycle detected') });
    expect((await post(`group/id/${ids[0]}`, { member_group_ids: [ids[0]] })).status).toBe(400);
    let last = ids[2];
    const statuses: number[] = [];
    for (let at = 0; at < 40; at++) {
      const { status, json } = await post('group', {
        name: `${who}-deep-${at}`,
        member_group_ids: [last],
      });
      statuses.push(status);
      if (status !== 200) break;
      last = json.data.id;
    }
    expect(statuses.at(-1)).toBe(400);
  });

  it('cannot refer to missing members, or to those of another namespace', async () => {
    await http.ask('POST /v1/sys/namespaces/elsewhere', {});
    const there = { 'x-vault-namespace': 'elsewhere' };
    const foreign = (await post('entity', { name: who }, there)).json.data.id;
    const foreignGroup = (await post('group', { name: who }, there)).json.data.id;
    const mount_accessor = accessors['riddle'];
    for (const [path, body] of [
      ['group', { name: who, member_entity_ids: [foreign] }],
      ['group', { name: who, member_group_ids: [foreignGroup] }],
      ['entity-alias', { name: who, canonical_id: foreign, mount_accessor }],
      ['group-alias', { name: who, canonical_id: foreignGroup, mount_accessor }],
      ['entity/merge', { from_entity_ids: [foreign], to_entity_id: (await login(who)).entity_id }],
      ['entity', { id: foreign, name: who }],
    ] as const)
      expect(await post(path, body)).toMatchObject({ status: 400 });
    expect((await post('entity-alias', { name: who, mount_accessor }, there)).status).toBe(400);
    expect(await http.ask(`GET /v1/identity/entity/id/${foreign}`)).toMatchObject({ status: 404 });
  });

  it('that an auth method reports has exactly the members that it names at each login', async () => {
    await policy('outside', 'identity/group/name');
    const id = await made('group', { name: who, type: 'external', policies: 'outside' });
    expect((await post(`group/id/${id}`, { type: 'internal' })).text).toContain(
      'group type cannot be changed',
    );
    const alias = { name: 'solvers', canonical_id: id, mount_accessor: accessors['riddle'] };
    const made1 = await post('group-alias', alias);
    expect(made1.json.data.canonical_id).toBe(id);
    const enter = async (groups: readonly string[]) => {
      const riddleOf = { name: who, answer: 'ink', groups };
      await http.vault.call('riddle.set', { mount: 'riddle', policies: [], ...riddleOf });
      const asked = { mount: 'riddle', name: who, answer: 'ink' };
      const { token } = await http.vault.call('riddle.login', asked, { token: undefined });
      return String(token);
    };
    const first = await enter(['Solvers', 'unknown']);
    const path = 'identity/group/name?list=true';
    expect(await may(first, path)).toBe(true);
    const second = await enter([]);
    expect([await may(first, path), await may(second, path)]).toEqual([false, false]);
    const third = await enter(['solvers']);
    // The alias now belongs to another group, and members of the previous one aren't members of this one.
    await post('group-alias', { ...alias, id: made1.json.data.id, name: 'masters' });
    expect(await may(third, path)).toBe(false);
    expect(await get(`group-alias/id/${made1.json.data.id}`)).toMatchObject({ name: 'masters' });
  });
});

describe('a look-up', () => {
  it('finds people and groups by all that is known of them', async () => {
    const id = await made('entity', { name: who });
    const mount_accessor = accessors['userpass'];
    const alias = await made('entity-alias', { name: who, canonical_id: id, mount_accessor });
    const group = await made('group', { name: who, type: 'external' });
    const other = await made('group-alias', { name: who, canonical_id: group, mount_accessor });
    const found = async (kind: string, body: object) =>
      (await post(`lookup/${kind}`, body)).json?.data.id;
    const byAlias = { alias_name: who.toUpperCase(), alias_mount_accessor: mount_accessor };
    for (const body of [{ id }, { name: who }, { alias_id: alias }, byAlias])
      expect(await found('entity', body)).toBe(id);
    for (const body of [{ id: group }, { name: who }, { alias_id: other }, byAlias])
      expect(await found('group', body)).toBe(group);
    expect(await post('lookup/entity', { id: 'nobody' })).toMatchObject({ status: 204, text: '' });
    expect((await post('lookup/group', {})).status).toBe(400);
  });
});
