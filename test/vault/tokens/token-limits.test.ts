import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../../src/lib/index.ts';
import { approle } from '../../../src/plugins/auth/index.ts';
import { TOKEN_LIFE_MAX_MS } from '../../../src/vault/records/token-record.ts';
import { livingPage } from '../../../src/vault/tokens/living-tokens.ts';
import { fitsAny } from '../../../src/vault/tokens/token-role.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const HOUR = 3_600_000;
const items = (...names: readonly string[]) => ({ items: names });

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [approle()] });
  await v.call('namespace.create', { path: 'team' });
});
afterAll(() => v[Symbol.asyncDispose]());

const create = (request: Payload, options = {}) => v.call('token.create', request, options);
const tokenOf = async (request: Payload, options = {}) =>
  String((await create(request, options))['token']);
const putRole = (role: string, settings: Payload) => v.call('token.putRole', { role, ...settings });

describe('a root token', () => {
  const root = { policies: ['root'] };

  it('that expires cannot create one that does not', async () => {
    const token = await tokenOf({ ...root, ttlMs: HOUR });
    await expect(create(root, { token })).rejects.toThrow('non-expiring root tokens');
    expect(await create({ ...root, ttlMs: HOUR }, { token })).toMatchObject({ ttlMs: HOUR });
  });

  it('expires if it has a period or a maximum lifetime', async () => {
    for (const limit of [{ periodMs: HOUR }, { explicitMaxTtlMs: HOUR }])
      expect(await create({ ...root, ...limit })).toMatchObject({ ttlMs: HOUR });
  });

  it('belongs to no other namespace, and to no person', async () => {
    await expect(create(root, { namespace: 'team' })).rejects.toThrow('the root namespace');
    await putRole('people', { allowedEntityAliases: items('*') });
    await expect(create({ ...root, role: 'people', entityAlias: 'ana' })).rejects.toThrow(
      'belongs to no person',
    );
  });
});

describe('a token for another person', () => {
  const request = { policies: ['default'], role: 'teams' };
  beforeAll(() => putRole('teams', { allowedEntityAliases: items('team-*') }));

  it('needs a role that allows the name', async () => {
    await expect(create({ policies: ['default'], entityAlias: 'team-a' })).rejects.toThrow(
      'in combination with token role',
    );
    await putRole('anybody', { allowedEntityAliases: items('*') });
    for (const wrong of [{ entityAlias: 'other' }, { role: 'anybody', entityAlias: ' ' }])
      await expect(create({ ...request, ...wrong })).rejects.toThrow('does not allow it');
  });

  it('is refused if that person is disabled', async () => {
    const { entityId: id } = await create({ ...request, entityAlias: 'team-b' });
    await v.call('identity.putEntity', { id, disabled: true });
    await expect(create({ ...request, entityAlias: 'team-b' })).rejects.toThrow('is disabled');
  });
});

describe('a token with limited uses', () => {
  it('loses none to a request from outside its networks', async () => {
    await putRole('inside', { tokenBoundCidrs: items('10.0.0.0/8'), tokenNumUses: 1 });
    const token = await tokenOf({ role: 'inside', policies: ['default'] });
    const from = (remoteAddress: string) =>
      v.codeOf('token.lookupSelf', {}, { token, remoteAddress });
    expect([await from('192.0.2.1'), await from('10.0.0.1')]).toEqual([
      'auth.permission-denied',
      'ok',
    ]);
  });
});

describe('a token role', () => {
  it('for service tokens issues a renewable one, whatever type is requested', async () => {
    await putRole('stored', { tokenType: 'service' });
    const made = await create({ role: 'stored', policies: ['default'], type: 'batch' });
    expect(made).toMatchObject({ type: 'service', renewable: true });
  });

  it('has a known type and a limited lifetime', async () => {
    await putRole('longest', { tokenPeriodMs: TOKEN_LIFE_MAX_MS, tokenType: '' });
    for (const [settings, message] of [
      [{ tokenType: 'other' }, 'its token type must be one of'],
      [{ tokenPeriodMs: TOKEN_LIFE_MAX_MS + 1 }, 'a hundred years'],
      [{ tokenType: 'batch', tokenNumUses: 1 }, 'batch tokens cannot have a'],
    ] as const)
      await expect(putRole('wrong', settings)).rejects.toThrow(message);
  });

  it('for batch tokens issues none with a number of uses', async () => {
    await putRole('batches', { tokenType: 'batch' });
    await expect(create({ role: 'batches', policies: ['default'], numUses: 1 })).rejects.toThrow(
      'cannot have a use limit',
    );
  });

  it('issues the policies that it allows, and "default" unless that is forbidden', async () => {
    const policiesBy = async (settings: Payload, ...policies: readonly string[]) => {
      await v.call('token.deleteRole', { role: 'some' });
      await putRole('some', settings);
      return (await create({ role: 'some', policies }))['policies'];
    };
    const allowing = { allowedPolicies: items('a', 'b') };
    expect(await policiesBy(allowing, 'a')).toEqual(['a', 'default']);
    expect(await policiesBy(allowing, 'default')).toEqual(['default']);
    expect(await policiesBy({ ...allowing, tokenNoDefaultPolicy: true }, 'a')).toEqual(['a']);
    expect(await policiesBy({ disallowedPolicies: items('default') }, 'c')).toEqual(['c']);
    await expect(policiesBy(allowing, 'c')).rejects.toThrow('must be subset');
    await expect(
      policiesBy({ ...allowing, tokenNoDefaultPolicy: true }, 'default'),
    ).rejects.toThrow('must be subset');
  });

  it('stops the renewal of its tokens when it is no longer renewable', async () => {
    await putRole('renewing', {});
    const token = await tokenOf({ role: 'renewing', policies: ['default'] });
    expect(await v.codeOf('token.renewSelf', {}, { token })).toBe('ok');
    await putRole('renewing', { renewable: false });
    expect(await v.codeOf('token.renewSelf', {}, { token })).toBe('token.not-renewable');
  });

  it.each([
    ['app', 'app', 'apps'],
    ['a*a', 'aa', 'a'],
    ['a*', 'ab', 'ba'],
    ['*b*', 'b', 'a'],
    ['a*b*c', 'a-b-c', 'a-c'],
    ['a*bc*c', 'abcc', 'abc'],
  ])('matches its pattern %j with %j, but not with %j', (pattern, name, other) => {
    expect([fitsAny([pattern], name), fitsAny([pattern], other)]).toEqual([true, false]);
  });
});

