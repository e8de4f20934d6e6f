import { afterAll, beforeAll, expect, it } from 'vitest';
import { fromHex } from '../../../src/lib/index.ts';
import { type EmergencyRequest, kinds } from '../../../src/plugins/auth/emergency/records.ts';
import { emergency, userpass } from '../../../src/plugins/auth/index.ts';
import { mountRef } from '../../../src/vault/records/mount-record.ts';
import type { NamespaceRecord } from '../../../src/vault/records/namespace-record.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../../src/vault/records/record-areas.ts';
import type { RecordArea } from '../../../src/vault/storage/storage.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { changeStored } from '../../harness/change-stored.ts';

const policies = {
  help: `path "auth/emergency/+/db-admin*" { capabilities = ["update"] }
         path "auth/emergency/requests/*" { capabilities = ["list", "read"] }`,
  'db-admin': 'path "secret/data/db" { capabilities = ["read"] }',
};

let http: HttpVault;
const tokens: Record<string, string> = {};
beforeAll(async () => {
  http = await startHttpVault([userpass(), emergency()]);
  const call = (name: string, request: object) => http.vault.call(name, { ...request });
  await call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  await call('namespace.enableAuth', { path: 'emergency', type: 'emergency' });
  for (const [name, policy] of Object.entries(policies)) await call('policy.put', { name, policy });
  await http.ask('POST /v1/secret/data/db', { data: { password: 'canary' } });
  for (const user of ['ana', 'bob', 'cleo', 'dora']) {
    await http.ask(`POST /v1/auth/userpass/users/${user}`, {
      password: 'right',
      token_policies: 'help',
    });
    tokens[user] = await tokenOf(user);
  }
  await http.ask('POST /v1/auth/emergency/role/db-admin', {
    policies: 'db-admin',
    approvals: 2,
    ttl: '30m',
  });
});
afterAll(() => http[Symbol.asyncDispose]());

async function tokenOf(user: string): Promise<string> {
  const { json } = await http.ask(`POST /v1/auth/userpass/login/${user}`, { password: 'right' });
  return json.auth.client_token;
}

const as = (who: string, line: string, body: object = {}) =>
  http.ask(line, body, { 'x-vault-token': tokens[who] ?? who });
const step = (who: string, name: string, id: string, body?: object) =>
  as(who, `POST /v1/auth/emergency/${name}/db-admin/${id}`, body);
const login = (body: object) => as('', 'POST /v1/auth/emergency/login', body);

async function asked(who = 'ana') {
  const line = 'POST /v1/auth/emergency/ask/db-admin';
  const { json } = await as(who, line, { reason: 'The database is down' });
  return json.data as { readonly id: string; readonly key: string };
}

it('an emergency request with two approvals gives one temporary token, which somebody else must review', async () => {
  const { id, key } = await asked();
  expect((await login({ id, key })).status).toBe(400);
  expect((await step('bob', 'approve', id)).json.data.state).toBe('waiting');
  expect((await step('cleo', 'approve', id)).json.data).toMatchObject({
    state: 'approved',
    reason: 'The database is down',
  });
  expect((await login({ id, key: `${key}x` })).status).toBe(400);
  const { auth } = (await login({ id, key })).json;
  expect(auth).toMatchObject({ policies: ['db-admin', 'default'], lease_duration: 1800 });
  const read = () => as(auth.client_token, 'GET /v1/secret/data/db');
  expect((await read()).json.data.data).toEqual({ password: 'canary' });
  expect((await login({ id, key })).status).toBe(400);

  expect((await step('bob', 'review', id)).text).toContain('its token is still valid');
  http.vault.clock.nowMs += 30 * 60_000;
  expect((await read()).status).toBe(403);
  expect((await step('ana', 'review', id)).text).toContain('the requester cannot do that');
  const state = async () =>
    (await as('bob', `GET /v1/auth/emergency/requests/${id}`)).json.data.state;
  expect((await as('bob', 'LIST /v1/auth/emergency/requests')).json.data.keys).toEqual([id]);
  expect(await state()).toBe('to-review');
  const note = 'Restarted it, nothing else';
  expect((await step('dora', 'review', id, { note })).json.data).toMatchObject({ note });
  expect(await state()).toBe('reviewed');
});

