import { afterAll, beforeAll, expect, it } from 'vitest';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { reportRuleUses } from '../../../../src/server/serving/usage-reports/rule-uses.ts';
import { encodeRecord } from '../../../../src/vault/index.ts';
import { namespaceRecords, readNamespace } from '../../../../src/vault/namespaces/index.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const DAY_MS = 86_400_000;
const place = { mount: 'secret', path: 'app/db' };

interface Grant {
  readonly path: string;
  readonly capabilities: readonly string[];
  readonly lastUsedAtMs: number;
  readonly unused: readonly string[];
}
interface Holder {
  readonly kind: string;
  readonly name: string;
  readonly id: string;
  readonly isRoot: boolean;
  readonly grants: readonly Grant[];
}

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [userpass()] });
  await v.call('kv.put', { ...place, data: new Uint8Array(Buffer.from('{}')) });
});
afterAll(() => v[Symbol.asyncDispose]());

async function holders(): Promise<readonly Holder[]> {
  const found: Holder[] = [];
  for (let after = ''; ; ) {
    const page = await v.call('why.breadth', { unusedDays: 30, after });
    found.push(...page.holders);
    after = (page.next ?? '') as string;
    if (after === '') return found;
  }
}

/** The unused capabilities of a policy, by path. */
async function unusedOf(policy: string) {
  const found = (await holders()).find(({ kind, name }) => kind === 'policy' && name === policy);
  return Object.fromEntries((found?.grants ?? []).map(({ path, unused }) => [path, unused]));
}

/** Gathers the data, like a node and the leader once an hour. */
const gather = (of = v.vault) =>
  reportRuleUses(of.ruleUses, (uses) => v.vault.ruleUses.store(uses, new AbortController().signal));

it('the breadth report shows what everybody can reach, whatever grants it', async () => {
  await v.call('policy.put', {
    name: 'reader',
    policy: 'path "secret/data/app/*" { capabilities = ["read", "update"] }',
  });
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
  const bob = { mount: 'people', user: 'bob', password: 'a good one' };
  await v.call('userpass.putUser', { ...bob, tokenPolicies: { items: ['reader'] } });
  await v.call('identity.putEntity', { name: 'ana', policies: { items: ['reader'] } });
  await v.call('identity.putGroup', { name: 'team', policies: { items: ['reader'] } });
  await v.call('token.create', { policies: ['reader'], displayName: 'ci' });
  const found = await holders();
  const reaching = found
    .filter(({ grants }) => grants.some(({ path }) => path === 'secret/data/app/*'))
    .map(({ kind, name }) => `${kind} ${name}`);
  expect(reaching).toEqual([
    'policy reader',
    'entity ana',
    'group team',
    'role bob',
    'token token-ci',
  ]);
  expect(found.filter(({ isRoot }) => isRoot).map(({ kind }) => kind)).toEqual(['token']);
});

it('the breadth report does not repeat the grants of many holders with the same policies', async () => {
  for (let at = 0; at < 30; at++) await v.call('token.create', { policies: ['reader'] });
  const { holders: brief } = await v.call('why.breadth', { brief: true });
  const paths = brief.flatMap(({ grants }) => grants.map(({ path }) => path));
  expect(paths.filter((path) => path === 'secret/data/app/*')).toHaveLength(1);
  expect(paths.filter((path) => path === 'cubbyhole/*')).toHaveLength(1);

  const { holders: one } = await v.call('why.breadth', { who: 'ana' });
  expect(one).toMatchObject([{ kind: 'entity', grants: [{ path: 'secret/data/app/*' }] }]);
});

