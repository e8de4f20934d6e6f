import { assert, expect, it } from 'vitest';
import { type Difference, Exceptions } from '../../../src/vault/index.ts';
import { rewindableVault } from './two-states.ts';

it('a narrowed role stays narrow, and a widened or new one goes back by name', async () => {
  await using v = await rewindableVault('ssh');
  const put = (name: string, allowed_users: string) =>
    v.write(`ssh/roles/${name}`, { key_type: 'ca', allow_user_certificates: true, allowed_users });
  const users = async (name: string) =>
    (await v.send(`GET ssh/roles/${name}`)).json.data?.allowed_users;
  await put('narrowed', 'app,root');
  await put('open', '*');
  await put('widened', 'app');
  await v.save();
  await put('narrowed', 'app');
  await put('open', '*,app');
  await put('widened', 'app,root');
  await put('new', 'root');
  await v.restore();

  expect(await v.carry()).toEqual([
    'revocation: role narrowed, changed',
    'revocation: role open, changed',
  ]);
  expect(await Promise.all(['narrowed', 'widened', 'new'].map(users))).toEqual([
    'app',
    'app',
    undefined,
  ]);
  expect((await v.remainder())[0]?.items.map(({ what }) => what).sort()).toEqual([
    'role new, created (at ssh)',
    'role widened, changed (at ssh)',
  ]);
});

it('only a declared field widens a setting, whatever its name', async () => {
  await using v = await rewindableVault('pki');
  await v.write('pki/config/cluster', { path: 'https://vault.example/v1/pki' });
  await v.write('pki/config/acme', { enabled: true });
  await v.write('pki/roles/web', { max_ttl: '1h', allowed_domains: ['a.example'] });
  await v.save();
  // The role's usages may be fewer than the default ones.
  await v.write('pki/config/acme', { allow_role_ext_key_usage: true });
  const wider = {
    max_ttl: '2h',
    allowed_domains: ['a.example', 'b.example'],
    allow_subdomains: true,
  };
  await v.write('pki/roles/web', wider);
  await v.restore();
  expect(await v.carry()).toEqual(['revocation: setting config/acme, changed']);
});

it('a first restriction of a mount stays, but no limit that would delete restored secrets', async () => {
  await using v = await rewindableVault('transit');
  await v.save();
  await v.write('transit/config/keys', { disable_upsert: true });
  await v.write('secret/config', { cas_required: true, delete_version_after: '1s' });
  await v.restore();
  await v.carry();
  expect(await v.ask('GET transit/config/keys')).toMatchObject({ disable_upsert: true });
  expect(await v.ask('GET secret/config')).toMatchObject({
    cas_required: true,
    delete_version_after: '0s',
  });
});

it('a setting that stays keeps the newer roles that it names', async () => {
  await using v = await rewindableVault('pki', 'ssh');
  await v.write('pki/config/cluster', { path: 'https://vault.example.org/v1/pki' });
  await v.write('pki/config/acme', { enabled: true });
  await v.write('ssh/roles/old', { key_type: 'otp', default_user: 'app' });
  await v.write('ssh/config/zeroaddress', { roles: ['old'] });
  await v.save();
  for (const name of ['acme', 'est', 'other']) await v.write(`pki/roles/${name}`);
  await v.write('pki/config/acme', { default_directory_policy: 'role:acme' });
  await v.write('pki/config/est', { label_to_path_policy: { printers: 'role:est' } });
  await v.write('ssh/roles/new', { key_type: 'otp', default_user: 'app' });
  await v.write('ssh/config/zeroaddress', { roles: ['new'] });
  await v.restore();
  await v.carry();
  expect((await v.ask('LIST pki/roles')).keys).toEqual(['acme', 'est']);
  expect((await v.ask('LIST ssh/roles')).keys).toEqual(['new', 'old']);
});

it('the report counts all secrets, and names the deleted one and the role of a newer secret id', async () => {
  await using v = await rewindableVault('auth/approle');
  const put = (name: string) => v.write(`secret/data/${name}`, { data: { name } });
  await v.write('auth/approle/role/shop');
  for (const name of ['same', 'changed', 'deleted']) await put(name);
  await v.save();
  await put('changed');
  await v.ask('DELETE secret/metadata/deleted');
  for (let at = 0; at < 150; at++) await put(`new/${at}`);
  await v.write('auth/approle/role/shop/secret-id');
  await v.restore();

  const lines = (await v.remainder()).flatMap(({ items }) => items.map(({ what }) => what));
  expect(lines).toEqual(
    expect.arrayContaining([
      'secret id of the role shop, created (at auth/approle)',
      'secret deleted, deleted (at secret)',
      'secrets: 150 created, 1 changed, 1 deleted',
    ]),
  );
  const unseen = await v.remainder(() => false);
  expect(JSON.stringify(unseen)).not.toMatch(/shop|new\//);
  expect(unseen).toContainEqual(expect.objectContaining({ meaning: 'secret', hidden: 152 }));
});

it('an exception covers the revocations at and below its path, and no key or token', async () => {
  const covers = (one: Difference) => exceptions.covers(one, { transact: () => assert.fail() });
  const exceptions = new Exceptions(['team/ssh/', 'team/auth/old', 'team/ss']);
  const role = {
    meaning: 'revocation',
    namespace: 'team',
    mount: 'ssh',
    path: 'ssh/roles/a',
    what: '',
    fingerprints: [],
    isAutomatic: false,
  } as const;
  expect(await covers(role)).toBe(true);
  expect(await covers({ ...role, path: 'sys/auth/old' })).toBe(true);
  expect(await covers({ ...role, namespace: '' })).toBe(false);
  expect(await covers({ ...role, meaning: 'key' })).toBe(false);
  expect(await covers({ ...role, isAutomatic: true })).toBe(false);
  expect(exceptions.warnings(true)).toEqual(['--except team/ss matches no removal or restriction']);
});
