import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Networks, type Payload, type Reach } from '../../../src/lib/index.ts';
import { aws, azure, gcp, jwt } from '../../../src/plugins/auth/index.ts';
import {
  acmeEngine,
  awsEngine,
  azureEngine,
  databaseEngine,
  googleEngine,
  pkiEngine,
  RotationHooks,
  rabbitmqEngine,
} from '../../../src/plugins/engines/index.ts';
import { acmeConfig } from '../../../src/plugins/engines/pki/acme/acme-config.ts';
import { kinds } from '../../../src/plugins/engines/pki/records.ts';
import { closedEgress, type Egress } from '../../../src/vault/egress/egress.ts';
import { mountAt } from '../../../src/vault/mounts/mount-at.ts';
import type { MountRef } from '../../../src/vault/records/mount-record.ts';
import { encodeRecord, ROOT_NAMESPACE } from '../../../src/vault/records/record-areas.ts';
import { startYieldingBroker } from '../../harness/outside.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
const items = (...texts: readonly string[]) => ({ items: texts });

let v: VaultFixture;
let tenants = 0;

beforeAll(async () => {
  const hooks = new RotationHooks({ programs: [{ name: 'done', path: '/bin/true' }] });
  const clouds = [
    awsEngine({ environment: {} }),
    googleEngine(),
    azureEngine(),
    aws(),
    gcp(),
    azure(),
  ];
  v = await startVault({
    kv: { hooks },
    plugins: [...clouds, acmeEngine(), databaseEngine(), pkiEngine(), rabbitmqEngine(), jwt('jwt')],
    allowAddresses: new Networks(['127.0.0.9']),
  });
});
afterAll(() => v[Symbol.asyncDispose]());

/** A namespace below a new tenant, with one mount at "it" or "auth/it". */
async function tenantWith(type = 'kv', mounting = 'namespace.mount') {
  const name = `team-${++tenants}`;
  await v.call('namespace.create', { path: name });
  await v.call('namespace.create', { path: 'child' }, { namespace: name });
  const namespace = `${name}/child`;
  await v.call<string>(mounting, { path: 'it', type }, { namespace });
  await v.call('policy.put', { name: 'all', policy: ALL }, { namespace });
  const { token } = await v.call('token.create', { policies: ['all'] }, { namespace });
  const { egress, namespaces } = v.core;
  const { uuid } = namespaces.resolve(namespace);
  const by =
    (as: string | undefined) =>
    (operation: string, request: Payload = {}) =>
      v.call<string>(
        operation,
        /^(?:lease|sync)\./.test(operation) ? request : { mount: 'it', ...request },
        { namespace, token: as },
      );
  return {
    uuid,
    egress: egress.of(uuid),
    call: by(token),
    asOperator: by(v.rootToken),
    asStranger: by(undefined),
    limit: async (limits: Payload) => {
      await v.call<string>('tenant.putProfile', { name, ...limits });
      await v.call('tenant.putAssignment', { name, profile: name });
    },
  };
}

async function listening(server: Server, host = '127.0.0.1'): Promise<string> {
  await once(server.listen(0, host), 'listening');
  onTestFinished(() => void server.close());
  return `${host}:${(server.address() as AddressInfo).port}`;
}

const overLimit = (limit: string) => ({ code: 'namespace.over-limit', details: { limit } });

