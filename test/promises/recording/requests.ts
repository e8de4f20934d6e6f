import { http, type Step } from './steps.ts';

const text = btoa('a message');
const keep = (name: string, field: string) => ({ keep: { [name]: field } });
const mount = (path: string, type: string, more = {}) =>
  http(`POST sys/mounts/${path}`, { type, ...more });
const keyTypes = ['aes256-gcm96', 'chacha20-poly1305', 'ed25519', 'ecdsa-p256', 'mldsa-44'];

/** Requests of a program for the HTTP API that fill a vault. They need no other server. */
export const fillingRequests: readonly Step[] = [
  http('POST secret/data/http/db', { data: { user: 'app', port: 5432 }, options: { cas: 0 } }),
  http('POST secret/metadata/http/db', { custom_metadata: { owner: 'db' }, max_versions: 3 }),
  http('PUT sys/policies/acl/web', { policy: 'path "secret/*" { capabilities = ["read"] }' }),
  http('POST cubbyhole/note', { a: 'b' }),
  http('GET secret/data/http/db#wrap=24h', undefined, keep('wrapped', 'wrap_info.token')),
  http(
    'POST auth/token/create',
    { type: 'batch', policies: ['web'] },
    keep('batch', 'auth.client_token'),
  ),
  mount('plain', 'kv', { options: { version: '1' } }),
  http('POST plain/db', { password: 'of version 1' }),
  mount('bank', 'kv-v2', { seal_wrap: true }),
  http('POST bank/data/db', { data: { password: 'seal-wrapped' } }),

  http('POST sys/auth/apps', { type: 'approle' }),
  http('POST auth/apps/role/web', { token_policies: 'web', token_ttl: '24h' }),
  http('GET auth/apps/role/web/role-id', undefined, keep('roleId', 'data.role_id')),
  http('POST auth/apps/role/web/secret-id', {}, keep('secretId', 'data.secret_id')),
  http(
    'POST auth/apps/login',
    { role_id: '{roleId}', secret_id: '{secretId}' },
    keep('app', 'auth.client_token'),
  ),
  http('POST sys/auth/people', { type: 'userpass' }),
  http('POST auth/people/users/ana', { password: 'correct horse', token_policies: ['web'] }),
  http(
    'POST auth/people/login/ana',
    { password: 'correct horse' },
    keep('ana', 'auth.client_token'),
  ),
  http('POST identity/oidc/key/web', { algorithm: 'ES256', allowed_client_ids: ['*'] }),
  http('POST identity/oidc/role/web', { key: 'web', ttl: '24h' }),

  mount('crypto', 'transit'),
  ...keyTypes.map((type) => http(`POST crypto/keys/${type}`, { type })),
  http('POST crypto/keys/derived', { derived: true, convergent_encryption: true }),
  http('POST crypto/encrypt/aes256-gcm96', { plaintext: text }, keep('aes', 'data.ciphertext')),
  http(
    'POST crypto/encrypt/chacha20-poly1305',
    { plaintext: text },
    keep('chacha', 'data.ciphertext'),
  ),
  http('POST crypto/sign/ecdsa-p256', { input: text }, keep('signature', 'data.signature')),
  http('POST crypto/sign/mldsa-44', { input: text }, keep('mldsa', 'data.signature')),
  http('POST crypto/keys/aes256-gcm96/rotate', {}),

  mount('authority', 'pki', { config: { max_lease_ttl: '87600h' } }),
  http('POST authority/root/generate/internal', {
    common_name: 'Root',
    key_type: 'ec',
    ttl: '8760h',
  }),
  http('POST authority/roles/web', {
    allowed_domains: 'shop.example',
    allow_subdomains: true,
    key_type: 'ec',
  }),
  http(
    'POST authority/issue/web',
    { common_name: 'a.shop.example' },
    keep('serial', 'data.serial_number'),
  ),
  http('POST authority/revoke', { serial_number: '{serial}' }),
];

