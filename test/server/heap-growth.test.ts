import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const module = new URL('../../src/server/heap-growth.ts', import.meta.url).href;

it("this Node's V8 knows the setting for heap growth, and only warns about unknown ones", async () => {
  const script = `import { tuneHeapGrowth } from '${module}'; tuneHeapGrowth();`;
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    '-e',
    script,
  ]);
  expect({ stdout, stderr }).toEqual({ stdout: '', stderr: '' });
});