describe('the rule for addresses', () => {
  // These are only compared. Nothing connects to them.
  const METADATA = [
    '169.254.169.254',
    '::ffff:169.254.169.254',
    'fd00:ec2::254',
    '100.100.100.200',
  ];
  const OTHERS = ['127.0.0.1', '127.0.0.2', '127.0.0.9', '::1', '/', '10.0.0.1', '192.0.2.1'];
  const allowedBy = (reach: Reach) => [...OTHERS, ...METADATA].filter((one) => reach.allows(one));
  const exception = { isOutsideOnly: false };

  it('adds only the hosts of a stored exception to what every tenant reaches', async () => {
    const { egress } = await tenantWith();
    const usual = ['127.0.0.9', '10.0.0.1', '192.0.2.1'];
    expect(allowedBy(egress.reach({ isOutsideOnly: true }, ['127.0.0.1:1']))).toEqual(usual);
    expect(allowedBy(egress.reach(exception, ['https://127.2/keys']))).toEqual([
      '127.0.0.2',
      ...usual,
    ]);
    expect(allowedBy(egress.reach(exception, ['/run/own.sock']))).toContain('/');
  });

  it('gives a resolver that was stored before its guard no exception, except for revocations and in the root namespace', async () => {
    const { uuid, egress } = await tenantWith('pki');
    using storage = v.core.storage.transaction();
    const mount = mountAt(storage, uuid, 'it')?.mount as MountRef;
    storage.put(mount.area(kinds.config), ['acme'], encodeRecord({ dnsResolver: '127.0.0.1:53' }));
    const config = acmeConfig({ storage, mount });
    const allows = (from: Egress) => from.reach(config, [config.dnsResolver]).allows('127.0.0.1');
    expect(config.dnsResolver).toBe('127.0.0.1:53');
    expect(allows(egress)).toBe(false);
    expect(allows(egress.toRevoke({}))).toBe(true);
    expect(allows(v.core.egress.of(ROOT_NAMESPACE))).toBe(true);
  });

  it("allows only a profile's networks, whatever exceptions there are, and never a metadata address", async () => {
    const { egress, limit } = await tenantWith();
    await limit({ networks: items('10.0.0.0/8', '127.0.0.2') });
    const stored = ['127.0.0.1:1', '/run/own.sock'];
    expect(allowedBy(egress.reach(exception, stored))).toEqual(['127.0.0.2', '10.0.0.1']);
    expect(() => egress.requireAnyNetwork()).toThrow('networks=');
    await limit({ networks: items('0.0.0.0/0', '::/0', ...METADATA) });
    expect(allowedBy(egress.outside())).toEqual(['10.0.0.1', '192.0.2.1']);
  });

  it.each([
    [['127.0.0.1/0', '127.0.0.0/7', '::1/64'], []],
    [
      ['0.0.0.0/0', '127.0.0.0/30'],
      ['127.0.0.1', '127.0.0.2'],
    ],
    [['::/0', '::1'], ['::1']],
  ])('opens this machine only for the local entries of %j', async (networks, local) => {
    const { egress, limit } = await tenantWith();
    await limit({ networks: items(...networks) });
    expect(allowedBy(egress.outside()).filter((one) => !/^1(?:0|92)\./.test(one))).toEqual(local);
  });

  it('lets a local exception follow the members of a cluster to other names of this machine', async () => {
    const { egress } = await tenantWith();
    const at = (address: string) => egress.reach(exception, [address], { namesMembers: true });
    expect(allowedBy(at('127.0.0.2:1'))).toEqual(OTHERS.filter((one) => one !== '/'));
    expect(allowedBy(at('192.0.2.1:1'))).toEqual(['127.0.0.9', '10.0.0.1', '192.0.2.1']);
    const lookup = vi
      .spyOn(dns, 'lookup')
      .mockImplementation((...call: unknown[]) =>
        Reflect.apply(call.at(-1) as () => void, dns, [
          null,
          [{ address: '127.0.1.1', family: 4 }],
        ]),
      );
    onTestFinished(() => lookup.mockRestore());
    expect(await at('127.0.0.2:1').resolve(hostname())).toBe('127.0.1.1');
    await expect(at('127.0.0.2:1').resolve('db.test')).rejects.toMatchObject({ code: 'EPERM' });
  });

  it('leaves the names of the root namespace to a proxy, but not those of a tenant', async () => {
    const root = v.core.egress.of(ROOT_NAMESPACE).outside();
    expect(await root.behindProxy('localhost')).toBe('localhost');
    await expect(root.behindProxy('127.0.0.1')).rejects.toMatchObject({ code: 'EPERM' });
    const { egress, limit } = await tenantWith();
    await limit({ networks: items('10.0.0.0/8') });
    await expect(egress.outside().behindProxy('localhost')).rejects.toThrow('networks=');
  });

  it('gives a lease that has moved to the root namespace only what it had in its tenant', () => {
    const root = v.core.egress.of(ROOT_NAMESPACE);
    const reachOf = (lease: object) => root.toRevoke(lease).reach(exception, ['127.0.0.2:1']);
    expect(reachOf({}).isUnlimited).toBe(true);
    const usual = ['127.0.0.2', '127.0.0.9', '10.0.0.1', '192.0.2.1'];
    expect(allowedBy(reachOf({ movedUnder: [] }))).toEqual(usual);
    const limited = reachOf({ networks: ['10.0.0.0/8'], movedUnder: ['192.0.2.1'] });
    expect(allowedBy(limited)).toEqual(['10.0.0.1', '192.0.2.1']);
    expect(() => limited.to('127.0.0.2')).toThrow("networks of the tenant's profile");
    for (const lease of [{}, { movedUnder: [] }])
      expect(root.toRevoke(lease).isGranted('kubernetes')).toBe(false);
  });

  it('lets a revocation reach only the networks of its lease and of the present profile', async () => {
    const { uuid, limit } = await tenantWith();
    await limit({ networks: items('127.0.0.2') });
    const egress = v.core.egress.of(uuid).toRevoke({ networks: ['10.0.0.0/8'] });
    expect(allowedBy(egress.reach(exception, ['127.0.0.1:1']))).toEqual(['127.0.0.2', '10.0.0.1']);
  });

  it("lets a lease that is younger than its connection's address use all networks of its time", async () => {
    const { uuid, limit } = await tenantWith();
    await limit({ networks: items('127.0.0.2') });
    const setting = { isOutsideOnly: { networks: ['192.0.2.0/24'], atMs: 5 } };
    const allowed = (issuedAtMs: number) => {
      const egress = v.core.egress.of(uuid).toRevoke({ networks: ['10.0.0.0/8'], issuedAtMs });
      return allowedBy(egress.reach(setting, ['db.test']));
    };
    expect([allowed(4), allowed(6)]).toEqual([['127.0.0.2'], ['127.0.0.2', '10.0.0.1']]);
  });

  it("allows nothing to a tenant's mount that was only read from storage", async () => {
    const egress = closedEgress.of((await tenantWith()).uuid);
    expect(allowedBy(egress.reach(exception, ['127.0.0.1:1']))).toEqual([]);
    expect(egress.isListed('hsmKeys', 'any')).toBe(false);
  });
});

