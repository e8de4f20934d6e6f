import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { allow, DENIED } from '../../vault/deleted-items/deleted-fixture.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([userpass()]);
  await write('sys/auth/people', { type: 'userpass' });
});
afterAll(() => http[Symbol.asyncDispose]());

async function succeed(line: string, body?: object) {
  const { status, json } = await http.ask(line, body);
  expect(json?.errors).toBeUndefined();
  expect(status).toBeLessThan(300);
  return json?.data;
}
const write = (path: string, body: object) => succeed(`POST /v1/${path}`, body);
const read = (path: string) => succeed(`GET /v1/${path}`);
const remove = (path: string) => succeed(`DELETE /v1/${path}`);
const statusOf = async (path: string) => (await http.ask(`GET /v1/${path}`)).status;

async function rollBack(path: string): Promise<void> {
  const { operation, request } = await http.vault.call('config.planRollback', { path });
  await http.vault.call(operation, JSON.parse(request));
}

/** A caller who may do everything, except where this rule applies. */
async function limitedBy(rule: string) {
  const policy = `${allow('*', 'create', 'read', 'update', 'delete', 'list', 'sudo')}\n${rule}`;
  await http.vault.call('policy.put', { name: 'limited', policy });
  return { token: (await http.vault.call('token.create', { policies: ['limited'] })).token };
}

describe('an outage rule', () => {
  const ALL = 'sys/config/consistency';
  const CLUSTER = `${ALL}/cluster`;
  const MOUNT = `${ALL}/mounts/auth/people`;

  it('reads as it was written, is replaced whole, and is deleted alone', async () => {
    await write(CLUSTER, { staleness: 5 });
    for (const rule of [
      { staleness: 0, outage_roles: [] },
      { outage: 60, outage_roles: ['ana'] },
    ]) {
      await write(MOUNT, rule);
      expect(await read(MOUNT)).toEqual(rule);
    }
    await rollBack(MOUNT);
    await remove(CLUSTER);
    expect(await read(MOUNT)).toEqual({ staleness: 0, outage_roles: [] });
    expect(await read(`${ALL}/mounts?list=true`)).toEqual({ keys: ['auth/people'] });
    await write(ALL, { outage: 60 });
    await remove(MOUNT);
    await remove(`${ALL}/mounts/gone`);
    expect(await statusOf(MOUNT)).toBe(404);
    expect(await http.vault.codeOf('consistency.deleteMountRule', { path: '/' })).toBe(
      'request.invalid',
    );
    expect(await read(CLUSTER)).toEqual({ outage: 60 });
    await remove(ALL);
  });

  it('obeys the policies for the path of all rules', async () => {
    const caller = await limitedBy(`path "${ALL}" {
    capabilities = ["update", "sudo"]
    allowed_parameters = { mount = ["secret"], outage = [], staleness = [] }
  }`);
    const path = 'secret';
    await http.vault.call('consistency.putMountRule', { path, outageMs: 0 }, caller);
    for (const request of [
      { path: 'auth/people', outageMs: 0 },
      { path, stalenessMs: 0 },
    ])
      expect(await http.vault.codeOf('consistency.putMountRule', request, caller)).toBe(DENIED);
    expect(await http.vault.codeOf('consistency.getMountRule', { path }, caller)).toBe(DENIED);
    expect(await http.vault.codeOf('consistency.deleteMountRule', { path }, caller)).toBe(DENIED);
    await remove(ALL);
  });
});

