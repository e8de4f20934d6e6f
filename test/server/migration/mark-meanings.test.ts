import { expect, test } from 'vitest';
import { fromHex } from '../../../src/lib/index.ts';
import { approle } from '../../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../../src/plugins/engines/index.ts';
import { markMeanings } from '../../../src/server/migration/mark-meanings.ts';
import {
  decodeRecord,
  encodeRecord,
  mountedKind,
  type RecordArea,
  ROOT_NAMESPACE,
  systemKind,
} from '../../../src/vault/index.ts';
import { readNamespace } from '../../../src/vault/namespaces/index.ts';
import { parsePolicy } from '../../../src/vault/policy/index.ts';
import { STORED_BYTES_MAX } from '../../../src/vault/policy-store/index.ts';
import { storedMounts, storedPolicies, systemArea } from '../../../src/vault/records/index.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const rule = (path: string, limits: string) =>
  `path "${path}" { capabilities = ["create", "update"], ${limits} }\n`;
/** For 0.2.0 "kv" was only version 2, so this rule refused version 1. */
const ONLY_KV = rule('sys/mounts/*', 'allowed_parameters = { type = ["kv"] }');
const DENIED = 'auth.permission-denied';
const ROLE = { mount: 'approle', role: 'Far' };
const ROLE_PATH = 'auth/approle/role/far';
const policyHistories = systemArea(ROOT_NAMESPACE, systemKind.policyHistory);

const migrate = (v: VaultFixture) => markMeanings(v.core, new AbortController().signal);

/** Removes the marks from all policies and roles of a namespace and their histories, as if 0.2.0 had written them. */
async function unmark(v: VaultFixture, path = ''): Promise<void> {
  using view = v.core.storage.view();
  const namespace = path === '' ? ROOT_NAMESPACE : fromHex(readNamespace(view, [path])?.uuid ?? '');
  const areas: RecordArea[] = [systemKind.policy, systemKind.policyHistory].map((kind) =>
    systemArea(namespace, kind),
  );
  for await (const [{ type, uuid }] of storedMounts.walk(view, namespace))
    for (const kind of type === 'approle' ? [1, mountedKind.settingHistory] : [])
      areas.push({ namespace, mount: fromHex(uuid), kind });
  const withoutMarks = (key: string, value: unknown) =>
    key === 'releases' || key === 'bindLoginToTokenCidrs' ? undefined : value;
  await changeStored(v, async (storage) => {
    for (const area of areas)
      for await (const { path: name, value } of view.walk(area, [])) {
        const bytes = Buffer.from(JSON.stringify(decodeRecord(value), withoutMarks));
        const expiresAtMs = (await view.stampOf(area, name))?.expiresAtMs;
        storage.put(area, name, bytes, expiresAtMs === undefined ? {} : { expiresAtMs });
      }
  });
}

async function mountKv1(v: VaultFixture, policy: string, namespace = ''): Promise<string> {
  const { token } = await v.call('token.create', { policies: [policy] }, { namespace });
  const mount = { path: crypto.randomUUID(), type: 'kv1' };
  return await v.codeOf('namespace.mount', mount, { token, namespace });
}

async function addRole(v: VaultFixture, namespace = '', sealWrap = false): Promise<void> {
  await v.call(
    'namespace.enableAuth',
    { path: 'approle', type: 'approle', sealWrap },
    { namespace },
  );
  const role = { ...ROLE, roleId: 'far', tokenBoundCidrs: { items: ['10.9.0.0/16'] } };
  await v.call('approle.putRole', role, { namespace });
}

async function canLogIn(v: VaultFixture, namespace = ''): Promise<boolean> {
  const { secretId } = await v.call('approle.createSecretId', ROLE, { namespace });
  const login = { mount: 'approle', roleId: 'far', secretId };
  return (await v.codeOf('approle.login', login, { namespace })) === 'ok';
}

test('policies and roles without a mark get the meaning of 0.2.0, and marked ones keep theirs', async () => {
  await using v = await startVault({ plugins: [approle(), kv1Engine()] });
  await v.call('policy.put', { name: 'old', policy: ONLY_KV });
  await v.call('policy.put', { name: 'declared', policy: `# parameters: 0.2.1\n${ONLY_KV}` });
  await addRole(v);
  await unmark(v);
  await v.call('policy.put', { name: 'new', policy: ONLY_KV });
  await v.call('approle.putRole', { ...ROLE, role: 'new' });
  const decisions = async () => [
    await mountKv1(v, 'old'),
    await mountKv1(v, 'declared'),
    await mountKv1(v, 'new'),
    await canLogIn(v),
  ];
  expect(await decisions()).toEqual(['ok', 'ok', 'ok', true]);

  await migrate(v);
  expect(await decisions()).toEqual([DENIED, 'ok', 'ok', false]);
  expect(await v.call('approle.getRole', { ...ROLE, role: 'new' })).not.toHaveProperty(
    'bindLoginToTokenCidrs',
  );
  const proposed = v.proposals.length;
  await migrate(v);
  expect(v.proposals).toHaveLength(proposed);
});

test('a rule that lists a field of a secret beside `data` is marked as one of 0.2.1', async () => {
  await using v = await startVault();
  const cases = [
    ['plain/*', 'user = []', '0.2.1'],
    ['+/app/*', 'user = [], ttl = []', '0.2.1'],
    ['other/*', 'path = [], mount = [], cas = [], version = []', '0.2.0'],
    ['team/*', 'plaintext = [], context = []', '0.2.0'],
    ['*', 'password = []', '0.2.0'],
  ] as const;
  const rules = cases.map(([path, names]) =>
    rule(path, `allowed_parameters = { data = [], ${names} }`),
  );
  await v.call('policy.put', { name: 'old', policy: rules.join('') });
  await unmark(v);
  await migrate(v);
  using view = v.core.storage.view();
  expect(storedPolicies.read(view, ROOT_NAMESPACE, ['old'])?.releases).toEqual(
    cases.map(([path, , release]) => [path, release]),
  );
});

