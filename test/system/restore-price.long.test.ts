import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { freePort } from '../harness/free-port.ts';
import { KmipSite } from '../harness/kmip-clients/programs.ts';
import { advised, restoringOperator, succeeds } from '../harness/restoring-operator.ts';
import { hasPostgres, type Postgres, startPostgres } from '../harness/servers/postgres.ts';
import { creation, uid, WireClient } from '../plugins/engines/kmip/wire-client.ts';

type Operator = Awaited<ReturnType<typeof restoringOperator>>;

const mount = 'database';

async function connectDatabase({ client, ok }: Operator, server: Postgres) {
  await server.query("CREATE ROLE shop LOGIN PASSWORD 'first'");
  await ok('secrets enable database');
  await ok(
    `write database/config/main plugin_name=postgresql-database-plugin allowed_roles=* username=${server.username} password=${server.password} connection_url=postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/postgres`,
  );
  await ok('write database/static-roles/shop db_name=main username=shop rotation_period=24h');
  const creationStatements = { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] };
  await client.call('database.putRole', { mount, name: 'app', dbName: 'main', creationStatements });
  return {
    login: (options = {}) => client.call('database.login', { mount, name: 'app' }, options),
    works: (login: Parameters<Postgres['queryAs']>[0]) =>
      succeeds(server.queryAs(login, 'SELECT 1')),
    shop: () => client.call('database.staticLogin', { mount, name: 'shop' }),
  };
}

test.runIf(hasPostgres).each(['default', "doctor's command", 'taking it back'])(
  'newer keys, passwords and leases outlast a restore by %s',
  async (way) => {
    await using server = await startPostgres();
    await using cluster = await TestCluster.start({ voters: 1 });
    const operator = await restoringOperator(cluster);
    const { client, ok, save, encrypt, doctor } = operator;
    const { login, works, shop } = await connectDatabase(operator, server);
    await ok('secrets enable transit');
    await encrypt('cards');
    await client.kv.put('app', { is: 'old' });
    const restore = await save();

    await client.kv.put('app', { is: 'new' });
    await client.call('seal.rotateKeyring', {});
    await client.call('namespace.create', { path: 'team' });
    await ok('secrets enable transit --namespace team');
    const held = [await encrypt('cards'), await encrypt('files', 'transit', 'team')];
    const leased = await login();
    await client.call('database.rotateRole', { mount, name: 'shop' });
    await client.call('database.rotateRoot', { mount, name: 'main' });
    await client.call('seal.rotateRoot', {});

    const price = await ok(`${restore} --no-carry-forward --dry-run`);
    for (const name of ['cards', 'files', 'shop', 'main', 'creds/app'])
      expect(price).toContain(name);
    expect((await client.kv.get('app')).data).toEqual({ is: 'new' });

    const output = await ok(`${restore} --yes${way === 'default' ? '' : ' --no-carry-forward'}`);
    expect(output).toContain('cards');
    expect((await client.kv.get('app')).data).toEqual({ is: 'old' });
    const recover = async () => {
      for (const decrypts of held) expect(await decrypts()).toBe(false);
      await client.call('seal.rotateKeyring', {});
      await client.call('seal.rotateRoot', {});
      await ok(`${restore} --no-carry-forward --yes`);
      // This version has the number of a lost one.
      held.push(await encrypt('cards'));
      const mend = advised(output, 'operator snapshot carry-forward');
      expect(await doctor()).toContainEqual({ found: expect.stringContaining('cards'), mend });
      await ok(way === 'taking it back' ? advised(output, 'operator snapshot take-back') : mend);
    };
    if (way !== 'default') await recover();

    expect((await client.kv.get('app')).data).toEqual({
      is: way === 'taking it back' ? 'new' : 'old',
    });
    for (const decrypts of held) expect(await decrypts()).toBe(true);
    await expect.poll(async () => await works(await shop())).toBe(true);
    expect(await works(await login())).toBe(true);
    expect(await works(leased)).toBe(true);
    await ok(`lease revoke ${leased.leaseId}`);
    await expect.poll(() => works(leased)).toBe(false);
    expect(await doctor()).toEqual([]);
  },
);

test.runIf(hasPostgres)('leases that come back without their token are revoked', async () => {
  await using server = await startPostgres();
  await using cluster = await TestCluster.start({ voters: 1 });
  const operator = await restoringOperator(cluster);
  const { login, works } = await connectDatabase(operator, server);
  const loginWith = async (numUses: number) =>
    await login({ token: (await operator.client.call('token.create', { numUses })).token });
  const ofLimited = await loginWith(9);
  const ofLasting = await loginWith(0);
  const restore = await operator.save();
  const ofNewer = await loginWith(0);
  await operator.ok(`${restore} --yes`);
  await expect.poll(() => works(ofLimited)).toBe(false);
  await expect.poll(() => works(ofNewer)).toBe(false);
  expect(await works(ofLasting)).toBe(true);
});

