import { isUtf8 } from 'node:buffer';
import {
  compareBytes,
  type DerValue,
  derValues,
  hex,
  latin1Text,
  utf8Bytes,
  utf8Text,
} from '../../lib/index.ts';
import { der, objectId, sequence, set, tags } from './der-writer.ts';
import { dottedId, nameParts } from './object-ids.ts';

/** The parts of a subject's name. */
export type NameParts = Readonly<Partial<Record<keyof typeof nameParts, readonly string[]>>>;

/** Encodes a name in DER (RFC 5280 4.1.2.4); as in Vault, the values of each part but the user id are in one set. */
export function distinguishedName(parts: NameParts): Buffer {
  const written: Buffer[] = [];
  for (const [part, id] of Object.entries(nameParts)) {
    const values = parts[part as keyof typeof nameParts];
    if (values === undefined || values.length === 0) continue;
    const attributes = [...new Set(values)].map((value) => attribute(id, value));
    if (id === nameParts.userId) written.push(...attributes.map((one) => set(one)));
    else written.push(set(...attributes.sort(compareBytes)));
  }
  return sequence(...written);
}

/** Encodes a name in DER, with its parts in the given order. */
export function orderedName(
  ...parts: readonly (readonly [part: keyof typeof nameParts, value: string])[]
): Buffer {
  return sequence(...parts.map(([part, value]) => set(attribute(nameParts[part], value))));
}

const attribute = (id: string, value: string) => sequence(objectId(id), nameText(value));

function nameText(value: string): Buffer {
  const isPrintable = /^[\w '()+,./:=?-]*$/.test(value) && !value.includes('_');
  return der(isPrintable ? tags.printableString : tags.utf8String, utf8Bytes(value));
}

/** Parses a distinguished name in DER. @throws RangeError for an invalid name, or one with unreadable texts. */
export function readName(name: Uint8Array): NameParts {
  const found: Partial<Record<keyof typeof nameParts, string[]>> = {};
  for (const { id, value } of attributesIn(name).flat()) {
    const part = partsById.get(id);
    if (part !== undefined) (found[part] ??= []).push(textOf(value));
  }
  return found;
}

/** An attribute of a name. */
export interface NameAttribute {
  readonly id: string;
  /** The attribute's value; "#" and its hex if it is not a text (RFC 4514 2.4). */
  readonly text: string;
}

/** Every attribute of a name, grouped as the name groups them. @throws RangeError */
export function readAttributes(name: Uint8Array): readonly (readonly NameAttribute[])[] {
  return attributesIn(name).map((group) =>
    group.map(({ id, value }) => ({ id, text: textOrHex(value) })),
  );
}

/**
 * The common name of the subject itself; "" if it has none. Active Directory also names containers by CN, as in
 * `DC=corp, CN=Users, CN=ana`. Names begin at the root (X.501 9.2), so the last one counts, as in Go, unless the
 * root follows them all. @throws RangeError
 */
export function commonNameIn(name: Uint8Array): string {
  const attributes = readAttributes(name).flat();
  const rootAt = attributes.findIndex(({ id }) => ROOTS.includes(id));
  const isCommonName = ({ id }: NameAttribute) => id === nameParts.commonName;
  const lastAt = attributes.findLastIndex(isCommonName);
  return (rootAt > lastAt ? attributes.find(isCommonName) : attributes[lastAt])?.text ?? '';
}

const DOMAIN_COMPONENT = '0.9.2342.19200300.100.1.25';
const ROOTS: readonly string[] = [DOMAIN_COMPONENT, nameParts.country, nameParts.organization];

function textOrHex(value: DerValue): string {
  try {
    return textOf(value);
  } catch {
    return `#${hex(value.whole)}`;
  }
}

function attributesIn(name: Uint8Array) {
  return derValues(derValues(name)[0]?.content ?? name).map(({ content }) =>
    derValues(content).map((attribute) => {
      const [id, value] = derValues(attribute.content);
      if (id === undefined || value === undefined) throw new RangeError('A name is truncated');
      return { id: dottedId(id.content), value };
    }),
  );
}

const partsById = new Map(
  Object.entries(nameParts).map(([part, id]) => [id as string, part as keyof typeof nameParts]),
);

const NUMERIC_STRING = 0x12;
const VISIBLE_STRING = 0x1a;
const BMP_STRING = 0x1e;
/** The tag of a TeletexString. Older programs store Latin-1 in it, and OpenSSL and Go read it as such. */
const TELETEX_STRING = 0x14;
const texts: ReadonlySet<number> = new Set([
  tags.utf8String,
  tags.printableString,
  tags.ia5String,
  NUMERIC_STRING,
  VISIBLE_STRING,
]);

/** The text of a value in any string type. @throws RangeError */
export function textOf({ tag, content }: DerValue): string {
  if (tag === BMP_STRING && content.length % 2 === 0)
    return Buffer.from(content).swap16().toString('utf16le');
  if (tag === TELETEX_STRING) return latin1Text(content);
  if (!texts.has(tag)) throw new RangeError('A name has an unknown string type');
  return utf8Name(content);
}

/** @throws RangeError */
export function utf8Name(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw new RangeError('A name is not UTF-8');
  return utf8Text(bytes);
}
