import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const module = new URL('../../src/server/heap-growth.ts', import.meta.url).href;

it('the V8 of this Node knows the setting that lets a heap grow: it complains of others, and goes on', async () => {
  const script = `import { tuneHeapGrowth } from '${module}'; tuneHeapGrowth();`;
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    '-e',
    script,
  ]);
  expect({ stdout, stderr }).toEqual({ stdout: '', stderr: '' });
});
