import { expect, it, vi } from 'vitest';
import { rootNamespace } from '../../../src/vault/namespaces/namespace-registry.ts';
import { AclSource, whenRulesReady } from '../../../src/vault/policy-store/acl-source.ts';
import { RecordCache } from '../../../src/vault/storage/record-cache.ts';
import { startVault } from '../../harness/vault.ts';

const noMounts = () => () => undefined;

it('a policy that was evicted from the cache still takes effect the moment that it changes', async () => {
  await using v = await startVault();
  const put = (name: string, capability: string) =>
    v.call('policy.put', { name, policy: `path "${name}" { capabilities = ["${capability}"] }` });
  await put('a', 'read');
  await put('b', 'read');
  using records = new RecordCache(v.store, v.barrier, 1);
  const acls = new AclSource(records, noMounts);
  const may = (name: string) => acls.aclOf(rootNamespace, [name]).capabilities(name);
  expect(may('a')).toEqual(['read']);
  expect(may('b')).toEqual(['read']);
  await put('a', 'deny');
  expect(may('a')).toEqual(['deny']);
});

it('a policy is compiled once for all tokens, and again only when it changes', async () => {
  await using v = await startVault();
  const put = (name: string, path = name) =>
    v.call('policy.put', { name, policy: `path "${path}" { capabilities = ["read"] }` });
  await put('a');
  await put('b');
  await put('c');
  using records = new RecordCache(v.store, v.barrier);
  const acls = new AclSource(records, noMounts);
  const grant = (...policies: readonly string[]) =>
    acls.aclOf(rootNamespace, policies).decidingGrant('a', 'read');
  const first = grant('a', 'b');
  expect(first).toMatchObject({ path: 'a', policies: ['a'] });
  expect(grant('a', 'c')).toBe(first);
  await put('b', 'other');
  expect(grant('a', 'b')).toBe(first);
  await put('a');
  expect(grant('a', 'b')).toEqual(first);
  expect(grant('a', 'b')).not.toBe(first);
});

it('other work goes on while the policies of a large token are compiled', async () => {
  await using v = await startVault();
  const names = Array.from({ length: 40 }, (_, at) => `p${at}`);
  const rules = Array.from({ length: 1_000 }, (_, at) => `path "a/${at}/*" { policy = "read" }`);
  await v.call('policy.put', { name: 'p0', policy: rules.join('\n') });
  for (const name of names.slice(1))
    await v.call('policy.put', { name, policy: rules.join('\n').replaceAll('a/', `${name}/`) });
  using records = new RecordCache(v.store, v.barrier);
  const acls = new AclSource(records, noMounts);
  let turns = 0;
  let isOver = false;
  const count = () => {
    turns++;
    if (!isOver) setImmediate(count);
  };
  setImmediate(count);
  await acls.prepare(rootNamespace, names);
  isOver = true;
  expect(turns).toBeGreaterThan(2);
  expect(acls.aclOf(rootNamespace, names).capabilities('p7/3/x')).toEqual(['list', 'read']);
});

const largePolicy = (capability: string) =>
  Array.from({ length: 5_000 }, (_, at) => `path "a/${at}" { policy = "${capability}" }`).join(
    '\n',
  );

it('a policy that changes while it is being prepared takes effect at once', async () => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'large', policy: largePolicy('read') });
  using records = new RecordCache(v.store, v.barrier);
  const acls = new AclSource(records, noMounts);
  const policies = ['large'];
  // The commit comes after the old rules were read, and before they are compiled.
  let preparing: Promise<void> | undefined;
  v.set.beforeCommit = async () => {
    preparing = acls.prepare(rootNamespace, policies);
  };
  await v.call('policy.put', { name: 'large', policy: 'path "a/1" { policy = "deny" }' });
  expect(preparing).toBeDefined();
  await preparing;
  expect(acls.aclOf(rootNamespace, policies).capabilities('a/1')).toEqual(['deny']);
});

it('requests that need the same large policy at once prepare it once, and later ones do not wait', async () => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'large', policy: largePolicy('read') });
  using records = new RecordCache(v.store, v.barrier);
  const acls = new AclSource(records, noMounts);
  const tokens = [['large'], ['large']];
  const preparing = tokens.map((policies) => acls.prepare(rootNamespace, policies));
  expect(preparing).toEqual([expect.any(Promise), expect.any(Promise)]);
  for (const one of preparing) await one;
  expect(tokens.map((policies) => acls.prepare(rootNamespace, policies))).toEqual([
    undefined,
    undefined,
  ]);
  expect(new Set(tokens.map((policies) => acls.aclOf(rootNamespace, policies))).size).toBe(1);
});

it('searches that find the same large policy pause for one compilation', async () => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'large', policy: largePolicy('read') });
  using records = new RecordCache(v.store, v.barrier);
  const compile = vi.fn<NonNullable<ConstructorParameters<typeof AclSource>[2]>>(
    (_name, rules) => rules,
  );
  const acls = new AclSource(records, noMounts, compile);
  const find = vi.fn<() => readonly string[]>(() =>
    acls.aclOf(rootNamespace, ['large']).capabilities('a/1'),
  );
  const found = await Promise.all([whenRulesReady(find), whenRulesReady(find)]);
  expect(found).toEqual([expect.arrayContaining(['read']), found[0]]);
  expect(find).toHaveBeenCalledTimes(4);
  expect(compile).toHaveBeenCalledOnce();
});

it('preparing an unchanged policy ends, although the cache is cleared at each pause', async () => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'large', policy: largePolicy('read') });
  using records = new RecordCache(v.store, v.barrier);
  const acls = new AclSource(records, noMounts);
  const policies = ['large'];
  const clear = () => {
    records.clear();
    clearing = setImmediate(clear);
  };
  let clearing = setImmediate(clear);
  await acls.prepare(rootNamespace, policies);
  clearImmediate(clearing);
  expect(acls.prepare(rootNamespace, policies)).toBeUndefined();
});

it("a known token's rules are prepared again only after a change", async () => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'own', policy: 'path "a" { policy = "read" }' });
  const { token } = await v.call('token.create', { policies: ['own'] });
  const prepare = () => v.core.authenticator.prepare(token, rootNamespace, v.clock.wallMs());
  await prepare();
  await prepare();
  using prepared = vi.spyOn(AclSource.prototype, 'prepare');
  expect(prepare()).toBeUndefined();
  expect(prepared).not.toHaveBeenCalled();
  await v.call('policy.put', { name: 'own', policy: largePolicy('read') });
  const preparing = prepare();
  expect(preparing).toBeDefined();
  await preparing;
});
