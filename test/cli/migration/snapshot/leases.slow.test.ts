/** The entries have the form in which OpenBao 2.6 and its plug-ins for the clouds store leases. */
import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hex, sha256 } from '../../../../src/lib/index.ts';
import { issue } from '../../../harness/certificates.ts';
import { hasDirectory, startDirectory } from '../../../harness/directory.ts';
import { startKubernetesCluster } from '../../../harness/kubernetes-cluster.ts';
import { startGoogleIam } from '../../../harness/servers/google-iam.ts';
import { startMicrosoftGraph } from '../../../harness/servers/microsoft-graph.ts';
import { hasMoto, startMoto } from '../../../harness/servers/moto.ts';
import { hasRabbitmq, startRabbitmq } from '../../../harness/servers/rabbitmq.ts';
import { StartedServers } from '../../../harness/servers/started-servers.ts';
import { testIdentity } from '../../../harness/tls.ts';
import { entriesOf, type MovingIn, startMovingIn } from './moving-in.ts';

const HOUR_MS = 3_600_000;
const startMs = Date.now();
const inHours = (hours: number) => new Date(startMs + hours * HOUR_MS).toISOString();
const servers = new StartedServers();
const mounts: Parameters<typeof entriesOf>[0] = {};
/** What the engines have stored in the leases, by their ids. */
const leases: Record<string, object> = {};
/** Whether anything is left of a lease's credential. */
const remains: Record<string, () => boolean | Promise<boolean>> = {};
let to: MovingIn;

async function addRabbitmq() {
  const broker = servers.use(await startRabbitmq(await testIdentity()));
  const { uri: connection_uri, username, password } = broker;
  mounts['rabbitmq'] = { 'config/connection': { connection_uri, username, password } };
  for (const name of ['live', 'expired']) {
    await broker.ask('PUT', `/api/users/${name}`, { password: 'p', tags: '' });
    leases[`rabbitmq/creds/${name}`] = { secret_type: 'creds', username: name };
    remains[`rabbitmq/creds/${name}`] = async () =>
      (await broker.ask('GET', `/api/users/${name}`)).status === 200;
  }
}

async function addDirectory() {
  const {
    admin,
    base,
    secureUrl: url,
    ca,
    root,
    rootPassword,
  } = servers.use(await startDirectory());
  const deletion = (name: string) => `dn: cn=${name},${base}\nchangetype: delete`;
  mounts['ldap'] = {
    config: { LDAP: { url, certificate: ca, binddn: root, bindpass: rootPassword } },
    'role/app': {
      creation_ldif: `dn: cn={{.Username}},${base}\nobjectClass: person\nsn: a`,
      deletion_ldif: deletion('{{.Username}}'),
    },
  };
  const deleted = { live: '{{.Username}}', misspelt: 'x{{.Username}}', odd: '{{.Password}}' };
  for (const [name, text] of Object.entries(deleted)) {
    await admin.add(`cn=${name},${base}`, { objectClass: 'person', sn: 'a' });
    leases[`ldap/creds/app/${name}`] = {
      secret_type: 'creds',
      deletion_ldif: deletion(text),
      template_data: { Username: name, Password: 'p', DisplayName: 'token', RoleName: 'app' },
    };
  }
  remains['ldap/creds/app/live'] = async () =>
    (await admin.search(base, { filter: '(cn=live)' })).searchEntries.length > 0;
  leases['ldap/library/lent'] = { secret_type: 'future-creds' };
}

async function addKubernetes() {
  const { host, ca, token, objects } = servers.use(await startKubernetesCluster());
  const config = { kubernetes_host: host, kubernetes_ca_cert: ca, service_account_jwt: token };
  mounts['kubernetes'] = { config };
  mounts['kubernetes-pod'] = {};
  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  for (const [kind, folder] of Object.entries({
    ServiceAccount: '/api/v1/namespaces/shop/serviceaccounts',
    ClusterRole: `${rbac}/clusterroles`,
    RoleBinding: `${rbac}/namespaces/shop/rolebindings`,
  }))
    objects.set(`${folder}/v-app`, { kind, metadata: { name: 'v-app' } });
  const lease = {
    secret_type: 'kube_token',
    service_account_namespace: 'shop',
    created_service_account: 'v-app',
    created_role: 'v-app',
    created_role_type: 'ClusterRole',
    cluster_role_binding: false,
  };
  leases['kubernetes/creds/live'] = lease;
  leases['kubernetes-pod/creds/live'] = lease;
  leases['kubernetes/creds/existing'] = { ...lease, created_service_account: '', created_role: '' };
  remains['kubernetes/creds/live'] = () => objects.size > 0;
}

