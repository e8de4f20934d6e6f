import { createHash, X509Certificate } from 'node:crypto';
import {
  tags as derTags,
  extendedKeyUsages,
  isSignedBy,
  NULL,
  objectId,
  octetString,
  purposesIn,
  readCertificate,
  sequence,
} from '../../../formats/x509/index.ts';
import {
  type DerValue,
  derInside,
  derValues,
  equalBytes,
  hex,
  utf8Text,
} from '../../../lib/index.ts';

const tags = { sequence: derTags.sequence, good: 0x80, version: 0xa0, revoked: 0xa1 } as const;
/** Object identifiers in DER, written in hex. */
const SHA1 = '2b0e03021a';
const SHA1_ID = '1.3.14.3.2.26';
const BASIC_RESPONSE = '2b0601050507300101';

interface PresentedCertificates {
  readonly node: X509Certificate;
}

export interface RequestedStatus {
  readonly certificate: PresentedCertificates;
  /** The authority that signed it. */
  readonly authority: PresentedCertificates;
}

/** Builds an OCSP request: whether a certificate is revoked (RFC 6960 4.1). */
export function statusQuestion(request: RequestedStatus): Uint8Array {
  const id = sequence(sequence(objectId(SHA1_ID), NULL), ...idOf(request));
  return sequence(sequence(sequence(sequence(id))));
}

/**
 * Reads the certificate's status from an OCSP response (RFC 6960 4.2).
 * @param request.others other authorities that may sign the response.
 * @throws Error if the response contains nothing that can be trusted.
 */
export function readStatus(
  response: Uint8Array,
  request: RequestedStatus & {
    readonly others: readonly PresentedCertificates[];
    readonly nowMs: number;
  },
) {
  const [state, wrapped] = derInside(response);
  if (state?.content[0] !== 0) throw new Error('The responder returned an error');
  const [type, basic] = derParts(derParts(wrapped)[0]);
  if (hexOf(type) !== BASIC_RESPONSE) throw new Error('It has an unexpected format');
  const [signed] = derParts(basic);
  const [data, , , certificates] = derParts(signed);
  const authorities = [request.authority, ...request.others].map(({ node }) => node);
  const signers = (certificates === undefined ? [] : derParts(derParts(certificates)[0]))
    .map(({ whole }) => new X509Certificate(whole))
    .filter((certificate) => maySign(certificate, authorities, request.nowMs));
  if (![...authorities, ...signers].some((signer) => hasSigned(signer, signed)))
    throw new Error('It is not signed by an authorised responder');
  const wanted = Buffer.concat(idOf(request));
  const responses = derParts(derParts(data).find(({ tag }) => tag === tags.sequence));
  for (const value of responses) {
    const [id, status, thisUpdate, next] = derParts(value);
    const [named, ...rest] = derParts(id);
    const isMatch =
      hexOf(derParts(named)[0]) === SHA1 &&
      equalBytes(wanted, Buffer.concat(rest.map(({ whole }) => whole)));
    if (!isMatch) continue;
    return {
      status: statusOf(status),
      thisUpdateMs: timeOf(thisUpdate),
      nextUpdateMs: next?.tag === tags.version ? timeOf(derParts(next)[0]) : undefined,
    };
  }
  throw new Error('It is about another certificate');
}

/**
 * Identifies a certificate by its serial number and hashes of its issuer. SHA-1 protects nothing here, and responders
 * support no other hash (RFC 5019 2.1.1).
 */
function idOf({ certificate, authority }: RequestedStatus): readonly Uint8Array[] {
  const { issuer, serial } = partsOf(certificate.node);
  const [, key] = derParts(partsOf(authority.node).key);
  if (issuer === undefined || serial === undefined || key === undefined)
    throw new Error('The certificate is truncated');
  // A bit string begins with its number of unused bits, which is 0 for a key.
  return [sha1(issuer.whole), sha1(key.content.subarray(1)), serial.whole];
}

/** Fields of a certificate (RFC 5280 4.1). */
function partsOf({ raw }: X509Certificate) {
  const fields = derParts(derInside(raw)[0]);
  const [serial, , issuer, , , key] = fields.filter(({ tag }) => tag !== tags.version);
  return { serial, issuer, key };
}

function sha1(bytes: Uint8Array): Buffer {
  return octetString(createHash('sha1').update(bytes).digest());
}

function hexOf(value: DerValue | undefined): string {
  return value === undefined ? '' : hex(value.content);
}

function statusOf(value: DerValue | undefined): 'good' | 'revoked' | 'unknown' {
  if (value?.tag === tags.good) return 'good';
  return value?.tag === tags.revoked ? 'revoked' : 'unknown';
}

/** Parses a time such as "20260102030405Z". */
function timeOf(value: DerValue | undefined): number {
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(
    value === undefined ? '' : utf8Text(value.content),
  );
  if (parts === null) throw new Error('Its time cannot be read');
  const [year = 0, month = 0, ...rest] = parts.slice(1).map(Number);
  return Date.UTC(year, month - 1, ...rest);
}

/** The values inside a value. @throws Error if it is missing. */
function derParts(value: DerValue | undefined): readonly DerValue[] {
  if (value === undefined) throw new Error('It is incomplete');
  return derValues(value.content);
}

/** An authority may delegate its signature to the holder of a certificate for this purpose (RFC 6960 4.2.2.2). */
function maySign(
  certificate: X509Certificate,
  authorities: readonly X509Certificate[],
  nowMs: number,
): boolean {
  const { extensions, notBeforeMs, notAfterMs } = readCertificate(certificate.raw);
  return (
    purposesIn(extensions)?.includes(extendedKeyUsages.OCSPSigning) === true &&
    notBeforeMs <= nowMs &&
    nowMs < notAfterMs &&
    authorities.some((by) => certificate.checkIssued(by) && certificate.verify(by.publicKey))
  );
}

function hasSigned({ publicKey }: X509Certificate, response: DerValue | undefined): boolean {
  try {
    return response !== undefined && isSignedBy(response.whole, publicKey);
  } catch {
    // The signature algorithm is weak or unknown.
    return false;
  }
}
