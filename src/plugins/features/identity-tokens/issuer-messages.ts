import { changeOf, type MessageSpec, message, revision } from '../../../vault/index.ts';
import { warnings } from '../../../vault/plugin/index.ts';

export const named = { name: { type: 'string', max: 128, about: 'The name' } } as const;

const clientId = { type: 'string', max: 256, about: 'The audience of its tokens' } as const;
const token = {
  type: 'string',
  sensitive: true,
  max: 16_384,
  about: 'A JWT (RFC 7519)',
} as const;

export const change = message('IssuerChangeResponse', { revision, warnings });
export const key = {
  rotationPeriodMs: { type: 'uint64', about: 'How often the key is rotated' },
  verificationTtlMs: { type: 'uint64', about: 'How long signatures stay valid after the rotation' },
  algorithm: { type: 'string', max: 16, about: 'RS256, RS384, RS512, ES256, ES384, ES512, EdDSA' },
  allowedClientIds: { type: { list: 'string' }, about: 'Client ids that it signs for; "*": all' },
} as const satisfies MessageSpec;
export const putKeyRequest = {
  ...named,
  ...changeOf(key),
  algorithm: key.algorithm,
} as const satisfies MessageSpec;
export const rotateRequest = {
  ...named,
  verificationTtlMs: {
    type: 'uint64',
    optional: true,
    about: 'How long signatures of the previous key stay valid; absent: as set for the key',
  },
} as const satisfies MessageSpec;

const template = {
  type: 'string',
  max: 16_384,
  about: 'Claims as a JSON object, with placeholders such as {{identity.entity.name}}',
} as const;
const ttlMs = { type: 'uint64', about: 'TTL of its tokens' } as const;

export const role = {
  key: { type: 'string', max: 128, about: 'Name of the signing key' },
  template,
  clientId: { ...clientId, about: 'The client id, the audience of its tokens; default: generated' },
  ttlMs,
} as const satisfies MessageSpec;
export const roleChange = {
  ...role,
  template: { ...template, optional: true },
  ttlMs: { ...ttlMs, optional: true },
} as const satisfies MessageSpec;

export const signResponse = { revision, token, clientId, ttlMs } as const satisfies MessageSpec;
export const introspectRequest = {
  token,
  clientId: { ...clientId, about: 'The required audience; empty: any' },
} as const satisfies MessageSpec;
export const introspectResponse = {
  revision,
  active: { type: 'bool', about: 'Whether the token is valid and its entity still active' },
  error: { type: 'string', httpUnset: 'left-out', about: "Why the token isn't valid" },
} as const satisfies MessageSpec;

const issuer = {
  type: 'string',
  max: 512,
  about: 'Scheme, host and port; empty: the address of the cluster',
} as const;
export const configureRequest = { issuer } as const satisfies MessageSpec;
export const configResponse = { revision, issuer } as const satisfies MessageSpec;

const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
/** The fields of the discovery document (OpenID Connect Discovery 1.0, 3). */
export const discoveryResponse = {
  issuer: { type: 'string', about: 'The issuer in the tokens' },
  jwksUri: { type: 'string', about: 'Address of the public keys' },
  responseTypesSupported: texts('Supported response types'),
  subjectTypesSupported: texts('Supported subject types'),
  idTokenSigningAlgValuesSupported: texts('Supported signature algorithms'),
} as const satisfies MessageSpec;
export const keysResponse = {
  keySet: { type: 'string', isJson: true, about: 'A JWK Set (RFC 7517)' },
} as const satisfies MessageSpec;