test.runIf(hasPostgres)(
  'a new cluster tries the stored passwords, unless it only rehearses',
  async () => {
    await using server = await startPostgres();
    await using old = await TestCluster.start({ voters: 1 });
    const before = await restoringOperator(old);
    const { login, works } = await connectDatabase(before, server);
    const { token } = await before.client.call('token.create', {});
    const leased = await login({ token });
    const restore = `${await before.save()} --yes --foreign`;
    await before.client.call('database.rotateRole', { mount, name: 'shop' });

    await using cluster = await TestCluster.start({ voters: 1, slots: old.slots });
    const { client, ok, doctor } = await restoringOperator(cluster);
    expect(await ok(`${restore} --rehearsal`)).not.toContain('shop');
    cluster.rootToken = old.rootToken;
    await client.call('token.revokeSelf', {}, { token });
    expect(await doctor()).toEqual([]);
    expect(await works(leased)).toBe(true);

    const output = await ok(restore);
    expect(output.match(/password no longer works.*/g)).toEqual([expect.stringContaining('shop')]);
    await ok('restore release-cluster');
    await ok(advised(output.slice(output.indexOf('password no longer works')), ''));
    expect(await ok('operator snapshot check-passwords')).toBe('Stored passwords that work: 2\n');
    await server.kill();
    const unreachable = await ok('operator snapshot check-passwords');
    expect(unreachable).toContain('could not be tried');
    expect(unreachable).not.toContain('no longer work');
  },
);

test('a thousand KMIP keys hide no person, looser rule or locked-out client, and are all carried', async () => {
  const site = new KmipSite(await freePort());
  await using cluster = await TestCluster.start({ voters: 1, site });
  const { client, ok, save } = await restoringOperator(cluster);
  await ok('secrets enable kmip');
  await client.call('kmip.putConfig', { mount: 'kmip' });
  const enrol = async (scope: string) => {
    const role = { mount: 'kmip', scope, role: 'app' };
    await client.call('kmip.putScope', { mount: 'kmip', scope });
    await client.call('kmip.putRole', { ...role, operationAll: true });
    return await client.call('kmip.generateCredential', role);
  };
  await enrol('tapes');
  await ok('write identity/entity/name/alice disabled=false');
  await ok('operator consistency set --mount secret --outage 72h');
  const policy =
    'path "sys/storage/raft/snapshot" { capabilities = ["update"] } path "sys/cluster/status" { capabilities = ["read"] }';
  await client.call('policy.put', { name: 'restorer', policy });
  const restorer = await client.call('token.create', { policies: ['restorer'] });
  const restore = await save();

  await ok('write identity/entity/name/alice disabled=true');
  await ok('operator consistency set --mount secret --outage 0s');
  await client.call('kmip.deleteScope', { mount: 'kmip', scope: 'tapes', force: true });
  const credential = await enrol('db');
  using creator = await WireClient.open(site.addressOf(1), credential);
  const ids: string[] = [];
  while (ids.length < 1_010) ids.push((await creator.call(...creation())).id);

  const price = await ok(`${restore} --no-carry-forward --dry-run`);
  expect(price).toMatch(/alice.*Keys that are lost.* 910 more.*locked out.*tapes/s);
  expect(price).toMatch(/consistency.*Keys that are lost/s);
  const limited = await ok(`${restore} --no-carry-forward --dry-run`, restorer.token);
  expect(limited).toContain('1010 more, of which your policies hide 1010');
  expect(limited).not.toMatch(/alice|tapes/);

  expect(await ok(`${restore} --yes`, restorer.token)).not.toMatch(/alice|tapes/);
  expect(await ok('read identity/entity/name/alice --field disabled')).toContain('true');
  expect(await ok(`${restore} --no-carry-forward --dry-run`)).toContain('consistency');
  using reader = await WireClient.open(site.addressOf(1), credential);
  for (const id of ids) expect((await reader.call('get', uid(id))).outcome).toBe('ok');
});

test.runIf(hasPostgres).each(['default', "doctor's command"])(
  'narrowed and deleted roles stay so by %s, except the one that the operator names',
  async (way) => {
    await using server = await startPostgres();
    await using cluster = await TestCluster.start({ voters: 1 });
    const operator = await restoringOperator(cluster);
    const { client, ok, run, save, doctor } = operator;
    const { login, works, shop } = await connectDatabase(operator, server);
    await ok('secrets enable pki');
    await ok('write pki/root/generate/internal common_name=root key_type=ec');
    await ok('write pki/roles/web allow_any_name=true key_type=ec ttl=1h');
    const issues = async () => (await run('write pki/issue/web common_name=a.test')).status === 0;
    expect(await issues()).toBe(true);
    const restore = await save();

    await ok('write pki/roles/web allowed_domains=shop.test key_type=ec ttl=1h');
    await ok('delete database/static-roles/shop');
    await ok('delete database/roles/app');
    await ok('write database/config/main allowed_roles=app');
    await client.call('database.rotateRoot', { mount, name: 'main' });
    await client.kv.put('newer', { is: 'new' });

    const preview = await ok(`${restore} --no-carry-forward --dry-run`);
    for (const line of ['role web, changed', 'static role shop, deleted', 'secrets: 1 created'])
      expect(preview).toContain(line);
    const carry =
      way === 'default'
        ? `${restore} --yes`
        : advised(
            await ok(`${restore} --no-carry-forward --yes`),
            'operator snapshot carry-forward',
          );
    const output = await ok(`${carry} --except database/roles/app --except database/rolls`);
    expect(output).toContain('because of --except:\n  role app, deleted');
    expect(output).toContain('database/rolls');

    expect(await issues()).toBe(false);
    expect(await succeeds(shop())).toBe(false);
    expect(await client.call('database.getConnection', { mount, name: 'main' })).toMatchObject({
      allowedRoles: ['app'],
    });
    expect(await works(await login())).toBe(true);
    expect(await doctor()).toEqual([]);
  },
);
