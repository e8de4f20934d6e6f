import { idText, jsonObjectIn, LongNumber, parseIds } from '../../lib/index.ts';

/** The claims of a signed token. A number that JavaScript would round is a `LongNumber`. */
export type Claims = Readonly<Record<string, unknown>>;

/** These claims are times (RFC 7519 2), which are calculated with and may be rounded. */
const TIMES = ['exp', 'nbf', 'iat', 'auth_time'];
const decoder = new TextDecoder('utf-8', { fatal: true });

/** Reads the claims of a JWT without verifying it; undefined if the text is not a JWT. */
export function claimsIn(token: string): Claims | undefined {
  const [, payload = ''] = token.split('.');
  const claims = jsonObjectIn(payload, (text) =>
    parseIds(decoder.decode(Buffer.from(text, 'base64url'))),
  );
  const longTimes = TIMES.filter((name) => claims?.[name] instanceof LongNumber);
  if (claims === undefined || longTimes.length === 0) return claims;
  const times = longTimes.map((name) => [name, Number(claims[name])] as const);
  return { ...claims, ...Object.fromEntries(times) };
}

/** Finds a claim by name, or by JSON pointer (RFC 6901) if the name begins with "/". */
export function claimAt(claims: Claims, name: string): unknown {
  // Some issuers use addresses as names of claims, and some names begin with "/" themselves.
  const direct = claimInside(claims, [name]);
  if (direct !== undefined || !name.startsWith('/')) return direct;
  const steps = name.slice(1).split('/');
  return claimInside(
    claims,
    steps.map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~')),
  );
}

/** Follows names and indexes into a claim. It finds only what the issuer wrote, and no property of JavaScript. */
export function claimInside(claim: unknown, [step, ...rest]: readonly string[]): unknown {
  if (step === undefined) return claim;
  if (typeof claim !== 'object' || claim === null) return undefined;
  const found = Object.getOwnPropertyDescriptor(claim, step);
  return found?.enumerable ? claimInside(found.value, rest) : undefined;
}

/** The values of a claim that may be a list or a single value. */
export function claimValues(claim: unknown): readonly unknown[] {
  if (claim === undefined || claim === null) return [];
  return Array.isArray(claim) ? claim : [claim];
}

/** The text of a string, number or boolean; undefined for any other claim. */
export function claimText(claim: unknown): string | undefined {
  return typeof claim === 'boolean' ? String(claim) : idText(claim);
}

/**
 * The name of the subject that a claim identifies; undefined if it may stand for several. A long number with a fraction
 * or an exponent may have been rounded by its issuer, and unpaired surrogates all become one character in UTF-8.
 */
export function subjectName(claim: unknown): string | undefined {
  const name = claimText(claim) ?? '';
  const isExact = claim instanceof LongNumber ? /^-?\d+$/.test(name) : !/\p{Surrogate}/u.test(name);
  return isExact && name !== '' ? name : undefined;
}
