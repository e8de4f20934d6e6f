import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { atOnce } from '../../../src/lib/index.ts';
import { kv1Engine } from '../../../src/plugins/engines/index.ts';
import { allOperations } from '../../../src/server/plugins.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import { fillTemplates } from '../../../src/vault/policy/fill-templates.ts';
import {
  amongMounts,
  deniesMoreThanInVault,
  ENGINE_STEPS,
  globPattern,
  KV_STEPS,
  withMeantDenials,
} from '../../../src/vault/policy/meant-denials.ts';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import { testPolicy } from '../../../src/vault/policy/test-policy.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const rule = (path: string, capability: string) =>
  `path "${path}" { capabilities = ["${capability}"] }\n`;
const ALL = rule('*', 'read');
const DENIED = 'auth.permission-denied';

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
});
afterAll(() => v[Symbol.asyncDispose]());

const read = (token: string, path: string, mount = 'secret', namespace = '') =>
  v.codeOf('kv.get', { mount, path }, { token, namespace });

it.each([
  ['secret/data/*/admin', 'a/b/admin', 'a/admins'],
  ['secret/data/*-prod/+/*', 'shop-prod/a/b', 'shop-prod/a'],
  ['secret/prod/*', 'prod/db', 'production/db'],
  ['secret/prod', 'prod', 'prod/db'],
  ['secret/config/*', 'config/db', 'db'],
  ['secret/prod/*/key', 'prod/db/key', 'dev/db/key'],
  ['secret/{{identity.entity.name}}/*/key', 'ana/db/key', 'ana/db/host'],
  ['/v1/secret/data/prod/*', 'prod/db', 'dev/db'],
  ['Secret/Data/prod/*', 'prod/db', 'dev/db'],
  [' secret//data/my%20db ', 'my db', 'db'],
])('a denial of "%s" refuses %s but not %s, and needs no warning', async (path, meant, other) => {
  const policy = ALL + rule('secret/data/*', 'read') + rule(path, 'deny');
  const token = await v.tokenWith(policy);
  expect([await read(token, meant), await read(token, other)]).toEqual([DENIED, 'kv.not-found']);
  expect((await v.call('policy.test', { name: 'a', policy })).warnings).toEqual([]);
});

it('a rule that allows keeps its literal meaning, and a more specific one is an exception', async () => {
  const literal = await v.tokenWith(
    rule('secret/prod/*', 'read') + rule('secret/data/*/db', 'read'),
  );
  expect(await read(literal, 'prod/db')).toBe(DENIED);
  for (const denial of ['secret/*', 'secret/prod/*', 'secret/data/*/db']) {
    const token = await v.tokenWith(rule(denial, 'deny') + rule('secret/data/prod/db', 'read'));
    expect(await read(token, 'prod/db')).toBe('kv.not-found');
  }
});

it('a stored denial follows the engine that is mounted later, also in a namespace below', async () => {
  const token = await v.tokenWith(
    ALL + rule('team/a/kv/prod/*', 'deny') + rule('one/prod/*', 'deny'),
  );
  expect(await read(token, 'prod/db')).toBe('kv.not-found');
  await v.call('namespace.create', { path: 'team' });
  await v.call('namespace.mount', { path: 'a/kv', type: 'kv' }, { namespace: 'team' });
  expect(await read(token, 'prod/db', 'a/kv', 'team')).toBe(DENIED);
  await v.call('namespace.mount', { path: 'one', type: 'kv1' });
  const inFolder = await v.codeOf('kv1.get', { mount: 'one', path: 'data/prod/db' }, { token });
  expect(inFolder).not.toBe(DENIED);
});

