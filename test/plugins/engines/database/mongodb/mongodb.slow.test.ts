import dns from 'node:dns';
import { Db, type Document } from 'mongodb';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Networks } from '../../../../../src/lib/index.ts';
import { MongoDatabase } from '../../../../../src/plugins/engines/database/mongodb/mongo-database.ts';
import { databaseEngine } from '../../../../../src/plugins/engines/index.ts';
import { issue } from '../../../../harness/certificates.ts';
import { hasMongodb, type Mongodb, startMongodb } from '../../../../harness/servers/mongodb.ts';
import { startVault, type VaultFixture } from '../../../../harness/vault.ts';

const mount = 'database';
const own = { username: 'vault', password: 'first-root-password' };
const READER = '{"db": "shop", "roles": [{"role": "read"}]}';
type Login = { readonly username: string; readonly password: string };

let server: Mongodb;
let v: VaultFixture;

const connection = (hosts: string, more: object = {}) => ({
  mount,
  name: 'shop',
  pluginName: 'mongodb-database-plugin',
  connectionUrl: `mongodb://{{username}}:{{password}}@${hosts}/admin`,
  ...own,
  allowedRoles: { items: ['*'] },
  ...more,
});
const role = (name: string, statement = READER, dbName = 'shop') => ({
  mount,
  name,
  dbName,
  creationStatements: { items: [statement] },
});
const login = (name = 'reader') => v.call('database.login', { mount, name });
/** MongoDB's name for the error, or "ok". */
const responseOf = (work: Promise<unknown>) =>
  work.then(
    () => 'ok',
    (error: Error & { readonly codeName?: string }) => error.codeName ?? String(error),
  );
const reads = (one: Login, at = server) => responseOf(at.runAs(one, 'shop', { find: 'orders' }));
const createUser = (at: Mongodb, db: string, one: Login, ...roles: readonly unknown[]) =>
  at.run(db, {
    createUser: one.username,
    pwd: one.password,
    roles,
    writeConcern: { w: at.each.length },
  });

