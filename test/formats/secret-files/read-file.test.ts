import { expect, it } from 'vitest';
import {
  detectFormat,
  jsonOf,
  readSecretFile,
  secretsIn,
} from '../../../src/formats/secret-files/index.ts';

async function read(name: string, text: string, isFolder = false): Promise<unknown> {
  const content = await readSecretFile(text, detectFormat(name, text) ?? 'env');
  return JSON.parse(jsonOf(secretsIn(content, isFolder)[0]?.fields ?? []));
}

it.each([
  '# note\n\nexport A = 1x\n  \nB="two\nlines"',
  '\n{\n  "A": "1x",\n  "B": "two\\nlines"\n}\n\n',
  '# note\n---\nA: 1x\n\nB: |-\n  two\n  lines\n',
])('%j is recognised and read with any line ends and a byte order mark', async (text) => {
  for (const mark of ['', '\ufeff'])
    for (const end of ['\n', '\r\n', '\r'])
      expect(await read('', mark + text.replaceAll('\n', end))).toEqual({
        A: '1x',
        B: 'two\nlines',
      });
});

it('unquoted YAML values stay as they were typed', async () => {
  const text = 'a: no\nb: 0123\nc: 1.10\nd: 5432\ne: true\nf:\ng: 12345678901234567890';
  expect(await read('x.yml', text)).toEqual({
    a: 'no',
    b: '0123',
    c: '1.10',
    d: 5432,
    e: true,
    f: '',
    g: '12345678901234567890',
  });
});

const laughs = Array.from({ length: 40 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`);

it.each([
  ['.env', 'A=1\ncanary\n', 'line 2 is not of the form NAME=VALUE'],
  ['.env', 'A="canary\n', 'line 1 has no closing quote'],
  ['.env', 'A=-----BEGIN KEY-----\ncanary\n', 'line 1 begins a PEM block that has no end'],
  ['.env', '# canary\n', 'it has no fields'],
  ['.env', `A=${'canary'.repeat(200_000)}`, 'at most 1 MiB'],
  ['x.json', '{"a": 1,\n"b": canary}', 'line 2 is not valid JSON'],
  ['x.json', '{"a": "canary",\n"a": 2}', 'line 2'],
  ['x.json', '["canary"]', 'line 1 is not valid JSON'],
  ['x.json', `{"a":${'['.repeat(50_000)}`, 'line 1 is not valid JSON'],
  ['x.yaml', 'a: canary\na: 2', 'line 2 repeats a name'],
  ['x.yaml', 'a: 1\n---\na: canary', 'line 2 begins a second document'],
  ['x.yaml', 'a: #canary', 'put the value in quotes'],
  ['x.yaml', 'a: &canary', 'put the value in quotes'],
  ['x.yaml', 'a: *canary', 'put the value in quotes'],
  ['x.yaml', 'a: !canary', 'put the value in quotes'],
  ['x.yaml', 'a: {canary}', 'put the value in quotes'],
  ['x.yaml', `a: ${'['.repeat(5000)}${']'.repeat(5000)}`, 'line 1'],
  ['x.yaml', ['a0: &a0 [canary]', ...laughs].join('\n'), 'repeats too much data'],
])('a faulty %s (%#) is refused without a value in the message', async (name, text, why) => {
  const message = await read(name, text).then(() => 'accepted', String);
  expect(message).toContain(why);
  expect(message).not.toContain('canary');
});

it.each(['../x', '/x', 'x/', 'a//b', ''])('the file of a folder may not name %j', async (path) => {
  await expect(read('', JSON.stringify({ [path]: { a: 1 } }), true)).rejects.toThrow(
    'is not a path below the folder',
  );
});
