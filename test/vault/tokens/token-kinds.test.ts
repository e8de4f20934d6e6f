import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type StrongroomError, SystemRandom } from '../../../src/lib/index.ts';
import { openBatchToken, sealBatchToken } from '../../../src/vault/tokens/batch-token.ts';
import { forgetInTokens } from '../../harness/change-stored.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const HOUR = 3_600_000;
const MAKER = 'path "auth/token/create*" { capabilities = ["update"] }';
let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
  await v.call('policy.put', { name: 'reader', policy: 'path "a/*" { capabilities = ["read"] }' });
});
afterAll(() => v[Symbol.asyncDispose]());

const make = async (request: object, token = v.rootToken) =>
  await v.call('token.create', { policies: ['reader'], ...request }, { token });
const lookup = (token: string) => v.call('token.lookupSelf', {}, { token });
const isAlive = async (token: string) =>
  (await v.codeOf('token.lookupSelf', {}, { token })) === 'ok';
const messageOf = (asked: Promise<unknown>) =>
  asked.then(
    () => 'ok',
    (error: StrongroomError) => error.message,
  );

it('a token in the form that clients of Vault know is accepted by every node', async () => {
  await using own = await startVault({ tokenForm: 'hvs' });
  await own.call('namespace.create', { path: 'team' });
  const made = await own.call('token.create', { policies: ['default'] });
  const inside = await own.call('token.create', { policies: ['default'] }, { namespace: 'team' });
  expect(own.rootToken).toMatch(/^hvs\.[A-Za-z0-9]{24}$/);
  expect(made.token).toMatch(/^hvs\.[A-Za-z0-9]{24}$/);
  expect(inside.token).toMatch(/^hvs\.[A-Za-z0-9]{24}\.[\w-]{22}$/);
  for (const [namespace, { token }] of Object.entries({ '': made, team: inside }))
    expect(await own.callOther('token.lookupSelf', {}, { token: token, namespace })).toMatchObject({
      policies: ['default'],
    });
  const foreign = (await own.callOther('token.create', { policies: ['default'] })).token;
  expect(foreign).toMatch(/^srt\./);
  expect(await own.codeOf('token.lookupSelf', {}, { token: foreign })).toBe('ok');
});

