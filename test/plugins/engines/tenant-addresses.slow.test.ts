import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Networks, type Payload } from '../../../src/lib/index.ts';
import { aws, azure, cert, gcp, jwt, kubernetes, ldap } from '../../../src/plugins/auth/index.ts';
import {
  awsEngine,
  databaseEngine,
  directoryEngine,
  rabbitmqEngine,
  serviceAccountEngine,
} from '../../../src/plugins/engines/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { issue } from '../../harness/certificates.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { freePort } from '../../harness/free-port.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { ISSUER } from '../../harness/signed-agents.ts';
import { tenant, tenantOf } from '../../harness/tenant-of.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const nowMs = Date.now();
const login = { username: 'any', password: 'any' };
const database = (pluginName: string, more: object) => ({
  operation: 'database.putConnection',
  request: { mount: 'database', name: 'one', pluginName, ...login, ...more },
});
/** Connections that a tenant's administrator may configure, each to a port of this machine. */
const servers: Readonly<
  Record<string, (host: string, port: number) => { operation: string; request: Payload }>
> = {
  PostgreSQL: (host, port) =>
    database('postgresql-database-plugin', {
      connectionUrl: `postgresql://{{username}}:{{password}}@${host}:${port}/any`,
    }),
  MySQL: (host, port) =>
    database('mysql-database-plugin', {
      connectionUrl: `{{username}}:{{password}}@tcp(${host}:${port})/`,
    }),
  Redis: (host, port) => database('redis-database-plugin', { host, port }),
  MongoDB: (host, port) =>
    database('mongodb-database-plugin', { connectionUrl: `mongodb://${host}:${port}/` }),
  RabbitMQ: (host, port) => ({
    operation: 'rabbitmq.putConnection',
    request: { mount: 'rabbitmq', connectionUri: `http://${host}:${port}`, ...login },
  }),
  AWS: (host, port) => ({
    operation: 'awscredentials.putRoot',
    request: {
      mount: 'aws',
      stsEndpoint: `http://${host}:${port}`,
      accessKey: 'any',
      secretKey: 'any',
      maxRetries: 0,
    },
  }),
  'an LDAP directory': (host, port) => ({
    operation: 'directory.configure',
    request: { mount: 'ldap', url: `ldap://${host}:${port}`, binddn: 'cn=a', bindpass: 'b' },
  }),
};

type Ask = (operation: string, request: Payload, more?: object) => Promise<unknown>;
const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
const signed = `${part({ alg: 'ES256', kid: 'k' })}.${part({ iss: ISSUER, sub: 'any' })}.AAAA`;
const items = (...texts: readonly string[]) => ({ items: texts });
const stranger = { token: undefined };

