import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  ConsulTemplate,
  hasBareLineBreak,
  isEnvFile,
} from '../../../src/delivery/templates/index.ts';
import { readEnv } from '../../../src/formats/secret-files/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const TWO_LINES = 'first\nADMIN=true';

function render(text: string, password: unknown = TWO_LINES) {
  const known = () => ({ data: { data: { password, name: 'app' }, metadata: {} } });
  const result = new ConsulTemplate(`{{ with secret "kv/app" }}${text}{{ end }}`, {
    env: {},
  }).render(known);
  if ('missing' in result) throw new Error('The secret is known');
  return { text: result.bytes.toString(), isBroken: hasBareLineBreak(result.bytes, result, known) };
}

test.each([
  TWO_LINES,
  'a b#c',
  '$HOME `id` "x" \\n',
  "it's",
  `it's "$HOME" \\ \`id\`\nB=2`,
  ' blanks ',
  '',
])('toEnvValue keeps %j one value for a shell and for the console', (value) => {
  const { text, isBroken } = render('A={{ .Data.data.password | toEnvValue }}\nLAST=1\n', value);
  expect(isBroken).toBe(false);
  expect(readEnv(text)).toMatchObject([
    { kind: 'value', name: 'A', value },
    { kind: 'value', name: 'LAST', value: '1' },
  ]);
  const file = join(temporaryFolder(), 'app.env');
  writeFileSync(file, text);
  const script = '. "$0"; printf "%s|%s|%s" "$A" "$B" "$LAST"';
  expect(execFileSync('sh', ['-c', script, file], { encoding: 'utf8' })).toBe(`${value}||1`);
});

test('toEnvValue leaves plain texts and numbers unquoted, for programs that do not support quotes', () => {
  expect(render('{{ .Data.data.password | toEnvValue }}', 5432).text).toBe('5432');
  const url = 'postgres://app@db:5432/shop';
  expect(render('{{ .Data.data.password | toEnvValue }}', url).text).toBe(url);
});

test.each([
  ['A={{ .Data.data.password }}', true],
  ['# "comment"\nA=x\nexport B=x-{{ .Data.data.password }}', true],
  ['A="{{ .Data.data.password }}"', false],
  ["NAME={{ .Data.data.name }}\nA = '{{ .Data.data.password }}'\n", false],
  ['A={{ .Data.data.password | toJSON }}', false],
  ['A={{ .Data.data.name }}', false],
])('a secret with a line break in %j: outside of quotes %s', (template, isBroken) => {
  expect(render(template).isBroken).toBe(isBroken);
});

test('a secret that ends the quotes around it is found, and one that only ends in a line break is not', () => {
  expect(render('A="{{ .Data.data.password }}"', 'x"\nADMIN="true').isBroken).toBe(true);
  expect(render('A={{ .Data.data.password }}', 'x\n').isBroken).toBe(false);
});

test('.env files are recognised by their names', () => {
  expect(['/app/.env', 'app.env', 'env', 'app.env.json', 'environment'].map(isEnvFile)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});
