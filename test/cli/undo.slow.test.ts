import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { refusalOf } from '../../src/api/http/failure.ts';
import { type Payload, StrongroomError, utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { anyMethods } from '../../src/lib/wire/index.ts';
import { startVault, type VaultFixture } from '../harness/vault.ts';
import { afterJobs, allow, DAY_MS, pluginsOf } from '../vault/deleted-items/deleted-fixture.ts';
import { type Answers, run } from './fake-io.ts';

const password = 'a long password';
let v: VaultFixture;
let ana: { token: string };

beforeEach(async () => {
  v = await startVault({ plugins: pluginsOf('userpass', 'transit', 'kv1') });
  await v.call('deleted.putConfig', { waitingTimeMs: DAY_MS });
  await v.call('namespace.mount', { path: 'apps', type: 'kv' });
  ana = await administrator('');
});
afterEach(async () => {
  vi.restoreAllMocks();
  await v[Symbol.asyncDispose]();
});

async function administrator(namespace: string) {
  const policy = allow('*', 'create', 'read', 'update', 'delete', 'list', 'sudo');
  await v.call('policy.put', { name: 'all', policy }, { namespace });
  await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' }, { namespace });
  const account = { mount: 'userpass', user: 'ana', password };
  await v.call(
    'userpass.putUser',
    { ...account, tokenPolicies: { items: ['all'] } },
    { namespace },
  );
  return { token: (await v.call('userpass.login', account, { namespace })).token, namespace };
}

/** @returns a line for each item. */
async function undo(
  line: string,
  caller: { token?: string; namespace?: string } = {},
  answers: Answers = {},
) {
  v.clock.advance(1000);
  const real = [...anyMethods.keys()].map((name): [string, Answers[string]] => [
    name,
    (payload, options) =>
      v.call<string>(name, payload, {
        ...caller,
        namespace: options?.namespace ?? caller.namespace ?? '',
      }),
  ]);
  const { out, err } = await run(
    ['undo', ...line.split(' '), '--format=json'],
    { ...Object.fromEntries(real), 'restore.listSources': {}, ...answers },
    { env: { STRONGROOM_NAMESPACE: caller.namespace ?? '' } },
  );
  if (out === '') throw new Error(err);
  const items: { result: string; path: string }[] = JSON.parse(out).items;
  return items.map(({ result, path }) => `${result} ${path}`).sort();
}

/** The flags for what Ana does from now on. */
function fromNow(): string {
  v.clock.advance(1000);
  return `--by ana --since ${new Date(v.clock.wallMs()).toISOString()} --yes`;
}

const at = (path: string) => ({ mount: 'apps', path });
const put = (path: string, value: string, caller = {}) =>
  v.call('kv.put', { ...at(path), data: utf8Bytes(JSON.stringify({ value })) }, caller);
const get = async (path: string) =>
  JSON.parse(utf8Text((await v.call('kv.get', at(path))).data ?? new Uint8Array())).value;
const putPolicy = (name: string, path: string, caller = {}) =>
  v.call('policy.put', { name, policy: allow(path, 'read') }, caller);
const policyOf = async (name: string, caller = {}) =>
  (await v.call('policy.get', { name }, caller)).policy;

it('an overwritten secret goes back only with --yes, and only once', async () => {
  for (const value of ['right', 'wrong']) await put('db', value);
  expect(await undo('apps/data/db')).toEqual(['planned apps/db']);
  expect(await get('db')).toBe('wrong');
  const token = await v.tokenWith(allow('apps/*', 'read', 'update'));
  expect(await undo('apps/db --yes', { token })).toEqual(['undone apps/db']);
  expect(await undo('apps/db --yes')).toEqual(['left apps/db']);
  expect(await get('db')).toBe('right');
});

it('the undo of a write ends the link that it has made', async () => {
  for (const path of ['db', 'app']) await put(path, path);
  await v.call('kv.allowLink', { ...at('db'), to: ['app'] });
  await v.call('kv.put', { ...at('app'), data: utf8Bytes('{}'), links: { value: 'db#value' } });
  expect(await undo('apps/app --yes')).toEqual(['undone apps/app']);
  expect(await get('app')).toBe('app');
});

it.each(['app', 'keys/app'])(
  'no backup replaces the KV 1 value at %s unless it is named',
  async (path) => {
    await v.call('namespace.mount', { path: 'legacy', type: 'kv1' });
    const listed = vi.fn<() => Payload>(() => ({}));
    const answers = { 'restore.listSources': listed };
    await undo(`legacy/${path} --yes`, {}, answers);
    expect(listed).toHaveBeenCalledOnce();
    await v.call('kv1.put', { mount: 'legacy', path, data: utf8Bytes('{"value":"B"}') });
    const writer = { token: await v.tokenWith(allow('legacy/*', 'update')) };
    for (const caller of [{}, writer])
      for (const flags of ['--yes', '--since 1h --yes'])
        expect(await undo(`legacy/${path} ${flags}`, caller, answers)).toContain(
          `left legacy/${path}`,
        );
    expect(listed).toHaveBeenCalledOnce();
  },
);

it('an unchanged secret with the path of a key is not taken from a backup', async () => {
  await put('keys/db', 'a');
  const listed = vi.fn<() => Payload>(() => ({}));
  v.clock.advance(1000);
  const since = new Date(v.clock.wallMs()).toISOString();
  await undo(`apps/keys/db --since ${since} --yes`, {}, { 'restore.listSources': listed });
  expect(listed).not.toHaveBeenCalled();
});

it('a folder without a time gets its deleted secrets back, and keeps its changes', async () => {
  for (const path of ['a/b/gone', 'a/changed'])
    for (const value of ['old', 'new']) await put(path, value);
  v.clock.advance(1000);
  await v.call('kv.delete', at('a/b/gone'));
  expect(await undo('apps/a/ --yes')).toEqual(['undone apps/a/b/gone']);
  expect(await undo('apps/a/b/gone --yes')).toEqual(['unchanged apps/a/b/gone']);
  expect([await get('a/b/gone'), await get('a/changed')]).toEqual(['new', 'new']);
});

it('a secret in a deleted mount returns with its mount and its last value', async () => {
  for (const value of ['old', 'new']) await put('db', value);
  await v.call('namespace.unmount', { path: 'apps' });
  expect(await undo('apps/db --yes')).toEqual(['undone apps']);
  expect(await get('db')).toBe('new');
});

it('short names find mounts, namespaces and policies, unless they are ambiguous', async () => {
  await v.call('namespace.create', { path: 'team' });
  await v.call('namespace.delete', { path: 'team' });
  await v.call('namespace.disableAuth', { path: 'userpass' });
  await putPolicy('team', 'a');
  await v.call('policy.delete', { name: 'team' });
  await expect(undo('team --yes')).rejects.toThrow('Name one of these');
  expect(await undo('sys/namespaces/team --yes')).toEqual(['undone team']);
  expect(await undo('team --yes')).toEqual(['undone sys/policies/acl/team']);
  expect(await undo('auth/userpass --yes')).toEqual(['undone auth/userpass']);
});

it("an author's changes are undone once, and later changes of others stay", async () => {
  const write = async (name: string, value: string, caller = {}) => {
    await put(name, value, caller);
    await putPolicy(name, value, caller);
  };
  for (const name of ['own', 'shared']) await write(name, 'right');
  const mistake = fromNow();
  for (const name of ['own', 'own', 'shared', 'new']) await write(name, 'wrong', ana);
  await write('shared', 'later');
  const lines = (result: string) =>
    ['apps', 'sys/policies/acl']
      .flatMap((one) => [`left ${one}/new`, `left ${one}/shared`, `${result} ${one}/own`])
      .sort();
  expect(await undo(mistake, ana)).toEqual(lines('undone'));
  // Only the undo itself is in this time.
  vi.spyOn(Date, 'now').mockReturnValue(v.clock.wallMs());
  expect(await undo('--by ana --since 500ms --yes', ana)).toEqual([
    'left apps/own',
    'left sys/policies/acl/own',
  ]);
  expect(await undo(mistake, ana)).toEqual(lines('unchanged'));
  expect([await get('own'), await get('shared')]).toEqual(['right', 'later']);
  expect(await policyOf('own')).toContain('right');
  expect(await policyOf('shared')).toContain('later');
});

it('tokens without an entity are told apart by their names', async () => {
  const flags = fromNow().replace('ana', 'token-pipeline');
  const { token } = await v.call('token.create', { policies: ['all'], displayName: 'pipeline' });
  for (const name of ['theirs', 'roots']) await putPolicy(name, 'a', ana);
  await v.call('policy.delete', { name: 'theirs' }, { token });
  await v.call('policy.delete', { name: 'roots' });
  expect(await undo(flags)).toEqual(['undone sys/policies/acl/theirs']);
});

it('a change during the undo is not overwritten', async () => {
  for (const path of ['right', 'wrong']) await putPolicy('app', path);
  const plan = async (request: Payload) => {
    await putPolicy('app', 'later');
    return await v.call<string>('config.planRollback', request);
  };
  expect(await undo('app --yes', {}, { 'config.planRollback': plan })).toEqual([
    'failed sys/policies/acl/app',
  ]);
  expect(await policyOf('app')).toContain('later');
});

it('a deleted entity and its group return with alias and parent, but without tokens or disabled members', async () => {
  const account = { mount: 'userpass', user: 'ben', password };
  await v.call('userpass.putUser', account);
  const { token, entityId } = await v.call('userpass.login', account);
  const leaver = await v.call('identity.putEntityByName', { name: 'leaver' });
  const group = await v.call('identity.putGroupByName', {
    name: 'ops',
    memberEntityIds: { items: [entityId, leaver.id] },
  });
  await v.call('identity.putGroupByName', {
    name: 'staff',
    policies: { items: ['all'] },
    memberGroupIds: { items: [group.id] },
  });
  const mistake = fromNow();
  await v.call('identity.deleteEntity', { id: entityId }, ana);
  await v.call('identity.deleteGroup', { name: 'ops' }, ana);
  await v.call('identity.putEntityByName', { name: 'leaver', disabled: true });
  expect(await undo(mistake)).toContain('left identity/group/name/ops');
  const again = await v.call('userpass.login', account);
  expect(await v.codeOf('policy.list', {}, { token: again.token })).toBe('ok');
  expect(await v.codeOf('token.lookupSelf', {}, { token })).not.toBe('ok');
  expect((await v.call('identity.getGroup', { name: 'ops' })).memberEntityIds).toEqual([
    again.entityId,
  ]);
});

it('keys return, and what was destroyed for good is named and never created again', async () => {
  for (const path of ['payments', 'spare'])
    await v.call('namespace.mount', { path, type: 'transit' });
  const keys = ['cards', 'purged'].map((name) => ({ mount: 'payments', name }));
  for (const key of keys) await v.call('transit.createKey', key);
  for (const path of ['erased', 'destroyed']) await put(path, 'a');
  const mistake = fromNow();
  for (const key of keys) {
    await v.call('transit.configureKey', { ...key, deletionAllowed: true }, ana);
    await v.call('transit.deleteKey', key, ana);
  }
  await v.call('namespace.unmount', { path: 'spare' }, ana);
  await v.call('deleted.purge', { items: ['spare', 'payments/keys/purged'] }, ana);
  await v.call('kv.deleteMetadata', at('erased'), ana);
  await v.call('kv.destroy', { ...at('destroyed'), versions: [1] }, ana);
  expect((await undo(mistake)).filter((line) => line.startsWith('lost'))).toEqual(
    ['apps/destroyed', 'apps/erased', 'payments/keys/purged', 'sys/mounts/spare'].map(
      (path) => `lost ${path}`,
    ),
  );
  expect((await v.call('transit.getKey', keys[0])).deletionAllowed).toBe(false);
});

it("a tenant's author is not confused with one of the same name above", async () => {
  await v.call('namespace.create', { path: 'team' });
  const tenant = await administrator('team');
  for (const caller of [ana, tenant]) await putPolicy('app', 'right', caller);
  const mistake = fromNow();
  for (const caller of [ana, tenant]) await putPolicy('app', 'wrong', caller);
  for (const caller of [ana, tenant])
    expect(await undo(mistake, caller)).toEqual(['undone sys/policies/acl/app']);
  expect(await policyOf('app', tenant)).toContain('right');
});

it('what the caller may not read is reported as unchecked', async () => {
  const token = await v.tokenWith(allow('apps/data/*', 'read'));
  expect(await undo(fromNow(), { token })).toEqual(
    ['apps/', 'deleted items', 'history', 'inner namespaces'].map((one) => `unchecked ${one}`),
  );
});

it('a refused write stops no other, and a repeat finishes it', async () => {
  await put('db', 'a');
  await putPolicy('app', 'a');
  const mistake = fromNow();
  await v.call('kv.delete', at('db'), ana);
  await v.call('policy.delete', { name: 'app' }, ana);
  const refusal = { 'policy.put': new StrongroomError('auth.permission-denied', 'Denied') };
  expect(await undo(mistake, {}, refusal)).toEqual([
    'failed sys/policies/acl/app',
    'undone apps/db',
  ]);
  expect(await undo(mistake)).toEqual(['unchanged apps/db', 'undone sys/policies/acl/app']);
});

it('the note of an erased secret is shown only to its readers, and expires', async () => {
  await put('db', 'a');
  await v.call('kv.deleteMetadata', at('db'), ana);
  const notes = async (caller = {}) =>
    (await v.call('config.listChanges', { prefix: 'apps/', deletions: true }, caller)).versions;
  expect(await notes()).toMatchObject([{ path: 'apps/db', action: 'erased', writtenBy: 'ana' }]);
  expect(await notes({ token: await v.tokenWith(allow('sys/*', 'read')) })).toEqual([]);
  v.clock.advance(DAY_MS);
  await afterJobs(v, async () => expect(await notes()).toEqual([]));
});

const denied = new StrongroomError('auth.permission-denied', 'Denied');

it('an entity gets no alias without its groups, and a repeat says so', async () => {
  const account = { mount: 'userpass', user: 'ben', password };
  await v.call('userpass.putUser', account);
  const { entityId: id } = await v.call('userpass.login', account);
  const { name } = await v.call('identity.getEntity', { id });
  await v.call('identity.putGroupByName', { name: 'barred', memberEntityIds: { items: [id] } });
  const mistake = fromNow();
  await v.call('identity.deleteEntity', { id }, ana);
  await undo(mistake, {}, { 'identity.putGroupByName': denied });
  expect(await undo(mistake)).toEqual([`left identity/entity/name/${name}`]);
  expect((await v.call('identity.getEntity', { name })).aliases).toEqual([]);
});

it('an external group gets no alias while a policy restricts it by its old id', async () => {
  const { accessor: mountAccessor } = await v.call('namespace.getAuth', { path: 'userpass' });
  const { id } = await v.call('identity.putGroup', { name: 'ops', type: 'external' });
  await v.call('identity.putGroupAlias', { name: 'admins', mountAccessor, canonicalId: id });
  const policy = `path "secret/{{identity.groups.ids.${id}.name}}/*" {
    capabilities = ["update"]
    denied_parameters = { "ttl" = [] }
  }`;
  await v.call('policy.put', { name: 'not-ops', policy });
  const mistake = fromNow();
  await v.call('identity.deleteGroup', { id }, ana);
  expect(await undo(mistake)).toContain('left sys/policies/acl/not-ops');
  expect((await v.call('identity.getGroup', { name: 'ops' })).alias?.name).toBeUndefined();
});

it.each([true, false])(
  'an external group gets its alias only with its MFA rule (deleted too: %s)',
  async (isDeleted) => {
    const { accessor: mountAccessor } = await v.call('namespace.getAuth', { path: 'userpass' });
    const { id } = await v.call('identity.putGroup', { name: 'ops', type: 'external' });
    await v.call('identity.putGroupAlias', { name: 'admins', mountAccessor, canonicalId: id });
    const method = await v.call('mfa.putMethod', { issuer: 'Shop' });
    await v.call('mfa.putRule', { name: 'ops', methodIds: [method.id], groupIds: [id] });
    const mistake = fromNow();
    if (isDeleted) await v.call('mfa.deleteRule', { name: 'ops' }, ana);
    await v.call('identity.deleteGroup', { id }, ana);
    expect(await undo(mistake)).toContain(
      `${isDeleted ? 'undone' : 'left'} identity/mfa/login-enforcement/ops`,
    );
    const { alias } = await v.call('identity.getGroup', { name: 'ops' });
    expect(alias?.name).toBe(isDeleted ? 'admins' : undefined);
  },
);

it('a changed password is not reported as back', async () => {
  await v.call('userpass.putUser', {
    mount: 'userpass',
    user: 'ana',
    password: 'another password',
  });
  expect(await undo('auth/userpass/users/ana --yes')).toEqual(['left auth/userpass/users/ana']);
});

it('the secret of a namesake in an inner namespace stays', async () => {
  await v.call('namespace.create', { path: 'team' });
  const tenant = await administrator('team');
  await v.call('namespace.mount', { path: 'apps', type: 'kv' }, tenant);
  const write = (value: string) => Promise.all([put('own', value, ana), put('db', value, tenant)]);
  await write('old');
  const mistake = fromNow();
  await write('new');
  expect(await undo(mistake)).toEqual(['left apps/db', 'undone apps/own']);
});

it('the deletion of an older version is named, and hides no other', async () => {
  for (const value of ['a', 'b', 'c']) await put('db', value);
  const mistake = fromNow();
  await v.call('kv.delete', at('db'), ana);
  v.clock.advance(1000);
  await v.call('kv.deleteVersions', { ...at('db'), versions: [1] });
  expect(await undo(mistake)).toEqual(['undone apps/db']);
  expect(await undo('apps/db --yes')).toEqual(['left apps/db']);
  expect(await get('db')).toBe('c');
});

it('a full disk gets no notes, and a repeated undo without one rolls nothing back', async () => {
  for (const value of ['old', 'new']) await put('db', value);
  await put('erased', 'a');
  v.set.hasRoom = false;
  await v.call('kv.delete', at('db'));
  await v.call('kv.deleteMetadata', at('erased'));
  v.set.hasRoom = true;
  const notes = await v.call('config.listChanges', { prefix: 'apps/', deletions: true });
  expect(notes.versions).toEqual([]);
  expect(await undo('apps/db --yes')).toEqual(['undone apps/db']);
  expect(await undo('apps/db --yes')).toEqual(['left apps/db']);
  expect(await get('db')).toBe('new');
});

it('an erased secret is not lost if it is unreadable or was written again', async () => {
  await put('db', 'a');
  const mistake = fromNow();
  await v.call('kv.deleteMetadata', at('db'), ana);
  expect(await undo(mistake, {}, { 'kv.getMetadata': denied })).toEqual(['unchecked apps/db']);
  await put('db', 'later');
  await v.call('kv.delete', at('db'));
  expect(await undo(mistake)).toEqual(['left apps/db']);
});

it("an undelete at a taken path is refused in Vault's words", () => {
  const { body } = refusalOf(new StrongroomError('mount.in-use', 'Taken'), 'sys/deleted/undelete');
  expect(JSON.stringify(body)).toContain('path is already in use at');
});

it('a deletion mentions undo only at a terminal', async () => {
  const remove = async (isTerminal: boolean) =>
    (await run(['kv', 'delete', 'apps/db'], { 'kv.delete': { found: 'secret' } }, { isTerminal }))
      .err;
  expect(await remove(true)).toContain('strongroom undo apps/db');
  expect(await remove(false)).toBe('');
});
