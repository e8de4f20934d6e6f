import { type CertificateContent, keyIdOf, type Signer, signCertificate } from './certificate.ts';
import { keyUsage, ofAuthority, present, subjectKeyId } from './extensions.ts';

/** Signs the certificate of a root CA with its own key. By default it allows no CA below it (RFC 5280 4.2.1.9). */
export function signRootCertificate(
  content: Pick<CertificateContent, 'serial' | 'notBeforeMs' | 'notAfterMs'>,
  signer: Signer,
  pathLength = 0,
): Promise<Buffer> {
  const { publicKey } = signer.key;
  const extensions = present([
    ofAuthority(pathLength),
    keyUsage(['CertSign', 'CRLSign']),
    subjectKeyId(keyIdOf(publicKey)),
  ]);
  return signCertificate({ ...content, subject: signer.name, publicKey, extensions }, signer);
}