it('emergency approvals count people instead of tokens, and never the requester', async () => {
  const { id } = await asked();
  tokens['bob again'] = await tokenOf('bob');
  const child = await as('bob', 'POST /v1/auth/token/create', {});
  tokens['a child of bob'] = child.json?.auth?.client_token ?? tokens['bob'];
  for (const who of ['bob', 'bob again', 'a child of bob']) await step(who, 'approve', id);
  const { json } = await http.ask(`GET /v1/auth/emergency/requests/${id}`);
  expect(json.data.state).toBe('waiting');
  expect((await step('ana', 'approve', id)).status).toBe(400);
  // The token has no known owner.
  expect((await step(http.vault.rootToken, 'approve', id)).status).toBe(400);
});

it('an emergency request is refused after a rejection, its expiry, or a change of the role', async () => {
  const [refused, late, changed] = [await asked(), await asked(), await asked()];
  for (const { id } of [refused, late, changed])
    for (const who of ['bob', 'cleo']) await step(who, 'approve', id);
  await step('dora', 'refuse', refused.id);
  expect((await login(refused)).status).toBe(400);
  const role = 'POST /v1/auth/emergency/role/db-admin';
  await http.ask(role, { policies: 'db-admin,more', approvals: 2, ttl: '30m' });
  expect((await login(changed)).status).toBe(400);
  await http.ask(role, { policies: 'db-admin', approvals: 2, ttl: '30m' });
  http.vault.clock.nowMs += 24 * 3_600_000;
  expect((await login(late)).status).toBe(400);

  // Expired requests are no longer listed. A page that only has expired ones continues with the next.
  const { requests } = await http.vault.call('emergency.list', { mount: 'emergency', limit: 1 });
  expect(requests).toHaveLength(1);
});

it('an emergency request ends when the requester leaves, and approvers who have left do not count', async () => {
  const entityOf = async (user: string) =>
    (
      await http.ask('GET /v1/auth/token/lookup-self', undefined, {
        'x-vault-token': tokens[user] ?? '',
      })
    ).json.data.entity_id as string;
  const ana = await entityOf('ana');
  const disable = (id: string, disabled: boolean) =>
    http.ask(`POST /v1/identity/entity/id/${id}`, { disabled });
  const approved = async () => {
    const request = await asked();
    for (const who of ['bob', 'cleo']) await step(who, 'approve', request.id);
    return request;
  };
  const cleo = await entityOf('cleo');
  const [used, open] = [await approved(), await approved()];
  const { client_token } = (await login(used)).json.auth;
  const read = async () => (await as(client_token, 'GET /v1/secret/data/db')).status;
  expect(await read()).toBe(200);

  await disable(cleo, true);
  expect((await login(open)).status).toBe(400);
  const state = async () =>
    (await http.ask(`GET /v1/auth/emergency/requests/${open.id}`)).json.data.state;
  expect([await state(), await read()]).toEqual(['waiting', 200]);
  await disable(cleo, false);
  expect(await state()).toBe('approved');

  await disable(ana, true);
  expect([(await login(open)).status, await read()]).toEqual([400, 403]);
  await disable(ana, false);
  expect(await read()).toBe(200);
  await http.ask(`DELETE /v1/identity/entity/id/${ana}`);
  expect([(await login(open)).status, await read()]).toEqual([400, 403]);
  tokens['ana'] = await tokenOf('ana');
});

/** Stores a request in the form of earlier releases, which didn't record the namespace of its people. */
async function asFormerly(namespace: string, id: string): Promise<void> {
  await changeStored(http.vault, (storage) => {
    const read = <T>(area: RecordArea, path: readonly string[]) =>
      decodeRecord<T>(storage.get(area, path) ?? new Uint8Array());
    const namespaces = systemArea(ROOT_NAMESPACE, systemKind.namespace);
    const uuid = fromHex(read<NamespaceRecord>(namespaces, [namespace]).uuid);
    const path = ['auth', 'emergency'];
    const mount = mountRef(uuid, path.join('/'), read(systemArea(uuid, systemKind.mount), path));
    const area = mount.area(kinds.request);
    const { asked: by, approved, ...rest } = read<EmergencyRequest>(area, [id]);
    const former = (person: EmergencyRequest['asked']) =>
      Object.fromEntries(Object.entries(person).filter(([name]) => name !== 'namespaceId'));
    const request = { ...rest, asked: former(by), approved: approved.map(former) };
    storage.put(area, [id], encodeRecord(request));
  });
}

