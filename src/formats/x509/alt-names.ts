import {
  addressText,
  derInside,
  derValues,
  hex,
  latin1Text,
  readAddress,
  utf8Bytes,
} from '../../lib/index.ts';
import { der, explicit, implicit, objectId, sequence, tags } from './der-writer.ts';
import { utf8Name } from './distinguished-name.ts';
import { dottedId } from './object-ids.ts';

/** A name whose kind is given by an object identifier. */
export interface OtherName {
  readonly id: string;
  readonly value: string;
  /** Set if the value is no UTF8String, such as the GUID of a domain controller. It is then in hex. */
  readonly isBinary?: true;
}

/** The subject's alternative names (RFC 5280 4.2.1.6). */
export interface AltNames {
  readonly dns: readonly string[];
  readonly emails: readonly string[];
  readonly ips: readonly string[];
  readonly uris: readonly string[];
  readonly others: readonly OtherName[];
}

export const noAltNames: AltNames = { dns: [], emails: [], ips: [], uris: [], others: [] };

const kinds = { other: 0xa0, email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

/** Encodes alternative names in DER; undefined if there are none, so that the extension is omitted. */
export function generalNames({ dns, emails, ips, uris, others }: AltNames): Buffer | undefined {
  const written = [
    ...others.map(({ id, value }) =>
      explicit(0, objectId(id), explicit(0, der(tags.utf8String, utf8Bytes(value)))),
    ),
    ...dns.map(dnsName),
    ...emails.map((name) => implicit(1, utf8Bytes(name))),
    ...ips.map(ipName),
    ...uris.map(uriName),
  ];
  return written.length === 0 ? undefined : sequence(...written);
}

export const dnsName = (name: string): Buffer => implicit(2, utf8Bytes(name));

export const uriName = (uri: string): Buffer => implicit(6, utf8Bytes(uri));

export const ipName = (address: string): Buffer => implicit(7, addressBytes(address));

/** Parses a subject's alternative names, and skips kinds that no role supports. @throws RangeError */
export function readAltNames(extension: Uint8Array): AltNames {
  const found = { dns: [] as string[], emails: [] as string[], ips: [] as string[] };
  const uris: string[] = [];
  const others: OtherName[] = [];
  for (const { tag, content } of derInside(extension)) {
    if (tag === kinds.dns) found.dns.push(asciiText(content));
    else if (tag === kinds.email) found.emails.push(asciiText(content));
    else if (tag === kinds.uri) uris.push(asciiText(content));
    else if (tag === kinds.ip) found.ips.push(addressText(content));
    else if (tag === kinds.other) others.push(readOther(content));
  }
  return { ...found, uris, others };
}

function readOther(bytes: Uint8Array): OtherName {
  const [id, wrapped] = derValues(bytes);
  const [value] = derValues(wrapped?.content ?? new Uint8Array());
  if (id === undefined || value === undefined) throw new RangeError('An otherName is truncated');
  if (value.tag !== tags.utf8String)
    return { id: dottedId(id.content), value: hex(value.whole), isBinary: true };
  return { id: dottedId(id.content), value: utf8Name(value.content) };
}

/** Decodes an ASCII name, and rejects other alphabets, in which a name could look like another one. */
function asciiText(bytes: Uint8Array): string {
  const text = latin1Text(bytes);
  if (!/^[\x20-\x7e]*$/.test(text)) throw new RangeError('A name has non-ASCII characters');
  return text;
}

/** @throws RangeError */
export function addressBytes(address: string): Uint8Array {
  const bytes = readAddress(address);
  if (bytes === undefined) throw new RangeError(`${JSON.stringify(address)} is not an IP address`);
  return bytes;
}
