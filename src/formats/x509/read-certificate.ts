import { createPublicKey, type KeyObject } from 'node:crypto';
import { type DerValue, derInside, derValues, hasCode, hex, latin1Text } from '../../lib/index.ts';
import { openP256PublicKey, requireAlgorithmOf } from '../key-pairs/index.ts';
import { tags } from './der-writer.ts';
import { dottedId, extensionIds } from './object-ids.ts';

/** An extension of a certificate or request. */
export interface ReadExtension {
  /** The whole extension, in DER. */
  readonly whole: Uint8Array;
  readonly value: Uint8Array;
  readonly isCritical: boolean;
}

export type Extensions = ReadonlyMap<string, ReadExtension>;

export interface ReadCertificate {
  readonly der: Uint8Array;
  /** The serial number in hex, without the zero byte that keeps it positive. */
  readonly serial: string;
  /** The issuer's name, in DER. */
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  readonly publicKey: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly extensions: Extensions;
}

/** Parses a certificate in DER. @throws RangeError for an invalid certificate. */
export function readCertificate(bytes: Uint8Array): ReadCertificate {
  const [content] = derInside(bytes);
  const values = derValues(required(content).content);
  // A certificate of version 1 has no version field, so its serial number comes first.
  const [serial, , issuer, validity, subject, publicKey, ...others] =
    values[0]?.tag === 0xa0 ? values.slice(1) : values;
  const [from, until] = derValues(required(validity).content);
  const written = others.find(({ tag }) => tag === 0xa3);
  return {
    der: derValues(bytes)[0]?.whole ?? bytes,
    serial: readSerial(required(serial)),
    issuer: required(issuer).whole,
    subject: required(subject).whole,
    publicKey: required(publicKey).whole,
    notBeforeMs: readTime(required(from)),
    notAfterMs: readTime(required(until)),
    extensions: readExtensions(written === undefined ? undefined : derInside(written.content)),
  };
}

/** Returns a serial number in hex, without the zero byte that keeps it positive. */
export const readSerial = ({ content }: DerValue): string =>
  hex(content).replace(/^(?:00)+(?=.)/, '');

/**
 * Parses the extensions of a certificate or request.
 * @throws RangeError also for a duplicate extension, because two readers could use different ones.
 */
export function readExtensions(values: readonly DerValue[] = []): Extensions {
  const found = new Map<string, ReadExtension>();
  for (const { whole, content } of values) {
    const parts = derValues(content);
    const id = dottedId(required(parts[0]).content);
    if (found.has(id)) throw new RangeError(`The extension ${id} occurs twice`);
    const [, flag] = parts;
    const isCritical = flag?.tag === tags.boolean && flag.content[0] !== 0;
    found.set(id, { whole, value: required(parts.at(-1)).content, isCritical });
  }
  return found;
}

/** The limits of an authority's certificate; undefined if the certificate is not an authority's. */
export function authorityIn(
  extensions: Extensions,
): { readonly pathLength: number | undefined } | undefined {
  const constraints = extensions.get(extensionIds.basicConstraints);
  if (constraints === undefined) return undefined;
  const [isAuthority, length] = derInside(constraints.value);
  if (isAuthority?.tag !== tags.boolean || isAuthority.content[0] === 0) return undefined;
  return { pathLength: length && pathLengthOf(length) };
}

function pathLengthOf({ tag, content }: DerValue): number {
  // A negative or empty path length is rejected, because it would be read as a large one, or as no limit.
  if (tag !== tags.integer || content[0] === undefined || content[0] > 127)
    throw new RangeError('The path length cannot be read');
  return Number.parseInt(hex(content), 16);
}

/** The id by which certificates name the subject's key. */
export function subjectKeyIdIn(extensions: Extensions): Uint8Array | undefined {
  const found = extensions.get(extensionIds.subjectKeyId);
  return found && derValues(found.value)[0]?.content;
}

/** Opens a public key in DER. @throws RangeError for an unsupported key. */
export function readPublicKey(spki: Uint8Array): KeyObject {
  try {
    requireAlgorithmOf(spki);
    return (
      openP256PublicKey(spki) ??
      createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' })
    );
  } catch (error) {
    const isUnsupported = hasCode(error, 'request.invalid');
    throw new RangeError(isUnsupported ? error.message : 'The public key cannot be read');
  }
}

export function readTime({ tag, content }: DerValue): number {
  const text = latin1Text(content);
  const digits = /^(\d{4}|\d{2})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(text)?.slice(1).map(Number);
  if (digits === undefined) throw new RangeError('A time cannot be read');
  const [year = 0, month = 0, ...rest] = digits;
  const century = tag === tags.generalizedTime ? 0 : year < 50 ? 2000 : 1900;
  return Date.UTC(century + year, month - 1, ...rest);
}

/** Returns a part of a DER structure that has to be there. @throws RangeError if a part of a structure is missing. */
export function required<T>(value: T | undefined): T {
  if (value === undefined) throw new RangeError('A required part is missing');
  return value;
}
