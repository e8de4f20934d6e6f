import { type DerValue, derValueAt, derValues, hex } from '../../lib/index.ts';
import { tags } from './der-writer.ts';
import { dottedId, EXTENSION_REQUEST } from './object-ids.ts';
import { required } from './read-certificate.ts';

/** The tags of each structure's fields, in hex (RFC 2986 4, RFC 5280 4.1). */
const shapes = {
  request: /^303003$/,
  content: /^023030(?:a0)?$/,
  algorithm: /^06(?:..)?$/,
  name: /^(?:31)*$/,
  namePart: /^06..$/,
  attribute: /^0631$/,
  extension: /^06(?:01)?04$/,
  sequences: /^(?:30)*$/,
} as const;

/**
 * Checks the structure of a signing request. The readers take fields by position, which is enough for signed and
 * stored certificates. But a request's subject and extensions may be copied into a certificate, where other programs
 * must find the same in them.
 * @throws RangeError
 */
export function requireRequestShape(der: Uint8Array): void {
  const request = derValueAt(der, 0);
  if (request.tag !== tags.sequence) throw malformed();
  const [content, algorithm] = fieldsOf(request, 'request');
  fieldsOf(algorithm, 'algorithm');
  const [, subject, , attributes] = fieldsOf(content, 'content');
  for (const group of fieldsOf(subject, 'name'))
    for (const part of fieldsOf(group, 'sequences')) fieldsOf(part, 'namePart');
  for (const attribute of attributes === undefined ? [] : fieldsOf(attributes, 'sequences')) {
    const [id, values] = fieldsOf(attribute, 'attribute');
    if (dottedId(required(id).content) !== EXTENSION_REQUEST) continue;
    for (const list of fieldsOf(values, 'sequences'))
      for (const extension of fieldsOf(list, 'sequences')) fieldsOf(extension, 'extension');
  }
}

function fieldsOf(value: DerValue | undefined, shape: keyof typeof shapes): readonly DerValue[] {
  const fields = derValues(required(value).content);
  const found = hex(Uint8Array.from(fields, ({ tag }) => tag));
  if (!shapes[shape].test(found) || !fields.every(isValid)) throw malformed();
  return fields;
}

function isValid({ tag, content }: DerValue): boolean {
  if (tag === tags.boolean) return content.length === 1;
  // An integer has no leading zero that it doesn't need (X.690 8.3.2).
  if (tag === tags.integer)
    return content.length > 0 && (content[0] !== 0 || (content[1] ?? 0x80) >= 0x80);
  if (tag !== tags.objectId) return true;
  // Each number ends with a byte below 128, and has no leading zero (X.690 8.19.2).
  const isPadded = content.some((byte, at) => byte === 0x80 && (content[at - 1] ?? 0) < 0x80);
  return !isPadded && (content.at(-1) ?? 0x80) < 0x80;
}

const malformed = () => new RangeError('Its structure is not that of a signing request');
