import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Attribute, Change } from 'ldapts';
import { hasDirectory, startDirectory } from '../directory.ts';
import { type Claims, startIdentityProvider } from '../identity-provider.ts';
import { startKubernetesApi } from '../kubernetes-api.ts';
import { startKubernetesCluster } from '../kubernetes-cluster.ts';
import { startGithubUsers } from '../servers/github-users.ts';
import { hasKnot, startKnot } from '../servers/knot.ts';
import { hasMariadb, startMariadb } from '../servers/mariadb.ts';
import { hasMongodb, startMongodb } from '../servers/mongodb.ts';
import { hasMonitoring, startMonitoring } from '../servers/monitoring.ts';
import { hasPebble, startPebble } from '../servers/pebble.ts';
import { hasPostgres, startPostgres } from '../servers/postgres.ts';
import { hasRabbitmq, startRabbitmq } from '../servers/rabbitmq.ts';
import { hasRedis, startRedis } from '../servers/redis.ts';
import { hasDomainController, startDomainController } from '../servers/samba.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import type { TestIdentity } from '../tls.ts';
import { startTlsVault } from '../tls-vault.ts';
import { json } from '../vault.ts';

/** The password of every account, which pages give in `typed`. */
const PASSWORD = 'example';
/** A domain refuses simpler passwords. */
const DOMAIN_PASSWORD = 'An-example-1';

/** A server on this machine, with the accounts and data that the pages assume. */
export interface PageServer {
  readonly server?: AsyncDisposable;
  /** Its CA, if it can't use the certificate of the others. */
  readonly ca?: string;
  /** What to use in place of the addresses in the pages. */
  readonly actual: Readonly<Record<string, string>>;
  /** Files that readers are assumed to have, by name. */
  readonly files: Readonly<Record<string, string>>;
}

/** @param vault the address of the reader's cluster. */
type Start = (identity: TestIdentity, vault: string) => Promise<PageServer>;

/** By the name in `<!-- needs: NAME -->`. False if its program is not installed. */
export const pageServers: Readonly<Record<string, Start | false>> = {
  PostgreSQL: hasPostgres && postgres,
  MySQL: hasMariadb && mysql,
  Redis: hasRedis && redis,
  MongoDB: hasMongodb && mongodb,
  LDAP: hasDirectory && directory,
  'Active Directory': hasDomainController && domain,
  RabbitMQ: hasRabbitmq && rabbitmq,
  'a public CA': hasPebble && hasKnot && publicCa,
  Kubernetes: cluster,
  'a pod': pod,
  GitHub: github,
  'an organization on GitHub': organization,
  Alertmanager: hasMonitoring && alertmanager,
  'another vault': anotherVault,
  'an identity provider': identityProvider,
  'a name for the vault': async (_, vault) => ({
    actual: { 'vault.example.com:8200': vault, 'vault.example:8200': vault },
    files: {},
  }),
  'a folder in memory':
    'XDG_RUNTIME_DIR' in process.env && (async () => ({ actual: {}, files: {} })),
};