it('"default" is left out on request, unless the request names it', async () => {
  for (const policies of [['a'], ['a', 'default']])
    expect(await create({ policies, noDefaultPolicy: true })).toMatchObject({ policies });
});

it('the metadata of a token have at most 16 KiB', async () => {
  const full = Object.fromEntries(['a', 'b', 'c', 'd'].map((key) => [key, 'x'.repeat(4095)]));
  const codeWith = (meta: Record<string, string>) =>
    v.codeOf('token.create', { policies: ['default'], meta });
  expect([await codeWith(full), await codeWith({ ...full, e: '' })]).toEqual([
    'ok',
    'request.too-large',
  ]);
});

it('a chosen id needs sudo, and cannot be chosen twice', async () => {
  const chosen = { id: 'a-chosen-token', policies: ['default'] };
  const maker = (capabilities: string) =>
    v.tokenWith(`path "auth/token/create" { capabilities = [${capabilities}] }`);
  const token = await maker('"update"');
  await expect(create(chosen, { token })).rejects.toThrow('sudo');
  await create(chosen, { token: await maker('"update", "sudo"') });
  await expect(create({ ...chosen, policies: ['root'] })).rejects.toThrow('its id is in use');
  expect(await v.call('token.lookupSelf', {}, { token: chosen.id })).toMatchObject({
    policies: ['default'],
  });
});

it('no token has an accessor with a "/"', async () => {
  expect(await v.codeOf('token.lookup', { accessor: 'a/b' })).toBe('auth.bad-token');
});

it('the type of a login token is that of its role, or else that of its mount', async () => {
  const typeBy = async (mount: string, settings: Payload) => {
    const role = { mount, role: 'app' };
    await v.call('approle.deleteRole', role);
    const open = { bindSecretId: false, secretIdBoundCidrs: items('192.0.2.0/24') };
    await v.call('approle.putRole', { ...role, roleId: 'app', ...open, ...settings });
    return (await v.call('approle.login', { mount, roleId: 'app' }, { token: undefined }))['type'];
  };
  for (const tokenType of ['batch', 'service']) {
    await v.call('namespace.enableAuth', { path: tokenType, type: 'approle' });
    await v.call('namespace.tuneAuth', { path: tokenType, tokenType: `default-${tokenType}` });
    expect(await typeBy(tokenType, {})).toBe(tokenType);
  }
  expect(await typeBy('batch', { tokenType: 'service' })).toBe('service');
  expect(await typeBy('service', { tokenType: 'batch' })).toBe('batch');
  expect(await typeBy('service', { tokenType: 'batch', tokenExplicitMaxTtlMs: HOUR })).toBe(
    'batch',
  );
  expect(await typeBy('batch', { tokenNumUses: 2 })).toBe('service');
});

it('a page of valid tokens is full, and says whether more follow', async () => {
  const all = 'a b c d e f g'.split(' ');
  const pageOf = (shown: string) =>
    livingPage(
      async ({ after = '', limit }) => {
        const rest = all.filter((name) => name > after);
        return { names: rest.slice(0, limit), more: rest.length > limit };
      },
      { limit: 2 },
      (name) => shown.includes(name),
    );
  expect(await pageOf('acd')).toEqual({ names: ['a', 'c'], more: true });
  expect(await pageOf('ac')).toEqual({ names: ['a', 'c'], more: true });
  expect(await pageOf('ag')).toEqual({ names: ['a', 'g'], more: false });
});