async function addAws() {
  const moto = servers.use(await startMoto());
  const { accessKey: access_key, secretKey: secret_key } = await moto.addUser('vault', ['iam:*']);
  await moto.addUser('vault-app', ['iam:ListRoles']);
  const endpoints = { iam_endpoint: moto.url, sts_endpoint: moto.url, region: 'us-east-1' };
  mounts['aws'] = { 'config/root': { access_key, secret_key, ...endpoints } };
  mounts['aws-machine'] = {};
  const lease = { secret_type: 'access_keys', username: 'vault-app', is_sts: false };
  leases['aws/creds/live'] = lease;
  leases['aws-machine/creds/live'] = lease;
  leases['aws/sts/session'] = { ...lease, is_sts: true };
  remains['aws/creds/live'] = async () =>
    (await moto.ask('iam', 'ListUsers', {}))
      .textsAt('ListUsersResponse/ListUsersResult/Users/member/UserName')
      .includes('vault-app');
}

async function addAzure() {
  const graph = servers.use(await startMicrosoftGraph());
  const [own, shared, app] = [
    graph.addApplication(),
    graph.addApplication(),
    graph.addApplication(),
  ];
  const config = {
    tenant_id: graph.tenantId,
    subscription_id: 'shop',
    client_id: own.appId,
    client_secret: graph.addSecret(own).secretText,
    custom_endpoint: { authority: graph.url, graph: graph.url, management: graph.url },
  };
  mounts['azure'] = {
    config,
    'roles/shared': { application_object_id: shared.id, application_id: shared.appId },
  };
  const principal = randomUUID();
  const path = `/subscriptions/shop/providers/Microsoft.Authorization/roleAssignments/${randomUUID()}`;
  graph.principals.set(app.appId, principal);
  graph.assignments.set(path, { role: 'Reader', principal });
  leases['azure/creds/application'] = {
    secret_type: 'service_principal',
    app_object_id: app.id,
    role_assignment_ids: [path],
    permanently_delete: true,
  };
  remains['azure/creds/application'] = () =>
    graph.applications.has(app.id) || graph.assignments.size + graph.deleted.size > 0;
  leases['azure/creds/shared/secret'] = {
    secret_type: 'static_service_principal',
    app_object_id: shared.id,
    key_id: graph.addSecret(shared).keyId,
    key_end_date: inHours(2),
  };
  remains['azure/creds/shared/secret'] = () => shared.passwords.size > 0;
}

async function addGoogle() {
  const google = servers.use(await startGoogleIam());
  const add = (name: string) =>
    google.addAccount(`${name}@shop.iam.gserviceaccount.com`, `${google.url}/token`);
  mounts['gcp'] = {
    config: { CredentialsRaw: add('vault'), custom_endpoint: { iam: google.url } },
  };
  const { client_email: email, private_key_id: id } = JSON.parse(add('app'));
  const key_name = `projects/shop/serviceAccounts/${email}/keys/${id}`;
  leases['gcp/key/live'] = { secret_type: 'service_account_key', key_name };
  remains['gcp/key/live'] = () => google.accounts.get(email)?.has(id) === true;
}

async function addPki() {
  const { x509 } = await issue({ name: 'CN=web', serial: '1a2b3c4d' }, startMs);
  mounts['pki'] = { 'certs/1a-2b-3c-4d': Buffer.from(x509.rawData) };
  leases['pki/issue/live'] = { secret_type: 'pki', serial_number: '1a:2b:3c:4d' };
  leases['pki/issue/unstored'] = { secret_type: 'pki', serial_number: '1a:2b:3c:4e' };
  remains['pki/issue/live'] = async () =>
    (await to.vault.read('pki/cert/1a:2b:3c:4d')).revocation_time === 0;
}

const HOST = { username: 'ana', ip: '192.0.2.1', role_name: 'hosts' };

function addSsh() {
  mounts['ssh'] = { salt: Buffer.from('salt') };
  for (const otp of ['used', 'unused', 'revoked']) {
    leases[`ssh/creds/${otp}`] = { secret_type: 'secret_otp_type', otp };
    if (otp !== 'used') mounts['ssh'][`otp/${hex(sha256(`salt${otp}`))}`] = HOST;
  }
}

