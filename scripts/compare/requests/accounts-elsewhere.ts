import { stepList } from '../step.ts';

const entry =
  'dn: cn={{.Username}},ou=people,dc=example\nobjectClass: person\nsn: a\ncn: {{.Username}}';
const removal = 'dn: cn={{.Username}},ou=people,dc=example\nchangetype: delete';
const account = { dn: 'cn=app,dc=example', username: 'app', rotation_period: '24h' };

/** Doesn't check whether the directory exists. */
const unasked = { verify_connection: false, url: 'ldap://127.0.0.1:1' };
const admin = { ...unasked, binddn: 'cn=admin,dc=example', bindpass: 'a' };

/** Requests that need no connection to a directory. */
export const directory = stepList('accounts in directories', [
  ['POST sys/mounts/ldap', { type: 'ldap' }],
  ['GET ldap/config'],
  ['POST ldap/config', unasked],
  ['POST ldap/config', { ...unasked, binddn: 'cn=admin,dc=example' }],
  ['POST ldap/config', { ...admin, schema: 'none' }],
  ['POST ldap/config', { ...admin, password_policy: 'none' }],
  ['DELETE ldap/config'],
  ['POST ldap/config', { ...admin, tls_min_version: 'x' }],
  ['POST ldap/config', { ...admin, certificate: 'x' }],
  ['GET ldap/config'],
  ['POST ldap/rotate-root', {}],
  [
    'POST ldap/config',
    {
      ...admin,
      url: 'ldaps://127.0.0.1:1',
      userdn: 'ou=people,dc=example',
    },
  ],
  ['GET ldap/config'],
  ['LIST ldap/role'],
  ['GET ldap/role/reader'],
  ['GET ldap/creds/reader'],
  ['POST ldap/role/reader', {}],
  ['POST ldap/role/reader', { creation_ldif: 'x', deletion_ldif: 'y' }],
  ['POST ldap/role/reader', { creation_ldif: entry }],
  ['POST ldap/role/reader', { creation_ldif: entry, deletion_ldif: removal, default_ttl: 'x' }],
  ['LIST ldap/role'],
  ['POST ldap/role/reader', { creation_ldif: entry, deletion_ldif: removal, default_ttl: '1h' }],
  ['GET ldap/role/reader'],
  ['LIST ldap/role'],
  ['DELETE ldap/role/reader'],
  ['DELETE ldap/role/reader'],
  ['LIST ldap/static-role'],
  ['GET ldap/static-role/app'],
  ['GET ldap/static-cred/app'],
  ['POST ldap/static-role/app', {}],
  ['POST ldap/static-role/app', { username: 'app' }],
  ['POST ldap/static-role/app', { ...account, rotation_period: '1s' }],
  ['LIST ldap/static-role'],
  ['DELETE ldap/static-role/app'],
  ['POST ldap/rotate-role/app', {}],
  ['LIST ldap/library'],
  ['GET ldap/library/admins'],
  ['GET ldap/library/admins/status'],
  ['POST ldap/library/admins', {}],
  ['POST ldap/library/admins', { service_account_names: 'a,a' }],
  ['POST ldap/library/admins', { service_account_names: 'a,b', ttl: '2h', max_ttl: '1h' }],
  ['GET ldap/library/admins'],
  ['POST ldap/library/admins', { service_account_names: 'a,b', ttl: '2h', max_ttl: '4h' }],
  ['GET ldap/library/admins'],
  ['GET ldap/library/admins/status'],
  ['POST ldap/library/others', { service_account_names: 'b' }],
  ['POST ldap/library/admins/check-in', {}],
  ['POST ldap/library/admins/check-in', { service_account_names: 'c' }],
  ['POST ldap/library/none/check-out', {}],
  ['LIST ldap/library'],
  ['DELETE ldap/library/admins'],
  ['DELETE ldap/library/admins'],
  ['DELETE ldap/config'],
  ['GET ldap/config'],
  ['DELETE sys/mounts/ldap'],
]);

const vhosts = '{"/":{"configure":"","write":".*","read":".*"}}';

export const rabbitmq = stepList('logins of RabbitMQ', [
  ['POST sys/mounts/rabbitmq', { type: 'rabbitmq' }],
  ['GET rabbitmq/config/connection'],
  ['POST rabbitmq/config/connection', {}],
  ['POST rabbitmq/config/connection', { connection_uri: 'http://127.0.0.1:1' }],
  ['POST rabbitmq/config/connection', { connection_uri: 'http://127.0.0.1:1', username: 'a' }],
  ['GET rabbitmq/config/lease'],
  ['POST rabbitmq/config/lease', { ttl: 'x' }],
  ['POST rabbitmq/config/lease', { ttl: '1h', max_ttl: '24h' }],
  ['GET rabbitmq/config/lease'],
  ['LIST rabbitmq/roles'],
  ['GET rabbitmq/roles/orders'],
  ['GET rabbitmq/creds/orders'],
  ['POST rabbitmq/roles/orders', {}],
  ['POST rabbitmq/roles/orders', { vhosts: 'x' }],
  ['POST rabbitmq/roles/orders', { vhosts, vhost_topics: 'x' }],
  ['LIST rabbitmq/roles'],
  ['POST rabbitmq/roles/orders', { vhosts, tags: 'management' }],
  ['GET rabbitmq/roles/orders'],
  [
    'POST rabbitmq/roles/orders',
    { vhosts, vhost_topics: '{"/":{"amq.topic":{"write":"a","read":"b"}}}' },
  ],
  ['GET rabbitmq/roles/orders'],
  ['LIST rabbitmq/roles'],
  ['DELETE rabbitmq/roles/orders'],
  ['DELETE rabbitmq/roles/orders'],
  ['GET rabbitmq/roles/orders'],
  ['DELETE sys/mounts/rabbitmq'],
]);