describe('a denial with a wildcard or template before its mount', () => {
  // A rule with fewer "+" would have priority over the denials, also over correct ones.
  const WIDE = rule('+/+/+/*', 'read');
  beforeAll(async () => {
    await v.call('namespace.create', { path: 'shop' });
    for (const [path, type] of Object.entries({
      secret: 'kv',
      'a/kv': 'kv',
      data: 'kv',
      one: 'kv1',
    }))
      await v.call('namespace.mount', { path, type }, { namespace: 'shop' });
  });

  it.each([
    ['+/secret/prod/*', 'secret'],
    ['+/secret/prod/db', 'secret'],
    ['+/Secret/prod/*', 'secret'],
    ['+/Secret/Data/prod/*', 'secret'],
    ['+/data/prod/*', 'data'],
    ['/v1/+/secret/prod/*', 'secret'],
    ['shop/+/prod/*', 'secret'],
    ['+/+/prod/*', 'secret'],
    ['+/a/+/prod/*', 'a/kv'],
    ['*/secret/prod/*', 'secret'],
    ['sh*/kv/prod/*', 'a/kv'],
    ['{{identity.entity.metadata.unset}}/secret/prod/*', 'secret'],
    ['shop/{{identity.entity.metadata.unset}}/prod/*', 'secret'],
  ])('"%s" refuses prod/db in %s, and no other secret', async (path, mount) => {
    const token = await v.tokenWith(WIDE + rule(path, 'deny'));
    expect(await read(token, 'prod/db', mount, 'shop')).toBe(DENIED);
    expect(await read(token, 'dev/db', mount, 'shop')).toBe('kv.not-found');
  });

  it('follows the value of its template', () => {
    const policy = parsePolicy(ALL + rule('{{identity.entity.name}}/prod/*', 'deny'));
    const mounts = amongMounts(['ana', 'bob'].map((path) => ({ path, type: 'kv' })));
    const facts = { id: '1', name: 'ana', metadata: {}, aliases: [], groups: [] };
    const acl = Acl.of([fillTemplates(atOnce(withMeantDenials(policy, mounts)), facts).rules]);
    expect(acl.capabilities('ana/metadata/prod/')).toEqual(['deny']);
    expect(acl.capabilities('bob/metadata/prod/')).toEqual(['read']);
  });

  it('has the priority of the correct rule', async () => {
    const token = await v.tokenWith(
      rule('+/secret/data/*', 'read') +
        rule('+/secret/prod/*', 'deny') +
        rule('+/secret/data/prod/public/*', 'read'),
    );
    expect(await read(token, 'prod/db', 'secret', 'shop')).toBe(DENIED);
    expect(await read(token, 'prod/public/db', 'secret', 'shop')).toBe('kv.not-found');
  });

  it.each(['creds', 'config', 'keys'])(
    'leaves the secrets in "%s/" to a rule for engines',
    async (name) => {
      const token = await v.tokenWith(rule('+/data/*', 'read') + rule(`+/${name}/*`, 'deny'));
      expect(await read(token, `${name}/app`)).toBe('kv.not-found');
      expect(deniesMoreThanInVault(`+/${name}/*`, amongMounts([]))).toBe(false);
      expect(deniesMoreThanInVault(`+/secret/${name}/*`, amongMounts([]))).toBe(true);
    },
  );

  it('knows the paths of every engine', () => {
    const steps = [...allOperations().values()].flatMap(
      ({ pathTemplate }) => /^\{mount\}\/([^/{]+)(?:\/|$)/.exec(pathTemplate)?.[1] ?? [],
    );
    expect([...ENGINE_STEPS]).toEqual(expect.arrayContaining(steps));
  });

  it('adds nothing to a correct rule, or in another engine', async () => {
    const denials = ['+/secret/metadata/*', '+/auth/*', '+/one/prod/*'];
    const token = await v.tokenWith(WIDE + denials.map((path) => rule(path, 'deny')).join(''));
    expect(await read(token, 'metadata/db', 'secret', 'shop')).toBe('kv.not-found');
    expect(await read(token, 'auth/db')).toBe('kv.not-found');
    const inFolder = { mount: 'one', path: 'data/prod/db' };
    expect(await v.codeOf('kv1.get', inFolder, { token, namespace: 'shop' })).not.toBe(DENIED);
  });
});

it('tests and previews of a policy agree with requests', async () => {
  const policy = ALL + rule('secret/prod/*', 'deny');
  const mounts = new Map([['secret', 'kv']]);
  expect(testPolicy(policy, 'secret/data/prod/db', 'read', { mounts }).allowed).toBe(false);
  await v.call('policy.put', { name: 'seen', policy: ALL });
  const tested = { name: 'seen', policy: `${policy}# test: deny read on secret/data/prod/db` };
  expect((await v.call('policy.test', tested)).results).toMatchObject([{ passed: true }]);
  expect(JSON.stringify(await v.call('why.previewPolicy', tested))).toContain('secret/data/prod/*');
});

it('a denial of secrets covers every operation on them', () => {
  const steps = [...v.vault.operations.values()].flatMap(({ name, pathTemplate }) =>
    name.startsWith('kv.') ? (/^\{mount\}\/([^/]+)\/\{path\}/.exec(pathTemplate)?.[1] ?? []) : [],
  );
  expect(KV_STEPS).toEqual(expect.arrayContaining(steps));
});

it('a denial with many wildcards does not backtrack', () => {
  expect(globPattern(`${'*a'.repeat(200)}*b`).test('a'.repeat(1000))).toBe(false);
});