/** Requests that need the HSM, or the objects and servers of `test/harness/things.ts`. */
export const fillingRequestsWithServers: readonly Step[] = [
  http('POST sys/managed-keys/pkcs11/signer', {
    library: 'hsm',
    key_label: 'signer',
    curve: 'P256',
    allow_generate_key: true,
    any_mount: true,
  }),
  http('POST crypto/keys/managed', { type: 'managed_key', managed_key_name: 'signer' }),
  http('POST database/config/mine', { allowed_roles: 'mine,dynamic' }),
  http('POST database/roles/dynamic', {
    db_name: 'mine',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    default_ttl: '24h',
  }),
  http('POST database/config/reports', {
    plugin_name: 'mongodb-database-plugin',
    connection_url: 'mongodb://{{username}}:{{password}}@127.0.0.1:1/admin',
    username: 'vault',
    password: 'never used',
    verify_connection: false,
  }),
  http('GET database/creds/dynamic', undefined, keep('databaseLease', 'lease_id')),
  http('GET directory/creds/mine', undefined, keep('directoryLease', 'lease_id')),
  http('POST directory/library/mine/check-out', {}, keep('libraryLease', 'lease_id')),
  http('GET rabbitmq/creds/mine', undefined, keep('rabbitLease', 'lease_id')),
  http('POST pki/config/urls', { issuing_certificates: ['https://pki.example/ca'] }),
  http('POST auth/ldap/config', { url: 'ldaps://ldap.example', userdn: 'dc=shop,dc=example' }),
  http('POST auth/kubernetes/config', { kubernetes_host: 'https://kubernetes.example' }),
  http('POST sys/config/cors', { allowed_origins: ['https://shop.example'] }),
];

/** Requests that use what no answer shows, such as private keys and hashes of passwords. */
export const usingRequests: readonly Step[] = [
  ...[
    'secret/data/http/db',
    'secret/metadata/http/db',
    'cubbyhole/note',
    'plain/db',
    'bank/data/db',
  ].map((path) => http(`GET ${path}`)),
  ...['batch', 'app', 'ana'].flatMap((token) => [
    http('GET auth/token/lookup-self', undefined, { token }),
    http('GET secret/data/http/db', undefined, { token }),
  ]),
  http('GET plain/db', undefined, { token: 'ana', isRefused: true }),
  http('GET plain/none', undefined, { isRefused: true }),
  http('POST secret/data/http/db', { data: { a: 1 }, options: { cas: 0 } }, { isRefused: true }),
  ...['database', 'directory', 'library', 'rabbit'].map((name) =>
    http('PUT sys/leases/lookup', { lease_id: `{${name}Lease}` }),
  ),
  http('GET database/roles/dynamic'),
  http('GET database/config/reports'),
  http('GET sys/health', undefined, { ofTheMoment: true }),
  http('GET sys/seal-status', undefined, { ofTheMoment: true }),
  http('POST sys/wrapping/unwrap', { token: '{wrapped}' }),
  http('POST auth/token/renew-self', {}, { token: 'app' }),
  http('POST auth/apps/login', { role_id: '{roleId}', secret_id: '{secretId}' }),
  http('POST auth/people/login/ana', { password: 'correct horse' }),
  http('POST auth/people/login/ana', { password: 'wrong' }, { isRefused: true }),
  http('POST shop/eu/auth/people/login/cy', { password: 'correct horse größe' }),
  http('POST crypto/decrypt/aes256-gcm96', { ciphertext: '{aes}' }),
  http('POST crypto/decrypt/chacha20-poly1305', { ciphertext: '{chacha}' }),
  http('POST crypto/encrypt/derived', { plaintext: text, context: text }),
  http('POST crypto/verify/ecdsa-p256', { input: text, signature: '{signature}' }),
  http('POST crypto/verify/mldsa-44', { input: text, signature: '{mldsa}' }),
  http('POST crypto/sign/mldsa-44', { input: text }),
  http('POST crypto/sign/ed25519', { input: text }),
  http('POST crypto/hmac/aes256-gcm96', { input: text }),
  http('POST crypto/sign/managed', { input: text }),
  http('GET authority/cert/{serial}'),
  http('POST authority/issue/web', { common_name: 'b.shop.example' }),
  http('POST ssh/issue/mine', { key_type: 'ed25519' }),
  http('GET totp/code/mine'),
];
