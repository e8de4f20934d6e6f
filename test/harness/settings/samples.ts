import type { Payload } from '../../../src/lib/index.ts';
import { issue } from '../certificates.ts';
import { rsaKey } from '../engine-things.ts';
import { newManagedKey } from '../managed-keys.ts';
import { json } from '../vault.ts';
import { CREDENTIAL, type SampleName, type SampleServers } from './sample-servers.ts';

export type Call = (operation: string, payload: Payload) => Promise<Payload>;

/**
 * The values of a first write. Unless they are among them, `mount` is the plug-in's type, and every other field of the
 * path is the sample's name. A function first creates or looks up what the setting needs.
 */
type Sample = Payload | ((call: Call) => Promise<Payload>);
type Samples = Readonly<Record<string, Sample>>;

export const NEEDS_REAL_SERVERS = [
  'database.putStaticRole',
  'directory.putStaticRole',
  'directory.putLibrary',
  'hsm.putKey',
];

const HOUR_MS = 3_600_000;
const UUID = '01234567-89ab-cdef-0123-456789abcdef';
const BASE_DN = 'dc=shop,dc=example';

/** A small valid setting of each kind, by the name of its write, in an order in which they can be created. */
export function samplesOf(name: SampleName, servers: SampleServers): Samples {
  return {
    ...systemSamples(name, servers),
    ...identitySamples(name, servers),
    ...keySamples(name, servers),
    ...accountSamples(name, servers),
    ...authSamples(name, servers),
  };
}

/** For settings that only store an address. It is a mock's, so that even a mistake reaches nothing else. */
const unusedHost = ({ cloud }: SampleServers) => new URL(cloud).host;

/** A sample that needs one other request first. */
const after =
  (operation: string, request: Payload, values: Payload = {}): Sample =>
  async (call) => {
    await call(operation, request);
    return values;
  };

function systemSamples(name: SampleName, servers: SampleServers): Samples {
  const secret = { mount: 'kv', path: name, data: json({ password: CREDENTIAL }) };
  return {
    'policy.put': { policy: 'path "a" { capabilities = ["read"] }' },
    'policy.putPassword': { policy: 'length = 20\nrule "charset" { charset = "abcdefgh" }' },
    'namespace.create': { path: `team-${name}` },
    'namespace.mount': { type: 'kv' },
    'namespace.enableAuth': { type: 'userpass' },
    'token.putRole': {},
    'config.putProtection': { enabled: true },
    'config.putVaultVersion': { version: '2.0.3' },
    'seal.putRotationSchedule': { intervalMs: 48 * HOUR_MS },
    'cluster.putAutopilot': { maxTrailingLogs: 500 },
    'cluster.putRateQuota': after(
      'namespace.mount',
      { path: `rate-${name}`, type: 'kv' },
      { path: `rate-${name}/`, rate: '1000' },
    ),
    'cluster.putLeaseQuota': after(
      'namespace.mount',
      { path: `lease-${name}`, type: 'kv' },
      { path: `lease-${name}/`, max: 1000 },
    ),
    'tenant.putProfile': { maxTokens: 1000 },
    'tenant.putAssignment': async (call) => {
      await call('namespace.create', { path: `tenant-${name}` });
      await call('tenant.putProfile', { name: `of-tenant-${name}` });
      return { name: `tenant-${name}`, profile: `of-tenant-${name}` };
    },
    'tenant.putConfig': { defaultProfile: '' },
    'cluster.putQuotaSettings': { audits: true },
    'cluster.setPageHeader': { name: `X-${name}`, values: ['a'] },
    'consistency.putClusterRule': { outageMs: HOUR_MS },
    'consistency.putMountRule': after(
      'namespace.mount',
      { path: `outage-${name}`, type: 'kv' },
      { path: `outage-${name}`, outageMs: HOUR_MS },
    ),
    'audit.setHeader': { name: `x-${name}` },
    'approval.configure': { maxTtlMs: HOUR_MS },
    'deleted.putConfig': { waitingTimeMs: 48 * HOUR_MS },
    'cors.set': { allowedOrigins: [servers.cloud] },
    'counter.putSettings': { retentionMonths: 50 },
    'leak.configure': { enabled: true },
    'kv.putConfig': { maxVersions: 5 },
    'kv.putRotation': after('kv.put', secret),
    'kv.putLinkPermissions': after('kv.put', secret, {
      permissions: [{ to: 'kv/linking', fields: [] }],
    }),
    'broker.putService': {
      hosts: [`${name}.localhost`],
      credentials: [{ secret: 'kv/sample#password' }],
    },
    'sync.configure': { queueCapacity: 500 },
    'sync.putDestination': {
      type: 'gitlab',
      endpoint: servers.cloud,
      accessToken: CREDENTIAL,
      projectId: name,
    },
    'sync.putAssociation': after('kv.put', secret, {
      type: 'gitlab',
      name: 'sample',
      path: `kv/${name}`,
    }),
    'hsm.putKey': newManagedKey(name),
    'catalog.register': {
      kind: 'secret',
      command: 'program',
      sha256: servers.pluginSha256,
      env: [`KEY=${CREDENTIAL}`],
    },
  };
}

