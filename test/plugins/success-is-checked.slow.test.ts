// No store may report a copy as written or removed, and no engine a credential as revoked, unless the service has done it.
// A new store, kind of lease or database needs a row here.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { anywhere } from '../../src/outbound/reach/index.ts';
import {
  awsEngine,
  azureEngine,
  databaseEngine,
  directoryEngine,
  githubEngine,
  googleEngine,
  rabbitmqEngine,
  serviceAccountEngine,
} from '../../src/plugins/engines/index.ts';
import { changedDestination } from '../../src/plugins/features/secret-sync/checked-destination.ts';
import { openStore } from '../../src/plugins/features/secret-sync/open-store.ts';
import { storeKind, storeTypes } from '../../src/plugins/features/secret-sync/store-kinds.ts';
import { StoreFailure } from '../../src/plugins/features/secret-sync/store-requests.ts';
import { allPlugins } from '../../src/server/plugins.ts';
import { type HttpVault, startHttpVault } from '../api/http/http-vault.ts';
import { startAzureApi } from '../harness/azure-api.ts';
import { hasDirectory, startDirectory } from '../harness/directory.ts';
import { startGithubSecrets } from '../harness/github-secrets.ts';
import { startGitlabVariables } from '../harness/gitlab-variables.ts';
import { startGoogleApi } from '../harness/google-api.ts';
import { startGoogleSecrets } from '../harness/google-secrets.ts';
import { startKeyVault } from '../harness/key-vault.ts';
import { startApiServer } from '../harness/kubernetes/api-server.ts';
import { startKubernetesCluster } from '../harness/kubernetes-cluster.ts';
import { believedLies } from '../harness/servers/believed-lies.ts';
import { type FaultyFront, startFaultyFront } from '../harness/servers/faulty-front.ts';
import { startGithub } from '../harness/servers/github.ts';
import { startGoogleIam } from '../harness/servers/google-iam.ts';
import { hasMariadb, startMariadb } from '../harness/servers/mariadb.ts';
import { startMicrosoftGraph } from '../harness/servers/microsoft-graph.ts';
import { hasMongodb, startMongodb } from '../harness/servers/mongodb.ts';
import { hasMoto, type Moto, startMoto } from '../harness/servers/moto.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';
import { hasRedis, startRedis } from '../harness/servers/redis.ts';
import { StartedServers } from '../harness/servers/started-servers.ts';
import { startStoreServer } from '../harness/store-server.ts';
import { startVercelVariables } from '../harness/vercel-variables.ts';

const SETTLED_MS = 600_000;
/** Waits end at once. */
const clock = {
  ...systemClock,
  after: (_: number, done: () => void) => systemClock.after(0, done),
};
const isWithMoto = hasMoto();

let moto: Moto;
let http: HttpVault;
beforeAll(async () => {
  const options = { clock, environment: {} };
  http = await startHttpVault([
    awsEngine(options),
    azureEngine(options),
    googleEngine(options),
    githubEngine({ clock }),
    rabbitmqEngine(),
    serviceAccountEngine(),
    directoryEngine(),
    databaseEngine(),
  ]);
  if (isWithMoto) moto = await startMoto();
});
afterAll(async () => {
  await http?.[Symbol.asyncDispose]();
  await moto?.[Symbol.asyncDispose]();
});

/** The servers of one row. */
class Servers extends StartedServers {
  async front(...behind: Parameters<typeof startFaultyFront>): Promise<FaultyFront> {
    return this.use(await startFaultyFront(...behind));
  }
}

type StoreRow = (servers: Servers) => Promise<readonly [FaultyFront, settings: object]>;

const atAws =
  (service: string): StoreRow =>
  async (servers) => {
    const { accessKey, secretKey } = await moto.addUser(service, [`${service}:*`]);
    const front = await servers.front(moto.url, { apis: [`aws:${service}`] });
    return [front, { region: 'eu-west-1', accessKeyId: accessKey, secretAccessKey: secretKey }];
  };

