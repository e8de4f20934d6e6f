import { derValueAt } from '../../lib/index.ts';
import { der, tags } from '../x509/index.ts';

/** The deepest nesting that the BER parser accepts. The messages of all known programs are flatter. */
const DEPTH_MAX = 24;
const CONSTRUCTED = 0x20;
/** Marks a tag with a number above 30, which no CMS message has. */
const LONG_TAG = 0x1f;
const UNKNOWN_LENGTH = 0x80;

interface Converted {
  readonly der: Uint8Array;
  /** The offset at which the next value begins. */
  readonly end: number;
  /** Whether the value was DER already, so that nothing was converted. */
  readonly isSame: boolean;
}

/**
 * Converts the first value in `bytes` from BER to DER. Some programs write lengths that are only known at the end, and
 * byte strings in pieces (X.690 8.1.3.6, 8.7.3). Everything else stays byte for byte as it is, because signatures cover
 * it.
 * @throws RangeError
 */
export const derOfBer = (bytes: Uint8Array): Uint8Array => convert(bytes, 0, 0).der;

function convert(bytes: Uint8Array, at: number, depth: number): Converted {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined || (tag & LONG_TAG) === LONG_TAG)
    throw new RangeError('This is not BER');
  if (depth > DEPTH_MAX) throw new RangeError('The values are nested too deeply');
  const isConstructed = (tag & CONSTRUCTED) !== 0;
  if (first === UNKNOWN_LENGTH) {
    if (!isConstructed) throw new RangeError('This is not BER');
    const { parts, end } = partsUntilEnd(bytes, at + 2, depth);
    return { der: joined(tag, parts), end, isSame: false };
  }
  const { whole, content } = derValueAt(bytes, at);
  const end = at + whole.length;
  if (!isConstructed) return { der: whole, end, isSame: true };
  const parts: Uint8Array[] = [];
  let isSame = tag !== PIECES;
  for (let next = 0; next < content.length; ) {
    const part = convert(content, next, depth + 1);
    isSame &&= part.isSame;
    parts.push(part.der);
    next = part.end;
  }
  return { der: isSame ? whole : joined(tag, parts), end, isSame };
}

function partsUntilEnd(bytes: Uint8Array, from: number, depth: number) {
  const parts: Uint8Array[] = [];
  let at = from;
  while (bytes[at] !== 0 || bytes[at + 1] !== 0) {
    const part = convert(bytes, at, depth + 1);
    parts.push(part.der);
    at = part.end;
  }
  return { parts, end: at + 2 };
}

/** The tag of a constructed OCTET STRING, whose content comes in pieces. */
const PIECES = tags.octetString | CONSTRUCTED;

function joined(tag: number, parts: readonly Uint8Array[]): Uint8Array {
  // The parts are not passed as arguments, because a message can have more of them than fit on the stack.
  if (tag !== PIECES) return der(tag, Buffer.concat(parts));
  return der(tags.octetString, Buffer.concat(parts.map((part) => derValueAt(part, 0).content)));
}
