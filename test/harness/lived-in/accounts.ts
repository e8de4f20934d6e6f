import assert from 'node:assert/strict';
import { Client } from 'ldapts';
import { callQueryService } from '../../../src/outbound/aws/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { base64, mount } from '../everything/thing.ts';
import type { Json, VaultApi } from '../everything/vault-api.ts';
import {
  type Check,
  type Checks,
  renewLease,
  requireRefused,
  revokeLease,
  type Site,
  tokenWith,
} from './check.ts';

/** Whether a credential works at its server. */
type Works = (credential: Json, site: Site) => Promise<boolean>;

const succeeds = (attempt: Promise<unknown>) =>
  attempt.then(
    () => true,
    () => false,
  );

async function inDirectory(
  { ldap }: Site,
  dn: string,
  password: string,
  work?: (client: Client) => Promise<void>,
) {
  const client = new Client({ url: ldap.url, tlsOptions: { ca: ldap.certificate } });
  try {
    await client.bind(dn, password);
    await work?.(client);
  } finally {
    await client.unbind();
  }
}

export function addPeople(site: Site, ...names: readonly string[]): Promise<void> {
  return inDirectory(site, site.ldap.binddn, site.ldap.bindpass, async (client) => {
    for (const sn of names)
      await client.add(`cn=${sn},${site.ldap.userdn}`, {
        objectClass: 'person',
        sn,
        userPassword: 'first',
      });
  });
}

export function awsSettings({ aws: { url, key } }: Site) {
  return {
    access_key: key.accessKey,
    secret_key: key.secretKey,
    iam_endpoint: url,
    sts_endpoint: url,
    sts_region: 'us-east-1',
  };
}

const binds: Works = ({ service_account_name, username = service_account_name, password }, site) =>
  succeeds(inDirectory(site, `cn=${username},${site.ldap.userdn}`, password));
const opens =
  (urlOf: (site: Site) => string): Works =>
  async ({ username, password }, site) =>
    (
      await fetch(urlOf(site), {
        headers: { authorization: `Basic ${base64(`${username}:${password}`)}` },
      })
    ).ok;
const signs: Works = ({ access_key: accessKey, secret_key: secretKey }, { aws }) =>
  succeeds(
    callQueryService(
      'iam',
      'ListRoles',
      {},
      {
        credentials: { accessKey, secretKey },
        reach: anywhere,
        endpoint: { url: aws.url, region: 'us-east-1' },
        signal: AbortSignal.timeout(60_000),
      },
    ),
  );

function leased(
  path: string,
  works: Works,
  setUp: (vault: VaultApi, site: Site) => Promise<void>,
): Check {
  return {
    async fill(vault, site) {
      await setUp(vault, site);
      return await vault.ask(`GET ${path}`);
    },
    async use(vault, lease, site) {
      await renewLease(vault, lease);
      const another = await vault.ask(`GET ${path}`);
      for (const { data } of [lease, another]) assert.ok(await works(data, site));
      await revokeLease(vault, another);
    },
    async end(vault, lease, site) {
      await revokeLease(vault, lease);
      assert.ok(!(await works(lease.data, site)));
    },
  };
}

