import { generateKeyPairSync } from 'node:crypto';
import type { Payload } from '../../../../src/lib/index.ts';
import { testIdentity } from '../../../harness/tls.ts';

/** A setting with credentials, in the fields of the HTTP API. */
export interface Sample {
  /** The operation that writes it. */
  readonly put: string;
  readonly fields: Payload;
  readonly secrets: Payload;
  /** For each declared binding: a change that breaks it. */
  readonly breaks: Readonly<Record<string, Payload>>;
  readonly harmless?: Payload;
}

/** @param first and `second` are addresses of the test, such as "127.0.0.1:8000". */
export async function credentialSamples(first: string, second: string): Promise<readonly Sample[]> {
  const { ca, certificate, privateKey } = await testIdentity();
  const { ca: otherCa } = await testIdentity();
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({
    type: 'pkcs8',
    format: 'pem',
  });
  const url = `https://${first}`;
  const otherUrl = `https://${second}`;
  const id = '00000000-0000-0000-0000-000000000001';
  const each = (puts: readonly string[], sample: Omit<Sample, 'put'>) =>
    puts.map((put) => ({ put, ...sample }));
  const kubernetes = {
    fields: { kubernetes_host: url, kubernetes_ca_cert: ca },
    breaks: {
      kubernetesHost: { kubernetes_host: otherUrl },
      kubernetesCaCert: { kubernetes_ca_cert: '' },
    },
  };
  return [
    ...databaseSamples(first, second, { ca, otherCa, certificate, privateKey }),
    ...each(['jwt.configure', 'oidc.configure'], {
      fields: { oidc_discovery_url: url, oidc_client_id: 'vault' },
      secrets: { oidc_client_secret: 'secret' },
      breaks: {
        oidcDiscoveryUrl: { oidc_discovery_url: `${url}/realm` },
        oidcDiscoveryCaPem: { oidc_discovery_ca_pem: ca },
      },
      harmless: { default_role: 'web' },
    }),
    { put: 'kubernetes.configure', ...kubernetes, secrets: { token_reviewer_jwt: 'a.b.c\n' } },
    { put: 'serviceaccount.configure', ...kubernetes, secrets: { service_account_jwt: 'a.b.c' } },
    ...each(['ldap.configure', 'directory.configure'], {
      fields: {
        url: `ldap://${first}`,
        binddn: 'cn=vault',
        starttls: true,
        certificate: ca,
        tls_min_version: 'tls13',
        client_tls_cert: certificate,
      },
      secrets: { bindpass: 'secret', client_tls_key: privateKey },
      breaks: {
        urls: { url: `ldap://${first},ldap://${second}` },
        isEncrypted: { starttls: false },
        isVerified: { insecure_tls: true },
        needsTls13: { tls_min_version: 'tls12' },
        ca: { certificate: otherCa },
      },
    }),
    ...each(['ldap.configure', 'directory.configure'], {
      fields: { url: `ldap://${first}`, binddn: 'cn=vault' },
      secrets: { bindpass: 'secret' },
      breaks: { allowsTls13: { tls_max_version: 'tls12' } },
      harmless: { starttls: true, certificate: ca },
    }),
    ...each(['ldap.configure', 'directory.configure'], {
      fields: { url: `ldaps://${first},ldap://${second}`, binddn: 'cn=vault' },
      secrets: { bindpass: 'secret' },
      breaks: { plainUrls: { url: `ldap://${first},ldap://${second}` } },
      harmless: { url: `ldaps://${first},ldaps://${second}` },
    }),
    ...each(['aws.configure', 'awscredentials.putRoot'], {
      fields: { access_key: 'AKIAEXAMPLE', iam_endpoint: url, sts_endpoint: url, max_retries: 0 },
      secrets: { secret_key: 'secret' },
      breaks: { iamEndpoint: { iam_endpoint: otherUrl }, stsEndpoint: { sts_endpoint: otherUrl } },
    }),
    ...each(['gcp.configure', 'gcpcredentials.configure'], {
      fields: { custom_endpoint: { iam: url } },
      secrets: {
        credentials: JSON.stringify({
          type: 'service_account',
          client_email: 'vault@example.org',
          private_key: rsa,
          private_key_id: '1',
          token_uri: url,
        }),
      },
      breaks: { customEndpoint: { custom_endpoint: { iam: otherUrl } } },
    }),
    ...each(['azure.configure', 'azurecredentials.configure'], {
      fields: {
        tenant_id: id,
        client_id: id,
        resource: 'api://vault',
        custom_endpoint: { authority: url },
      },
      secrets: { client_secret: 'secret' },
      breaks: {
        customEndpoint: { custom_endpoint: { authority: otherUrl } },
        environment: { environment: 'AzureChinaCloud' },
      },
    }),
    {
      put: 'github.configure',
      fields: { app_id: '1', base_url: url },
      secrets: { private_key: rsa },
      breaks: { baseUrl: { base_url: otherUrl } },
    },
    {
      put: 'rabbitmq.putConnection',
      fields: { connection_uri: url, username: 'vault', tls_ca: ca, verify_connection: false },
      secrets: { password: 'secret' },
      breaks: { tlsCa: { tls_ca: otherCa } },
    },
    {
      put: 'sync.putDestination',
      fields: { key_vault_uri: url, endpoint: url, tenant_id: id, client_id: id },
      secrets: { client_secret: 'secret' },
      breaks: { caCert: { ca_cert: ca }, cloud: { cloud: 'AzureChinaCloud' } },
    },
  ];
}