const STORES: Readonly<Record<string, StoreRow>> = {
  'aws-sm': atAws('secretsmanager'),
  'aws-ssm': atAws('ssm'),
  async 'azure-kv'(servers) {
    const { url: endpoint } = servers.use(await startAzureApi());
    const front = await servers.front(servers.use(await startKeyVault()).url);
    return [
      front,
      {
        endpoint,
        keyVaultUri: front.url,
        tenantId: 'tenant',
        clientId: 'vault',
        clientSecret: 'right',
      },
    ];
  },
  async 'gcp-sm'(servers) {
    const account = 'vault@shop.iam.gserviceaccount.com';
    const credentials = servers.use(await startGoogleApi(Date.now)).keyFile(account);
    const { url } = servers.use(await startGoogleSecrets('shop', account));
    return [await servers.front(url), { credentials }];
  },
  async gh(servers) {
    let nowMs = 0;
    const { url, token } = servers.use(
      await startGithubSecrets(['repos/a/b/actions/secrets'], () => (nowMs += 1_000)),
    );
    return [
      await servers.front(url),
      { accessToken: token, repositoryOwner: 'a', repositoryName: 'b' },
    ];
  },
  async gitlab(servers) {
    const { url, token } = servers.use(await startGitlabVariables(['projects/1']));
    return [await servers.front(url), { accessToken: token, projectId: '1' }];
  },
  async k8s(servers) {
    const cluster = servers.use(await startApiServer());
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/shop';
    cluster.put('/api/v1/namespaces/shop/serviceaccounts/vault', {});
    cluster.put(`${rbac}/roles/all`, {
      rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['*'] }],
    });
    cluster.put(`${rbac}/rolebindings/all`, {
      roleRef: { kind: 'Role', name: 'all' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'vault' }],
    });
    const settings = { accessToken: cluster.tokenOf('shop', 'vault'), kubernetesNamespace: 'shop' };
    return [await servers.front(cluster.host, { ca: cluster.ca }), settings];
  },
  async 'vercel-project'(servers) {
    const { url, token } = servers.use(await startVercelVariables('prj_1', 'team', Date.now));
    const project = {
      projectId: 'prj_1',
      teamId: 'team',
      deploymentEnvironments: { items: ['production'] },
    };
    return [await servers.front(url), { accessToken: token, ...project }];
  },
};

describe('a copy', () => {
  it('is tried in each type of store', () => {
    expect(new Set(Object.keys(STORES))).toEqual(new Set(storeTypes));
  });

  it.for(Object.entries(STORES))(
    'in %s counts as written or removed only if it is',
    async ([type, start], { skip }) => {
      skip(type.startsWith('aws') && !isWithMoto);
      await using servers = new Servers();
      const [front, settings] = await start(servers);
      const kind = await storeKind(type);
      const destination = changedDestination(
        kind,
        { endpoint: front.url, caCert: front.ca, ...settings },
        undefined,
        new SystemRandom(),
      );
      const reach = anywhere;
      const store = openStore(
        { reach, clock, signal: new AbortController().signal },
        type,
        kind,
        destination,
      );
      const mark = 'ours';
      const write = async (text: string, value: string) => {
        const name = kind.nameOf(text);
        const copy = { name, value, version: 1, fields: { value }, mark, tags: {} };
        await store.write(copy, await store.find(name, mark));
      };
      // As in a real pass, a copy that is not found needs no removal.
      const remove = async (text: string) => {
        const found = await store.find(kind.nameOf(text), mark);
        if (found !== undefined) await store.remove(kind.nameOf(text), found);
      };
      const lies = (change: () => Promise<void>) =>
        believedLies(front, () =>
          change().then(
            () => true,
            (error: unknown) => (error instanceof StoreFailure ? false : Promise.reject(error)),
          ),
        );
      await write('honest', 'first');
      await write('honest', 'second');
      await remove('honest');
      expect(await lies(() => write('app', 'first'))).toEqual([]);
      await write('app', 'first');
      expect(await lies(() => write('app', 'second'))).toEqual([]);
      expect(await lies(() => remove('app'))).toEqual([]);
      await remove('app');
      expect(await store.find(kind.nameOf('app'), mark)).toBeUndefined();
    },
  );
});

/** Sends a request that has to succeed. */
async function must(line: string, body?: object) {
  const { status, text, json } = await http.ask(line, body);
  if (status >= 300) throw new Error(`${line}: ${text}`);
  return json;
}

