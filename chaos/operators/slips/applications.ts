import { utf8Text } from '../../../src/lib/index.ts';
import type { DatabaseLogin } from '../../environments/fault-controls.ts';
import { pick, Violation } from '../search-run.ts';
import {
  type Application,
  atAnyName,
  firstSuccess,
  type Location,
  pathOf,
  type World,
} from './world.ts';

const KEYS = ['cards', 'files'];
/** The leases of one role expire during a run, and those of the other outlast it. */
const LEASES_MS = { brief: 3_000, lasting: 3_600_000 };

/** Each function mounts an engine or auth method, and returns its client. */
export const applicationTypes = { transit, database, userpass, approle };

async function transit(world: World, location: Location): Promise<Application> {
  const { call, random, operator } = world;
  const { namespace, mount } = location;
  await call('namespace.mount', { path: mount, type: 'transit' }, { namespace });
  return {
    ...location,
    type: 'transit',
    keys: KEYS,
    async use() {
      const key = { mount, name: pick(random, KEYS) };
      // Like most programs, this one creates its key again if that is missing.
      await call('transit.createKey', key, { namespace });
      await call('transit.rotateKey', key, { namespace });
      const what = world.newName('ciphertext');
      const request = { ...key, plaintext: Buffer.from(what) };
      const { ciphertext = '' } = await call('transit.encrypt', request, { namespace });
      const decrypt = (at: Location) =>
        firstSuccess(operator.namesOf(key.name), (name) =>
          call(
            'transit.decrypt',
            { mount: at.mount, name, ciphertext },
            { namespace: at.namespace },
          ),
        );
      const probe = async () => {
        const { plaintext = new Uint8Array() } = await atAnyName(world, location, decrypt);
        if (utf8Text(plaintext) !== what) throw new Violation(`${what} has another plaintext`);
      };
      world.holdings.push({
        what,
        path: pathOf(namespace, mount, 'keys', key.name),
        state: 'needed',
        probe,
      });
    },
    async deleteKey() {
      const name = pick(random, KEYS);
      await call('transit.configureKey', { mount, name, deletionAllowed: true }, { namespace });
      await operator.run(`delete ${mount}/keys/${name}`, namespace);
    },
  };
}

async function database(world: World, location: Location): Promise<Application> {
  const { call, random, holdings, note } = world;
  const { namespace, mount } = location;
  const path = pathOf(namespace, mount);
  await connectDatabase(world, location);
  const logIn = (issue: (at: Location) => Promise<DatabaseLogin>) =>
    atAnyName(world, location, async (at) => world.database.query('SELECT 1', [], await issue(at)));
  const staticLogin = (at: Location) =>
    call('database.staticLogin', { mount: at.mount, name: 'shop' }, { namespace: at.namespace });
  const logInAfresh = async () => {
    // An open connection would hide a wrong password.
    await world.database.query(
      'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = $1',
      [`${mount}-vault`],
    );
    await logIn((at) => lease(world, at, 'brief'));
  };
  holdings.push(
    { what: "the vault's own login", path, state: 'needed', probe: logInAfresh },
    { what: 'the static login', path, state: 'needed', probe: () => logIn(staticLogin) },
  );
  return {
    ...location,
    type: 'database',
    async use() {
      const rotation = pick(random, ['database.rotateRoot', 'database.rotateRole'] as const);
      await lease(world, location, 'brief');
      const login = await lease(world, location, 'lasting');
      holdings.push({
        what: `account ${login.username}`,
        path,
        state: 'issued',
        lookUp: () => call('lease.lookup', { leaseId: login.leaseId }, { namespace }),
        probe: () => world.database.query('SELECT 1', [], login),
        revoke: () => call('lease.revoke', { leaseId: login.leaseId }, { namespace }),
      });
      await call(rotation, { mount, name: 'shop' }, { namespace });
      note(`${rotation} at ${path}`);
    },
  };
}

function lease({ call }: World, { namespace, mount }: Location, name: keyof typeof LEASES_MS) {
  return call('database.login', { mount, name }, { namespace });
}

async function connectDatabase(world: World, { namespace, mount }: Location): Promise<void> {
  const { call } = world;
  await call('namespace.mount', { path: mount, type: 'database' }, { namespace });
  await world.database.query(`CREATE ROLE "${mount}-vault" SUPERUSER LOGIN PASSWORD 'first'`);
  await world.database.query(`CREATE ROLE "${mount}-shop" LOGIN PASSWORD 'first'`);
  const connection = {
    pluginName: 'postgresql-database-plugin',
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${world.database.port}/shop?sslmode=disable`,
    username: `${mount}-vault`,
    password: 'first',
    allowedRoles: { items: ['*'] },
  };
  await call('database.putConnection', { mount, name: 'shop', ...connection }, { namespace });
  const creationStatements = { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] };
  for (const [name, defaultTtlMs] of Object.entries(LEASES_MS)) {
    const role = { mount, name, dbName: 'shop', defaultTtlMs, creationStatements };
    await call('database.putRole', role, { namespace });
  }
  const account = { name: 'shop', username: `${mount}-shop`, rotationPeriodMs: 86_400_000 };
  await call('database.putStaticRole', { mount, dbName: 'shop', ...account }, { namespace });
}

async function userpass(world: World, location: Location): Promise<Application> {
  const { call } = world;
  const { namespace, mount } = location;
  await call('namespace.enableAuth', { path: mount, type: 'userpass' }, { namespace });
  const use = async () => {
    const user = world.newName('user');
    const login = { mount, user, password: user };
    await call('userpass.putUser', login, { namespace });
    await holdLogin(world, location, {
      what: user,
      probe: () => call('userpass.login', login, { namespace }),
      revoke: () => call('userpass.deleteUser', { mount, user }, { namespace }),
    });
  };
  return { ...location, type: 'userpass', use };
}

async function approle(world: World, location: Location): Promise<Application> {
  const { call } = world;
  const { namespace, mount } = location;
  const role = { mount, role: 'service' };
  await call('namespace.enableAuth', { path: mount, type: 'approle' }, { namespace });
  await call('approle.putRole', role, { namespace });
  const { roleId } = await call('approle.getRoleId', role, { namespace });
  const use = async () => {
    const { secretId } = await call('approle.createSecretId', role, { namespace });
    await holdLogin(world, location, {
      what: world.newName('secret-id'),
      probe: () => call('approle.login', { mount, roleId, secretId }, { namespace }),
      revoke: () => call('approle.destroySecretId', { ...role, secretId }, { namespace }),
    });
  };
  return { ...location, type: 'approle', use };
}

/** Holds a credential, and a token from it. */
async function holdLogin(
  { call, holdings }: World,
  { namespace, mount }: Location,
  credential: {
    readonly what: string;
    readonly probe: () => Promise<{ readonly token: string }>;
    readonly revoke: () => Promise<unknown>;
  },
): Promise<void> {
  const { token } = await credential.probe();
  const issued = { path: pathOf(namespace, 'auth', mount), state: 'issued' } as const;
  holdings.push(
    { ...issued, ...credential },
    {
      ...issued,
      what: `the token of ${credential.what}`,
      lookUp: () => call('token.lookup', { token }, { namespace }),
      probe: () => call('token.lookupSelf', {}, { namespace, token }),
      revoke: () => call('token.revoke', { token }, { namespace }),
    },
  );
}
