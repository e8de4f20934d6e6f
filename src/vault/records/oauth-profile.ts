import type { OutsideOnly } from '../egress/egress.ts';

/** Trust in an OAuth issuer, whose signed tokens work without a login. Stored under its name. */
export interface OAuthProfile {
  /** The profile's id, which never changes. */
  readonly configId: string;
  readonly profileName: string;
  /** Counts the changes of the profile. Tokens that were verified before the last change are verified again. */
  readonly changes: number;
  readonly issuerId: string;
  readonly useJwks: boolean;
  readonly jwksUri: string;
  readonly jwksCaPem: string;
  readonly publicKeys: readonly { readonly keyId: string; readonly pem: string }[];
  /** A token must name at least one of these audiences (RFC 9068 4). */
  readonly audiences: readonly string[];
  readonly noDefaultPolicy: boolean;
  readonly optionalAuthorizationDetails: boolean;
  readonly userClaim: string;
  readonly actorClaim: string;
  readonly uniqueIdClaim: string;
  readonly supportedAlgorithms: readonly string[];
  readonly jwtType: string;
  readonly clockSkewLeewayMs: number;
  readonly enabled: boolean;
  readonly isOutsideOnly?: OutsideOnly;
}

/** The keys of an issuer, and how its tokens are verified. */
export interface TrustedIssuer {
  /** The URL of the issuer's keys; "" if there are only `publicKeys`. */
  readonly jwksUri: string;
  /** The CA certificate for `jwksUri`; "" for those of the system. */
  readonly jwksCaPem: string;
  readonly publicKeys: readonly { readonly keyId: string; readonly pem: string }[];
  /** Accepted algorithms; empty: all secure ones. */
  readonly algorithms: readonly string[];
  /** How far clocks may differ. */
  readonly leewayMs: number;
  /** Whether the address of the keys must not be one of the node's own machine. */
  readonly isOutsideOnly: OutsideOnly;
}

/** Returns a profile's settings for the keys of its issuer. */
export function trustedIssuer(profile: OAuthProfile): TrustedIssuer {
  const { supportedAlgorithms: algorithms, clockSkewLeewayMs: leewayMs } = profile;
  const { jwksUri, jwksCaPem, publicKeys, isOutsideOnly } = profile;
  return { jwksUri, jwksCaPem, publicKeys, algorithms, leewayMs, isOutsideOnly };
}

/** Normalises an issuer. Only the host ignores case, because two paths may be two tenants of one provider. */
export function issuerKey(issuer: string): string {
  const address = URL.canParse(issuer) ? new URL(issuer).href : issuer;
  return address.replace(/\/+$/, '');
}
