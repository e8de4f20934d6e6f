import type { KeyObject } from 'node:crypto';
import { derInside, derValues, invalidRequest } from '../../lib/index.ts';
import { type AltNames, noAltNames, readAltNames } from './alt-names.ts';
import { type NameParts, readName } from './distinguished-name.ts';
import { dottedId, EXTENSION_REQUEST, extensionIds } from './object-ids.ts';
import { pemBlocks } from './pem.ts';
import { type Extensions, readExtensions, readPublicKey } from './read-certificate.ts';
import { requireRequestShape } from './request-shape.ts';
import { isSignedBy } from './signature.ts';

/** A request for a certificate (RFC 2986), whose sender holds the private key. */
export interface ReadRequest {
  /** The subject's name, in DER. */
  readonly subject: Uint8Array;
  readonly subjectParts: NameParts;
  /** The subject's public key (SubjectPublicKeyInfo), in DER. */
  readonly publicKey: Uint8Array;
  readonly key: KeyObject;
  readonly extensions: Extensions;
  readonly altNames: AltNames;
}

/** @throws StrongroomError `request.invalid` */
export function readRequestPem(text: string): ReadRequest {
  if (text === '') throw invalidRequest('Send the signing request in csr');
  const block = pemBlocks(text).find(({ label }) => label.endsWith('CERTIFICATE REQUEST'));
  if (block === undefined) throw invalidRequest('csr contains no PEM signing request');
  return readRequest(block.der);
}

/** @throws StrongroomError `request.invalid` */
export function readRequest(der: Uint8Array): ReadRequest {
  let request: ReadRequest;
  let isSigned: boolean;
  try {
    request = parseRequest(der);
    requireRequestShape(der);
    // SHA-1 is accepted, as printers and routers still use it, because a request's signature only shows that the sender
    // has the key.
    isSigned = isSignedBy(der, request.key, { isSha1Allowed: true });
  } catch (error) {
    if (error instanceof RangeError)
      throw invalidRequest(`Cannot read the signing request: ${error.message}`);
    throw error;
  }
  if (!isSigned)
    throw invalidRequest('the signature of the certificate request does not match its key');
  return request;
}

/** Parses a request without checking its signature. @throws RangeError */
export function parseRequest(der: Uint8Array): ReadRequest {
  const [content] = derInside(der);
  const [, subject, publicKey, attributes] = derValues(content?.content ?? new Uint8Array());
  if (subject === undefined || publicKey === undefined)
    throw new RangeError('A required part is missing');
  const requested = derValues(attributes?.content ?? new Uint8Array()).flatMap(
    ({ content: one }) => {
      const [id, values] = derValues(one);
      if (id === undefined || dottedId(id.content) !== EXTENSION_REQUEST) return [];
      return derValues(values?.content ?? new Uint8Array());
    },
  );
  if (requested.length > 1) throw new RangeError('It requests extensions twice');
  const extensions = readExtensions(derValues(requested[0]?.content ?? new Uint8Array()));
  const names = extensions.get(extensionIds.altNames);
  return {
    subject: subject.whole,
    subjectParts: readName(subject.whole),
    publicKey: publicKey.whole,
    key: readPublicKey(publicKey.whole),
    extensions,
    altNames: names === undefined ? noAltNames : readAltNames(names.value),
  };
}