function identitySamples(name: SampleName, servers: SampleServers): Samples {
  const alias =
    (operation: string, owner: Payload): Sample =>
    async (call) => ({
      name,
      canonicalId: (await call(operation, { name: `aliased-${name}`, ...owner }))['id'],
      mountAccessor: (await call('namespace.getAuth', { path: 'userpass' }))['accessor'],
    });
  return {
    'identity.putEntityByName': {},
    'identity.putGroupByName': {},
    'identity.putEntityAlias': alias('identity.putEntityByName', {}),
    'identity.putGroupAlias': alias('identity.putGroupByName', { type: 'external' }),
    'registry.putAgentByName': async (call) => ({
      entityId: (await call('identity.putEntityByName', { name: `agent-${name}` }))['id'],
    }),
    'oauth.putProfile': {
      issuerId: `https://${unusedHost(servers)}/${name}`,
      audiences: { items: [name] },
      useJwks: false,
      publicKeys: [{ keyId: name, pem: servers.certificate }],
    },
    'mfa.putMethod': { name, issuer: name },
    'mfa.putRule': async (call) => ({
      methodIds: [(await call('mfa.putMethod', { name: `used-${name}`, issuer: name }))['id']],
      types: ['ldap'],
    }),
    'issuer.configure': { issuer: servers.cloud },
    'issuer.putKey': { algorithm: 'ES256' },
    'issuer.putRole': { key: 'sample' },
    'provider.putScope': {},
    'provider.putAssignment': {},
    'provider.putClient': { key: 'sample' },
    'provider.putProvider': {},
  };
}

function keySamples(name: SampleName, servers: SampleServers): Samples {
  const ec = { keyType: 'ec', keyBits: 256 };
  return {
    'pki.putIssuer': after(
      'pki.generateRoot',
      {
        mount: 'pki',
        exported: 'internal',
        commonName: name,
        issuerName: name,
        keyName: name,
        ...ec,
      },
      { issuerName: name },
    ),
    'pki.putRole': {},
    'pki.putUrls': { ocspServers: [servers.cloud] },
    'pki.putCluster': { path: `${servers.cloud}/v1/pki` },
    'pki.putIssuersConfig': { default: 'sample' },
    'pki.putKeysConfig': { default: 'sample' },
    'pki.putCrlConfig': { expiryMs: 96 * HOUR_MS },
    'pki.putAutoTidy': { tidyCertStore: true },
    'pki.putAcmeConfig': { allowedRoles: ['*'] },
    'pki.putEstConfig': { defaultPathPolicy: 'role:sample' },
    'pki.putScepConfig': { defaultPathPolicy: 'role:sample' },
    'transit.configureKey': after(
      'transit.createKey',
      { mount: 'transit', name },
      { deletionAllowed: true },
    ),
    'transit.putSettings': { disableUpsert: true },
    'transit.putCacheSettings': { size: 100 },
    'ssh.setDefaultIssuer': after(
      'ssh.importIssuer',
      { mount: 'ssh', issuerName: name, keyType: 'ed25519' },
      { default: name },
    ),
    'ssh.putRole': { keyType: 'ca', allowUserCertificates: true },
    'ssh.putZeroAddress': after(
      'ssh.putRole',
      { mount: 'ssh', role: `otp-${name}`, keyType: 'otp', defaultUser: name },
      { roles: [`otp-${name}`] },
    ),
    'acme.configure': { directoryUrl: servers.acme, eabKid: name, eabHmacKey: CREDENTIAL },
    'acme.putZone': {
      name: `${name}.example`,
      provider: 'rfc2136',
      server: unusedHost(servers),
      nameservers: [unusedHost(servers)],
      tsigName: name,
      tsigSecret: CREDENTIAL.repeat(2),
    },
    'acme.putCert': { domains: [`${name}.sample.example`], secret: `kv/certificate-${name}` },
    'kmip.putConfig': { listenAddrs: ['127.0.0.1:5696'] },
    'kmip.putScope': {},
    'kmip.putRole': { scope: 'sample', operationGet: true },
    'kmip.updateCa': async (call) => {
      const { certificate } = await issue({ name: `CN=${name}`, isCa: true }, Date.now());
      const mapping = { scopeName: 'sample', roleName: 'sample' };
      await call('kmip.importCa', { mount: 'kmip', name, caPem: certificate, ...mapping });
      return mapping;
    },
    'kmip.putListener': after(
      'kmip.generateCa',
      { mount: 'kmip', name: `own-${name}`, ...ec },
      { ca: `own-${name}`, address: `127.0.0.1:${5696 + name.length}` },
    ),
  };
}

