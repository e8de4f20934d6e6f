import { expect, it } from 'vitest';
import { cryptographyProblems } from '../../scripts/cryptography-list.ts';

const LISTED = '## Where cryptography is used\n\n```text\nsrc/a/{b, c/d}  a purpose\n```\n';
const problemsOf = (source: string, model = '') =>
  cryptographyProblems(new Map([['src/a/b.ts', source]]), model);

it.each([
  "import {\n  createHash,\n  sign as hash,\n} from 'node:crypto';",
  "import * as all from 'node:crypto';",
  "import hash from 'crypto';",
  "export { createHmac } from 'node:crypto';",
  "const { p256 } = await import('@noble/curves/nist.js');",
  "import sodium from 'libsodium-wrappers';",
  "import { keyedHash } from './message-buffer.ts';",
  "using key = barrier?.deriveSecret('audit');",
  'await crypto.subtle.sign(algorithm, key, data);',
])('a file that is not listed may not contain %j', (source) => {
  expect(problemsOf(source)).toEqual([expect.stringContaining('src/a/b.ts uses ')]);
});

it('any file may hash, take randomness and name types', () => {
  const source = `import { createHash, type Hmac, randomBytes } from 'node:crypto';
import type { JWK } from 'jose';`;
  expect(problemsOf(source)).toEqual([]);
});

it('the list has to name exactly the files that use cryptography', () => {
  expect(problemsOf("import { sign } from 'node:crypto';", LISTED)).toEqual([
    expect.stringContaining('src/a/c/d.ts is gone'),
  ]);
});