/** Mounts an engine, and writes its settings. */
async function mount(path: string, type: string, settings: Readonly<Record<string, object>>) {
  http.vault.clock.nowMs = Date.now();
  await must(`POST /v1/sys/mounts/${path}`, { type });
  for (const [name, body] of Object.entries(settings)) await must(`POST /v1/${path}/${name}`, body);
}

async function isRevoked(lease_id: string): Promise<boolean> {
  const { status } = await http.ask('PUT /v1/sys/leases/revoke', { lease_id, sync: true });
  return status < 300;
}

const leaseOf = (line: string, body?: object) => async (): Promise<string> =>
  (await must(line, body)).lease_id;

type EngineRow = (
  servers: Servers,
  path: string,
) => Promise<readonly [FaultyFront, issue: () => Promise<string>]>;

const atAzure =
  (isNew: boolean): EngineRow =>
  async (servers, path) => {
    const graph = servers.use(await startMicrosoftGraph());
    const front = await servers.front(graph.url);
    const own = graph.addApplication();
    const azure_roles = '[{"role_name":"Reader","scope":"/subscriptions/shop"}]';
    await mount(path, 'azure', {
      config: {
        tenant_id: graph.tenantId,
        client_id: own.appId,
        client_secret: graph.addSecret(own).secretText,
        custom_endpoint: { authority: front.url, graph: front.url, management: front.url },
      },
      'roles/app': isNew ? { azure_roles } : { application_object_id: graph.addApplication().id },
    });
    return [front, leaseOf(`GET /v1/${path}/creds/app`)];
  };

async function atGoogle(servers: Servers, path: string) {
  const google = servers.use(await startGoogleIam());
  const front = await servers.front(google.url);
  const email = 'vault@shop.iam.gserviceaccount.com';
  const credentials = google.addAccount(email, `${front.url}/token`);
  google.policies.set('projects/shop', { version: 1, etag: 'first', bindings: [] });
  await mount(path, 'gcp', {
    config: { credentials, custom_endpoint: { iam: front.url, cloudresourcemanager: front.url } },
    'static-account/app': { service_account_email: email, secret_type: 'service_account_key' },
  });
  return front;
}

/** The kinds of leases whose servers speak HTTP. */
const ENGINES: Readonly<Record<string, EngineRow>> = {
  async 'awscredentials user'(servers, path) {
    const { accessKey, secretKey } = await moto.addUser('engine', ['iam:*']);
    const front = await servers.front(moto.url, { apis: ['aws:iam', 'aws:sts'] });
    const policy_document =
      '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:ListRoles","Resource":"*"}]}';
    await mount(path, 'aws', {
      'config/root': {
        access_key: accessKey,
        secret_key: secretKey,
        iam_endpoint: front.url,
        sts_endpoint: front.url,
      },
      'roles/app': { credential_type: 'iam_user', policy_document },
    });
    return [front, leaseOf(`GET /v1/${path}/creds/app`)];
  },
  'azurecredentials secret': atAzure(false),
  'azurecredentials application': atAzure(true),
  async 'gcpcredentials key'(servers, path) {
    return [await atGoogle(servers, path), leaseOf(`GET /v1/${path}/static-account/app/key`)];
  },
  async 'gcpcredentials account'(servers, path) {
    const bindings =
      'resource "//cloudresourcemanager.googleapis.com/projects/shop" { roles = ["roles/viewer"] }';
    let count = 0;
    const issue = async () => {
      const name = `app${++count}`;
      await must(`POST /v1/${path}/roleset/${name}`, {
        project: 'shop',
        secret_type: 'service_account_key',
        bindings,
      });
      const { data } = await must(`LIST /v1/sys/leases/lookup/${path}/account/${name}`);
      return `${path}/account/${name}/${data.keys[0]}`;
    };
    return [await atGoogle(servers, path), issue];
  },
  async 'github token'(servers, path) {
    const github = servers.use(await startGithub(() => http.vault.clock.nowMs));
    const front = await servers.front(github.url);
    const { appId: app_id, installationId: installation_id, privateKey: private_key } = github;
    await mount(path, 'github', {
      config: { app_id, installation_id, private_key, base_url: front.url },
      'roles/app': { repositories: 'shop' },
    });
    return [front, leaseOf(`GET /v1/${path}/creds/app`)];
  },
  async 'rabbitmq login'(servers, path) {
    // After rabbitmq.com/docs/http-api-reference. The real broker, which takes too long to start, is in rabbitmq.long.test.ts.
    const users = new Set(['/api/whoami']);
    const broker = await startStoreServer(({ method, path: user }) => {
      if (method === 'PUT') users.add(user);
      if (!users.has(user))
        return { status: 404, json: { error: 'Object Not Found', reason: 'Not Found' } };
      if (method === 'DELETE') users.delete(user);
      return method === 'GET'
        ? { status: 200, json: { tags: ['administrator'] } }
        : { status: 204 };
    });
    const front = await servers.front(servers.use(broker).url);
    await mount(path, 'rabbitmq', {
      'config/connection': { connection_uri: front.url, username: 'vault', password: 'any' },
      'roles/app': { tags: 'monitoring' },
    });
    return [front, leaseOf(`GET /v1/${path}/creds/app`)];
  },
  async 'serviceaccount token'(servers, path) {
    const { host, ca, token } = servers.use(await startKubernetesCluster());
    const front = await servers.front(host, { ca });
    await mount(path, 'kubernetes', {
      config: {
        kubernetes_host: front.url,
        kubernetes_ca_cert: front.ca,
        service_account_jwt: token,
      },
      'roles/app': { allowed_kubernetes_namespaces: 'shop', kubernetes_role_name: 'view' },
    });
    return [front, leaseOf(`POST /v1/${path}/creds/app`, {})];
  },
};