it.each(['an exception', 'a profile'])(
  'narrower networks end the use of an open connection under %s, but its leases are revoked',
  async (before) => {
    await using broker = await startYieldingBroker();
    const t = await tenantWith('rabbitmq');
    if (before === 'a profile') await t.limit({ networks: items('127.0.0.1') });
    const connection = { connectionUri: broker.uri, username: 'any', password: 'any' };
    await (before === 'a profile' ? t.call : t.asOperator)('rabbitmq.putConnection', connection);
    await t.call('rabbitmq.putRole', { name: 'app', tags: 'management' });
    const { leaseId } = await t.call('rabbitmq.login', { name: 'app' });
    await t.limit({ networks: items('127.0.0.2') });
    await expect(t.call('rabbitmq.login', { name: 'app' })).rejects.toThrow(
      "networks of the tenant's profile",
    );
    await expect(t.asOperator('rabbitmq.putConnection', connection)).rejects.toMatchObject(
      overLimit('networks'),
    );
    await t.call('lease.revoke', { leaseId });
    await expect(t.call('lease.lookup', { leaseId })).rejects.toMatchObject({
      code: 'lease.not-found',
    });
  },
);

it('a lease from before a limit is not revoked at a name that the tenant wrote afterwards', async () => {
  await using broker = await startYieldingBroker();
  const t = await tenantWith('rabbitmq');
  await t.limit({ networks: items('127.0.0.0/8') });
  const login = { username: 'any', password: 'any', verifyConnection: false };
  await t.call('rabbitmq.putConnection', { ...login, connectionUri: broker.uri });
  await t.call('rabbitmq.putRole', { name: 'app', tags: 'management' });
  const first = await t.call('rabbitmq.login', { name: 'app' });
  const second = await t.call('rabbitmq.login', { name: 'app' });
  await t.limit({ networks: items('127.0.0.2') });
  await t.call('lease.revoke', { leaseId: first['leaseId'] });

  const resolve = dns.lookup;
  using _ = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((_name, ...rest: unknown[]) =>
      Reflect.apply(resolve, dns, ['127.0.0.1', ...rest]),
    );
  const connectionUri = broker.uri.replace('127.0.0.1', 'elsewhere.test');
  await t.call('rabbitmq.putConnection', { ...login, connectionUri });
  await expect(t.call('lease.revoke', { leaseId: second['leaseId'] })).rejects.toThrow(
    "networks of the tenant's profile",
  );
});

