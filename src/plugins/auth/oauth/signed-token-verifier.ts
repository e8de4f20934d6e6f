import { createPublicKey } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  type SignedClaims,
  type SignedTokenVerifier,
  type TrustedIssuer,
  wrongCredentials,
} from '../../../vault/index.ts';
import { ALGORITHMS, jwtConfig } from '../jwt/config.ts';
import { KeyRing, type Keys } from '../jwt/keys.ts';

/** Verifies signed tokens that are used without a login, with the keys that their issuers publish. */
export function signedTokenVerifier(): SignedTokenVerifier {
  const ring = new KeyRing();
  return {
    check: checkIssuer,
    async verify(token, issuer, nowMs, egress) {
      const { jwksUri: jwksUrl, jwksCaPem, isOutsideOnly } = issuer;
      const keysOf = (isMissing: boolean) =>
        jwksUrl === ''
          ? keysByName(issuer)
          : ring.keysOf(
              egress,
              { ...jwtConfig.defaults, jwksUrl, jwksCaPem, isOutsideOnly },
              nowMs,
              isMissing,
            );
      // Imported on demand, so a node starts without the library for signed tokens.
      const { algorithmsOf, verifiedClaims } = await import('../jwt/verify.ts');
      const { claims } = await verifiedClaims(token, keysOf, () => ({
        algorithms: algorithmsOf(issuer.algorithms),
        requiredClaims: ['exp'],
        currentDate: new Date(nowMs),
        clockTolerance: Math.ceil(issuer.leewayMs / 1000),
      }));
      requireIssued(claims, issuer, nowMs);
      return claims;
    },
  };
}

/** @throws StrongroomError `request.invalid` */
function checkIssuer({ jwksUri, publicKeys, algorithms }: TrustedIssuer): void {
  if (jwksUri !== '' && safeAddress(jwksUri) === undefined)
    throw invalidRequest("'jwks_uri' must start with https://, or be a loopback address");
  if (algorithms.some((algorithm) => !ALGORITHMS.includes(algorithm)))
    throw invalidRequest(`unsupported signing algorithm; use one of ${ALGORITHMS.join(', ')}`);
  for (const { keyId, pem } of publicKeys) {
    // A private key is refused, because it would be stored and shown.
    if (pem.includes('PRIVATE KEY'))
      throw invalidRequest(`${JSON.stringify(keyId)} is a private key: send the public one`);
    try {
      createPublicKey(pem);
    } catch {
      throw invalidRequest(`the public key ${JSON.stringify(keyId)} is not in PEM`);
    }
  }
}

/** Checks when a token was issued, which the library doesn't do. */
function requireIssued({ iat }: SignedClaims, { leewayMs }: TrustedIssuer, nowMs: number): void {
  if (iat === undefined) return;
  if (typeof iat !== 'number' || iat * 1000 > nowMs + leewayMs)
    throw wrongCredentials('The signed token was issued in the future');
}

/** Returns the configured keys by name. A token must name its key. */
async function keysByName({ publicKeys }: TrustedIssuer): Promise<Keys> {
  const { createLocalJWKSet } = await import('jose');
  const keys = publicKeys.map(({ keyId, pem }) => ({
    ...createPublicKey(pem).export({ format: 'jwk' }),
    kid: keyId,
  }));
  const find = createLocalJWKSet({ keys } as Parameters<typeof createLocalJWKSet>[0]);
  return {
    find: (header, token) => {
      if (header?.kid === undefined) throw wrongCredentials('The signed token names no key (kid)');
      return find(header, token);
    },
    issuer: undefined,
  };
}