function bring() {
  const entries = entriesOf(mounts);
  for (const [id, internal_data] of Object.entries(leases)) {
    const secret = { lease: HOUR_MS * 1e6, renewable: true, internal_data };
    const times = {
      issue_time: inHours(-2),
      expire_time: inHours(id.endsWith('expired') ? -1 : 1),
    };
    entries.set(`sys/expire/id/${id}`, JSON.stringify({ client_token: '', secret, ...times }));
  }
  return to.bring(entries);
}

const revoke = (lease_id: string) => to.vault.write('sys/leases/revoke', { lease_id, sync: true });
const renew = async (lease_id: string) =>
  (await to.vault.ask('POST sys/leases/renew', { lease_id, increment: '5h' })).lease_duration;
const verify = (otp: string) => to.vault.write('ssh/verify', { otp });

const LIVE = [
  'rabbitmq/creds/live',
  'ldap/creds/app/live',
  'kubernetes/creds/live',
  'aws/creds/live',
  'azure/creds/application',
  'azure/creds/shared/secret',
  'gcp/key/live',
  'pki/issue/live',
];

describe.runIf(hasRabbitmq && hasDirectory && hasMoto())('the leases of a snapshot', () => {
  let first: Awaited<ReturnType<typeof bring>>;

  beforeAll(async () => {
    for (const add of [
      addRabbitmq,
      addDirectory,
      addKubernetes,
      addAws,
      addAzure,
      addGoogle,
      addPki,
    ])
      await add();
    addSsh();
    mounts['database'] = { 'config/erp': { plugin_name: 'unregistered' } };
    leases['database/creds/erp'] = { secret_type: 'creds', db_name: 'erp', username: 'a' };
    to = servers.use(await startMovingIn());
    first = await bring();
  }, 300_000);
  afterAll(() => servers[Symbol.asyncDispose]());

  it('are listed if they could not be revoked here', () => {
    expect(first.faults.toSorted()).toEqual(
      [
        /^aws-machine\/creds\/live: .* no access_key/,
        /^database\/config\/erp: .* register an external plug-in/,
        /^database\/creds\/erp: /,
        /^kubernetes-pod\/creds\/live: .* no kubernetes_host/,
        /^ldap\/creds\/app\/odd: .*deletion_ldif/,
        /^ldap\/library\/lent: .*future-creds/,
        /^pki\/issue\/unstored: .* not stored/,
      ].map((pattern) => expect.stringMatching(pattern)),
    );
    for (const at of ['aws', 'kubernetes'])
      expect(first.count(`leases in ${at}/`)).toMatchObject({ new: 1, left: 1 });
  });

  it('bring unused one-time passwords, which another import does not make valid again', async () => {
    expect(await verify('unused')).toEqual(HOST);
    expect((await bring()).faults).toEqual(first.faults);
    for (const otp of ['used', 'unused'])
      await expect(verify(otp)).rejects.toThrow('OTP not found');
  });

  it('are renewed, but not beyond the end of their secret in Azure', async () => {
    expect(await renew('ldap/creds/app/live')).toBe(5 * 3600);
    expect(await renew('azure/creds/shared/secret')).toBeLessThanOrEqual(2 * 3600);
  });

  it.each([...LIVE, 'rabbitmq/creds/expired'])('%s is on hold before the cut-over', async (id) => {
    await expect(revoke(id)).rejects.toThrow('cut-over');
    expect(await remains[id]?.()).toBe(true);
  });

  describe('after the cut-over', () => {
    beforeAll(async () => void (await to.run(['import', 'cut-over', '--yes', '--accept-missing'])));

    it('an expired lease is revoked without a request', async () => {
      await expect.poll(() => remains['rabbitmq/creds/expired']?.()).toBe(false);
    });

    it.each(LIVE)('revoking %s removes its credential', async (id) => {
      expect(await remains[id]?.()).toBe(true);
      await revoke(id);
      expect(await remains[id]?.()).toBe(false);
    });

    it('a one-time password is revoked with its lease', async () => {
      await revoke('ssh/creds/revoked');
      await expect(verify('revoked')).rejects.toThrow('OTP not found');
    });

    it('a revocation fails if its LDIF misses the account', async () => {
      await expect(revoke('ldap/creds/app/misspelt')).rejects.toThrow('cn=misspelt');
    });
  });
});
