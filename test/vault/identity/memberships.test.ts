import { afterAll, beforeAll, expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { riddle } from '../../harness/riddle.ts';

let http: HttpVault;
/** A separate name for each test, which its entity, riddle and group share. */
let who = '';
let accessors: Record<string, string> = {};
beforeAll(async () => {
  http = await startHttpVault([userpass(), riddle()]);
  for (const type of ['userpass', 'riddle']) await enable(type, type);
  await http.vault.call('policy.put', {
    name: 'listers',
    policy: 'path "identity/group/id" { capabilities = ["list"] }',
  });
});
afterAll(() => http[Symbol.asyncDispose]());

async function enable(path: string, type: string): Promise<void> {
  await http.ask(`POST /v1/sys/auth/${path}`, { type });
  const { json } = await http.ask(`GET /v1/sys/auth/${path}`);
  accessors = { ...accessors, [path]: json.data.accessor };
}
const post = async (path: string, body: object) => http.ask(`POST /v1/${path}`, body);
const made = async (path: string, body: object) =>
  (await post(`identity/${path}`, body)).json.data.id as string;
const asks = (groups: readonly string[], at = 'riddle') =>
  http.vault.call('riddle.set', { mount: at, name: who, answer: 'yes', policies: [], groups });
const solved = async (at = 'riddle') => {
  const shown = await http.vault.call('riddle.login', { mount: at, name: who, answer: 'yes' });
  return String(shown['token']);
};
const mayList = async (token: string) =>
  (await http.ask('LIST /v1/identity/group/id', undefined, { 'x-vault-token': token })).status ===
  200;
const renew = (token: string) =>
  http.ask('POST /v1/auth/token/renew-self', {}, { 'x-vault-token': token });

/** A user who can log in with a riddle or a password, and a group for logins with the riddle. */
async function person(name: string, at = 'riddle') {
  who = name;
  const id = await made('entity', { name });
  const aliases: string[] = [];
  for (const [method, called] of Object.entries({ [at]: name, userpass: name })) {
    const mount_accessor = accessors[method];
    aliases.push(await made('entity-alias', { name: called, mount_accessor, canonical_id: id }));
  }
  const group = await made('group', { name, type: 'external', policies: 'listers' });
  await made('group-alias', { name, mount_accessor: accessors[at], canonical_id: group });
  await post(`auth/userpass/users/${name}`, { password: 'right' });
  const login = await http.ask(`POST /v1/auth/userpass/login/${name}`, { password: 'right' });
  await asks([name], at);
  return { id, group, alias: aliases[0] ?? '', other: String(login.json.auth.client_token) };
}
const members = async (group: string) =>
  (await http.ask(`GET /v1/identity/group/id/${group}`)).json.data.member_entity_ids ?? [];

it('a reported membership applies to all tokens of a person, until a renewal finds that they have left', async () => {
  const { other, group, id } = await person('ana');
  const token = await solved();
  expect([await mayList(token), await mayList(other), await members(group)]).toEqual([
    true,
    true,
    [id],
  ]);
  await asks([]);
  const { auth } = (await renew(token)).json;
  expect(auth.policies).toEqual(['default']);
  expect([await mayList(token), await mayList(other), await members(group)]).toEqual([
    false,
    false,
    [],
  ]);
  await asks(['ana']);
  expect((await renew(token)).json.auth.policies).toEqual(['default', 'listers']);
});

it('a reported membership ends with a login that names no groups', async () => {
  const { other } = await person('bob');
  await solved();
  expect(await mayList(other)).toBe(true);
  await asks([]);
  await solved();
  expect(await mayList(other)).toBe(false);
});

it('a reported membership ends when its alias is deleted or moved', async () => {
  const { other, alias, group } = await person('cleo');
  await solved();
  await http.ask(`DELETE /v1/identity/entity-alias/id/${alias}`);
  expect([await mayList(other), await members(group)]).toEqual([false, []]);

  const dora = await person('dora');
  const token = await solved();
  const canonical_id = await made('entity', { name: 'somebody else' });
  const moved = { id: dora.alias, canonical_id };
  expect((await post('identity/entity-alias', moved)).status).toBe(200);
  expect([await mayList(dora.other), await mayList(token)]).toEqual([false, false]);
  await post('identity/entity-alias', { ...moved, canonical_id: dora.id });
  expect(await mayList(dora.other)).toBe(false);
});

it('a reported membership ends with the auth method that reported it, and returns with it', async () => {
  await enable('passing', 'riddle');
  const { other, group } = await person('emil', 'passing');
  await solved('passing');
  expect(await mayList(other)).toBe(true);
  await http.ask('DELETE /v1/sys/auth/passing');
  expect(await mayList(other)).toBe(false);
  expect((await http.ask(`GET /v1/identity/group/id/${group}`)).json.data.alias).toEqual({});
  await post('sys/deleted/undelete', { item: 'auth/passing' });
  expect(await mayList(other)).toBe(true);
});

it('a merge drops the memberships of a dropped alias, and keeps those of the others', async () => {
  const frieda = await person('frieda');
  await solved();
  const gustav = await person('gustav');
  const login = await http.ask('GET /v1/identity/entity/id/' + gustav.id);
  const stored = login.json.data.aliases.map(({ id }: { id: string }) => id);
  const merged = await post('identity/entity/merge', {
    from_entity_ids: [frieda.id],
    to_entity_id: gustav.id,
    conflicting_alias_ids_to_keep: stored,
  });
  expect([merged.status, merged.text]).toEqual([204, '']);
  expect([await mayList(gustav.other), await mayList(frieda.other)]).toEqual([false, false]);
});

it('a disabled entity is not enabled again by a merge or by a moved alias', async () => {
  const leaver = await person('hans');
  const other = await made('entity', { name: 'ida' });
  await post(`identity/entity/id/${leaver.id}`, { disabled: true });
  for (const [from, to] of [
    [leaver.id, other],
    [other, leaver.id],
  ]) {
    const merge = { from_entity_ids: [from], to_entity_id: to };
    const refused = await post('identity/entity/merge', merge);
    expect([refused.status, refused.text]).toEqual([400, expect.stringContaining('is disabled')]);
  }
  const moved = await post('identity/entity-alias', { id: leaver.alias, canonical_id: other });
  expect(moved.text).toContain('is disabled');
  await post(`identity/entity/id/${other}`, { disabled: true });
  const merge = { from_entity_ids: [leaver.id], to_entity_id: other };
  expect((await post('identity/entity/merge', merge)).status).toBe(204);
  expect(await mayList(leaver.other)).toBe(false);
  expect((await http.ask(`GET /v1/identity/entity/id/${other}`)).json.data.disabled).toBe(true);
});
