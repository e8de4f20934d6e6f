import { type KeyLike, sign } from 'node:crypto';

/** Signs claims as a JWT with an RSA key (RFC 7519, RS256). `keyId` identifies one of several keys. */
export function signedClaims(privateKey: KeyLike, claims: object, keyId?: string): string {
  const header = { alg: 'RS256', typ: 'JWT', ...(keyId === undefined ? {} : { kid: keyId }) };
  const text = [header, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`;
}
