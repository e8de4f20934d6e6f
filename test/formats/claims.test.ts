import fc from 'fast-check';
import { expect, it } from 'vitest';
import { claimAt, claimsIn, claimText, subjectName } from '../../src/formats/claims/index.ts';
import { oddName } from '../harness/similar-names.ts';

const read = (json: string | Buffer) => claimsIn(`e30.${Buffer.from(json).toString('base64url')}.`);

it('a pointer finds a whole number of any size, under any names', () => {
  const step = fc.oneof(oddName, fc.constantFrom('~', '~1', '~01', '__proto__', 'length'));
  fc.assert(
    fc.property(step, step, fc.bigInt(), (outer, inner, id) => {
      const claims = read(`{${JSON.stringify(outer)}: [{${JSON.stringify(inner)}: ${id}}]}`) ?? {};
      const steps = [outer, '0', inner].map((one) =>
        one.replaceAll('~', '~0').replaceAll('/', '~1'),
      );
      expect(subjectName(claimAt(claims, `/${steps.join('/')}`))).toBe(String(id));
    }),
    { seed: 1 },
  );
});

it('neighbouring numbers never have the same text', () => {
  const digits = fc.bigInt({ min: 1n, max: 10n ** 24n });
  fc.assert(
    fc.property(digits, fc.constantFrom('', 'e-3', 'e-20', 'e-400', 'e400'), (number, exponent) => {
      const { one, other } =
        read(`{"one": ${number}${exponent}, "other": ${number + 1n}${exponent}}`) ?? {};
      expect(claimText(one)).not.toBe(claimText(other));
    }),
    { seed: 1, numRuns: 500 },
  );
});

it('times stay numbers, however exact they are', () => {
  expect(read('{"iat": 1700000000.123456789}')?.['iat']).toBeCloseTo(1_700_000_000.123);
});

it('a pointer finds nothing that the issuer has not written', () => {
  for (const pointer of ['/list/length', '/constructor', 'toString', '/text/0'])
    expect(claimAt({ list: [], text: 'a' }, pointer)).toBeUndefined();
});

it('what may stand for several subjects names none', () => {
  for (const value of ['7.31e18', '"a\\ud800"', '""', '["a"]'])
    expect(subjectName(read(`{"id": ${value}}`)?.['id'])).toBeUndefined();
  expect(read(Buffer.from('{"id": "Müller"}', 'latin1'))).toBeUndefined();
});