test('a rollback of a policy or role brings back the meaning of 0.2.0', async () => {
  await using v = await startVault({ plugins: [approle(), kv1Engine()] });
  await v.call('policy.put', { name: 'gone', policy: ONLY_KV });
  await v.call('policy.delete', { name: 'gone' });
  await addRole(v);
  await v.call('approle.putRole', { ...ROLE, tokenNumUses: 5 });
  await unmark(v);
  const stored = async () => {
    using view = v.core.storage.view();
    const { versions } = await v.call('config.history', { path: ROLE_PATH });
    return [(await view.stampOf(policyHistories, ['gone']))?.expiresAtMs, versions.length];
  };
  await migrate(v);
  expect(await stored()).toEqual([expect.any(Number), 2]);

  await v.call('policy.put', { name: 'gone', policy: ONLY_KV });
  expect(await mountKv1(v, 'gone')).toBe(DENIED);
  const { operation, request } = await v.call('config.planRollback', { path: ROLE_PATH });
  await v.call(operation, JSON.parse(request));
  expect(await v.call('approle.getRole', ROLE)).toMatchObject({ tokenNumUses: 0 });
  expect(await canLogIn(v)).toBe(false);
});

test('a deleted namespace or auth method returns with the meaning of 0.2.0', async () => {
  await using v = await startVault({ plugins: [approle(), kv1Engine()] });
  await v.call('namespace.create', { path: 'team' });
  await v.call('policy.put', { name: 'old', policy: ONLY_KV }, { namespace: 'team' });
  for (const namespace of ['', 'team']) {
    await addRole(v, namespace);
    await unmark(v, namespace);
  }
  await v.call('namespace.disableAuth', { path: 'approle' });
  await v.call('namespace.delete', { path: 'team' });
  await migrate(v);
  for (const { id } of (await v.call('deleted.list', {})).items)
    await v.call('deleted.undelete', { item: id });
  expect(await mountKv1(v, 'old', 'team')).toBe(DENIED);
  expect([await canLogIn(v), await canLogIn(v, 'team')]).toEqual([false, false]);
});

test('a policy that fills its log entry still fits with its marks, and still applies', async () => {
  await using v = await startVault();
  const limited = (at: number) =>
    rule(`secret/data/${'a'.repeat(200)}/${at}`, 'denied_parameters = { admin = [] }');
  const text = ONLY_KV + Array.from({ length: 2_500 }, (_, at) => limited(at)).join('');
  const record = { text, rules: parsePolicy(text) };
  expect(encodeRecord(record).length).toBeLessThan(STORED_BYTES_MAX);
  await changeStored(v, (storage) =>
    storedPolicies.write(storage, ROOT_NAMESPACE, ['large'], record),
  );
  await migrate(v);
  using view = v.core.storage.view();
  expect(view.get(storedPolicies.area(ROOT_NAMESPACE), ['large'])?.length).toBeLessThan(
    STORED_BYTES_MAX,
  );
  expect(await mountKv1(v, 'large')).toBe(DENIED);
  const { token } = await v.call('token.create', { policies: ['large'] });
  const secret = { mount: 'secret', path: `${'a'.repeat(200)}/7`, data: json({ user: 'a' }) };
  expect(await v.codeOf('kv.put', secret, { token })).toBe('ok');
});

test('roles whose HSM is away hold nothing up, and have the meaning of 0.2.0 when it returns', async () => {
  await using v = await startVault({ plugins: [approle()] });
  await addRole(v, '', true);
  await unmark(v);
  expect(await canLogIn(v)).toBe(true);
  v.set.hsmAway = true;
  await migrate(v);
  v.set.hsmAway = false;
  expect(await canLogIn(v)).toBe(false);
  await v.call('approle.putRole', { ...ROLE, secretIdNumUses: 5 });
  expect(await canLogIn(v)).toBe(false);
});

test.each([
  ['approle.putRole', { secretIdNumUses: 5 }],
  ['approle.putRoleId', { roleId: 'other' }],
  ['approle.putRoleField', { field: 'secret-id-num-uses', secretIdNumUses: 5 }],
  ['approle.deleteRoleField', { field: 'secret-id-num-uses' }],
])(
  'a role shows the meaning that it takes from its mount, and %s stores it',
  async (name, change) => {
    await using v = await startVault({ plugins: [approle()] });
    await addRole(v, '', true);
    await unmark(v);
    v.set.hsmAway = true;
    await migrate(v);
    v.set.hsmAway = false;
    const mark = { bindLoginToTokenCidrs: true };
    expect(await v.call('approle.getRole', ROLE)).toMatchObject(mark);

    await v.call(name, { ...ROLE, ...change });
    using view = v.core.storage.view();
    const stored: unknown[] = [];
    for await (const [{ type, uuid }] of storedMounts.walk(view, ROOT_NAMESPACE)) {
      if (type !== 'approle') continue;
      const area = { namespace: ROOT_NAMESPACE, mount: fromHex(uuid), kind: 1 };
      for await (const { value } of view.walk(area, [])) stored.push(decodeRecord(value));
    }
    expect(stored).toMatchObject([mark]);
  },
);