describe('a batch token', () => {
  it('is refused if it names the root policy, even under the right key', async () => {
    const barrier = v.barrier();
    if (barrier === undefined) throw new Error('The vault is sealed');
    const opened = openBatchToken(barrier, (await make({ type: 'batch' })).token);
    if (opened === undefined) throw new Error('The token does not open');
    const withPolicies = (...policies: string[]) =>
      sealBatchToken(barrier, new SystemRandom(), opened.namespace, {
        ...opened.record,
        policies,
      });
    expect(await isAlive(withPolicies('default'))).toBe(true);
    expect(await isAlive(withPolicies('root'))).toBe(false);
    expect(await isAlive(withPolicies('default', 'root'))).toBe(false);
  });

  it('is not stored, and every node verifies it with the keyring alone', async () => {
    // Its existence is recorded once a month.
    await make({ type: 'batch' });
    const before = v.store.revision;
    const { token, accessor, type, renewable } = await make({ type: 'batch', meta: { app: 'db' } });
    expect([v.store.revision, accessor, type, renewable]).toEqual([before, '', 'batch', false]);
    expect(token).toMatch(/^hvb\.[\w-]+$/);
    expect(await v.callOther('token.lookupSelf', {}, { token })).toMatchObject({
      type: 'batch',
      meta: { app: 'db' },
      policies: ['default', 'reader'],
    });
  });

  it('outlives a rotation of the keyring', async () => {
    const { token } = await make({ type: 'batch' });
    await v.rotateKeyring();
    expect(await isAlive(token)).toBe(true);
  });

  it('is refused with any letter changed', async () => {
    const { token } = await make({ type: 'batch' });
    for (const at of [4, 20, 60, token.length - 2]) {
      const other = token[at] === 'A' ? 'B' : 'A';
      expect(await isAlive(token.slice(0, at) + other + token.slice(at + 1))).toBe(false);
    }
    for (const text of ['hvb.', 'hvb.AAAA', `hvb.${'A'.repeat(200)}`])
      expect(await isAlive(text)).toBe(false);
  });

  it('can be neither renewed nor revoked, and creates no others', async () => {
    const parent = await v.tokenWith(MAKER);
    const { token } = await make({ type: 'batch', policies: [] }, parent);
    const as = (operation: string, request = {}) =>
      messageOf(v.call(operation, request, { token }));
    expect(await as('token.revokeSelf')).toBe('batch tokens cannot be revoked');
    expect(await as('token.renewSelf')).toContain('batch token');
    expect(await as('token.create')).toContain('batch tokens cannot create more tokens');
    expect(await messageOf(v.call('token.revoke', { token }))).toBe(
      'batch tokens cannot be revoked',
    );
    expect(await isAlive(token)).toBe(true);
  });

  it('ends at its time, and with its parent', async () => {
    const parent = await v.tokenWith(MAKER);
    const { token } = await make({ type: 'batch', policies: [] }, parent);
    const { token: short } = await make({ type: 'batch', ttlMs: 1000 });
    v.clock.advance(1000);
    expect([await isAlive(short), await isAlive(token)]).toEqual([false, true]);
    await v.call('token.revoke', { token: parent });
    expect(await isAlive(token)).toBe(false);
  });

  it('lives for one period, and no longer than its maximum', async () => {
    for (const bound of [{ periodMs: HOUR }, { explicitMaxTtlMs: HOUR, ttlMs: 2 * HOUR }])
      expect(await make({ type: 'batch', ...bound })).toMatchObject({ type: 'batch', ttlMs: HOUR });
  });

  it('is a service token instead if its uses must be counted', async () => {
    const { token, ...told } = await make({ type: 'batch', numUses: 2 });
    expect(told).toMatchObject({
      type: 'service',
      renewable: false,
      warnings: ['Batch tokens cannot have a use limit, so this is a service token'],
    });
    expect([await isAlive(token), await isAlive(token), await isAlive(token)]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it('cannot have the policy root', async () => {
    expect(await messageOf(make({ type: 'batch', policies: ['root'] }))).toContain('root');
    expect(await messageOf(make({ type: 'other' }))).toContain("invalid 'token_type' value");
  });
});

describe('a token role', () => {
  const put = (role: string, says: object) => v.call('token.putRole', { role, ...says });
  const items = (...names: string[]) => ({ items: names });

  it('grants its policies only to callers who may use it', async () => {
    await put('Deployer', { allowedPolicies: items('testpolicy'), orphan: true, renewable: false });
    const user = await v.tokenWith(
      'path "auth/token/create/deployer" { capabilities = ["update"] }',
    );
    const made = await make({ role: 'deployer', policies: [] }, user);
    expect(made).toMatchObject({ policies: ['default', 'testpolicy'], orphan: true });
    expect(made.renewable).toBe(false);
    expect(await lookup(made.token)).toMatchObject({
      role: 'deployer',
      path: 'auth/token/create/deployer',
    });
    expect(await v.codeOf('token.create', {}, { token: user })).toBe('auth.permission-denied');
    expect(await messageOf(make({ role: 'deployer', policies: ['reader'] }, user))).toContain(
      'must be subset of the role',
    );
  });

  it('allows and refuses policies by patterns', async () => {
    await put('globs', {
      allowedPoliciesGlob: items('app-*'),
      disallowedPoliciesGlob: items('*-admin'),
    });
    const ask = (name: string) => messageOf(make({ role: 'globs', policies: [name] }));
    expect(await ask('app-db')).toBe('ok');
    expect(await ask('db-app-')).toContain('subset');
    expect(await ask('app-admin')).toContain('disallowed');
  });

  it('limits what is requested, and never creates a root token', async () => {
    await put('narrow', { tokenExplicitMaxTtlMs: HOUR, tokenNumUses: 3, tokenPeriodMs: 2 * HOUR });
    const { token } = await make({ role: 'narrow', numUses: 5 });
    expect(await lookup(token)).toMatchObject({ explicitMaxTtlMs: HOUR, creationTtlMs: HOUR });
    expect(await lookup(token)).toMatchObject({ numUses: 1 });
    await put('mighty', { allowedPolicies: items('root') });
    const user = await v.tokenWith(MAKER);
    expect(await messageOf(make({ role: 'mighty', policies: [] }, user))).toContain('root');
  });

  it('is read, changed field by field, listed and removed', async () => {
    await put('some', { pathSuffix: 'v1', tokenType: 'batch' });
    await put('some', { renewable: false });
    expect(await v.call('token.getRole', { role: 'SOME' })).toMatchObject({
      name: 'some',
      pathSuffix: 'v1',
      tokenType: 'batch',
      renewable: false,
    });
    expect((await make({ role: 'some' })).type).toBe('batch');
    expect((await v.call('token.listRoles')).keys).toContain('some');
    await v.call('token.deleteRole', { role: 'some' });
    expect(await v.codeOf('token.getRole', { role: 'some' })).toBe('token.role-not-found');
    expect(await v.codeOf('token.create', { role: 'some' })).toBe('token.role-not-found');
  });
});

it('a token is renewed by what its role says now', async () => {
  const role = 'changing';
  const says = (more: object) =>
    v.call('token.putRole', { role, tokenPeriodMs: HOUR, tokenBoundCidrs: { items: [] }, ...more });
  await says({});
  const { token } = await make({ role });
  const { token: own } = await make({ role, periodMs: HOUR / 2 });
  const renew = async (one = token) => (await v.call('token.renew', { token: one })).ttlMs;
  expect([await renew(), await renew(own)]).toEqual([HOUR, HOUR / 2]);
  await says({ tokenPeriodMs: 2 * HOUR });
  expect([await renew(), await renew(own)]).toEqual([2 * HOUR, HOUR / 2]);
  await says({ tokenExplicitMaxTtlMs: HOUR / 4 });
  expect([await renew(), await renew(own)]).toEqual([HOUR / 4, HOUR / 4]);
  await says({ tokenBoundCidrs: { items: ['198.51.100.0/24'] } });
  await renew();
  expect(await isAlive(token)).toBe(false);

  const refusal = () => messageOf(v.call('token.renew', { token }));
  await says({ disallowedPolicies: { items: ['reader'] } });
  expect(await refusal()).toContain('no longer grants its policies');
  await v.call('token.deleteRole', { role });
  expect(await refusal()).toContain('the role "changing" no longer exists');
});

it('a token of an earlier release keeps its period, though its role has none', async () => {
  const role = 'without-period';
  await v.call('token.putRole', { role });
  const { token } = await make({ role, periodMs: HOUR });
  await forgetInTokens(v, 'askedPeriodMs');
  const renewed = async () => {
    await v.call('token.renew', { token });
    return (await v.call('token.lookup', { token })).periodMs;
  };
  expect([await renewed(), await renewed()]).toEqual([HOUR, HOUR]);
  await v.call('token.putRole', { role, tokenPeriodMs: HOUR / 2 });
  expect(await renewed()).toBe(HOUR / 2);
});

it('a root token of a role that is bound to addresses is bound to them', async () => {
  const role = 'near';
  const near = { items: ['198.51.100.0/24'] };
  await v.call('token.putRole', {
    role,
    tokenBoundCidrs: near,
    tokenNoDefaultPolicy: true,
    allowedPolicies: { items: ['root'] },
  });
  const { token } = await make({ role, policies: [], ttlMs: HOUR });
  expect(await isAlive(token)).toBe(false);
  const remoteAddress = '198.51.100.7:1';
  expect(await v.codeOf('policy.list', {}, { token, remoteAddress })).toBe('ok');
});

it('revoking a token of another namespace is not reported as successful', async () => {
  await v.call('namespace.create', { path: 'elsewhere' });
  const { token } = await make({});
  const there = { namespace: 'elsewhere' };
  expect(await messageOf(v.call('token.revoke', { token }, there))).toContain('another namespace');
  expect(await isAlive(token)).toBe(true);
  await v.call('token.revoke', { token });
  expect(await v.call('token.revoke', { token }, there)).toMatchObject({ hadEnded: true });
});

it("a role's limits also apply if a batch token is requested", async () => {
  const role = 'strict';
  await v.call('token.putRole', { role, tokenNumUses: 5, tokenExplicitMaxTtlMs: HOUR });
  const { token } = await make({ role, type: 'batch' });
  expect(await lookup(token)).toMatchObject({ numUses: 4, creationTtlMs: HOUR });
});

describe('a token that is bound to addresses', () => {
  it('is refused from other addresses, and so are its children', async () => {
    await v.call('token.putRole', {
      role: 'bound',
      tokenBoundCidrs: { items: ['192.0.2.0/24', '2001:db8::/32'] },
    });
    await v.call('policy.put', { name: 'maker', policy: MAKER });
    const { token } = await make({ role: 'bound', policies: ['maker'] });
    const { token: child } = await make({ policies: [] }, token);
    const { token: batch } = await make({ policies: [], type: 'batch' }, token);
    const from = (asked: string, remoteAddress: string) =>
      v.codeOf('token.lookupSelf', {}, { token: asked, remoteAddress });
    for (const one of [token, child, batch]) {
      expect(await from(one, '192.0.2.9:4711')).toBe('ok');
      expect(await from(one, '[2001:db8::1]:4711')).toBe('ok');
      expect(await from(one, '198.51.100.1:4711')).toBe('auth.permission-denied');
    }
  });
});

describe('an orphan', () => {
  it('is created without sudo through the path for orphans', async () => {
    const may = await v.tokenWith('path "auth/token/create-orphan" { capabilities = ["update"] }');
    const made = await make({ asOrphan: true, policies: [] }, may);
    await v.call('token.revoke', { token: may });
    expect(await isAlive(made.token)).toBe(true);
  });

  it('is otherwise created only by a role for orphans, or with sudo', async () => {
    const may = (capabilities: string) =>
      v.tokenWith(`path "auth/token/create/kept" { capabilities = [${capabilities}] }`);
    const ask = async (token: string) =>
      await v.codeOf('token.create', { role: 'kept', asOrphan: true }, { token });
    const [user, mighty] = [await may('"update"'), await may('"update", "sudo"')];
    await v.call('token.putRole', { role: 'kept' });
    expect([await ask(user), await ask(mighty)]).toEqual(['request.invalid', 'ok']);
    await v.call('token.putRole', { role: 'kept', orphan: true });
    expect(await ask(user)).toBe('ok');
  });
});
