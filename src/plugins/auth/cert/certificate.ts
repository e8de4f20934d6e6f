import type { X509Certificate } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';

export interface CertificateName {
  readonly tag: number;
  readonly content: Uint8Array;
}

/** A certificate with everything that a login checks. */
export interface Certificate {
  readonly node: X509Certificate;
  /** The whole certificate in DER, so that only identical ones compare as equal. */
  readonly der: Uint8Array;
  readonly commonName: string;
  /** All common names, including those of the containers above the subject. */
  readonly commonNames: readonly string[];
  readonly organizations: readonly string[];
  readonly units: readonly string[];
  readonly dnsNames: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
  /** Values of the extensions, by object identifier. */
  readonly extensions: ReadonlyMap<string, { readonly text: string; readonly hex: string }>;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Number of CAs that may follow below this one; undefined if it isn't a CA. */
  readonly authoritiesBelowMax: number | undefined;
  /** Names in all forms that the name constraints of a CA can restrict. */
  readonly names: readonly CertificateName[];
  /** Common names that look like a host or a URI. Name constraints restrict them in a client's certificate only. */
  readonly impliedNames: readonly CertificateName[];
  /** Whether subject and issuer are the same, as when a CA certifies its own next key. */
  readonly isSelfIssued: boolean;
  /** Whether its name constraints allow it to sign certificates with these names. */
  readonly mayVouchFor: (names: readonly CertificateName[]) => boolean;
  /** Whether the signature is weak enough to be forged. This does not matter for a trusted certificate. */
  readonly isSignedWeakly: boolean;
  /** The key identifier in hex; "" if absent. */
  readonly keyId: string;
  readonly authorityKeyId: string;
  /** Addresses of its OCSP responders, which report whether it was revoked. */
  readonly responders: readonly string[];
  /** Why the certificate can't be used to log in, no matter which CA signed it. */
  readonly fault: string | undefined;
}

/** A certificate revocation list (CRL). */
export interface Revocations {
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | undefined;
  /** Undefined if the list names this CA, but its signature algorithm is not supported. */
  isSignedBy(authority: Certificate): Promise<boolean | undefined>;
  namesIssuerOf(certificate: Certificate): boolean;
  has(certificate: Certificate): boolean;
}

/** A certificate to check by OCSP, with its issuer. */
export interface RequestedStatus {
  readonly certificate: Certificate;
  readonly authority: Certificate;
}

export interface CertificateStatus {
  readonly status: 'good' | 'revoked' | 'unknown';
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | undefined;
}

/** Reads certificates, revocation lists and OCSP responses. */
export interface CertificateReader {
  /** @throws Error */
  certificate(der: Uint8Array): Promise<Certificate>;
  /** @param text PEM, or base 64 of DER. @throws Error */
  revocations(text: string): Promise<Revocations>;
  /** Builds an OCSP request. */
  statusQuestion(request: RequestedStatus): Promise<Uint8Array>;
  /**
   * @param request includes other certificates that may sign the response.
   * @throws Error if the response can't be trusted.
   */
  status(
    response: Uint8Array,
    request: RequestedStatus & { readonly others: readonly Certificate[]; readonly nowMs: number },
  ): Promise<CertificateStatus>;
}

const BUNDLE_MAX = 32;

/**
 * Reads all certificates in a PEM text, which can also be base64-encoded, as in Vault.
 * @throws StrongroomError `request.invalid`
 */
export async function readBundle(
  reader: CertificateReader,
  text: string,
): Promise<readonly Certificate[]> {
  const pem = text.includes('-----BEGIN') ? text : Buffer.from(text, 'base64').toString('latin1');
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    if (blocks.length > 0 && blocks.length <= BUNDLE_MAX)
      return await Promise.all(
        blocks.map((block) => {
          const der = Buffer.from(block.replace(/-----[^-]+-----/g, ''), 'base64');
          return reader.certificate(der);
        }),
      );
  } catch (cause) {
    throw invalidRequest('failed to parse certificate', { cause });
  }
  throw invalidRequest(
    `failed to parse certificate: expected 1 to ${BUNDLE_MAX} certificates in PEM`,
  );
}