it('emergency access works for an entity of a parent namespace, as long as it exists there', async () => {
  await http.vault.call('namespace.create', { path: 'team' });
  const there = { 'x-vault-namespace': 'team' };
  const inTeam = (line: string, body: object, who = http.vault.rootToken) =>
    http.ask(line, body, { ...there, 'x-vault-token': who });
  await inTeam('POST /v1/sys/auth/emergency', { type: 'emergency' });
  await inTeam('POST /v1/auth/emergency/role/db-admin', { policies: 'default', approvals: 1 });
  await http.vault.call('policy.put', {
    name: 'help',
    policy: `${policies.help} path "team/auth/emergency/+/db-admin*" { capabilities = ["update"] }`,
  });
  const line = 'POST /v1/auth/emergency/ask/db-admin';
  const { data } = (await inTeam(line, { reason: 'Why' }, tokens['bob'])).json;
  await inTeam(`POST /v1/auth/emergency/approve/db-admin/${data.id}`, {}, tokens['dora']);
  await asFormerly('team', data.id);
  const { auth } = (await inTeam('POST /v1/auth/emergency/login', data, '')).json;
  const lives = async () =>
    (
      await http.ask('GET /v1/auth/token/lookup-self', undefined, {
        ...there,
        'x-vault-token': auth.client_token,
      })
    ).status;
  expect(await lives()).toBe(200);
  const { json } = await as('bob', 'GET /v1/auth/token/lookup-self');
  await http.ask(`POST /v1/identity/entity/id/${json.data.entity_id}`, { disabled: true });
  expect(await lives()).toBe(403);
  await http.ask(`POST /v1/identity/entity/id/${json.data.entity_id}`, { disabled: false });
});

it.each([
  [{ policies: 'root' }],
  [{ policies: ' ROOT ' }],
  [{ policies: '' }],
  [{ policies: 'a', approvals: 11 }],
  [{ policies: 'a', ttl: '25h' }],
])('an emergency role of %j is refused', async (body) => {
  expect((await http.ask('POST /v1/auth/emergency/role/odd', body)).status).toBe(400);
});

it('a request needs an existing role and a reason, and is found only under its own role', async () => {
  const ask = async (role: string, reason: string) =>
    (await as('ana', `POST /v1/auth/emergency/ask/${role}`, { reason })).status;
  expect([await ask('db-admin-unknown', 'Down'), await ask('db-admin', ' ')]).toEqual([404, 400]);
  await http.ask('POST /v1/auth/emergency/role/db-admin-2', { policies: 'other', approvals: 1 });
  const { id } = await asked();
  expect((await as('bob', `POST /v1/auth/emergency/approve/db-admin-2/${id}`)).status).toBe(404);
  expect((await step('bob', 'approve', id)).status).toBe(200);
});

it('the right to ask for a role shows only the own requests for it', async () => {
  await http.ask('POST /v1/auth/emergency/role/db-admin-2', { policies: 'db-admin' });
  for (const user of ['eva', 'finn']) {
    await http.ask(`POST /v1/auth/userpass/users/${user}`, {
      password: 'right',
      token_policies: 'help',
    });
    tokens[user] = await tokenOf(user);
  }
  const { json } = await as('eva', 'POST /v1/auth/emergency/ask/db-admin-2', { reason: 'Down' });
  const own = (who: string, role: string) =>
    as(who, `POST /v1/auth/emergency/own/${role}/${json.data.id}`);
  expect((await own('eva', 'db-admin-2')).json.data.state).toBe('waiting');
  expect((await own('finn', 'db-admin-2')).status).toBe(404);
  expect((await own('eva', 'db-admin')).status).toBe(404);
  expect((await own('eva', 'other')).status).toBe(403);
});
