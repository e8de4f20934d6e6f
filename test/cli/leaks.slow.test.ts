import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { userpass } from '../../src/plugins/auth/index.ts';
import { databaseEngine } from '../../src/plugins/engines/index.ts';
import { watchForNode } from '../../src/vault/index.ts';
import { hasPostgres, type Postgres, startPostgres } from '../harness/servers/postgres.ts';
import { json, startVault, type VaultFixture } from '../harness/vault.ts';
import { run } from './fake-io.ts';

const mount = 'database';
const ACCOUNT = { mount, name: 'app' };

describe.skipIf(!hasPostgres)('after a leak', () => {
  let db: Postgres;
  let v: VaultFixture;
  /** Runs the background jobs of a node. */
  let duties: NodeJS.Timeout;

  const connection = () => ({
    mount,
    pluginName: 'postgresql-database-plugin',
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres`,
    username: db.username,
    password: db.password,
    allowedRoles: { items: ['*'] },
  });

  beforeAll(async () => {
    [db, v] = await Promise.all([
      startPostgres(),
      startVault({ plugins: [databaseEngine(), userpass()] }),
    ]);
    v.clock.nowMs = Date.now();
    v.vault.start();
    duties = setInterval(() => {
      v.clock.advance(20);
      const deliveries = v.deliveries.take(100);
      if (deliveries.length > 0) void v.deliveries.store(deliveries, new AbortController().signal);
    }, 20);
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', { ...connection(), name: 'main' });
    await db.query("CREATE ROLE app LOGIN PASSWORD 'first'");
    await v.call('database.putStaticRole', {
      ...ACCOUNT,
      dbName: 'main',
      username: 'app',
      rotationPeriodMs: 86_400_000,
    });
    await v.call('database.putRole', {
      mount,
      name: 'reader',
      dbName: 'main',
      creationStatements: {
        items: [
          `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
        ],
      },
      defaultTtlMs: 3_600_000,
    });
  });
  afterAll(async () => {
    clearInterval(duties);
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  /** Runs the command line with this vault. */
  const strongroom = (line: string, stdin?: string) => {
    const ask =
      (operation: string) =>
      (payload: Payload, options: { readonly namespace?: string } = {}) =>
        v.call(operation, payload, { namespace: options.namespace ?? '' });
    const names = ['kv.runRotation', ...v.vault.operations.keys()];
    const answers = Object.fromEntries(names.map((name) => [name, ask(name)]));
    return run(line.split(' '), answers, stdin === undefined ? {} : { stdin });
  };
  const read = async (consumer: string) =>
    await v.call('database.staticLogin', ACCOUNT, { consumer });
  const codeOf = (work: Promise<unknown>) =>
    work.then(
      () => 'ok',
      (error: { code?: string }) => error.code,
    );

  it('a leaked database password is changed by one command, which waits for the programs', async () => {
    const leaked = await read('billing');
    await read('shop');
    // One of them watches for the change, like its client library.
    const stop = new AbortController();
    const heard = (async () => {
      const watch = watchForNode(v.backend, [databaseEngine()], {
        namespace: '',
        path: 'database/app',
        afterRevision: 0,
        signal: stop.signal,
      });
      for await (const { events } of watch)
        if (events.length > 0) return void (await read('billing'));
    })();
    await new Promise((resolve) => setImmediate(resolve));
    const { status, out, err } = await strongroom('leaked database/static-creds/app --wait 2s');
    await heard;
    stop.abort();
    expect(await codeOf(db.queryAs(leaked, 'SELECT 1'))).toBe('28P01');
    expect(err).toMatch(/^Changed the password after \d+/);
    expect(err).toMatch(/billing has the new value/);
    expect(out).toMatch(/still have the leaked value: shop\./);
    expect(status).toBe(3);
    await read('shop');
    await expect
      .poll(async () => (await strongroom('drift --all')).out)
      .toBe('No program lags behind.\n');
    expect((await strongroom('drift database/static-creds/app')).out).toMatch(
      /billing +root +\S+ +\S+ ago +current/,
    );
  });

  it('the inventory knows who reads the login of a static role, and when its password changes', async () => {
    await read('report');
    await expect
      .poll(async () => (await strongroom('inventory database --format csv')).out)
      .toMatch(/^database\/static-creds\/app,,,\S+Z,\S+Z,\S+Z,\S+Z,\S+Z,report,,,,\r$/m);
  });

  it('the name of a login is enough to end it, whether it is temporary or permanent', async () => {
    const issued = await v.call('database.login', { mount, name: 'reader' });
    expect(await codeOf(db.queryAs(issued, 'SELECT 1'))).toBe('ok');
    const { out } = await strongroom(`leaked ${issued.username}`);
    expect(out).toMatch(/^Revoked the login after/);
    expect(await codeOf(db.queryAs(issued, 'SELECT 1'))).toBe('28P01');
    const before = await read('billing');
    expect((await strongroom('leaked app --wait 0s')).err).toMatch(/^Changed the password/);
    expect(await codeOf(db.queryAs(before, 'SELECT 1'))).toBe('28P01');
  });

  it('a login is found by its name in a namespace inside this one, too', async () => {
    const inside = { namespace: 'team/app' };
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.create', { path: 'app' }, { namespace: 'team' });
    await v.call('namespace.mount', { path: mount, type: 'database' }, inside);
    await v.call('database.putConnection', { ...connection(), name: 'main' }, inside);
    const make = [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`];
    const role = { mount, name: 'r', dbName: 'main', creationStatements: { items: make } };
    await v.call('database.putRole', role, inside);
    const issued = await v.call('database.login', { mount, name: 'r' }, inside);
    expect((await strongroom(`leaked ${issued.username}`)).out).toMatch(/^Revoked the login/);
    expect(await codeOf(db.queryAs(issued, 'SELECT 1'))).toBe('28P01');
    await db.query("CREATE ROLE inner_app LOGIN PASSWORD 'first'");
    const account = { dbName: 'main', username: 'inner_app', rotationPeriodMs: 86_400_000 };
    await v.call('database.putStaticRole', { mount, name: 'inner', ...account }, inside);
    const before = await v.call('database.staticLogin', { mount, name: 'inner' }, inside);
    expect((await strongroom('leaked inner_app --wait 0s')).err).toMatch(/^Changed the password/);
    expect(await codeOf(db.queryAs(before, 'SELECT 1'))).toBe('28P01');
  });

  it('a role, a lease and a token are revoked, too', async () => {
    const login = () => v.call('database.login', { mount, name: 'reader' });
    const [first, second] = [await login(), await login()];
    expect((await strongroom(`leaked ${first.leaseId}`)).out).toMatch(/^Revoked the lease/);
    expect(await codeOf(db.queryAs(second, 'SELECT 1'))).toBe('ok');
    expect((await strongroom('leaked database/roles/reader')).out).toMatch(/^Revoked all/);
    expect(await codeOf(db.queryAs(second, 'SELECT 1'))).toBe('28P01');
    const { token } = await v.call('token.create', {});
    expect((await strongroom('leaked -', `${token}\n`)).out).toMatch(/^Revoked the token/);
    expect(await v.codeOf('token.lookupSelf', {}, { token: token })).not.toBe('ok');
  });

  it('a secret without a rotation gets its new value in the same command', async () => {
    await v.call('kv.put', {
      mount: 'secret',
      path: 'app/db',
      data: json({ user: 'a', password: 'b' }),
    });
    const { status, err } = await strongroom('leaked secret/app/db');
    expect(status).toBe(1);
    expect(err).toContain('strongroom leaked secret/app/db password=-');
    expect((await strongroom('leaked secret/app/db password=-', 'new')).status).toBe(0);
    const { data } = await v.call('kv.get', { mount: 'secret', path: 'app/db' });
    expect(JSON.parse(Buffer.from(data as Uint8Array).toString())).toEqual({
      user: 'a',
      password: 'new',
    });
  });

  it('one command removes all access of a person who leaves, after a preview', async () => {
    await v.call('policy.put', { name: 'staff', policy: 'path "*" { capabilities = ["read"] }' });
    await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
    const user = { mount: 'userpass', user: 'anna', password: 'right' };
    await v.call('userpass.putUser', { ...user, tokenPolicies: { items: ['staff'] } });
    const { token } = await v.call('userpass.login', user, { token: undefined });
    const by = { token: token };
    const login = await v.call('database.login', { mount, name: 'reader' }, by);
    const preview = await strongroom('leaver anna');
    expect(preview.out).toMatch(/leases +1\n/);
    expect(preview.out).toContain('Nothing was changed: add --yes');
    expect(await codeOf(db.queryAs(login, 'SELECT 1'))).toBe('ok');
    expect((await strongroom('leaver anna --yes')).out).toMatch(
      /was locked out after \S+\. Everything was revoked after/,
    );
    expect(await codeOf(db.queryAs(login, 'SELECT 1'))).toBe('28P01');
    expect(await v.codeOf('token.lookupSelf', {}, by)).not.toBe('ok');
  });

  it('an unknown name is not reported as done', async () => {
    const { status, err } = await strongroom('leaked nobody');
    expect(status).toBe(1);
    expect(err).toContain('there is no login, account or token with this name');
    const mistyped = await strongroom('leaked database/roles/raeder');
    expect(mistyped.status).toBe(1);
    expect(mistyped.err).toContain('Nothing was revoked');
  });

  it('a leaked password ends even if its role alternates between two accounts', async () => {
    for (const name of ['app_a', 'app_b']) await db.query(`CREATE ROLE ${name} LOGIN PASSWORD 'x'`);
    const turns = { mount, name: 'turns' };
    const names = { username: 'app_a', otherUsername: 'app_b' };
    await v.call('database.putStaticRole', {
      ...turns,
      ...names,
      dbName: 'main',
      rotationPeriodMs: 86_400_000,
    });
    const before = await v.call('database.staticLogin', turns);
    await strongroom('leaked database/static-creds/turns --wait 0s');
    expect(await codeOf(db.queryAs(before, 'SELECT 1'))).toBe('28P01');
    const after = await v.call('database.staticLogin', turns);
    expect(await codeOf(db.queryAs(after, 'SELECT 1'))).toBe('ok');
  });

  it('an account name that exists at two servers is not treated as one account', async () => {
    await db.query("CREATE ROLE twin LOGIN PASSWORD 'first'");
    const role = { username: 'twin', rotationPeriodMs: 86_400_000 };
    for (const name of ['one', 'two']) {
      const { connectionUrl } = connection();
      const host = name === 'one' ? '127.0.0.1' : 'localhost';
      await v.call('database.putConnection', {
        ...connection(),
        name,
        connectionUrl: connectionUrl.replace('127.0.0.1', host),
      });
      await v.call('database.putStaticRole', {
        ...role,
        mount,
        name: `twin-${name}`,
        dbName: name,
      });
    }
    const { status, err } = await strongroom('leaked twin');
    expect(status).toBe(1);
    expect(err).toContain('database/twin-one, database/twin-two');
  });
});