const rules = '{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["get"]}]}';
const role = { allowed_kubernetes_namespaces: 'shop' };

const kubernetes_ca_cert = [
  '-----BEGIN CERTIFICATE-----',
  'MIIBejCCASGgAwIBAgIUEyKxboGh+yf1G7S4kAYUTuSu2ggwCgYIKoZIzj0EAwIw',
  'EjEQMA4GA1UEAwwHY2x1c3RlcjAgFw0yNjEyMjExOTE1MTZaGA8yMTI2MTEyNzE5',
  'MTUxNlowEjEQMA4GA1UEAwwHY2x1c3RlcjBZMBMGByqGSM49AgEGCCqGSM49AwEH',
  'A0IABLecImkfrBI9B8pdMc2+vpu3eaZem3sDWOsZDykw1LO2afQofQ5cRX+JXohn',
  'DINetZ5AcfB5tmWXn3z5tzIMR3ijUzBRMB0GA1UdDgQWBBRUHh7Q8fyalgHeyOUj',
  'ur6hRWPU1zAfBgNVHSMEGDAWgBRUHh7Q8fyalgHeyOUjur6hRWPU1zAPBgNVHRMB',
  'Af8EBTADAQH/MAoGCCqGSM49BAMCA0cAMEQCIA/ifS33dJjgjMcVjyQKG6P/Pl2H',
  'kl483gaHU3HE5EUlAiAccQJDYoRiHt6spKYyiDOMrxyBqDSM6Lb0lpA4nUWvDw==',
  '-----END CERTIFICATE-----',
].join('\n');
const cluster = {
  kubernetes_host: 'https://127.0.0.1:1',
  kubernetes_ca_cert,
  service_account_jwt: 'a.b.c',
  disable_local_ca_jwt: true,
};

export const kubernetes = stepList('tokens for Kubernetes', [
  ['POST sys/mounts/kubernetes', { type: 'kubernetes' }],
  ['GET kubernetes/config'],
  ['POST kubernetes/config', { ...cluster, kubernetes_ca_cert: 'x' }],
  ['DELETE kubernetes/config'],
  ['POST kubernetes/config', {}],
  ['DELETE kubernetes/config'],
  ['POST kubernetes/config', cluster],
  ['GET kubernetes/config'],
  ['LIST kubernetes/roles'],
  ['GET kubernetes/roles/deploy'],
  ['POST kubernetes/creds/deploy', { kubernetes_namespace: 'shop' }],
  ['POST kubernetes/roles/deploy', {}],
  ['POST kubernetes/roles/deploy', role],
  ['POST kubernetes/roles/deploy', { service_account_name: 'app' }],
  [
    'POST kubernetes/roles/deploy',
    { ...role, service_account_name: 'app', kubernetes_role_name: 'deployer' },
  ],
  ['POST kubernetes/roles/deploy', { ...role, generated_role_rules: 'x: [' }],
  [
    'POST kubernetes/roles/deploy',
    { ...role, kubernetes_role_name: 'deployer', kubernetes_role_type: 'none' },
  ],
  [
    'POST kubernetes/roles/deploy',
    { ...role, service_account_name: 'app', token_max_ttl: '1h', token_default_ttl: '2h' },
  ],
  ['LIST kubernetes/roles'],
  ['POST kubernetes/roles/deploy', { ...role, service_account_name: 'app' }],
  ['GET kubernetes/roles/deploy'],
  [
    'POST kubernetes/roles/made',
    {
      allowed_kubernetes_namespaces: ['*'],
      generated_role_rules: rules,
      kubernetes_role_type: 'ClusterRole',
      token_default_ttl: '20m',
      token_max_ttl: 3600,
      extra_labels: { a: 'b' },
    },
  ],
  ['GET kubernetes/roles/made'],
  ['POST kubernetes/creds/deploy', { kubernetes_namespace: 'other' }],
  ['POST kubernetes/creds/deploy', { kubernetes_namespace: 'shop', cluster_role_binding: true }],
  ['LIST kubernetes/roles'],
  ['DELETE kubernetes/roles/deploy'],
  ['DELETE kubernetes/roles/deploy'],
  ['DELETE kubernetes/config'],
  ['GET kubernetes/config'],
  ['DELETE sys/mounts/kubernetes'],
]);
