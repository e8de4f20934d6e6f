import fc from 'fast-check';
import { expect, it } from 'vitest';
import { dnKey, inName, readDn } from '../../src/formats/ldap-names/index.ts';
import {
  commonNameIn,
  der,
  nameParts,
  objectId,
  orderedName,
  readAttributes,
  sequence,
  set,
} from '../../src/formats/x509/index.ts';
import { oddText } from '../harness/similar-names.ts';

it.each([
  ['CN=James \\"Jim\\" Smith\\, III,DC=net', [[['cn', 'James "Jim" Smith, III']], [['dc', 'net']]]],
  [
    'OU=Sales+CN=J.  Smith',
    [
      [
        ['ou', 'Sales'],
        ['cn', 'J.  Smith'],
      ],
    ],
  ],
  ['CN=Lu\\C4\\8Di\\C4\\87', [[['cn', 'Lučić']]]],
  ['cn = \\ a\\\\2C\\  , o=b', [[['cn', ' a\\2C ']], [['o', 'b']]]],
  ['Temps, outside', undefined],
  ['cn=a,', undefined],
  ['cn=a,b', undefined],
  ['cn=M\\FCller', undefined],
  ['cn=#0C0161', undefined],
])('the distinguished name %s is read as in RFC 4514', (text, parts) => {
  expect(readDn(text)).toEqual(parts);
});

const part = fc.array(fc.tuple(fc.constantFrom('cn', 'ou', 'dc'), oddText), {
  minLength: 1,
  maxLength: 2,
});
/** RFC 4514 allows several escapes, and directories differ in which they write. */
const escapes = [
  inName,
  (value: string) => value.replace(/[\\,+"<>;=# ]/g, '\\$&'),
  (value: string) => Buffer.from(value).toString('hex').replace(/../g, '\\$&'),
];

it('every value of a name in text is read back, however it is escaped', () => {
  fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 4 }), (parts) => {
      const texts = escapes.map((escaped) =>
        parts
          .map((one) => one.map(([type, value]) => `${type}=${escaped(value)}`).join('+'))
          .join(),
      );
      for (const text of texts) expect(readDn(text)).toEqual(parts);
      expect(new Set(texts.map(dnKey)).size).toBe(1);
    }),
    { seed: 1 },
  );
});

it('every value of a name in DER is read back, in UTF-8 and in UTF-16', () => {
  fc.assert(
    fc.property(fc.array(oddText, { maxLength: 4 }), (values) => {
      const id = nameParts.commonName;
      const wide = values.map((value) =>
        set(sequence(objectId(id), der(0x1e, Buffer.from(value, 'utf16le').swap16()))),
      );
      const narrow = orderedName(...values.map((value) => ['commonName', value] as const));
      for (const name of [narrow, sequence(...wide)])
        expect(readAttributes(name)).toMatchObject(values.map((text) => [{ id, text }]));
    }),
    { seed: 1 },
  );
});

it("the common name is the subject's own, whichever end of the name its root is at", () => {
  const parts = [
    ['organization', 'Bank'],
    ['commonName', 'Users'],
    ['commonName', 'ana'],
  ] as const;
  expect(commonNameIn(orderedName(...parts))).toBe('ana');
  expect(commonNameIn(orderedName(...parts.toReversed()))).toBe('ana');
});