/** Engines that manage accounts at other servers. */
export const accounts: Checks = {
  'a lease of RabbitMQ': leased(
    'rabbitmq/creds/worker',
    opens((site) => `${site.rabbitmq.connection_uri}/api/whoami`),
    async (vault, site) => {
      await mount(vault, 'rabbitmq', 'rabbitmq');
      await vault.write('rabbitmq/config/connection', site.rabbitmq);
      await vault.write('rabbitmq/config/lease', { ttl: '5h' });
      await vault.write('rabbitmq/roles/worker', {
        tags: 'management',
        vhosts: '{"/":{"read":".*"}}',
      });
    },
  ),
  'a lease of LDAP': leased('ldap/creds/temp', binds, async (vault, { ldap }) => {
    await mount(vault, 'ldap', 'ldap');
    await vault.write('ldap/config', ldap);
    const dn = `dn: cn={{.Username}},${ldap.userdn}\n`;
    await vault.write('ldap/role/temp', {
      creation_ldif: `${dn}objectClass: person\nsn: temp\nuserPassword: {{.Password}}`,
      deletion_ldif: `${dn}changetype: delete`,
      default_ttl: '5h',
    });
  }),
  'a static role of LDAP': {
    async fill(vault, site) {
      await addPeople(site, 'backup');
      await vault.write('ldap/static-role/backup', { username: 'backup', rotation_period: '24h' });
      return await vault.read('ldap/static-cred/backup');
    },
    async use(vault, login, site) {
      assert.equal((await vault.read('ldap/static-cred/backup')).password, login.password);
      assert.ok(await binds(login, site));
    },
    async end(vault, login, site) {
      await vault.write('ldap/rotate-role/backup');
      assert.ok(!(await binds(login, site)));
    },
  },
  'a library of LDAP': {
    async fill(vault, site) {
      await addPeople(site, 'shift1', 'shift2');
      await vault.write('ldap/library/shifts', { service_account_names: 'shift1,shift2' });
      await vault.write('sys/policies/acl/shifts', {
        policy: 'path "ldap/library/shifts/*" { capabilities = ["update"] }',
      });
      const token = await tokenWith(vault, { policies: ['shifts'] });
      return { token, lease: await vault.as(token).ask('POST ldap/library/shifts/check-out', {}) };
    },
    async use(vault, { lease }, site) {
      const { shift1, shift2 } = await vault.read('ldap/library/shifts/status');
      assert.deepEqual([shift1.available, shift2.available], [false, true]);
      await renewLease(vault, lease);
      await requireRefused(vault, 'POST ldap/library/shifts/check-in', {
        service_account_names: 'shift1',
      });
      assert.ok(await binds(lease.data, site));
    },
    async end(vault, { token, lease }, site) {
      assert.ok(await binds(await vault.write('ldap/library/shifts/check-out'), site));
      await vault.as(token).write('ldap/library/shifts/check-in');
      assert.ok(!(await binds(lease.data, site)));
    },
  },
  'a lease of AWS': leased('aws/creds/app', signs, async (vault, site) => {
    await mount(vault, 'aws', 'aws');
    await vault.write('aws/config/root', { ...awsSettings(site), region: 'us-east-1' });
    const policy = {
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Action: 'iam:ListRoles', Resource: '*' }],
    };
    await vault.write('aws/roles/app', {
      credential_type: 'iam_user',
      policy_document: JSON.stringify(policy),
    });
  }),
  'a static role of AWS': {
    async fill(vault) {
      await vault.write('aws/static-roles/reports', {
        username: 'reports',
        rotation_period: '24h',
      });
      return await vault.read('aws/static-creds/reports');
    },
    async use(vault, key, site) {
      assert.equal((await vault.read('aws/static-creds/reports')).secret_key, key.secret_key);
      assert.ok(await signs(key, site));
    },
  },
  'a role of Kubernetes': {
    async fill(vault, { cluster }) {
      await mount(vault, 'cluster', 'kubernetes');
      await vault.write('cluster/config', { ...cluster, disable_local_ca_jwt: true });
      await vault.write('cluster/roles/ci', {
        allowed_kubernetes_namespaces: 'ci',
        kubernetes_role_name: 'edit',
      });
    },
    async use(vault) {
      assert.equal((await vault.read('cluster/roles/ci')).kubernetes_role_name, 'edit');
      await requireRefused(vault, 'POST cluster/creds/ci', { kubernetes_namespace: 'shop' });
    },
  },
  'a lease of a plug-in': leased(
    'notes/creds/2h',
    opens((site) => site.accounts.url),
    async (vault, site) => {
      await mount(vault, 'notes', 'notes');
      await vault.write('notes/config', site.accounts);
    },
  ),
  'the data of a plug-in': {
    fill: (vault) => vault.write('notes/notes/a/größe', { text: 'x'.repeat(100_000) }),
    async use(vault) {
      assert.equal((await vault.as('').read('notes/public/hello')).hello, 'world');
      assert.equal((await vault.read('notes/notes/a/größe')).text.length, 100_000);
      assert.deepEqual((await vault.read('notes/notes/a?list=true')).keys, ['größe']);
    },
  },
  'a lease of a database plug-in': leased(
    'erp/creds/app',
    opens((site) => site.accounts.url),
    async (vault, site) => {
      await mount(vault, 'erp', 'database');
      await vault.write('erp/config/main', {
        ...site.accounts,
        plugin_name: 'erp',
        allowed_roles: '*',
      });
      await vault.write('erp/roles/app', {
        db_name: 'main',
        creation_statements: 'any',
        default_ttl: '5h',
      });
    },
  ),
};
