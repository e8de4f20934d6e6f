import { execFileSync } from 'node:child_process';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { packedCodecs } from '../../scripts/packed-codecs.mjs';

/** Prints each message of the API with its default values, after it was encoded and decoded. */
const PROGRAM = `import { strongroom } from './src/lib/wire/generated/api.js';
  for (const [name, type] of Object.entries(strongroom.v1)) {
    const bytes = type.encode({ mount: 'm', path: 'p', revision: 7 }).finish();
    console.log(name, JSON.stringify(type.toObject(type.decode(bytes), { defaults: true, longs: Number })));
  }`;

async function run(plugins: (typeof packedCodecs)[]) {
  const stdin = { contents: PROGRAM, resolveDir: process.cwd() };
  const options = { bundle: true, platform: 'node', minify: true, write: false } as const;
  const input = (await build({ ...options, stdin, plugins })).outputFiles[0]?.text ?? '';
  const flags = ['--disallow-code-generation-from-strings'];
  return {
    size: input.length,
    output: execFileSync(process.execPath, flags, { input }).toString(),
  };
}

it('the packed codecs of the build behave like the generated ones, in a fifth of their size', async () => {
  const [plain, packed] = [await run([]), await run([packedCodecs])];
  expect(packed.output).toContain('KvGetRequest {"mount":"m","path":"p"');
  expect(packed.output).toBe(plain.output);
  expect(packed.size).toBeLessThan(plain.size / 5);
});