describe.runIf(hasMongodb)('with MongoDB', () => {
  beforeAll(async () => {
    server = await startMongodb();
    await createUser(server, 'admin', own, 'userAdminAnyDatabase');
    const allowAddresses = new Networks(['127.0.0.1']);
    v = await startVault({ allowAddresses, plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', connection(server.hosts));
    await v.call('database.putRole', role('reader'));
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
  });

  it('a login has the rights of its role, and its open connection loses them with the lease', async () => {
    const { leaseId, ...issued } = await login();
    expect(issued.username).toMatch(/^v-root-reader-\w{20}-\d+$/);
    await using client = server.clientOf(issued, 'shop');
    const run = (command: object) => responseOf(client.db('shop').command(command));
    expect(await run({ find: 'orders' })).toBe('ok');
    expect(await run({ insert: 'orders', documents: [{}] })).toBe('Unauthorized');
    await v.call('lease.renew', { leaseId });
    // The role has no revocation statement, and the user is not in the database of the address.
    await v.call('lease.revoke', { leaseId });
    expect(await run({ find: 'orders' })).toBe('Unauthorized');
    expect(await reads(issued)).toBe('AuthenticationFailed');
  });

  it('a role that MongoDB refuses is explained, and leaves no user behind', async () => {
    const users = () => server.run('admin', { usersInfo: { forAllDBs: true } });
    const before = await users();
    await v.call('database.putRole', role('unknown', '{"roles": [{"role": "nonsense"}]}'));
    await expect(login('unknown')).rejects.toThrow('a role in creation_statements does not exist');
    await v.call('database.putRole', role('empty', '{"db": "shop"}'));
    await expect(login('empty')).rejects.toThrow('roles array is required');
    expect(await users()).toEqual(before);
  });

  it('a user that somebody has dropped cannot be renewed, and counts as revoked', async () => {
    const { leaseId, username } = await login();
    await server.run('shop', { dropUser: username });
    await expect(v.call('lease.renew', { leaseId })).rejects.toThrow('no longer exists');
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('ok');
  });

  it("a static role rotates an account in any database, and doesn't guess between two", async () => {
    const app = { username: 'app', password: 'by hand' };
    await createUser(server, 'shop', app, 'read');
    const settings = { mount, name: 'app', dbName: 'shop', rotationPeriodMs: 3_600_000 };
    await v.call('database.putStaticRole', { ...settings, username: 'app' });
    const first = await v.call('database.staticLogin', { mount, name: 'app' });
    expect([await reads(app), await reads(first)]).toEqual(['AuthenticationFailed', 'ok']);
    await v.call('database.rotateRole', { mount, name: 'app' });
    const second = await v.call('database.staticLogin', { mount, name: 'app' });
    expect([await reads(first), await reads(second)]).toEqual(['AuthenticationFailed', 'ok']);

    for (const db of ['a', 'b']) await createUser(server, db, { ...app, username: 'twin' });
    const twin = { ...settings, name: 'twin', username: 'twin' };
    await expect(v.call('database.putStaticRole', twin)).rejects.toThrow('several databases');
  });

  it('an account that manages one database is enough, and one that manages none is refused', async () => {
    const local = { username: 'local', password: 'local' };
    const weak = { username: 'weak', password: 'weak' };
    await createUser(server, 'admin', local, { role: 'userAdmin', db: 'shop' });
    await createUser(server, 'admin', weak, { role: 'read', db: 'shop' });
    const put = (one: Login) =>
      v.call('database.putConnection', connection(server.hosts, { name: 'local', ...one }));
    await expect(put(weak)).rejects.toThrow('grant it userAdmin');
    await expect(put({ ...local, password: 'wrong' })).rejects.toThrow('password or authSource');
    await put(local);
    await v.call('database.putRole', role('local', READER, 'local'));
    const { leaseId, ...issued } = await login('local');
    expect(await reads(issued)).toBe('ok');
    await v.call('lease.revoke', { leaseId });
    expect(await reads(issued)).toBe('AuthenticationFailed');
  });

  it.each(['shop', ''])(
    'an account that manages the users of %j needs no right to view them',
    async (db) => {
      const name = `narrow${db}`;
      const narrow = { username: name, password: 'narrow' };
      const actions = ['createUser', 'dropUser', 'grantRole', 'changePassword'];
      const privileges = [{ resource: { db, collection: '' }, actions }];
      await server.run('admin', { createRole: name, privileges, roles: [] });
      await createUser(server, 'admin', narrow, name);
      const put = (path: string) => {
        const connectionUrl = `mongodb://{{username}}:{{password}}@${server.hosts}/${path}`;
        return v.call('database.putConnection', connection('', { name, connectionUrl, ...narrow }));
      };
      await put('admin');
      await v.call('database.putRole', role(name, READER, name));
      const { leaseId, ...issued } = await login(name);
      await v.call('lease.renew', { leaseId });
      expect(await reads(issued)).toBe('ok');
      await v.call('lease.revoke', { leaseId });
      expect(await reads(issued)).toBe('AuthenticationFailed');

      // Older and imported leases don't know the database of their user.
      vi.spyOn(MongoDatabase.prototype, 'locationOf').mockReturnValueOnce(undefined as never);
      const older = await login(name);
      const code = await v.codeOf('lease.revoke', { leaseId: older.leaseId });
      expect([code, await reads(older)]).toEqual(
        db === '' ? ['lease.not-ended', 'ok'] : ['ok', 'AuthenticationFailed'],
      );

      await put('shop?authSource=admin');
      const username = `app-${name}`;
      await createUser(server, 'shop', { username, password: 'by hand' }, 'read');
      const at = { mount, name: username };
      await v.call('database.putStaticRole', {
        ...at,
        dbName: name,
        username,
        rotationPeriodMs: 3_600_000,
      });
      expect(await reads(await v.call('database.staticLogin', at))).toBe('ok');
    },
  );

  it("after a rotation of the vault's own password, the previous one is refused and logins go on", async () => {
    await v.call('database.rotateRoot', { mount, name: 'shop' });
    expect(await responseOf(server.runAs(own, 'admin', { ping: 1 }))).toBe('AuthenticationFailed');
    expect(await reads(await login())).toBe('ok');
  });

  it('a standalone server is asked for its own disk, because it would not wait for that of a majority', async () => {
    // The server then logs every command.
    await server.run('admin', { profile: 0, slowms: -1 });
    const { leaseId, username } = await login();
    await v.call('lease.revoke', { leaseId });
    const { log } = await server.run('admin', { getLog: 'global' });
    const concerns = log
      .map((line: string) => JSON.parse(line).attr?.command ?? {})
      .filter((command: Document) => (command['createUser'] ?? command['dropUser']) === username)
      .map(({ writeConcern: { w, j } }: Document) => `w ${w}, j ${j}`);
    expect(concerns).toEqual(['w 1, j true', 'w 1, j true']);
  });

  it('a revocation fails while the server is down, and succeeds when it is back', async () => {
    const { leaseId, ...issued } = await login();
    await server.kill();
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
    await server.start();
    expect(await reads(issued)).toBe('ok');
    await expect
      .poll(() => {
        v.clock.advance(60_000);
        return v.codeOf('lease.revoke', { leaseId });
      })
      .toBe('ok');
    expect(await reads(issued)).toBe('AuthenticationFailed');
  });

  it("the server's certificate is checked, and the vault can log in with its own", async () => {
    const nowMs = Date.now();
    const by = await issue({ name: 'CN=CA', isCa: true }, nowMs);
    const usages = ['1.3.6.1.5.5.7.3.1'];
    const identity = await issue(
      { name: 'CN=db, O=servers', ips: ['127.0.0.1'], usages, by },
      nowMs,
    );
    const client = await issue({ name: 'CN=vault', by }, nowMs);
    await using secure = await startMongodb({ identity: { ...identity, ca: by.certificate } });
    const roles = [{ role: 'userAdminAnyDatabase', db: 'admin' }];
    await secure.run('$external', { createUser: 'CN=vault', roles });
    const put = (more: object) =>
      v.call('database.putConnection', connection(secure.hosts, { name: 'secure', ...more }));
    const connectionUrl = `mongodb://${secure.hosts}/?tls=true`;
    await expect(put({ connectionUrl })).rejects.toThrow(/certificate/);
    const tlsCertificateKey = `${client.certificate}\n${client.privateKey}`;
    await put({ tlsCa: by.certificate, tlsCertificateKey, username: '', password: '' });
    await v.call('database.putRole', role('secure', READER, 'secure'));
    expect(await reads(await login('secure'), secure)).toBe('ok');
  });

  it("a tenant's connection finds its server and options in DNS, but only in the same domain", async () => {
    const user = { username: 'listed', password: 'of-the-tenant' };
    await createUser(server, 'admin', user, 'userAdminAnyDatabase');
    const port = Number(server.hosts.split(':')[1]);
    const { lookup } = dns;
    vi.spyOn(dns, 'lookup').mockImplementation((_: string, ...rest: unknown[]) =>
      Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]),
    );
    const texts = vi.spyOn(dns.promises, 'resolveTxt').mockResolvedValue([['authSource=admin']]);
    const inside = { namespace: 'listed' };
    await v.call('namespace.create', { path: inside.namespace });
    await v.call('namespace.mount', { path: mount, type: 'database' }, inside);
    const put = (name: string) => {
      const records = [{ name, port, priority: 0, weight: 0 }];
      vi.spyOn(dns.promises, 'resolveSrv').mockResolvedValue(records);
      const connectionUrl = 'mongodb+srv://{{username}}:{{password}}@all.shop.test/?tls=false';
      return v.call('database.putConnection', connection('', { connectionUrl, ...user }), inside);
    };
    await put('one.shop.test');
    await expect(put('one.other.test')).rejects.toThrow('must name servers in shop.test');
    texts.mockResolvedValue([['authSource=other']]);
    await expect(put('one.shop.test')).rejects.toThrow('authSource is wrong');
  });

  it("a tenant's connection waits for the end of an election, and follows a local name", async () => {
    const user = { username: 'elected', password: 'of-the-tenant' };
    await createUser(server, 'admin', user, 'userAdminAnyDatabase');
    await using closed = await startVault({ plugins: [databaseEngine()] });
    const inside = { namespace: 'elected' };
    await closed.call('namespace.create', { path: inside.namespace });
    await closed.call('namespace.mount', { path: mount, type: 'database' }, inside);
    const primary = server.hosts.replace('127.0.0.1', 'localhost');
    const command = vi
      .spyOn(Db.prototype, 'command')
      .mockResolvedValueOnce({ ismaster: false })
      .mockResolvedValueOnce({ ismaster: false, primary });
    await closed.call('database.putConnection', connection(server.hosts, user), inside);
    expect(command.mock.calls.slice(0, 3).map(([one]) => one)).toEqual(
      Array(3).fill({ isMaster: 1 }),
    );
    command.mockRestore();
  });

  it('logins follow the primary of a replica set, also those of a tenant', async () => {
    await using set = await startMongodb({ members: 2 });
    await createUser(set, 'admin', own, 'userAdminAnyDatabase');
    const hello = async () => await set.run('admin', { hello: 1 });
    const { primary } = await hello();
    const secondary = set.each.find((host) => host !== primary) ?? '';
    await v.call('database.putConnection', connection(secondary, { name: 'set' }));
    await v.call('database.putRole', role('set', READER, 'set'));

    await v.call('namespace.create', { path: 'tenant' });
    const inside = { namespace: 'tenant' };
    await v.call('namespace.mount', { path: mount, type: 'database' }, inside);
    const policy = 'path "*" { capabilities = ["create", "read", "update"] }';
    await v.call('policy.put', { name: 'all', policy }, inside);
    const { token } = await v.call('token.create', { policies: ['all'] }, inside);
    const tenant = { ...inside, token };
    await v.call('database.putConnection', connection(secondary), tenant);
    await v.call('database.putRole', role('reader'), tenant);
    const tenantLogin = () => v.call('database.login', { mount, name: 'reader' }, tenant);
    const before = [await login('set'), await tenantLogin()];

    await set.run('admin', { replSetStepDown: 600, secondaryCatchUpPeriodSecs: 30 });
    expect(await hello()).toMatchObject({ primary: secondary });
    await v.call('lease.revoke', { leaseId: before[0]?.leaseId ?? '' });
    const logins = [...before, await login('set'), await tenantLogin()];
    const responses = await Promise.all(logins.map((one) => reads(one, set)));
    expect(responses).toEqual(['AuthenticationFailed', 'ok', 'ok', 'ok']);
  }, 120_000);
});