function accountSamples(name: SampleName, servers: SampleServers): Samples {
  const { aws, cloud, real } = servers;
  const host = unusedHost(servers);
  const rotationPeriodMs = HOUR_MS;
  const account = `dn: cn={{.Username}},${BASE_DN}`;
  const serviceAccountEmail = `${name}@example.com`;
  return {
    'database.putConnection': {
      pluginName: 'postgresql-database-plugin',
      connectionUrl: `postgresql://${real ? `127.0.0.1:${real.postgres.port}` : host}/postgres?sslmode=disable`,
      username: `root_${name}`,
      password: CREDENTIAL,
      allowedRoles: ['*'],
      verifyConnection: false,
    },
    'database.putRole': { dbName: 'sample', creationStatements: ['CREATE ROLE "{{name}}"'] },
    'database.putStaticRole': {
      name: `static-${name}`,
      dbName: 'sample',
      username: `app_${name}`,
      rotationPeriodMs,
    },
    'rabbitmq.putConnection': {
      connectionUri: servers.broker,
      username: 'any',
      password: CREDENTIAL,
    },
    'rabbitmq.putTimes': { ttlMs: HOUR_MS },
    'rabbitmq.putRole': { tags: 'management' },
    'directory.configure': {
      url: real?.directory.url ?? `ldap://${host}`,
      binddn: `cn=admin,${BASE_DN}`,
      bindpass: real ? 'admin' : CREDENTIAL,
      userdn: BASE_DN,
    },
    'directory.putRole': {
      creationLdif: `${account}\nobjectClass: person\nsn: any`,
      deletionLdif: `${account}\nchangetype: delete`,
    },
    'directory.putStaticRole': { username: name, rotationPeriodMs },
    'directory.putLibrary': { serviceAccountNames: [`lent-${name}`] },
    'serviceaccount.configure': { ...kubernetesOf(servers), serviceAccountJwt: JWT },
    'serviceaccount.putRole': { allowedKubernetesNamespaces: [name], serviceAccountName: name },
    'awscredentials.putRoot': {
      accessKey: 'any',
      secretKey: CREDENTIAL,
      iamEndpoint: aws,
      stsEndpoint: aws,
    },
    'awscredentials.putTimes': { leaseMs: HOUR_MS, leaseMaxMs: 24 * HOUR_MS },
    'awscredentials.putRole': { credentialType: 'assumed_role', roleArns: [roleArn(name)] },
    'awscredentials.putStaticRole': { username: name, rotationPeriodMs },
    'github.configure': { appId: '1', installationId: 1, privateKey: rsaKey(), baseUrl: cloud },
    'github.putRole': { repositories: [name] },
    'gcpcredentials.configure': {
      credentials: googleKey(servers),
      customEndpoint: { iam: cloud, iamcredentials: cloud, cloudresourcemanager: cloud },
    },
    'gcpcredentials.putImpersonatedAccount': { serviceAccountEmail },
    'gcpcredentials.putStaticAccount': { serviceAccountEmail },
    'gcpcredentials.putRoleset': {
      project: 'sample',
      // This is the name of a resource. Requests for it go to the custom endpoint of IAM.
      bindings: `resource "//iam.googleapis.com/projects/any/serviceAccounts/${name}" { roles = ["roles/viewer"] }`,
    },
    'azurecredentials.configure': {
      tenantId: 'any',
      clientId: UUID,
      clientSecret: CREDENTIAL,
      customEndpoint: { authority: cloud, management: cloud, graph: cloud },
    },
    'azurecredentials.putRole': { applicationObjectId: UUID },
  };
}