async function postgres(identity: TestIdentity): Promise<PageServer> {
  const server = await startPostgres([], 'scram-sha-256', identity);
  await server.query('CREATE DATABASE shop');
  await server.query('CREATE ROLE readers');
  for (const name of ['admin', 'vault'])
    await server.query(`CREATE ROLE ${name} SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);
  for (const name of ['shop', 'billing', 'billing_b'])
    await server.query(`CREATE ROLE ${name} LOGIN`);
  const orders = 'CREATE TABLE orders AS SELECT generate_series(1, 3) AS id';
  await server.queryAs({ username: 'admin', password: PASSWORD }, orders, 'shop');
  const address = `127.0.0.1:${server.port}`;
  const actual = { 'db.example.com:5432': address, 'db.example.com/': `${address}/` };
  return { server, actual, files: { 'db-ca.pem': identity.ca, 'server.js': SHOP_PROGRAM } };
}

/** Fails unless its environment has a login that works. */
const SHOP_PROGRAM = `import pg from 'pg';
const { username, password } = process.env;
const shop = new pg.Client('postgresql://' + username + ':' + password + '@db.example.com/shop');
await shop.connect();
await shop.query('SELECT * FROM orders');
await shop.end();
`;

async function mysql(identity: TestIdentity): Promise<PageServer> {
  const server = await startMariadb([], identity);
  await server.query(`CREATE USER vault IDENTIFIED BY '${PASSWORD}'`);
  await server.query('GRANT ALL ON *.* TO vault WITH GRANT OPTION');
  const actual = { 'db.example.com:3306': `127.0.0.1:${server.port}` };
  return { server, actual, files: { 'ca.pem': identity.ca } };
}

async function redis(identity: TestIdentity): Promise<PageServer> {
  const server = await startRedis(true, identity);
  await server.send('ACL', 'SETUSER', 'vault', 'on', `>${PASSWORD}`, '~*', '&*', '+@all');
  const actual = { 'a.example.com,b.example.com port=6379': `127.0.0.1 port=${server.securePort}` };
  return { server, actual, files: { 'ca.pem': identity.ca } };
}

async function mongodb(identity: TestIdentity): Promise<PageServer> {
  const server = await startMongodb({ identity });
  for (const createUser of ['admin', 'vault'])
    await server.run('admin', { createUser, pwd: PASSWORD, roles: ['userAdminAnyDatabase'] });
  const actual = { 'a.example.com,b.example.com/': `${server.hosts}/` };
  return { server, actual, files: { 'ca.pem': identity.ca } };
}

async function directory(identity: TestIdentity): Promise<PageServer> {
  const server = await startDirectory(identity);
  const { admin, base, manager } = server;
  const person = (name: string) => ({
    objectClass: 'inetOrgPerson',
    cn: name,
    sn: name,
    userPassword: PASSWORD,
  });
  await admin.add(manager, person('vault'));
  for (const ou of ['people', 'groups'])
    await admin.add(`ou=${ou},${base}`, { objectClass: 'organizationalUnit' });
  for (const uid of ['ana', 'billing', 'admin-1', 'admin-2'])
    await admin.add(`uid=${uid},ou=people,${base}`, person(uid));
  const member = `uid=ana,ou=people,${base}`;
  for (const cn of ['readers', 'admins'])
    await admin.add(`cn=${cn},ou=groups,${base}`, { objectClass: 'groupOfNames', member });
  return {
    server,
    actual: { 'ldaps://directory.example': server.secureUrl, ',dc=example': `,${base}` },
    files: { 'ca.pem': identity.ca, 'bind-password': PASSWORD },
  };
}

async function domain(identity: TestIdentity): Promise<PageServer> {
  const server = await startDomainController();
  const { admin, base } = server;
  await admin.add(`OU=apps,${base}`, { objectClass: 'organizationalUnit' });
  for (const name of ['ana', 'vault'])
    await admin.add(`CN=${name},CN=Users,${base}`, [
      new Attribute({ type: 'objectClass', values: ['user'] }),
      new Attribute({ type: 'sAMAccountName', values: [name] }),
      new Attribute({ type: 'userPrincipalName', values: [`${name}@${server.domain}`] }),
      new Attribute({
        type: 'unicodePwd',
        values: [Buffer.from(`"${DOMAIN_PASSWORD}"`, 'utf16le')],
      }),
      new Attribute({ type: 'userAccountControl', values: ['512'] }),
    ]);
  const modification = new Attribute({ type: 'member', values: [`CN=vault,CN=Users,${base}`] });
  await admin.modify(
    `CN=Domain Admins,CN=Users,${base}`,
    new Change({ operation: 'add', modification }),
  );
  return {
    server,
    ca: server.ca,
    actual: { 'ldaps://dc1.corp.example': server.secureUrl },
    files: { 'ca.pem': `${identity.ca}\n${server.ca}`, 'domain-password': DOMAIN_PASSWORD },
  };
}

async function rabbitmq(identity: TestIdentity): Promise<PageServer> {
  const server = await startRabbitmq(identity);
  await server.ask('PUT', '/api/users/vault', { password: PASSWORD, tags: 'administrator' });
  return {
    server,
    actual: { 'mq.example.com:15671': `127.0.0.1:${server.securePort}` },
    files: {},
  };
}

async function publicCa(identity: TestIdentity): Promise<PageServer> {
  const knot = await startKnot(Buffer.from(PASSWORD).toString('base64'));
  const pebble = await startPebble(knot.address, { identity });
  const stop = async () => {
    await pebble[Symbol.asyncDispose]();
    await knot[Symbol.asyncDispose]();
  };
  const actual = {
    'https://acme.example.net/directory': `${pebble.config.directory_url} ca_cert=@ca.pem`,
    'ns1.example.com': knot.address,
    'ns2.example.com': knot.address,
    'example.com': 'pages.test',
  };
  return { server: { [Symbol.asyncDispose]: stop }, actual, files: { 'ca.pem': identity.ca } };
}

async function alertmanager(): Promise<PageServer> {
  const folder = temporaryFolder();
  const file = join(folder, 'alertmanager.yml');
  writeFileSync(file, 'route: { receiver: nobody }\nreceivers: [{ name: nobody }]\n');
  const flags = [`--config.file=${file}`, `--storage.path=${folder}`, '--cluster.listen-address='];
  const server = await startMonitoring('prometheus-alertmanager', flags);
  return { server, actual: { 'http://127.0.0.1:9093': server.url }, files: {} };
}

/** A second Strongroom, which has the same API as Vault. */
async function anotherVault(): Promise<PageServer> {
  const server = await startTlsVault([]);
  const { vault, address, identity } = server;
  await vault.call('kv.put', { mount: 'secret', path: 'shop/db', data: json({ user: 'app' }) });
  const files = { 'old-ca.pem': identity.ca, 'old-token': vault.rootToken };
  return { server, actual: { 'old.example:8200': address }, files };
}

function github(): Promise<PageServer> {
  const job = { sub: 'job', ref: 'refs/heads/main' };
  return issuer('https://token.actions.githubusercontent.com', {
    token: { ...job, aud: 'vault', repository: 'shop/web' },
    'job-token': { ...job, aud: 'strongroom', repository: 'example/shop' },
  });
}

async function organization(): Promise<PageServer> {
  const server = await startGithubUsers();
  server.organizations.set(1, 'shop');
  const teams = [{ name: 'Site Ops', slug: 'site-ops', of: 1 }];
  server.users.set('ghp_example', { login: 'ana', organizations: [1], teams });
  const files = { 'github-token': 'ghp_example' };
  return { server, actual: { 'https://api.github.com': server.url }, files };
}

function identityProvider(): Promise<PageServer> {
  const detail = { type: 'vault:path_access', path: 'secret/data/*', capabilities: ['read'] };
  const claims = { sub: 'helper@idp', aud: 'vault', authorization_details: [detail] };
  return issuer('https://idp.example', { 'agent-token': claims });
}

/** @param tokens the claims of signed tokens, by the names of their files. */
async function issuer(
  shown: string,
  tokens: Readonly<Record<string, Claims>>,
): Promise<PageServer> {
  const client = { clientId: 'vault', clientSecret: PASSWORD };
  const server = await startIdentityProvider({ ...client, nowMs: Date.now });
  const exp = Math.floor(Date.now() / 1000) + 3600;
  const files: Record<string, string> = {};
  for (const [name, claims] of Object.entries(tokens))
    files[name] = await server.sign({ ...claims, exp });
  return { server, ca: server.ca, actual: { [shown]: server.issuer }, files };
}

async function cluster(): Promise<PageServer> {
  const server = await startKubernetesCluster();
  const actual = { 'https://cluster.example.com:6443': server.host };
  return { server, actual, files: { 'ca.pem': server.ca, token: server.token } };
}

/** A test can't put a token where a pod has it, so the login names its file. */
async function pod(): Promise<PageServer> {
  const server = await startKubernetesApi();
  const audiences = ['https://kubernetes.default.svc'];
  server.pods.set('of.the.pod', {
    username: 'system:serviceaccount:shop:web',
    uid: '1',
    audiences,
  });
  return {
    server,
    actual: { 'https://cluster.example:6443': server.host, '# in a pod': 'jwt=@pod-token #' },
    files: { 'ca.crt': server.ca, 'pod-token': 'of.the.pod' },
  };
}
