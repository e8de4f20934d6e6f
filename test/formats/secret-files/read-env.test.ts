import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  envWarnings,
  readEnv,
  readSecretFile,
  secretFileText,
} from '../../../src/formats/secret-files/index.ts';

const value = (name: string, text: string) =>
  expect.objectContaining({
    kind: 'value',
    line: expect.any(Number),
    name,
    value: text,
  });

it('a .env text is read as shells and their libraries read it', () => {
  const text = [
    '\uFEFF# comment',
    'PLAIN=a b  ',
    'export WITH_EXPORT = x',
    'HASH=a#b # comment',
    'EMPTY=',
    'FIRST=#S3cret',
    'NOTHING= # comment',
    'CERT=-----BEGIN CERTIFICATE-----',
    'MIIB==',
    '-----END CERTIFICATE-----',
    "SINGLE='a\\n$b'",
    'DOUBLE="a\\n\\"b\\" \\$c" # comment',
    'URL=postgres://u:p=@h/db?x=1',
    '',
  ].join('\r\n');
  expect(readEnv(text)).toEqual([
    value('PLAIN', 'a b'),
    value('WITH_EXPORT', 'x'),
    value('HASH', 'a#b'),
    value('EMPTY', ''),
    value('FIRST', '#S3cret'),
    value('NOTHING', ''),
    value('CERT', '-----BEGIN CERTIFICATE-----\nMIIB==\n-----END CERTIFICATE-----\n'),
    value('SINGLE', 'a\\n$b'),
    value('DOUBLE', 'a\n"b" $c'),
    value('URL', 'postgres://u:p=@h/db?x=1'),
  ]);
});

it('an unreadable line of a .env text is named, and parsing continues', () => {
  expect(readEnv('A="1\n2"\n\nnothing\nB="open\nC=3')).toEqual([
    value('A', '1\n2'),
    { kind: 'fault', line: 4, why: 'is not of the form NAME=VALUE' },
    { kind: 'fault', line: 5, why: 'has no closing quote' },
    value('C', '3'),
  ]);
  // Text is never cut silently.
  expect(readEnv('A="open\nB="x"\nC="1"2')).toEqual([
    { kind: 'fault', line: 1, why: 'has extra text after its closing quote' },
    value('B', 'x'),
    { kind: 'fault', line: 3, why: 'has extra text after its closing quote' },
  ]);
});

it('quoted values of a .env text are not trimmed', () => {
  const quoted = fc.string({
    unit: fc.constantFrom('a', ' ', '\n', '#', '"', '$', '\\', '=', 'é'),
  });
  fc.assert(
    fc.property(fc.array(quoted, { maxLength: 4 }), (values) => {
      const line = (text: string, at: number) =>
        `V${at}="${text.replace(/["\\$`]/g, '\\$&')}"${at % 2 === 0 ? '' : ' # comment'}`;
      const expected = values.map((text, at) => value(`V${at}`, text));
      expect(readEnv(values.map(line).join('\n'))).toEqual(expected);
    }),
  );
});

it('parsing a .env text terminates for any input', () => {
  fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom('A', '=', '"', "'", '`', '\n', '#', ' ', '\\') }),
      (text) => {
        expect(readEnv(text).length).toBeLessThanOrEqual(text.length);
      },
    ),
  );
});

it('a .env text may have the line ends of any system', () => {
  for (const end of ['\n', '\r\n', '\r'])
    expect(readEnv(['# comment', 'A=1', 'B="2"', ''].join(end))).toEqual([
      value('A', '1'),
      value('B', '2'),
    ]);
});

it('a name without a value is told from the end of a text in base64', () => {
  for (const name of ['Auth0ClientSecret', 'Auth0ClientSettings', 'S3BucketNameForLogs'])
    expect(readEnv(`A=1\n${name}=\n`)[1]).toEqual(value(name, ''));
  const end = 'q8Zk3JxP0aLm7TQw9Rs';
  expect(readEnv(`KEY=${'aB3/'.repeat(16)}\n${end}=\n`)[1]?.kind).toBe('fault');
  const exported = secretFileText([{ path: '', fields: [{ name: end, raw: '""' }] }], 'env');
  expect(readEnv(exported)).toEqual([value(end, '')]);
});

it.each([
  '${canary}',
  "'${canary}'",
  '$canary',
  'x#canary',
  '"C:\\tcanary"',
  "'\\\\canary'",
  '`canary`',
])('an import notes that programs disagree about %s', async (text) => {
  const { notes } = await readSecretFile(`A=${text}\nB='x#$y'\nC="1\\n2" # note`, 'env');
  expect(notes).toEqual([expect.stringMatching(/^A may have another value/)]);
  expect(notes.join()).not.toContain('canary');
});

it('an export warns of the values that python-dotenv misreads', () => {
  const values = { A: '${HOME}', B: '\\\\server', C: 'C:\\temp $x #y' };
  const fields = Object.entries(values).map(([name, text]) => ({
    name,
    raw: JSON.stringify(text),
  }));
  expect(envWarnings([{ path: '', fields }]).map((text) => text.slice(0, 5))).toEqual([
    'A may',
    'B may',
  ]);
});
