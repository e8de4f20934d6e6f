import { afterAll, beforeAll, expect, it } from 'vitest';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [userpass()] });
  await v.call('policy.put', {
    name: 'app',
    policy: 'path "secret/data/app/*" { capabilities = ["read"] }',
  });
  await v.call('policy.put', {
    name: 'not-db',
    policy: 'path "secret/data/app/db" { capabilities = ["deny"] }',
  });
});
afterAll(() => v[Symbol.asyncDispose]());

async function holders(path: string, capability = 'read'): Promise<string[]> {
  const found: string[] = [];
  let after = '';
  do {
    const page = await v.call('why.whoCan', { path, capability, after });
    found.push(...(page.holders ?? []).map(({ kind, name }) => `${kind} ${name}`));
    after = page.next ?? '';
  } while (after !== '');
  return found.sort();
}

it('who-can names the policies, people, groups, roles and tokens with access, from all their policies together', async () => {
  await v.call('token.create', { policies: ['app'], displayName: 'ci' });
  await v.call('token.create', { policies: ['app', 'not-db'], displayName: 'kept-out' });
  await v.call('identity.putEntity', { name: 'ana', policies: { items: ['app'] } });
  await v.call('identity.putGroup', { name: 'team', policies: { items: ['app'] } });
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
  const bob = { mount: 'people', user: 'bob', password: 'a good one' };
  await v.call('userpass.putUser', { ...bob, tokenPolicies: { items: ['app'] } });
  expect(await holders('/secret/data/app/db')).toEqual([
    'entity ana',
    'group team',
    'policy app',
    'role bob',
    'token root',
    'token token-ci',
  ]);
  expect(await holders('secret/data/app/web')).toContain('token token-kept-out');
  expect(await holders('secret/data/app/db', 'delete')).toEqual(['token root']);
});

it('who-can finds a secret by its short path, and a folder without its final slash', async () => {
  await v.call('policy.put', {
    name: 'lister',
    policy: 'path "secret/metadata/app/*" { capabilities = ["list"] }',
  });
  expect(await holders('secret/app/db')).toEqual(await holders('secret/data/app/db'));
  for (const path of ['secret/app', 'secret/app/', 'secret/metadata/app'])
    expect(await holders(path, 'list')).toContain('policy lister');
  expect(await v.call('why.whoCan', { path: 'secret/app', capability: 'list' })).toMatchObject({
    path: 'secret/metadata/app/',
  });
});

it('who-can checks any number of holders, and skips those that have ended', async () => {
  const made = await Promise.all(
    Array.from({ length: 1_100 }, () => v.call('token.create', { policies: ['app'] })),
  );
  const before = await holders('secret/data/app/web');
  expect(before.filter((one) => one === 'token token')).toHaveLength(1_100);
  await v.call('token.revoke', { token: made[0]?.token });
  expect(await holders('secret/data/app/web')).toHaveLength(before.length - 1);
});

it.each(['deny', 'reed'])('who-can refuses the capability %s', async (capability) => {
  expect(await v.codeOf('why.whoCan', { path: 'a', capability })).toBe('request.invalid');
});

it('who-can yields to other requests while it reads large policies', async () => {
  const rules = Array.from(
    { length: 1_000 },
    (_, at) => `path "secret/data/${at}/*" { capabilities = ["read"] }`,
  );
  const policy = rules.join('\n');
  for (let at = 0; at < 100; at++) await v.call('policy.put', { name: `large-${at}`, policy });
  let turns = 0;
  let isDone = false;
  const count = () => {
    turns++;
    if (!isDone) setImmediate(count);
  };
  count();
  const before = turns;
  const found = await holders('secret/data/7/x');
  isDone = true;
  expect(found.filter((one) => one.startsWith('policy large-'))).toHaveLength(100);
  // A hundred thousand rules take many turns.
  expect(turns - before).toBeGreaterThan(10);
});

it('who-can shows an unnamed person by their login name', async () => {
  await v.call('namespace.enableAuth', { path: 'staff', type: 'userpass' });
  const eva = { mount: 'staff', user: 'eva', password: 'a good one' };
  await v.call('userpass.putUser', eva);
  const { entityId } = await v.call('userpass.login', eva, { token: undefined });
  await v.call('identity.putEntity', { id: entityId, policies: { items: ['app'] } });
  expect(await holders('secret/data/app/web')).toContain('entity eva');
});
