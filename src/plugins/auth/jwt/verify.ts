import { type JWTPayload, type JWTVerifyOptions, type JWTVerifyResult, jwtVerify } from 'jose';
import { type Claims, claimsIn } from '../../../formats/claims/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';
import { isJoseError } from '../outside/jose-errors.ts';
import { ALGORITHMS, type JwtConfig } from './config.ts';
import type { KeyRing, Keys } from './keys.ts';
import { isForAnybody, type JwtRole, skewOf } from './roles.ts';
import { unavailable } from './unavailable.ts';

/** Accepted types of tokens, if they name one (RFC 8725 3.11). */
const TYPES = /^(?:application\/)?(?:at\+)?jwt$/i;
const KEYS_TRIED_MAX = 16;
/** How long a token without an expiry is accepted, unless its role has a leeway. */
const ENDLESS_MS = 150_000;
const WRONG_SIGNATURE = 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED';

export interface TokenToCheck {
  readonly config: JwtConfig;
  readonly role: JwtRole;
  readonly jwt: string;
}

/**
 * Verifies a token's signature, type, issuer and time, and returns its claims (RFC 8725 3).
 *
 * @throws StrongroomError `auth.wrong-credentials`, or `...unavailable` if the issuer's keys can't be fetched.
 */
export async function claimsOf(
  ring: KeyRing,
  { nowMs, mount, log }: Pick<ProofContext, 'nowMs' | 'mount' | 'log'>,
  { config, role, jwt }: TokenToCheck,
): Promise<{ readonly claims: Claims; readonly keys: Keys }> {
  const keysOf = (isMissing: boolean) =>
    ring.keysOf(mount.egress, config, nowMs, isMissing).catch((error: unknown) => {
      log.warn({ mount: mount.path, error: String(error) }, 'Cannot fetch the keys of an issuer');
      throw unavailable(mount.type);
    });
  const { claims, keys } = await verifiedClaims(jwt, keysOf, (found) => {
    const issuer = config.boundIssuer || found.issuer?.issuer;
    const leewayMs = Math.max(role.expirationLeewayMs, role.notBeforeLeewayMs);
    return {
      algorithms: algorithmsOf(config.jwtSupportedAlgs),
      requiredClaims: [
        ...(role.roleType === 'oidc' ? ['exp'] : []),
        ...(isForAnybody(role) ? [] : ['sub']),
      ],
      currentDate: new Date(nowMs),
      clockTolerance: Math.ceil((skewOf(role) + leewayMs) / 1000),
      ...(issuer === undefined ? {} : { issuer }),
    };
  });
  if (isTimely(claims, role, nowMs)) return { claims, keys };
  throw wrongCredentials('The signed token has expired, or is not valid yet');
}

/** Returns the accepted signature algorithms: by default, all secure ones. */
export function algorithmsOf(chosen: readonly string[]): string[] {
  return [...(chosen.length > 0 ? chosen : ALGORITHMS)];
}

/**
 * Verifies a token with the keys of its issuer, which may have added one since they were fetched.
 * @param keysOf fetches them again if the token names a missing one.
 * @throws StrongroomError `auth.wrong-credentials`, and what `keysOf` throws.
 */
export async function verifiedClaims(
  jwt: string,
  keysOf: (isMissing: boolean) => Promise<Keys>,
  optionsFor: (keys: Keys) => JWTVerifyOptions,
): Promise<{ readonly claims: JWTPayload; readonly keys: Keys }> {
  let keys = await keysOf(false);
  const options = optionsFor(keys);
  try {
    let verifyWithKeys: JWTVerifyResult;
    try {
      verifyWithKeys = await verify(jwt, keys, options);
    } catch (error) {
      if (!isJoseError(error, 'ERR_JWKS_NO_MATCHING_KEY')) throw error;
      const newer = await keysOf(true);
      if (newer === keys) throw error;
      keys = newer;
      verifyWithKeys = await verify(jwt, keys, options);
    }
    const { payload, protectedHeader } = verifyWithKeys;
    const { typ = 'JWT' } = protectedHeader;
    // SPIFFE allows one more type (JWT-SVID 2.3).
    const isSvid = typeof payload.sub === 'string' && payload.sub.startsWith('spiffe://');
    const isForThis = TYPES.test(typ) || (isSvid && typ === 'JOSE');
    if (!isForThis) throw wrongCredentials('The signed token has the wrong type (typ)');
    // The library rounds long numbers, so the verified text is parsed again.
    const claims = claimsIn(jwt);
    if (claims === undefined) throw wrongCredentials('The token is not a valid JWT');
    return { claims, keys };
  } catch (error) {
    if (!isJoseError(error) && !(error instanceof TypeError)) throw error;
    throw wrongCredentials(faultOf(error));
  }
}

/** Describes why a token was rejected. Leaves out the library's message, because it may contain input. */
function faultOf(error: unknown): string {
  if (isJoseError(error, 'ERR_JWT_EXPIRED')) return 'The signed token has expired';
  if (isJoseError(error, 'ERR_JWT_CLAIM_VALIDATION_FAILED'))
    return `The claim ${error.claim} of the signed token is missing, or has a wrong value`;
  if (isJoseError(error, 'ERR_JWKS_NO_MATCHING_KEY'))
    return 'The issuer has no key for the signed token';
  if (isJoseError(error, WRONG_SIGNATURE)) return "The token's signature is invalid";
  return 'The token is not a valid JWT, or its algorithm is not accepted';
}

/** Verifies the signature. If the token names no key, every key that fits is tried. */
async function verify(
  jwt: string,
  { find }: Keys,
  options: JWTVerifyOptions,
): Promise<JWTVerifyResult> {
  try {
    return await jwtVerify(jwt, find, options);
  } catch (error) {
    if (!isJoseError(error, 'ERR_JWKS_MULTIPLE_MATCHING_KEYS')) throw error;
    let refusal: unknown = error;
    let tried = 0;
    for await (const key of error) {
      if (++tried > KEYS_TRIED_MAX) break;
      try {
        return await jwtVerify(jwt, key, options);
      } catch (failure) {
        if (!isJoseError(failure, WRONG_SIGNATURE)) throw failure;
        refusal = failure;
      }
    }
    throw refusal;
  }
}

/**
 * Whether a token is valid now. Expiry and start have separate leeways, which the library does not support. As in
 * Vault, a token without an expiry is accepted for its leeway after it was issued.
 */
function isTimely({ exp, nbf = 0, iat = 0 }: JWTPayload, role: JwtRole, nowMs: number) {
  const { expirationLeewayMs, notBeforeLeewayMs } = role;
  const skewMs = skewOf(role);
  const endMs =
    exp === undefined
      ? Math.max(nbf, iat) * 1000 + (expirationLeewayMs || ENDLESS_MS)
      : exp * 1000 + expirationLeewayMs;
  return (
    nowMs < endMs + skewMs &&
    nowMs >= nbf * 1000 - skewMs - notBeforeLeewayMs &&
    nowMs >= iat * 1000 - skewMs - notBeforeLeewayMs
  );
}
