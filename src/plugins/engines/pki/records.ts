import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import type { AuthorityUrls } from '../../../formats/x509/index.ts';

/**
 * The numbers of the PKI engine's kinds of records. They are stored on disk, so never change them. 32 to 63 are for
 * extensions such as ACME.
 */
export const kinds = {
  /** Settings of the mount, by name. */
  config: 1,
  key: 2,
  issuer: 3,
  role: 4,
  /** Certificates, by the hour of their expiry, with which the serial number begins, then by the whole number. */
  certificate: 5,
  /** Revocations, by the same path as their certificates. */
  revocation: 6,
  /** The state, entries and pending changes of revocation lists: see `crl/`. */
  crl: 7,
  crlPart: 8,
  crlNews: 9,
  /** When each revocation list is due. */
  crlDue: 10,
  /** When the next clean-up is due, and the progress of the current one. */
  tidy: 11,
  /** Ids of issuers and keys, by "issuer" or "key" and their name. */
  name: 12,
  /** The latest certificate for the same names. It replaces the older ones. */
  latest: 13,
  acmeAccount: 32,
  acmeAccountKey: 33,
  acmeOrder: 34,
  acmeAuthorization: 35,
  acmeValidation: 36,
  acmeBinding: 37,
  /** The keys with which devices encrypt their SCEP messages, by issuer. */
  scepAuthority: 38,
  /** The responses to SCEP requests, so that a repeated request gets the same certificate. */
  scepAnswer: 39,
  /** Names of devices that were cut off, by their hash. */
  lostDevice: 40,
} as const;

/** A private key, which several issuers may share. */
export interface KeyRecord {
  readonly name: string;
  readonly type: KeyPairType;
  /** The private key as PKCS#8 in base64; absent if it is in an HSM. */
  readonly secret?: string;
  readonly managed?: {
    readonly id: string;
    /** SubjectPublicKeyInfo in base64. It is stored here, so that it stays known if the HSM loses the key. */
    readonly publicKey: string;
  };
}

export const issuerUsages = [
  'read-only',
  'issuing-certificates',
  'crl-signing',
  'ocsp-signing',
] as const;
export type IssuerUsage = (typeof issuerUsages)[number];

/** An authority's certificate and its settings. */
export interface IssuerRecord {
  readonly name: string;
  /** The issuer's certificate, as DER in base64. */
  readonly certificate: string;
  /** The id of the issuer's private key. Without one in the mount, the issuer can be read, but can't sign. */
  readonly keyId?: string;
  /** The id of the issuer's revocation list. Issuers with the same name and key look alike, so they share one. */
  readonly crlId: string;
  readonly usages: readonly IssuerUsage[];
  /** Whether a certificate that would outlive the issuer is rejected, shortened or permitted. */
  readonly leafNotAfter: 'err' | 'truncate' | 'permit';
  /** Ids of the issuers in its certificate chain, beginning with itself. */
  readonly chain: readonly string[];
  /** The ids of a chain that an administrator has set; empty: the chain is built automatically. */
  readonly manualChain: readonly string[];
  /** The algorithm that signs the issuer's revocation lists, by its name in Go; "" for one that suits the key. */
  readonly crlSignature: string;
  readonly urls?: AuthorityUrls & { readonly isTemplate: boolean };
  readonly revokedAtMs?: number;
}

/** The setting that names the mount's default issuer; "" for none. */
export interface IssuersConfig {
  readonly defaultId: string;
  readonly followsLatest: boolean;
}

export interface KeysConfig {
  readonly defaultId: string;
}

/** A certificate that was issued here, or that is stored because it was revoked. */
export interface CertificateRecord {
  /** The certificate, as DER in base64. */
  readonly certificate: string;
  /** The id of the revocation list that the certificate goes on if it is revoked. */
  readonly crlId: string;
  /** Display name of the requester. */
  readonly holder?: string;
  readonly role?: string;
  readonly issuedAtMs: number;
  /** A hash of the subject and all names. A newer certificate with the same hash replaces this one. */
  readonly namesId?: string;
}

export interface RevocationRecord {
  readonly revokedAtMs: number;
  readonly crlId: string;
  readonly notAfterMs: number;
  /** The reason code for revocation lists (RFC 5280 5.3.1); absent if none was stated. */
  readonly reason?: number;
}

export interface LatestRecord {
  readonly serial: string;
}

export interface AuthorityRecord {
  /** The registration keys in base64, newest first. Devices can use an older certificate until it expires. */
  readonly keys: readonly { readonly certificate: string; readonly secret: string }[];
  readonly renewAtMs: number;
}
