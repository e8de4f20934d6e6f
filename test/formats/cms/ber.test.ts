import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { derOfBer } from '../../../src/formats/cms/ber.ts';
import { readEncryptedMessage, readSignedMessage } from '../../../src/formats/cms/index.ts';
import { der } from '../../../src/formats/x509/index.ts';

/** A value, and whether it is written with an unknown length or in pieces. */
interface Value {
  readonly tag: number;
  readonly isLoose: boolean;
  readonly content: Buffer | readonly Value[];
}

const { value } = fc.letrec<{ value: Value; text: Value; list: Value }>((tie) => ({
  value: fc.oneof({ maxDepth: 4 }, tie('text'), tie('list')),
  text: fc.record({
    tag: fc.constantFrom(0x02, 0x04, 0x0c, 0x80),
    isLoose: fc.boolean(),
    content: fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
  }),
  list: fc.record({
    tag: fc.constantFrom(0x30, 0x31, 0xa0),
    isLoose: fc.boolean(),
    content: fc.array(tie('value'), { maxLength: 5 }),
  }),
}));

const END = Buffer.alloc(2);

function inDer({ tag, content }: Value): Buffer {
  return Buffer.isBuffer(content) ? der(tag, content) : der(tag, ...content.map(inDer));
}

function inBer({ tag, isLoose, content }: Value): Buffer {
  if (!Buffer.isBuffer(content)) {
    const parts = content.map(inBer);
    return isLoose ? Buffer.concat([Buffer.of(tag, 0x80), ...parts, END]) : der(tag, ...parts);
  }
  if (!isLoose || tag !== 0x04) return der(tag, content);
  const half = content.length >> 1;
  const pieces = [content.subarray(0, half), content.subarray(half)].map((one) => der(0x04, one));
  return Buffer.concat([Buffer.of(0x24, 0x80), ...pieces, END]);
}

describe('a message in BER', () => {
  it('becomes the same message in DER', () => {
    fc.assert(
      fc.property(value, (one) => {
        expect(Buffer.from(derOfBer(inBer(one))).equals(inDer(one))).toBe(true);
      }),
    );
  });

  it('is refused if it is damaged, without any other error', () => {
    const isRefused = (read: () => unknown) => {
      try {
        read();
        return false;
      } catch (error) {
        return error instanceof RangeError;
      }
    };
    fc.assert(
      fc.property(value, fc.nat(), fc.nat(255), (one, at, byte) => {
        const bytes = inBer(one);
        bytes[at % bytes.length] = byte;
        expect(isRefused(() => readSignedMessage(bytes))).toBe(true);
        expect(isRefused(() => readEncryptedMessage(bytes))).toBe(true);
      }),
    );
    for (let length = 0; length < 200; length++)
      expect(isRefused(() => readSignedMessage(randomBytes(length)))).toBe(true);
  });

  it('may have more pieces than a call can have arguments', () => {
    const pieces = Buffer.alloc(400_000, der(0x04));
    const message = Buffer.concat([Buffer.of(0x24, 0x80), pieces, END]);
    expect(derOfBer(message)).toEqual(der(0x04));
  });

  it('is refused if its values are nested too deeply', () => {
    expect(() => derOfBer(Buffer.from('3080'.repeat(1000), 'hex'))).toThrow(/too deeply/);
  });
});
