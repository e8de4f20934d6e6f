import { describe, expect, it } from 'vitest';
import { otpKeyOfText, otpKeyText } from '../../../src/formats/base32/index.ts';
import {
  type CodeForm,
  codeOfStep,
  stepOfCode,
} from '../../../src/lib/credentials/one-time-password.ts';

const form = (algorithm: CodeForm['algorithm'], digits: CodeForm['digits'] = 8): CodeForm => ({
  algorithm,
  digits,
  periodMs: 30_000,
});
const keyOf = (bytes: number) =>
  new Uint8Array(Buffer.from('1234567890'.repeat(7).slice(0, bytes)));

describe('a one-time password', () => {
  // RFC 6238, appendix B.
  it.each([
    [59, '94287082', '46119246', '90693936'],
    [1111111109, '07081804', '68084774', '25091201'],
    [1234567890, '89005924', '91819424', '93441116'],
    [20000000000, '65353130', '77737706', '47863826'],
  ])('at %i s is that of the standard', (seconds, sha1, sha256, sha512) => {
    const step = Math.floor(seconds / 30);
    expect(codeOfStep(keyOf(20), step, form('SHA1'))).toBe(sha1);
    expect(codeOfStep(keyOf(32), step, form('SHA256'))).toBe(sha256);
    expect(codeOfStep(keyOf(64), step, form('SHA512'))).toBe(sha512);
  });

  it('is accepted one step before and after its time, once, and in only one spelling', () => {
    const [key, six] = [keyOf(20), form('SHA1', 6)];
    const at = (lastStep = 0, skew = 1) => ({ nowMs: 100 * 30_000 + 5, skew, lastStep });
    const code = (step: number) => codeOfStep(key, step, six);
    expect([98, 99, 100, 101, 102].map((step) => stepOfCode(key, code(step), six, at()))).toEqual([
      undefined,
      99,
      100,
      101,
      undefined,
    ]);
    expect(stepOfCode(key, code(99), six, at(0, 0))).toBeUndefined();
    expect(stepOfCode(key, code(100), six, at(100))).toBeUndefined();
    expect(stepOfCode(key, code(99), six, at(100))).toBeUndefined();
    const right = code(100);
    const arabic = right.replace(/\d/g, (digit) => String.fromCharCode(0x660 + Number(digit)));
    for (const other of [
      ` ${right}`,
      `${right} `,
      `${right}\n`,
      `0${right}`,
      `+${right}`,
      arabic,
      '',
    ])
      expect(stepOfCode(key, other, six, at())).toBeUndefined();
  });

  it('has a key that authenticator apps accept', () => {
    // RFC 4648, section 10, without padding.
    const texts = ['f', 'fo', 'foo', 'foob', 'fooba', 'foobar'].map((text) =>
      otpKeyText(new Uint8Array(Buffer.from(text))),
    );
    expect(texts).toEqual(['MY', 'MZXQ', 'MZXW6', 'MZXW6YQ', 'MZXW6YTB', 'MZXW6YTBOI']);
  });
});

it.each([
  ['MZXW6YTB', '666f6f6261'],
  ['mzxw 6ytb-77==', '666f6f6261ff'],
  ['MZ', '66'],
  ['MZXW6YTBO', '666f6f6261'],
])('the key %s is read without its leftover bits, as authenticator apps do', (text, bytes) => {
  expect(otpKeyOfText(text)).toEqual(Uint8Array.from(Buffer.from(bytes, 'hex')));
});