it('the breadth report shows unused grants, once enough time has passed', async () => {
  const rules = `path "secret/data/app/*" { capabilities = ["read", "update"] }
    path "secret/metadata/app/*" { capabilities = ["list"] }`;
  await v.call('policy.put', { name: 'worker', policy: rules });
  const made = await v.call('token.create', { policies: ['worker'], ttlMs: 300 * DAY_MS });
  const token = made.token;
  await gather();
  expect(await unusedOf('worker')).toEqual({
    'secret/data/app/*': [],
    'secret/metadata/app/*': [],
  });

  v.clock.nowMs += 31 * DAY_MS;
  const before = v.proposals.length;
  for (let i = 0; i < 50; i++) await v.call('kv.get', place, { token });
  // A question about possible access doesn't count as a use.
  await v.call('why.whoCan', { path: 'secret/metadata/app/', capability: 'list' });
  expect(v.proposals.length).toBe(before);
  await gather();
  await gather();
  expect(v.proposals.length).toBe(before + 1);
  const unused = { 'secret/data/app/*': ['update'], 'secret/metadata/app/*': ['list'] };
  expect(await unusedOf('worker')).toEqual(unused);

  // The same rules in other words count as the same. A new rule isn't reported as unused.
  await v.call('policy.put', {
    name: 'worker',
    policy: `${rules}\npath "secret/data/new" { capabilities = ["read"] }`,
  });
  expect(await unusedOf('worker')).toEqual({ ...unused, 'secret/data/new': [] });

  // Another node saw the list used, and a new leader has the gathered data.
  await v.callOther('kv.list', { mount: 'secret', path: 'app' }, { token });
  await gather(v.other);
  expect(await unusedOf('worker')).toMatchObject({ 'secret/metadata/app/*': [] });
  const page = await v.callOther('why.breadth', { unusedDays: 30 });
  expect(JSON.stringify(page)).toContain('secret/metadata/app/*');

  await v.call('policy.delete', { name: 'worker' });
  await v.call('policy.put', { name: 'worker', policy: rules });
  expect(await unusedOf('worker')).toEqual({
    'secret/data/app/*': [],
    'secret/metadata/app/*': [],
  });
});

it('recorded uses survive a missing leader and a change of the policies', async () => {
  const token = await v.tokenWith('path "secret/data/app/*" { capabilities = ["read"] }');
  await v.call('kv.get', place, { token });
  await v.call('policy.put', { name: 'other', policy: 'path "x" { capabilities = ["read"] }' });
  await v.call('kv.get', place, { token });
  const failing = reportRuleUses(v.vault.ruleUses, () => Promise.reject(new Error('no leader')));
  await expect(failing).rejects.toThrow('no leader');
  const paths = v.vault.ruleUses.take().map(({ path }) => path);
  expect(paths).toContain('secret/data/app/*');
});

it('a tenant that is moving away does not keep the uses of others from being stored', async () => {
  await using own = await startVault();
  const policy = 'path "sys/mounts" { capabilities = ["read"] }';
  await own.call('namespace.create', { path: 'away' });
  for (const namespace of ['away', '']) {
    await own.call('policy.put', { name: 'lister', policy }, { namespace });
    const { token } = await own.call('token.create', { policies: ['lister'] }, { namespace });
    await own.call('namespace.listMounts', {}, { namespace, token });
  }
  const { signal } = new AbortController();
  const leaving = { id: 'move', top: 'away', recipient: '', address: 'https://b.example' };
  await own.other.features.core.runner.run(
    (tx) =>
      tx.put(namespaceRecords, ['away'], encodeRecord({ ...readNamespace(tx, ['away']), leaving })),
    { signal },
  );
  const uses = own.vault.ruleUses.take().filter((use) => use.policy === 'lister');
  expect(uses).toHaveLength(2);
  await own.vault.ruleUses.store(uses, signal);
  const { holders: found } = await own.call('why.breadth', { unusedDays: 30 });
  const lister = found.find(({ name }: Holder) => name === 'lister');
  expect(lister?.grants[0]?.lastUsedAtMs).toBeGreaterThan(0);
});

it('a watch counts as a use of its grant', async () => {
  const token = await v.tokenWith('path "secret/metadata/app" { capabilities = ["read"] }');
  v.vault.ruleUses.take();
  const signal = new AbortController().signal;
  const about = { namespace: '', consistency: undefined, correlationId: 'w', remoteAddress: '::1' };
  const watch = { ...about, token, signal, mount: 'secret', path: 'app', afterRevision: 0 };
  for await (const _ of v.vault.watch(watch)) break;
  const paths = v.vault.ruleUses.take().map(({ path }) => path);
  expect(paths).toContain('secret/metadata/app');
});

it('the breadth report needs sudo', async () => {
  const token = await v.tokenWith('path "sys/policies/breadth" { capabilities = ["read"] }');
  expect(await v.codeOf('why.breadth', {}, { token })).toBe('auth.permission-denied');
});