describe('links', () => {
  const PERMISSIONS = 'secret/link-permissions/db';
  const permissions = [{ to: 'web', fields: ['host'] }, { to: 'api' }];
  beforeAll(async () => {
    await write('secret/data/db', { data: { host: 'h', port: 1 } });
  });

  it('read as they were written, and what a write leaves out ends', async () => {
    await write(PERMISSIONS, { permissions });
    expect(await read(PERMISSIONS)).toEqual({ permissions });
    expect(await read('secret/link-permissions?list=true')).toEqual({ keys: ['db'] });
    await write('secret/data/api', { data: { own: 'x' } });
    await write('secret/linked-fields/web', { links: { '*': 'db' } });
    for (const links of [{ a: 'db#host' }, { b: 'db#port' }]) {
      await write('secret/linked-fields/api', { links });
      expect(await read('secret/linked-fields/api')).toEqual({ links });
    }
    const stale = await http.ask('POST /v1/secret/linked-fields/api', {
      links: { a: 'db#host' },
      cas: 1,
    });
    expect(stale.text).toContain('check-and-set');
    await write(PERMISSIONS, { permissions: [permissions[0], { to: 'new' }] });
    expect(await statusOf('secret/data/api')).toBe(409);
    expect((await read('secret/data/web')).data).toEqual({ host: 'h' });
    await remove('secret/linked-fields/api');
    expect((await read('secret/data/api')).data).toEqual({ own: 'x' });
    await write('secret/links/db', { to: ['other'] });
    await remove(PERMISSIONS);
    expect(await statusOf(PERMISSIONS)).toBe(404);
    expect(await statusOf('secret/data/web')).toBe(409);
    await rollBack(PERMISSIONS);
    expect(await statusOf('secret/data/web')).toBe(200);
  });

  it('need cas where the secret requires it', async () => {
    const path = 'secret/linked-fields/strict';
    await write('secret/data/source', { data: { host: 'h' } });
    await write('secret/links/source', { to: ['strict'] });
    await write('secret/metadata/strict', { cas_required: true });
    for (const cas of [0, 1]) {
      const links = { [`host${cas}`]: 'source#host' };
      expect((await http.ask(`POST /v1/${path}`, { links })).text).toContain('check-and-set');
      await write(path, { links, cas });
    }
    expect((await http.ask(`DELETE /v1/${path}`)).text).toContain('check-and-set');
    await remove(`${path}?cas=2`);
    expect(await statusOf(path)).toBe(404);
    await remove('secret/link-permissions/source');
  });

  const both = 'capabilities = ["update", "delete"]';
  const approval =
    'control_group = { factor "a" { identity { group_names = ["a"], approvals = 1 } } }';
  it.each([
    ['links', 'capabilities = ["delete"]', DENIED],
    ['links', 'capabilities = ["update"]', DENIED],
    ['links', `${both}\ndenied_parameters = { to = ["thief"] }`, DENIED],
    ['links', `${both}\n${approval}`, 'auth.approval-needed'],
    ['data', 'capabilities = ["read"]', DENIED],
  ])('cannot be permitted against a rule for %s/ with %j', async (part, rule, code) => {
    await write(PERMISSIONS, { permissions });
    const caller = await limitedBy(`path "secret/${part}/*" { ${rule} }`);
    const request = { mount: 'secret', path: 'db', permissions: [{ to: 'thief' }] };
    expect(await http.vault.codeOf('kv.putLinkPermissions', request, caller)).toBe(code);
  });
});

it("an AI agent's definition and history lack the default ceiling", async () => {
  const { id } = await write('identity/entity', { name: 'bot' });
  const definition = 'agent-registry/definition/bot';
  await write(definition, { entity_id: id });
  await write(definition, { ceiling_policies: ['reports'] });
  expect((await read(definition)).ceiling_policies).toEqual(['reports']);
  await rollBack('agent-registry/registration/display-name/bot');
  expect((await read(definition)).ceiling_policies).toEqual([]);
  await remove(definition);
  expect(await statusOf(definition)).toBe(404);
});

it('deleting the waiting time sets seven days', async () => {
  await write('sys/deleted/config', { waiting_time: 60 });
  await remove('sys/deleted/config');
  expect(await read('sys/deleted/config')).toEqual({ waiting_time: 7 * 86_400 });
});

