/** Shares and codes are on paper in safes, so these texts, which release 0.4.0 prints, must always be read. */
import { expect, it } from 'vitest';
import { hex } from '../../src/lib/index.ts';
import { codeLines, takeWhole } from '../../src/seal/ceremony/remote/code-text.ts';
import { combineShares, decodeShare, encodeShare } from '../../src/seal/shares.ts';

const SECRET = Uint8Array.from({ length: 32 }, (_, at) => at);
const SHARES = [
  'srshare1-9e272f05-1-2-3-jx4t5xytpashgzrcmwsfgpcf69e1h2apm0g0xfn94nyrxgk1fberwnzh0mv0',
  'srshare1-9e272f05-2-2-3-tw8mf9txjjr4y5ps0dpahv4k4s7165tf7jgajm70nrkyph96kavzc2bkkjpg',
  'srshare1-9e272f05-3-2-3-f8p4dthpdeh2g7q3m5tyb81vzts73rphtqghjcskhm3apbn1npph11sfptrg',
] as const;
const CODE = ['00g0 0082 0c20 a1g7 104g m2rc 1m70 y36a', '208h 44rm 2mb1 e60s 38dh r78y 3w1y g'];

it('printed shares recover their secret, and are printed the same again', async () => {
  expect(SHARES.map(decodeShare).map(encodeShare)).toEqual(SHARES);
  const secret = await combineShares(SHARES.slice(1).map(decodeShare));
  expect(hex(secret.reveal())).toBe(hex(SECRET));
});

it.each([
  'srshare1-9e272f05-1-2-3-jx4t5xytpashgzrcmwsfgpcf69elh2apmogoxfn94nyrxgkifberwnzhomvo',
  'SRSHARE1-9E272F05-1-2-3-JX4T5XYTPASHGZRCMWSFGPCF69EIH2APMOGOXFN94NYRXGKLFBERWNZH0MV0',
])('a share may be typed in capitals, and with letters that look like 0 and 1: %s', (typed) => {
  expect(encodeShare(decodeShare(typed))).toBe(SHARES[0]);
});

it.each([
  ['a last character that differs only in its unused bits', SHARES[0].replace(/0$/, '1')],
  ['a further character', `${SHARES[0]}0`],
  ['a missing character', SHARES[0].slice(0, -1)],
  ['a letter that the alphabet lacks', SHARES[0].replace('jx4t', 'ux4t')],
])('a share with %s is refused', (_what, typed) => {
  expect(() => decodeShare(typed)).toThrow('a character is wrong');
});

it('a printed code of a ceremony is read, and is printed the same again', () => {
  expect(codeLines(SECRET)).toEqual(CODE);
  expect(takeWhole(CODE.join('\n'))).toEqual({ kind: 'whole', bytes: SECRET });
});
