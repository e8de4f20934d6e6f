import { X509Certificate } from 'node:crypto';

/** All certificates in a PEM text. There may be several, as in `ca.pem` while the CA is replaced. */
export function certificatesIn(pem: string): readonly string[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => `${block}\n`);
}

/** The authority in `caPem` that signed a certificate; undefined if none did. */
export function issuerAmong(certificatePem: string, caPem: string): string | undefined {
  const certificate = new X509Certificate(certificatePem);
  return certificatesIn(caPem).find((pem) => {
    const ca = new X509Certificate(pem);
    return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
  });
}

/** Reorders CA certificates so that the one that signed a certificate comes first. */
export function issuerFirst(certificatePem: string, caPem: string): string {
  const issuer = issuerAmong(certificatePem, caPem) ?? '';
  return [issuer, ...certificatesIn(caPem).filter((pem) => pem !== issuer)].join('');
}