/** Settings that are stored first, each with a request that makes the node connect to the address. */
const uses: Readonly<Record<string, (ask: Ask, address: string) => Promise<unknown>>> = {
  ...Object.fromEntries(
    ['jwksUrl', 'oidcDiscoveryUrl'].map((field) => [
      `${field} of JWT logins`,
      async (ask: Ask, address: string) => {
        await ask('jwt.configure', {
          mount: 'jwt',
          jwksUrl: '',
          oidcDiscoveryUrl: '',
          [field]: address,
        });
        const role = { roleType: 'jwt', userClaim: 'sub', boundAudiences: items('vault') };
        await ask('jwt.putRole', { mount: 'jwt', name: 'any', ...role });
        await ask('jwt.login', { mount: 'jwt', role: 'any', jwt: signed }, stranger);
      },
    ]),
  ),
  'the test of JWT logins': (ask, address) => ask('jwt.test', { jwksUrl: address }),
  'an OAuth issuer': async (ask, address) => {
    await ask('oauth.putProfile', {
      name: 'idp',
      issuerId: ISSUER,
      jwksUri: address,
      audiences: items('vault'),
    });
    await ask('token.lookupSelf', {}, { token: signed });
  },
  'Kubernetes logins': async (ask, address) => {
    await ask('kubernetes.configure', { mount: 'kubernetes', kubernetesHost: address });
    const bound = {
      boundServiceAccountNames: items('a'),
      boundServiceAccountNamespaces: items('b'),
    };
    await ask('kubernetes.putRole', { mount: 'kubernetes', name: 'any', ...bound });
    await ask('kubernetes.login', { mount: 'kubernetes', role: 'any', jwt: signed }, stranger);
  },
  'the test of Kubernetes logins': (ask, address) =>
    ask('kubernetes.test', { kubernetesHost: address }),
  'the Kubernetes engine': async (ask, address) => {
    await ask('serviceaccount.configure', {
      mount: 'cluster',
      kubernetesHost: address,
      serviceAccountJwt: signed,
    });
    const role = { allowedKubernetesNamespaces: items('shop'), serviceAccountName: 'a' };
    await ask('serviceaccount.putRole', { mount: 'cluster', name: 'any', ...role });
    await ask('serviceaccount.makeToken', { mount: 'cluster', name: 'any' });
  },
  'a revocation list': (ask, address) =>
    ask('cert.putCrl', { mount: 'cert', name: 'any', url: address }),
  'an OCSP responder': async (ask, address) => {
    const ca = await issue({ name: 'CN=CA', isCa: true }, nowMs);
    const client = await issue({ name: 'CN=web', by: ca }, nowMs);
    const role = {
      certificate: ca.certificate,
      ocspEnabled: true,
      ocspServersOverride: items(address),
    };
    await ask('cert.putRole', { mount: 'cert', name: 'any', ...role });
    const clientCertificates = [new Uint8Array(client.x509.rawData)];
    await ask('cert.login', { mount: 'cert', name: 'any' }, { ...stranger, clientCertificates });
  },
};

/** A request without the fields that contain a text. */
function without(text: string, request: Payload): Payload {
  return Object.fromEntries(
    Object.entries(request).filter(([, value]) => !JSON.stringify(value).includes(text)),
  );
}

/** A server on this machine that only counts its connections. */
async function startCounter(socketPath?: string) {
  const server = createServer((socket) => {
    counter.connections++;
    socket.destroy();
  });
  await once(server.listen(socketPath ?? { port: 0, host: '127.0.0.1' }), 'listening');
  const { port } = server.address() as AddressInfo;
  const counter = { port, connections: 0, [Symbol.dispose]: () => void server.close() };
  return counter;
}

describe.each([
  { networks: [], verb: 'does not reach' },
  { networks: ['127.0.0.1/32'], verb: 'reaches, if the node allows it,' },
])('an administrator of a tenant $verb this machine', ({ networks }) => {
  let v: VaultFixture;
  let token: string;
  beforeAll(async () => {
    const allowAddresses = new Networks(networks);
    v = await startVault({
      allowAddresses,
      plugins: [jwt('jwt'), kubernetes(), cert(certificateReader), serviceAccountEngine()],
    });
    v.clock.nowMs = nowMs;
    token = await tenantOf(v, [['cluster', 'kubernetes']]);
    for (const type of ['jwt', 'kubernetes', 'cert'])
      await v.call('namespace.enableAuth', { path: type, type }, tenant);
  });
  afterAll(() => v[Symbol.asyncDispose]());

  it.each(Object.entries(uses))('by %s', async (_, use) => {
    using counter = await startCounter();
    const by =
      (as: string): Ask =>
      (operation, request, more) =>
        v.codeOf(operation, request, { ...tenant, token: as, ...more });
    for (const host of ['127.0.0.1', 'localhost'])
      await use(by(token), `https://${host}:${counter.port}`);
    expect(counter.connections > 0).toBe(networks.length > 0);
    // The same steps do connect for an administrator of the root namespace.
    counter.connections = 0;
    await use(by(v.rootToken), `https://127.0.0.1:${counter.port}`);
    expect(counter.connections).toBeGreaterThan(0);
  });

  const stored = Object.entries(uses).filter(([name]) => !/test of|revocation list/.test(name));
  it.each(stored)('by %s, whoever changes other fields afterwards', async (_, use) => {
    /** Repeats each write of the address as `editor`, without the address. */
    const connects = async (author: string, editor: string) => {
      using counter = await startCounter();
      const address = `https://127.0.0.1:${counter.port}`;
      await use(async (operation, request, more) => {
        await v.codeOf(operation, request, { ...tenant, token: author, ...more });
        if (JSON.stringify(request).includes(address))
          await v.call(operation, without(address, request), { ...tenant, token: editor });
      }, address);
      return counter.connections > 0;
    };
    expect(await connects(v.rootToken, token)).toBe(true);
    expect(await connects(token, v.rootToken)).toBe(networks.length > 0);
  });
});

