/** Generates the secrets that templates read. Each field is the text of its JSON, so that numbers keep their digits. */
import fc from 'fast-check';

const PIECES = [
  ...'a b Z db user http Server HTTP fooBar snake_case kebab-case 0 7 42 v2 p@ss'.split(' '),
  ...'пароль Σίσυφος straße İı ǆ 密码 é e\u0301 😀 שלום'.split(' '),
  ...'  \n\n\t\r,,.-_/=:#\'"\\$%&<>+*?[]{}|~!`@;'.split(''),
  '\r\n',
  ', ',
  ': ',
  ' #',
  '\u00a0',
  '\u2028',
  '\u0085',
  '\ufeff',
  '\u0001',
  '\u007f',
];
/** Texts that a function parses, or that a format could take for something else. */
const WHOLE = [
  ...'true True yes no off null ~ 007 08 0x1F 0o17 1_000 1.10 -5 +5 1e3 .5 5. Inf NaN 12:30'.split(
    ' ',
  ),
  ...'9223372036854775808 2024-02-29 2024-02-29T10:00:00Z 1h30m 90s -1.5h - --- <<'.split(' '),
  ...'aGVsbG8= aGVsbG8 0L/QsNGA 0L_QsNGA /w== a=1,b=2 a,b,,c /a/b/../c.tar.gz a//b/ ./.env'.split(
    ' ',
  ),
  'postgres://app:p%40ss@db.example:5432/shop?sslmode=require#a%20b',
  'https://[::1]:8200/a b/é?x=1&y',
  'mailto:ana@example.com',
  'db.example:5432',
  '{"b":[1,2.50,null],"a":{"c":"<é>"},"id":7310000000000000101}',
  '[1e21, 0.000001, 1e-7, 100000000, "a"]',
  'a: 1\nb:\n  - x\n  - 1.10\nc: yes\n',
  '- 007\n- 2024-02-29\n- ~\n- "a"',
  '-----BEGIN DATA-----\nAAAA\n-----END DATA-----\n',
  'The quick brown fox jumps over the lazy dog, and then it runs far away into the dark woods again.',
  '$SITE and ${SITE}, $1 $NONE $',
  '',
];
const NUMBERS =
  '0 1 2 -1 5432 0.5 -2.75 1.10 1.0 1e3 1e21 1e-7 100000000 9007199254740993 9223372036854775807 12345678901234567890';

export const texts: fc.Arbitrary<string> = fc.oneof(
  fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 6 }),
  fc.string({ unit: fc.constantFrom(...PIECES.slice(0, 15), ' ', '_', '-'), maxLength: 5 }),
  fc.constantFrom(...WHOLE),
);

const text = texts.map((one) => JSON.stringify(one));
const number = fc.constantFrom(...NUMBERS.split(' '));
const flag = fc.constantFrom('true', 'false');
const name = fc.oneof(fc.constantFrom('a', 'b', 'c', 'a/b', 'a10', 'a9'), texts);
const listOf = (item: fc.Arbitrary<string>) =>
  fc.array(item, { maxLength: 3 }).map((items) => `[${items.join()}]`);
const mapOf = (item: fc.Arbitrary<string>) =>
  fc
    .uniqueArray(fc.tuple(name, item), { maxLength: 4, selector: ([key]) => key })
    .map((pairs) => jsonOf(Object.fromEntries(pairs)));
const scalar = fc.oneof(text, text, number, flag, fc.constant('null'));
const nested = fc.oneof(scalar, scalar, listOf(scalar), mapOf(scalar), listOf(mapOf(scalar)));

export const secrets: fc.Arbitrary<Readonly<Record<string, string>>> = fc.record({
  text1: text,
  text2: text,
  text3: text,
  number1: number,
  number2: number,
  flag,
  texts: listOf(text),
  list: listOf(nested),
  flat: mapOf(text),
  map: mapOf(nested),
  none: fc.constant('null'),
});

export function jsonOf(fields: Readonly<Record<string, string>>): string {
  const members = Object.entries(fields).map(([key, json]) => `${JSON.stringify(key)}:${json}`);
  return `{${members.join()}}`;
}