function authSamples(name: SampleName, servers: SampleServers): Samples {
  const { aws, cloud, certificate } = servers;
  const accountId = String(name.length).repeat(12);
  const policies = ['sample'];
  return {
    'approle.putRole': {},
    'userpass.putUser': { password: CREDENTIAL },
    'cert.configure': { disableBinding: true },
    'cert.putRole': { certificate },
    'cert.putCrl': { crl: servers.crl },
    'scep.putRole': { authType: 'static-challenge', challenge: `${CREDENTIAL}-${name}` },
    'jwt.configure': { jwtValidationPubkeys: [certificate] },
    'jwt.putRole': { roleType: 'jwt', userClaim: 'sub', boundAudiences: [name] },
    'oidc.configure': { oidcDiscoveryUrl: cloud, oidcClientId: name, oidcClientSecret: CREDENTIAL },
    'oidc.putRole': { userClaim: 'sub', allowedRedirectUris: [cloud] },
    'kubernetes.configure': { ...kubernetesOf(servers), tokenReviewerJwt: JWT },
    'kubernetes.putRole': {
      audience: name,
      boundServiceAccountNames: [name],
      boundServiceAccountNamespaces: [name],
    },
    'aws.configure': {
      accessKey: 'any',
      secretKey: CREDENTIAL,
      iamEndpoint: aws,
      stsEndpoint: aws,
      stsRegion: 'us-east-1',
    },
    'aws.configureIdentity': { iamAlias: 'unique_id' },
    'aws.putRole': { boundIamPrincipalArn: [roleArn(name)], resolveAwsUniqueIds: false },
    'aws.putAccount': { accountId, stsRole: roleArn(name, accountId) },
    'gcp.configure': {
      credentials: googleKey(servers),
      customEndpoint: { api: cloud, iam: cloud, crm: cloud, compute: cloud },
    },
    'gcp.putRole': { type: 'gce', boundServiceAccounts: [name] },
    'azure.configure': {
      tenantId: UUID,
      resource: cloud,
      clientId: UUID,
      clientSecret: CREDENTIAL,
      customEndpoint: { authority: cloud, management: cloud },
    },
    'azure.putRole': { boundServicePrincipalIds: [name] },
    'ldap.configure': {
      url: `ldap://${unusedHost(servers)}`,
      binddn: `cn=admin,${BASE_DN}`,
      bindpass: CREDENTIAL,
      userdn: BASE_DN,
    },
    'ldap.putUser': { policies },
    'ldap.putGroup': { policies },
    'github.configureLogin': { organization: name, organizationId: 1, baseUrl: cloud },
    'github.putTeam': { policies },
    'github.putUser': { policies },
    'emergency.putRole': { policies, approvals: 1, ttlMs: HOUR_MS },
  };
}

const JWT = `${Buffer.from('{"alg":"RS256"}').toString('base64url')}.e30.${CREDENTIAL}`;

function roleArn(name: string, accountId = '123456789012'): string {
  return `arn:aws:iam::${accountId}:role/${name}`;
}

function kubernetesOf(servers: SampleServers): Payload {
  return {
    kubernetesHost: `https://${unusedHost(servers)}`,
    kubernetesCaCert: servers.certificate,
    disableLocalCaJwt: true,
  };
}

function googleKey({ cloud }: SampleServers): string {
  return JSON.stringify({
    type: 'service_account',
    client_email: 'any@example.com',
    private_key_id: 'any',
    private_key: rsaKey(),
    token_uri: `${cloud}/token`,
  });
}