function databaseSamples(
  first: string,
  second: string,
  { ca, otherCa, certificate, privateKey }: Readonly<Record<string, string>>,
): readonly Sample[] {
  const login = '{{username}}:{{password}}';
  const sample = (driver: string, fields: Payload, breaks: Sample['breaks'], secrets = {}) => ({
    put: 'database.putConnection',
    fields: {
      plugin_name: `${driver}-database-plugin`,
      username: 'vault',
      verify_connection: false,
      ...fields,
    },
    secrets: { password: 'secret', ...secrets },
    breaks,
  });
  const postgres = (hosts: string, options = 'sslmode=verify-full&channel_binding=require') => ({
    connection_url: `postgresql://${login}@${hosts}/app?${options}`,
  });
  return [
    sample(
      'postgresql',
      { ...postgres(first), tls_ca: ca, tls_certificate: certificate },
      {
        servers: postgres(`${second},${first}`),
        tlsMode: postgres(first, 'sslmode=verify-ca&channel_binding=require'),
        bindsChannel: postgres(first, 'sslmode=verify-full'),
        ca: { tls_ca: otherCa },
      },
      { private_key: privateKey },
    ),
    {
      ...sample('postgresql', postgres(`${first},${second}`, 'sslmode=require'), {
        tlsMode: postgres(first, 'sslmode=prefer'),
      }),
      harmless: { ...postgres(first), tls_ca: ca },
    },
    // Without an sslmode, a remote server is verified. The vault takes 127.1 for remote.
    sample('postgresql', postgres(first.replace('127.0.0.1', '127.1'), ''), {
      tlsMode: postgres(first.replace('127.0.0.1', '127.1'), 'sslmode=verify-ca'),
      ca: { tls_ca: ca },
    }),
    sample(
      'mysql',
      { connection_url: `${login}@tcp(${first})/?tls=true`, tls_ca: ca },
      {
        servers: { connection_url: `${login}@tcp(${second})/` },
        tlsServerName: { tls_server_name: 'other.example' },
        tlsMode: { tls_skip_verify: true },
        // Another name of the same driver resets the omitted CA.
        ca: { plugin_name: 'mysql-legacy-database-plugin', tls_ca: undefined },
      },
    ),
    sample(
      'mysql',
      { connection_url: `${login}@tcp(${first})/?tls=true` },
      {
        refusesPlaintext: {
          connection_url: `${login}@tcp(${first})/?tls=preferred`,
          tls_certificate_key: `${certificate}\n${privateKey}`,
        },
      },
    ),
    sample('redis', { host: first, tls: true, tls_ca: ca }, { ca: { ca_cert: otherCa } }),
    sample(
      'redis',
      { host: first, tls: true },
      { servers: { host: second }, tlsMode: { insecure_tls: true }, ca: { ca_cert: ca } },
    ),
    sample(
      'mongodb',
      { connection_url: `mongodb://${login}@${first}/admin` },
      {
        driver: {
          plugin_name: 'redis-database-plugin',
          connection_url: `redis://${login}@${first}`,
        },
      },
    ),
    sample(
      'mongodb',
      { connection_url: `mongodb://${login}@${first}/admin` },
      {
        tlsMode: { connection_url: `mongodb://${login}@${first}/admin?tlsInsecure=true` },
      },
      { tls_certificate_key: `${certificate}\n${privateKey}` },
    ),
    {
      ...sample('other', { url: first }, { external: { proxy: second } }, { api_key: 'secret' }),
      harmless: { max_open_connections: 2 },
    },
  ];
}