/** Prepares a real server, and the role "app" whose revocation leaves the credential valid. @returns whether it works. */
type ServerRow = (
  servers: Servers,
  path: string,
) => Promise<(login: { username: string; password: string }) => Promise<unknown>>;

const mountDatabase = (
  path: string,
  { username, password }: { username: string; password: string },
  connection: object,
  role: object,
) =>
  mount(path, 'database', {
    'config/db': { username, password, allowed_roles: '*', ...connection },
    'roles/app': { db_name: 'db', ...role },
  });

/** The kinds of leases with other protocols, each with whether its server is installed. */
const SERVERS: Readonly<Record<string, readonly [boolean, ServerRow]>> = {
  'database postgresql': [
    hasPostgres,
    async (servers, path) => {
      const db = servers.use(await startPostgres());
      const connection_url = `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`;
      await mountDatabase(
        path,
        db,
        { plugin_name: 'postgresql-database-plugin', connection_url },
        {
          creation_statements: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`],
          revocation_statements: ['ALTER ROLE "{{name}}" LOGIN'],
        },
      );
      return (login) => db.queryAs(login, 'SELECT 1');
    },
  ],
  'database mysql': [
    hasMariadb,
    async (servers, path) => {
      const db = servers.use(await startMariadb());
      const connection_url = `{{username}}:{{password}}@tcp(127.0.0.1:${db.port})/`;
      await mountDatabase(
        path,
        db,
        { plugin_name: 'mysql-database-plugin', connection_url },
        {
          creation_statements: ["CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'"],
          revocation_statements: ["ALTER USER '{{name}}' ACCOUNT UNLOCK"],
        },
      );
      return (login) => db.queryAs(login, 'SELECT 1');
    },
  ],
  'database mongodb': [
    hasMongodb,
    async (servers, path) => {
      const db = servers.use(await startMongodb());
      const own = { username: 'vault', password: 'any' };
      // The vault may drop users only in "archive", where MongoDB truly answers that this one doesn't exist.
      const privileges = [
        { resource: { db: 'shop', collection: '' }, actions: ['createUser', 'grantRole'] },
        { resource: { db: '', collection: '' }, actions: ['viewUser'] },
        { resource: { db: 'archive', collection: '' }, actions: ['dropUser'] },
      ];
      await db.run('admin', { createRole: 'issuer', privileges, roles: [] });
      await db.run('admin', { createUser: own.username, pwd: own.password, roles: ['issuer'] });
      const connection_url = `mongodb://{{username}}:{{password}}@${db.hosts}/admin`;
      await mountDatabase(
        path,
        own,
        { plugin_name: 'mongodb-database-plugin', connection_url },
        {
          creation_statements: ['{"db": "shop", "roles": [{"role": "read"}]}'],
          revocation_statements: ['{"db": "archive"}'],
        },
      );
      return (login) => db.runAs(login, 'shop', { find: 'orders' });
    },
  ],
  'database redis': [
    hasRedis,
    async (servers, path) => {
      const db = servers.use(await startRedis());
      await db.send('ACL', 'SETUSER', db.username, '-acl|deluser');
      await mountDatabase(
        path,
        db,
        { plugin_name: 'redis-database-plugin', host: '127.0.0.1', port: db.port },
        { creation_statements: ['["+ping"]'] },
      );
      return (login) => db.sendAs(login, 'PING');
    },
  ],
  'directory account': [
    hasDirectory,
    async (servers, path) => {
      const { admin, base, url, manager } = servers.use(await startDirectory());
      await admin.add(manager, {
        objectClass: ['organizationalRole', 'simpleSecurityObject'],
        cn: 'vault',
        userPassword: 'any',
      });
      await mount(path, 'ldap', {
        config: { url, binddn: manager, bindpass: 'any' },
        'role/app': {
          creation_ldif: `dn: cn={{.Username}},${base}\nobjectClass: person\ncn: {{.Username}}\nsn: any\nuserPassword: {{.Password}}`,
          deletion_ldif: `dn: cn={{.Username}},ou=misspelt,${base}\nchangetype: delete`,
        },
      });
      return ({ username }) => admin.search(`cn=${username},${base}`, { scope: 'base' });
    },
  ],
};

/** The kinds of leases that remove nothing at another server, with the reason. */
const OTHERS = {
  'awscredentials session': 'AWS cannot end a session',
  'gcpcredentials token': 'Google cannot end an access token',
  'directory lent': 'its password is rotated, and the rotation logs in with the new one',
  'pki certificate': 'the vault keeps the list of revocations',
  'ssh password': 'the vault verifies the password',
};

describe('a credential', () => {
  it('is tried for each kind of lease and database', async () => {
    await mount('kinds', 'database', {});
    const { text } = await http.ask('POST /v1/kinds/config/db', { plugin_name: 'none' });
    const databases = [...text.matchAll(/([a-z]+)[a-z-]*-database-plugin/g)].map(
      ([, name]) => `database ${name?.replace('valkey', 'redis')}`,
    );
    // Only an external plug-in itself knows what its credentials are for.
    const builtIn = allPlugins().filter(({ hostsExternal }) => !hostsExternal);
    const leases = builtIn.flatMap(({ type, leases = {} }) =>
      type === 'database' ? databases : Object.keys(leases).map((kind) => `${type} ${kind}`),
    );
    expect(new Set(Object.keys({ ...ENGINES, ...SERVERS, ...OTHERS }))).toEqual(new Set(leases));
  });

  it.for(Object.entries(ENGINES))(
    'of %s counts as revoked only if it is',
    async ([name, start], { skip }) => {
      skip(name.startsWith('aws') && !isWithMoto);
      await using servers = new Servers();
      const [front, issue] = await start(servers, name.replace(' ', '-'));
      expect(await isRevoked(await issue())).toBe(true);
      const lease = await issue();
      // After some minutes, the vault believes a cloud that says that something doesn't exist.
      http.vault.clock.nowMs += SETTLED_MS;
      expect(await believedLies(front, () => isRevoked(lease))).toEqual([]);
      expect(await isRevoked(lease)).toBe(true);
    },
  );

  it.for(Object.entries(SERVERS))(
    'of %s is not revoked while it works',
    async ([name, [isInstalled, start]], { skip }) => {
      skip(!isInstalled);
      await using servers = new Servers();
      const path = name.replace(' ', '-');
      const use = await start(servers, path);
      const { data, lease_id } = await must(`GET /v1/${path}/creds/app`);
      expect(await isRevoked(lease_id)).toBe(false);
      await expect(use(data)).resolves.toBeDefined();
    },
  );
});
