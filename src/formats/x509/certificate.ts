import { createHash } from 'node:crypto';
import { derInside, fromHex } from '../../lib/index.ts';
import type { PrivateKey } from '../key-pairs/index.ts';
import { der, explicit, integer, objectId, sequence, tags, time } from './der-writer.ts';
import { EXTENSION_REQUEST } from './object-ids.ts';
import { algorithmOf, type SignatureChoice, signed } from './signature.ts';

// Certificates are encoded by our own code, because an X.509 library takes 1.5 ms to create one, twenty times as long
// as the signature.

/** The content of a certificate (RFC 5280 4.1.2), except the issuer. */
export interface CertificateContent {
  /** The serial number, in hex. */
  readonly serial: string;
  /** The subject's name, in DER. */
  readonly subject: Uint8Array;
  /** The subject's public key (SubjectPublicKeyInfo), in DER. */
  readonly publicKey: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The extensions, each in DER. */
  readonly extensions: readonly Uint8Array[];
}

/** The issuer that signs a certificate: an authority, or the subject itself if it is self-signed. */
export interface Signer {
  /** The issuer's name, in DER. */
  readonly name: Uint8Array;
  readonly key: PrivateKey;
  readonly signature: SignatureChoice;
}

const VERSION_3 = explicit(0, integer(2));

/** Signs a certificate, and returns it in DER. */
export function signCertificate(content: CertificateContent, signer: Signer): Promise<Buffer> {
  const algorithm = algorithmOf(signer.key.type, signer.signature);
  const { serial, subject, publicKey, notBeforeMs, notAfterMs, extensions } = content;
  const certificate = sequence(
    VERSION_3,
    integer(fromHex(serial)),
    algorithm.id,
    signer.name,
    sequence(time(notBeforeMs), time(notAfterMs)),
    subject,
    publicKey,
    ...(extensions.length === 0 ? [] : [explicit(3, sequence(...extensions))]),
  );
  return signed(certificate, signer.key, algorithm);
}

/** The id of a key in certificates (RFC 5280 4.2.1.2): the SHA-1 of its bits. */
export function keyIdOf(publicKey: Uint8Array): Buffer {
  const bits = derInside(publicKey)[1]?.content.subarray(1) ?? publicKey;
  return createHash('sha1').update(bits).digest();
}

/** Creates a certificate signing request (RFC 2986). @param request includes the requested extensions. */
export function signRequest(
  request: Pick<CertificateContent, 'subject' | 'extensions'>,
  key: PrivateKey,
  signature: SignatureChoice,
): Promise<Buffer> {
  const attributes =
    request.extensions.length === 0
      ? []
      : [sequence(objectId(EXTENSION_REQUEST), der(tags.set, sequence(...request.extensions)))];
  const content = sequence(integer(0), request.subject, key.publicKey, explicit(0, ...attributes));
  return signed(content, key, algorithmOf(key.type, signature));
}
