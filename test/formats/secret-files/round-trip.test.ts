import { execFileSync } from 'node:child_process';
import { parseEnv } from 'node:util';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  detectFormat,
  type FileSecret,
  type Member,
  membersOf,
  planImport,
  readSecretFile,
  SecretFileError,
  secretFileText,
  secretsIn,
  type WriteFormat,
} from '../../../src/formats/secret-files/index.ts';

const MARKS = [
  ...Array.from('aZ0 \t\n"\'`\\$#=:{}[]!&*-~%,;nré\u{1F511}\u00a0\u0085\u2028\ufeff'),
  '\\n',
  '$(x)',
];
const text = fc.string({ unit: fc.constantFrom(...MARKS), maxLength: 8 });
const anyText = fc.oneof(text, fc.string({ unit: 'binary' }), fc.constantFrom('no', '<<', '1.10'));
const raw = fc.oneof(
  anyText.map((value) => JSON.stringify(value)),
  fc.jsonValue({ maxDepth: 2 }).map((value) => JSON.stringify(value)),
  fc.constantFrom('12345678901234567890', '1.10', '1e3', '-0'),
);
const fields = fc.uniqueArray(fc.record({ name: anyText, raw }, { noNullPrototype: true }), {
  minLength: 1,
  maxLength: 5,
  selector: ({ name }) => name,
});
const folder = fc.uniqueArray(
  fc.record({ path: fc.constantFrom('db', 'a/b', 'no', '1', 'ä: #x'), fields }),
  { minLength: 1, selector: ({ path }) => path },
);

const variables = (values: readonly string[]): Member[] =>
  values.map((value, at) => ({ name: `V${at}`, raw: JSON.stringify(value) }));
const fileOf = (members: readonly Member[], format: WriteFormat) =>
  secretFileText([{ path: '', fields: members }], format);

async function imported(file: string, isFolder = false): Promise<readonly FileSecret[]> {
  return secretsIn(await readSecretFile(file, detectFormat('', file) ?? 'env'), isFolder);
}

function fits(value: string, format: WriteFormat): boolean {
  try {
    return fileOf(variables([value]), format) !== '';
  } catch (error) {
    if (error instanceof SecretFileError) return false;
    throw error;
  }
}

describe.each(['json', 'yaml'] as const)('a %s file', (format) => {
  it('of a secret is imported unchanged', async () => {
    await fc.assert(
      fc.asyncProperty(fields, async (members) => {
        expect(await imported(fileOf(members, format))).toEqual([{ path: '', fields: members }]);
      }),
      { numRuns: 300 },
    );
  });

  it('of a folder is imported unchanged', async () => {
    await fc.assert(
      fc.asyncProperty(folder, async (secrets) => {
        expect(await imported(secretFileText(secrets, format), true)).toEqual(secrets);
      }),
    );
  });
});

it.each(['1.1', '1.2'] as const)('a parser of YAML %s reads the stored texts', (version) => {
  const values = fc.sample(anyText, 500);
  expect(Object.values(parse(fileOf(variables(values), 'yaml'), { version }))).toEqual(values);
});

describe.each(['env', 'shell'] as const)('a file of the format %s', (format) => {
  const values = fc.sample(text, 3000).filter((value) => fits(value, format));
  const file = fileOf(variables(values), format);

  it('can carry most texts', () => {
    expect(values.length).toBeGreaterThan(format === 'env' ? 2500 : 2999);
  });

  it('is imported unchanged', async () => {
    expect(await imported(file)).toEqual([{ path: '', fields: variables(values) }]);
  });

  it('gives sh the stored values', () => {
    const input = `${file}printf '%s\\0' ${values.map((_, at) => `"$V${at}"`).join(' ')}`;
    const printed = execFileSync('sh', { input, encoding: 'utf8' });
    expect(printed.split('\0').slice(0, -1)).toEqual(values);
  });
});

it("a .env file gives Node's parser the stored values", () => {
  const values = fc.sample(text, 3000).filter((value) => fits(value, 'env'));
  const read = parseEnv(fileOf(variables(values), 'env'));
  expect(values.map((_, at) => read[`V${at}`])).toEqual(values);
});

it('importing a file for a second time changes nothing', () => {
  fc.assert(
    fc.property(fields, fields, fc.boolean(), (stored, file, isReplacing) => {
      const how = { format: 'json', isReplacing } as const;
      const { json } = planImport(stored, file, how);
      const after = json === undefined ? stored : membersOf(json);
      expect(planImport(after, file, how).json).toBeUndefined();
      const kept = isReplacing
        ? []
        : stored.filter((one) => !file.some(({ name }) => name === one.name));
      expect(new Set(after)).toEqual(new Set([...kept, ...file]));
    }),
  );
});
