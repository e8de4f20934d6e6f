import { keyPairTypeOf } from '../../../formats/key-pairs/index.ts';
import {
  isSignedBy,
  orderedName,
  parseRequest,
  type ReadRequest,
  signRequest,
} from '../../../formats/x509/index.ts';
import { hex, StrongroomError, sha256 } from '../../../lib/index.ts';
import { KEY_TYPE, newClusterKey, signature } from './cluster-key.ts';
import { derOfPem, pemText } from './pem-text.ts';

const REQUEST_CHARS_MAX = 16 * 1024;
const REQUEST_LABEL = 'CERTIFICATE REQUEST';

export interface CertificateRequest {
  readonly csrPem: string;
  /** The private key, which never leaves the node that created it. */
  readonly privateKeyPem: string;
}

/** Creates a key, and a certificate request for it (PKCS#10, RFC 2986). */
export async function createCertificateRequest(options: {
  readonly name: string;
}): Promise<CertificateRequest> {
  const { key, privateKeyPem } = await newClusterKey();
  const subject = orderedName(['commonName', options.name]);
  const request = await signRequest({ subject, extensions: [] }, key, signature);
  return { csrPem: pemText(request, REQUEST_LABEL), privateKeyPem };
}

export interface CheckedRequest {
  /** The public key in DER (SubjectPublicKeyInfo). */
  readonly publicKey: Uint8Array;
  /** SHA-256 of the public key, hex. It identifies the node that sent the request. */
  readonly keyFingerprint: string;
}

/**
 * Checks that a request is well formed, that its sender holds the private key, and that the key is
 * of the kind this cluster uses.
 *
 * @throws StrongroomError `cluster.certificate-invalid`
 */
export function checkRequest(csrPem: string): CheckedRequest {
  if (csrPem.length > REQUEST_CHARS_MAX) throw refused('it is too long');
  let request: ReadRequest;
  let isSigned: boolean;
  try {
    const der = derOfPem(csrPem, REQUEST_LABEL);
    request = parseRequest(der);
    isSigned = isSignedBy(der, request.key);
  } catch {
    throw refused('it is not a PKCS#10 request in PEM');
  }
  if (!isSigned) throw refused('its signature does not match its key');
  if (keyPairTypeOf(request.key) !== KEY_TYPE) throw refused('its key is not ECDSA P-256');
  const { publicKey } = request;
  return { publicKey, keyFingerprint: hex(sha256(publicKey)) };
}

function refused(why: string): StrongroomError {
  return new StrongroomError(
    'cluster.certificate-invalid',
    `Cannot accept the certificate request: ${why}`,
  );
}
