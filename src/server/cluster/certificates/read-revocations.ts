import type { X509Certificate } from 'node:crypto';
import {
  allowsKeyUsage,
  isSameName,
  isSignedBy,
  pemBlocks,
  readCertificate,
  readCrl,
} from '../../../formats/x509/index.ts';

interface Certificate {
  readonly node: X509Certificate;
}

/** Parses a certificate revocation list in PEM or base64. @throws Error if it is malformed. */
export function readRevocations(text: string) {
  const der = pemBlocks(text)[0]?.der ?? Buffer.from(text, 'base64');
  const { issuer, thisUpdateMs, nextUpdateMs, serials } = readCrl(der);
  return {
    thisUpdateMs,
    nextUpdateMs,
    async isSignedBy({ node }: Certificate): Promise<boolean | undefined> {
      const { subject, extensions } = readCertificate(node.raw);
      if (!isSameName(subject, issuer) || !allowsKeyUsage(extensions, 'CRLSign')) return false;
      try {
        // SHA-1 is allowed, because without the list of an old authority its revoked certificates would be accepted.
        return isSignedBy(der, node.publicKey, { isSha1Allowed: true });
      } catch {
        // The signature algorithm is unknown.
        return undefined;
      }
    },
    namesIssuerOf: ({ node }: Certificate): boolean =>
      isSameName(readCertificate(node.raw).issuer, issuer),
    has: ({ node }: Certificate): boolean => serials.has(readCertificate(node.raw).serial),
  };
}
