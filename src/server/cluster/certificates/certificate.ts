import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { nameParts, readAttributes, readCertificate } from '../../../formats/x509/index.ts';
import { RecentCache, StrongroomError } from '../../../lib/index.ts';
import { hostsInAltNames, identityInAltNames, type NodeIdentity } from './names.ts';
import { certificatesIn } from './trusted.ts';

export interface CertificateFacts {
  /** The node that the certificate is for; undefined for a CA. */
  readonly identity: NodeIdentity | undefined;
  /** The role of the node; undefined in a certificate of an earlier version. */
  readonly role: string | undefined;
  readonly hosts: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** SHA-256 of the DER, hex. */
  readonly fingerprint: string;
}

export const RENEWAL_MS_MAX = 30 * 86_400_000;

/** Parsed certificates by PEM, cached because a node reads its few certificates every second. */
const described = new RecentCache<string, CertificateFacts>({ sizeMax: 32 });

/** @throws StrongroomError `cluster.certificate-invalid` if `pem` is not a certificate. */
export function describeCertificate(pem: string): CertificateFacts {
  const known = described.get(pem);
  if (known !== undefined) return known;
  const facts = factsOf(parse(pem));
  described.set(pem, facts);
  return facts;
}

function factsOf(certificate: X509Certificate): CertificateFacts {
  const subject = readAttributes(readCertificate(certificate.raw).subject).flat();
  return {
    identity: identityInAltNames(certificate.subjectAltName),
    role: subject.find(({ id }) => id === nameParts.ou)?.text,
    hosts: hostsInAltNames(certificate.subjectAltName),
    notBeforeMs: Date.parse(certificate.validFrom),
    notAfterMs: Date.parse(certificate.validTo),
    fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
  };
}

/**
 * Whether to renew the certificate, which is when the last third of its life begins, but not before its last 30 days.
 * These are left to repair whatever prevents the renewal.
 */
export function shouldRenew(certificatePem: string, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = describeCertificate(certificatePem);
  return nowMs >= notAfterMs - Math.min((notAfterMs - notBeforeMs) / 3, RENEWAL_MS_MAX);
}

export function isValidAt(certificatePem: string, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = describeCertificate(certificatePem);
  return nowMs >= notBeforeMs && nowMs <= notAfterMs;
}

export function hasExpired(certificatePem: string, nowMs: number): boolean {
  return nowMs > describeCertificate(certificatePem).notAfterMs;
}

/**
 * Checks that the certificate was signed by the CA, is for this key, and has begun. It may have expired while its CA has
 * not, because the node can then sign itself another.
 *
 * @param canReplace the node can sign itself another certificate, so this one may begin later if the CA is valid.
 * @throws StrongroomError `cluster.certificate-invalid`, saying which of these does not hold.
 */
export function checkCertificate(
  tls: { readonly certificatePem: string; readonly privateKeyPem: string; readonly caPem: string },
  nowMs: number,
  canReplace = false,
): CertificateFacts {
  const certificate = parse(tls.certificatePem);
  const ca = parse(tls.caPem);
  const facts = describeCertificate(tls.certificatePem);
  if (!certificate.checkIssued(ca) || !certificate.verify(ca.publicKey)) {
    throw invalid('it is not signed by the cluster CA beside it');
  }
  if (!holdsKey(certificate, tls.privateKeyPem))
    throw invalid('it does not match the key beside it');
  if (certificatesIn(tls.caPem).every((pem) => hasExpired(pem, nowMs))) {
    const { notAfterMs } = describeCertificate(tls.caPem);
    throw invalid(`its CA expired at ${new Date(notAfterMs).toISOString()}, if the clock is right`);
  }
  if (nowMs < facts.notBeforeMs && !(canReplace && isValidAt(tls.caPem, nowMs))) {
    throw invalid(
      `it is not valid before ${new Date(facts.notBeforeMs).toISOString()}; is the clock right?`,
    );
  }
  return facts;
}

/** SHA-256 of the public key, in hex. `checkRequest` computes the same for a request. */
export function keyFingerprintOf({ publicKey }: X509Certificate): string {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('hex');
}

function holdsKey(certificate: X509Certificate, privateKeyPem: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(privateKeyPem));
  } catch {
    return false;
  }
}

function parse(pem: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw invalid('it is not a certificate in PEM');
  }
}

function invalid(why: string): StrongroomError {
  return new StrongroomError(
    'cluster.certificate-invalid',
    `Cannot use the certificate: ${why}; join again, or restore the tls folder (see docs/guides/operations/tls.md)`,
  );
}
