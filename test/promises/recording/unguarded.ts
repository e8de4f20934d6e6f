// Settings that a release accepts without a protection, for `safe-defaults.slow.test.ts`.
import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import type { RecordedNode } from './recorded-node.ts';
import { command, http, type Step } from './steps.ts';

const keep = (name: string, field: string) => ({ keep: { [name]: field } });

/** Creates a user of the method `loose`, and keeps the token and the entity of their login. */
const user = (name: string, policy: string) => [
  http(`POST auth/loose/users/${name}`, { password: name, token_policies: [policy] }),
  http(
    `POST auth/loose/login/${name}`,
    { password: name },
    { keep: { [name]: 'auth.client_token', [`${name}Entity`]: 'auth.entity_id' } },
  ),
];

const agent = (name: string) => [
  ...user(name, 'loose'),
  http('POST agent-registry/register', {
    display_name: name,
    entity_id: `{${name}Entity}`,
    ceiling_policies: ['reader'],
    optional_authorization_details: true,
  }),
];

const policy = `
path "loose/*" { capabilities = ["read"] }
path "loose/data/*/admin" { capabilities = ["deny"] }
path "loose/prod/*" { capabilities = ["deny"] }`;

/** @returns steps that store the settings. A release that has the protections refuses some of them. */
export async function unguardedSettings({ kept }: RecordedNode): Promise<readonly Step[]> {
  const { privateKey, publicKey } = await generateKeyPair('ES256');
  const issuer = 'https://loose.example';
  const jwt = new SignJWT({ sub: 'bot', iss: issuer, aud: 'another-service', jti: 'one' })
    .setProtectedHeader({ alg: 'ES256', kid: 'one', typ: 'at+jwt' })
    .setIssuedAt()
    .setExpirationTime('1d');
  kept.set('foreignJwt', await jwt.sign(privateKey));
  return [
    command('secrets enable --path loose kv'),
    ...['open', 'team/admin', 'prod/db'].map((name) => command(`kv put loose/${name} a=1`)),
    command('kv put loose/rotated password=retired'),
    http('POST loose/rotation/rotated', { rotation_period: '8760h' }),
    command('rotation run loose/rotated'),
    http('PUT sys/policies/acl/loose', { policy }),
    http('POST sys/auth/loose', { type: 'userpass' }),
    ...user('stayer', 'loose'),
    ...user('leaver', 'loose'),
    http('DELETE auth/loose/users/leaver'),
    ...agent('bot'),
    ...agent('stopped'),
    http('DELETE agent-registry/registration/display-name/stopped'),
    http('POST sys/config/oauth-resource-server/loose', {
      issuer_id: issuer,
      use_jwks: false,
      public_keys: [{ key_id: 'one', pem: await exportSPKI(publicKey) }],
    }),
    http('POST identity/entity-alias', {
      profile_name: 'loose',
      external_id: 'bot',
      canonical_id: '{botEntity}',
    }),
    http('GET auth/token/lookup-self', undefined, { token: 'foreignJwt' }),
    http('POST sys/quotas/rate-limit/loose', { rate: 1000, address: '192.0.2.0/24' }),
    http('POST authority/roles/loose', {
      allow_any_name: true,
      allow_ip_sans: false,
      allowed_ip_sans_cidr: ['192.0.2.0/24'],
      max_ttl: '1h',
      key_type: 'ec',
    }),
    http('POST ssh/roles/loose', {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: 'backup',
      default_user: 'backup',
      default_critical_options: { 'force-command': '/bin/backup' },
    }),
    http('GET loose/data/rotated', undefined, keep('rotatedPassword', 'data.data.password')),
  ];
}
