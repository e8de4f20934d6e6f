import type { Egress } from '../egress/egress.ts';
import type { TrustedIssuer } from '../records/oauth-profile.ts';

/** The claims of a token whose signature was verified. */
export type SignedClaims = Readonly<Record<string, unknown>>;

/** Verifies signed tokens (RFC 7519), for callers who use them without a login. */
export interface SignedTokenVerifier {
  /** Checks the address or the keys of an issuer, and its algorithms. @throws StrongroomError `request.invalid` */
  check(issuer: TrustedIssuer): void;
  /**
   * Verifies the signature, the type and the times of a token, which must have an expiry.
   * @throws StrongroomError `auth.wrong-credentials`, whose check says what is wrong. Anything else means that the keys
   *   can't be fetched.
   */
  verify(
    token: string,
    issuer: TrustedIssuer,
    nowMs: number,
    egress: Egress,
  ): Promise<SignedClaims>;
}