describe('an administrator of a tenant', () => {
  let v: VaultFixture;
  let token: string;
  let counter: Awaited<ReturnType<typeof startCounter>>;
  const ask = async (name: string, host: string, port: number, as = token) => {
    const { operation, request } = servers[name]?.(host, port) ?? { operation: '', request: {} };
    return await v.call(operation, request, { ...tenant, token: as }).then(
      ({ warnings }) => String(warnings),
      (error: Error) => error.message,
    );
  };
  const openPort = () => counter.port;

  beforeAll(async () => {
    v = await startVault({
      plugins: [
        awsEngine(),
        databaseEngine(),
        rabbitmqEngine(),
        directoryEngine({ isLenient: true }),
        ldap(),
      ],
    });
    token = await tenantOf(v, [
      ['database', 'database'],
      ['rabbitmq', 'rabbitmq'],
      ['aws', 'awscredentials'],
      ['ldap', 'directory'],
    ]);
    counter = await startCounter();
  });
  afterAll(async () => {
    counter?.[Symbol.dispose]();
    await v?.[Symbol.asyncDispose]();
  });

  it.each(Object.keys(servers))('does not learn by %s which ports are open here', async (name) => {
    const before = counter.connections;
    const closedPort = await freePort();
    // The second one is resolved like a name.
    for (const host of ['127.0.0.1', '127.1']) {
      const [open, closed] = [await ask(name, host, openPort()), await ask(name, host, closedPort)];
      expect(open).toContain('it has an address that this node may not connect to');
      expect(closed.replaceAll(`:${closedPort}`, '')).toBe(open.replaceAll(`:${openPort()}`, ''));
    }
    expect(counter.connections).toBe(before);
    // Administrators of the root namespace may, because such servers can run on the same machine as a node.
    await ask(name, '127.0.0.1', openPort(), v.rootToken);
    expect(counter.connections).toBeGreaterThan(before);
  });

  // RabbitMQ takes no request without its address.
  const merging = Object.entries(servers).filter(([name]) => name !== 'RabbitMQ');
  it.each(merging)(
    'has an exception for %s only at an address that the operator has sent',
    async (name, to) => {
      using granted = await startCounter();
      using other = await startCounter();
      const write = async (port: number, author: string, editor: string) => {
        const { operation, request } = to('127.0.0.1', port);
        const named = 'name' in request ? { ...request, name: name.toLowerCase() } : request;
        const unverified = name === 'AWS' ? named : { ...named, verifyConnection: false };
        await v.call(operation, unverified, { ...tenant, token: author });
        granted.connections = 0;
        await v.codeOf(operation, without('127.0.0.1', named), { ...tenant, token: editor });
      };
      await write(granted.port, v.rootToken, token);
      expect(granted.connections).toBeGreaterThan(0);
      await write(other.port, token, v.rootToken);
      expect(other.connections).toBe(0);
    },
  );

  it('cannot use an exception as another user of the database', async () => {
    using own = await startCounter();
    const connectionUrl = `postgresql://{{username}}:{{password}}@127.0.0.1:${own.port}/any`;
    const { operation, request } = database('postgresql-database-plugin', {
      name: 'bound',
      connectionUrl,
    });
    await v.call(operation, { ...request, verifyConnection: false }, tenant);
    const changed = v.call(operation, { ...request, username: 'postgres' }, { ...tenant, token });
    await expect(changed).rejects.toThrow('may not connect');
    expect(own.connections).toBe(0);
  });

  it('reaches no socket by MySQL, however it is spelled', async () => {
    const path = `${tmpdir()}/mysql-${process.pid}.sock`;
    using socket = await startCounter(path);
    using port = await startCounter();
    const put = (target: string | number, as: string) => {
      const connectionUrl = `{{username}}:{{password}}@unix(${target})/`;
      const { operation, request } = database('mysql-database-plugin', { connectionUrl });
      return v.call(operation, request, { ...tenant, token: as });
    };
    for (const target of [path, relative('.', path), relative('.', `${path}.absent`), port.port])
      await expect(put(target, token)).rejects.toThrow('may not connect');
    expect(socket.connections + port.connections).toBe(0);
    await expect(put(relative('.', path), v.rootToken)).rejects.toThrow('error verifying');
    expect(socket.connections).toBeGreaterThan(0);
  });

  it('cannot hide the host of a directory behind a backslash', async () => {
    using own = await startCounter();
    const message = await ask('an LDAP directory', 'localhost\\@127.0.0.1', own.port);
    expect(own.connections).toBe(0);
    expect(message).toContain('may not connect');
  });

  it.runIf(hasPostgres)('uses a server here once the node allows its address', async () => {
    await using db = await startPostgres();
    const allowAddresses = new Networks(['127.0.0.1/32']);
    await using own = await startVault({ allowAddresses, plugins: [databaseEngine()] });
    const made = await tenantOf(own, [['database', 'database']]);
    const connectionUrl = `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`;
    const { username, password } = db;
    const { request } = database('postgresql-database-plugin', { connectionUrl });
    const as = { ...tenant, token: made };
    const asked = { ...request, username, password };
    expect(await own.codeOf('database.putConnection', asked, as)).toBe('ok');
  });

  it.runIf(hasDirectory)('cannot configure logins with a directory on this machine', async () => {
    await using directory = await startDirectory();
    const config = { mount: 'people', url: directory.secureUrl, certificate: directory.ca };
    const more = {
      binddn: directory.root,
      bindpass: directory.rootPassword,
      userdn: directory.base,
    };
    const configure = (as: string) =>
      v.call('ldap.configure', { ...config, ...more }, { ...tenant, token: as });
    const enter = () =>
      v.codeOf(
        'ldap.login',
        { mount: 'people', user: 'ana', password: 'a' },
        { ...tenant, token: undefined },
      );
    await v.call('namespace.enableAuth', { path: 'people', type: 'ldap' }, tenant);
    expect((await configure(token)).warnings).toEqual([expect.stringContaining('may not connect')]);
    await v.call('ldap.configure', { mount: 'people', userattr: 'cn' }, tenant);
    expect(await enter()).toBe('ldap.unavailable');
    expect((await configure(v.rootToken)).warnings).toEqual([]);
    expect(await enter()).toBe('auth.wrong-credentials');
  });
});

