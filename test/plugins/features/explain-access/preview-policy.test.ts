import { afterAll, beforeAll, expect, it } from 'vitest';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const rule = (path: string, capabilities: readonly string[], more = '') =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities)}\n ${more}\n}\n`;
const team = rule('secret/data/team/*', ['read']);

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
  await v.call('policy.put', { name: 'team', policy: team });
  await v.call('policy.put', { name: 'wide', policy: rule('secret/*', ['read', 'update']) });
  const put = (name: string, items: readonly string[]) =>
    v.call('identity.putEntity', { name, policies: { items } });
  await put('ana', ['team']);
  await put('bob', ['team', 'wide']);
  await put('eve', ['wide']);
  await v.call('token.create', { policies: ['team'], displayName: 'ci' });
});
afterAll(() => v[Symbol.asyncDispose]());

/** The changes by the name of each holder. */
async function preview(policy: string, token = v.rootToken) {
  const { effects } = await v.call('why.previewPolicy', { name: 'Team', policy }, { token });
  return Object.fromEntries(
    effects.flatMap(({ holders, paths }) =>
      holders.map(({ name }) => [
        name,
        paths.map(({ path, gains, loses, changes }) =>
          [
            path,
            ...gains.map((one) => `+${one}`),
            ...loses.map((one) => `-${one}`),
            ...changes,
          ].join(' '),
        ),
      ]),
    ),
  );
}

it('a deletion takes rights from some, and uncovers a wider rule for others', async () => {
  const lost = ['secret/data/team/* -read'];
  expect(await preview('')).toEqual({
    team: lost,
    ana: lost,
    'token-ci': lost,
    bob: ['secret/data/team/* +update'],
  });
  expect((await v.call('policy.get', { name: 'team' })).policy).toBe(team);
});

it('a new rule that hides a wider one is a loss', async () => {
  expect(await preview(team + rule('secret/data/ops', ['read']))).toMatchObject({
    ana: ['secret/data/ops +read'],
    bob: ['secret/data/ops -update'],
  });
});

it('limits are reported, and comments are not', async () => {
  const limited = rule('secret/data/team/*', ['read'], 'readable_fields = ["cert"]');
  expect((await preview(limited))['ana']).toEqual([
    'secret/data/team/* read (was: no limits; now: only cert)',
  ]);
  expect(await preview(`# note\n${team}`)).toEqual({});
});

it('templates are filled in for each person', async () => {
  expect(await preview(team + rule('home/{{identity.entity.name}}/*', ['read']))).toEqual({
    team: ['home/{{identity.entity.name}}/* +read'],
    ana: ['home/ana/* +read'],
    bob: ['home/bob/* +read'],
  });
});

it('a denial whose template has no value is a loss', async () => {
  const denial = rule('secret/data/team/{{identity.entity.metadata.unit}}', ['deny']);
  expect((await preview(team + denial))['ana']).toEqual([
    'secret/data/team/+ -read denied explicitly',
  ]);
});

it('names holders only to those who may ask who has access', async () => {
  const reader = rule('sys/policies/acl/team', ['read']);
  const whoCan = rule('sys/who-can', ['read', 'sudo']);
  expect(Object.keys(await preview('', await v.tokenWith(reader)))).toEqual(['team']);
  expect(Object.keys(await preview('', await v.tokenWith(reader + whoCan)))).toContain('ana');
  const token = await v.tokenWith(whoCan + rule('sys/policies/preview/*', ['read', 'update']));
  expect(await v.codeOf('why.previewPolicy', { name: 'team' }, { token })).toBe(
    'auth.permission-denied',
  );
});

it('finds every holder across pages', async () => {
  const created = Array.from({ length: 1_100 }, () =>
    v.call('token.create', { policies: ['many'] }),
  );
  await Promise.all(created);
  const ids: unknown[] = [];
  let after = '';
  do {
    const page = await v.call('why.previewPolicy', { name: 'many', policy: team, after });
    ids.push(...page.effects.flatMap(({ holders }) => holders.map(({ id }) => id)));
    after = page.next;
  } while (after !== '');
  expect([ids.length, new Set(ids).size]).toEqual([1_101, 1_101]);
});