it('an exception for an issuer does not cover another host that the issuer names', async () => {
  const asked: string[] = [];
  const answer = () =>
    createHttpServer((request, response) => {
      asked.push(String(request.headers.host));
      response.end(JSON.stringify({ issuer: `http://${issuer}`, jwks_uri: `http://${keys}` }));
    });
  const issuer: string = await listening(answer());
  const keys: string = await listening(answer(), '127.0.0.2');
  const t = await tenantWith('jwt', 'namespace.enableAuth');
  await t.asOperator('jwt.configure', { oidcDiscoveryUrl: `http://${issuer}` });
  await t.call('jwt.putRole', {
    name: 'a',
    roleType: 'jwt',
    userClaim: 'sub',
    boundAudiences: items('a'),
  });
  const token = `${Buffer.from('{"alg":"RS256"}').toString('base64url')}.e30.AAAA`;
  await expect(t.asStranger('jwt.login', { role: 'a', jwt: token })).rejects.toMatchObject({
    code: 'jwt.unavailable',
  });
  expect(asked).toEqual([issuer]);
});

it("the node's PG variables reach the servers of the root namespace, but not those of a tenant", async () => {
  for (const name of ['PGUSER', 'PGDATABASE', 'PGOPTIONS', 'PGAPPNAME', 'PGREPLICATION'])
    vi.stubEnv(name, 'of-the-node');
  let startup = '';
  const server = createServer((socket) =>
    socket.once('data', (bytes) => {
      startup = String(bytes);
      socket.destroy();
    }),
  );
  const connectionUrl = `postgresql://${await listening(server, '127.0.0.9')}/?sslmode=disable`;
  const request = {
    mount: 'it',
    name: 'a',
    pluginName: 'postgresql-database-plugin',
    connectionUrl,
  };
  const t = await tenantWith('database');
  await expect(t.call('database.putConnection', request)).rejects.toThrow('error verifying');
  expect(startup).toContain('application_name');
  expect(startup).not.toContain('of-the-node');
  await v.call('namespace.mount', { path: 'it', type: 'database' });
  await v.codeOf('database.putConnection', request);
  expect(startup).toContain('of-the-node');
});

const OWN = 'http://127.0.0.9:1';
const custom = (name: string) => ({ customEndpoint: { entries: { [name]: OWN } } });
const zone = { name: 'a.example', provider: 'aws', zoneId: 'Z1', useNodeIdentity: true };
const sync = { type: 'aws-sm', name: 'a', region: 'eu-west-1' };

// These writes send no request: only the AWS engine would, and its environment has no credentials.
it.each([
  ['aws', 'awscredentials.putRoot', {}, { stsEndpoint: OWN }],
  ['gcp', 'gcpcredentials.configure', { useInstanceIdentity: true }, custom('iam')],
  ['azure', 'azurecredentials.configure', { useManagedIdentity: true }, custom('graph')],
  ['aws', 'aws.configure', { nodeIdentity: 'environment' }, { iamEndpoint: OWN }],
  ['gcp', 'gcp.configure', { useInstanceIdentity: true }, custom('iam')],
  [
    'azure',
    'azure.configure',
    { tenantId: 'a', resource: 'b', useManagedIdentity: true },
    custom('management'),
  ],
  ['aws', 'acme.putZone', zone, { endpoint: OWN }],
  ['aws', 'sync.putDestination', sync, { endpoint: OWN }],
])(
  "the node's identity at %s needs its own grant for %s, and goes to no other server",
  async (cloud, operation, request, server) => {
    const [type = ''] = operation.split('.');
    const t = await tenantWith(
      type === 'sync' ? 'kv' : type,
      type === cloud ? 'namespace.enableAuth' : undefined,
    );
    await expect(t.asOperator(operation, request)).rejects.toThrow(
      'the root namespace may use the identity',
    );
    await t.limit({
      nodeIdentities: items(...['aws', 'azure', 'gcp'].filter((one) => one !== cloud)),
    });
    await expect(t.asOperator(operation, request)).rejects.toMatchObject(
      overLimit('node_identities'),
    );
    await t.limit({ nodeIdentities: items(cloud) });
    await t.call(operation, request);
    await expect(t.asOperator(operation, { ...request, ...server })).rejects.toThrow(
      "the cloud's own servers",
    );
  },
);

it('a rotation names and runs only the programs of the profile', async () => {
  const t = await tenantWith();
  const secret = { path: 'app' };
  await t.call('kv.put', { ...secret, data: json({ password: 'first' }) });
  await t.limit({ rotationPrograms: items('done') });
  await t.call('kv.putRotation', { ...secret, hookProgram: 'done' });
  await t.call('kv.runRotation', secret);
  await t.limit({ rotationPrograms: items() });
  await expect(t.call('kv.runRotation', secret)).rejects.toThrow('rotation_programs');
  await expect(t.call('kv.putRotation', { ...secret, hookProgram: 'done' })).rejects.toMatchObject(
    overLimit('rotation_programs'),
  );
});