it('only an administrator of the root namespace can name other servers for logins from clouds', async () => {
  await using v = await startVault({ plugins: [aws(), gcp(), azure()] });
  using counter = await startCounter();
  const token = await tenantOf(v, []);
  for (const type of ['aws', 'gcp', 'azure'])
    await v.call('namespace.enableAuth', { path: type, type }, tenant);
  const here = `http://127.0.0.1:${counter.port}`;
  const directory = { mount: 'azure', tenantId: 'any', resource: 'api://vault' };
  const settings: readonly (readonly [string, Payload])[] = [
    ['aws.configure', { mount: 'aws', stsEndpoint: here, iamEndpoint: '' }],
    ['aws.configure', { mount: 'aws', stsEndpoint: '', iamEndpoint: here }],
    ['gcp.configure', { mount: 'gcp', customEndpoint: { entries: { api: here } } }],
    ['azure.configure', { ...directory, customEndpoint: { entries: { authority: here } } }],
  ];
  for (const [operation, request] of [...settings, ['aws.test', { stsEndpoint: here }] as const])
    await expect(v.call(operation, request, { ...tenant, token })).rejects.toThrow(
      'only in the root namespace',
    );
  expect(counter.connections).toBe(0);
  const regional = { mount: 'aws', stsEndpoint: 'https://sts.eu-west-1.amazonaws.com' };
  expect(await v.codeOf('aws.configure', regional, { ...tenant, token })).toBe('ok');
  for (const [operation, request] of settings)
    expect(await v.codeOf(operation, request, tenant)).toBe('ok');
});