it.each<[string, string, object, object]>([
  ['sys/auth/people', 'sys/mounts/auth/people/tune', { description: 'a' }, { description: 'b' }],
  [
    'sys/mounts/secret',
    'sys/mounts/secret/tune',
    { description: 'a' },
    { options: { max_versions: '3' } },
  ],
  ['sys/namespaces/team', '', { custom_metadata: { a: '1' } }, { custom_metadata: { b: '2' } }],
  ['secret/config', '', { max_versions: 4 }, { offline_ttl: 60 }],
  ['sys/rotate/config', '', { interval: '48h' }, { interval: '72h' }],
  ['sys/storage/raft/autopilot/configuration', '', { min_quorum: 3 }, { min_quorum: 5 }],
])('%s has check-and-set over HTTP, and can be rolled back', async (path, other, first, second) => {
  await write(other || path, first);
  const before = await http.vault.call('config.history', { path });
  const shown = await read(path);
  await write(other || path, { ...second, cas: before.version });
  const { json } = await http.ask(`POST /v1/${other || path}`, { ...first, cas: before.version });
  expect(String(json.errors)).toContain('check-and-set');
  await rollBack(path);
  expect(await read(path)).toEqual(shown);
});

it('a write that takes over a group or replaces its alias warns, and cas=0 refuses a taken name', async () => {
  const team = { name: 'team', memberEntityIds: { items: [] } };
  expect((await http.vault.call('identity.putGroup', team)).warnings ?? []).toEqual([]);
  const again = await http.ask('POST /v1/identity/group', { name: 'team', member_entity_ids: [] });
  expect(again.status).toBe(204);
  expect((await http.vault.call('identity.putGroup', team)).warnings).toEqual([
    expect.stringContaining('already existed'),
  ]);
  expect(await http.vault.codeOf('identity.putGroup', { ...team, cas: 0 })).toBe(
    'config.check-and-set-mismatch',
  );

  const { accessor: mountAccessor } = await http.vault.call('namespace.getAuth', {
    path: 'people',
  });
  const { canonicalId } = await http.vault.call('identity.putGroupAlias', {
    name: 'a',
    mountAccessor,
  });
  const alias = { name: 'b', mountAccessor, canonicalId };
  const { id, warnings } = await http.vault.call('identity.putGroupAlias', alias);
  expect(warnings).toEqual([expect.stringContaining('previous alias')]);
  expect(await http.vault.codeOf('identity.putGroupAlias', { ...alias, cas: 0 })).toBe(
    'config.check-and-set-mismatch',
  );
  await http.vault.call('identity.putGroupAliasById', { id, name: 'c' });
  await rollBack(`identity/group-alias/id/${id}`);
  expect((await http.vault.call('identity.getGroupAlias', { id })).name).toBe('b');
});

it.each<[string, object]>([
  ['sys/config/cors', { allowed_origins: ['*'], allowed_headers: ['X-Team'] }],
  ['sys/config/ui/headers/X-Team', { values: ['a'] }],
  ['sys/config/auditing/request-headers/x-team', { hmac: true }],
])('the deletion of %s can be rolled back', async (path, body) => {
  await write(path, body);
  const shown = await read(path);
  await remove(path);
  await rollBack(path);
  expect(await read(path)).toEqual(shown);
});

it.each<[string, object]>([
  ['sys/internal/counters/config', { retention_months: 30 }],
  ['identity/oidc/provider/shop', { issuer: 'https://vault.example' }],
])('%s accepts what it returns', async (path, body) => {
  await write(path, body);
  const shown = await read(path);
  await write(path, shown);
  expect(await read(path)).toEqual(shown);
});

it('a deleted sync destination does not return without its token', async () => {
  const path = 'sys/sync/destinations/gitlab/shop';
  await write(path, { endpoint: 'http://127.0.0.1:9', access_token: 't', project_id: '1' });
  await remove(path);
  await expect(rollBack(path)).rejects.toThrow('does not hold access_token');
});
