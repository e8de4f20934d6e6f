import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const module = new URL('../../../../src/server/machine/memory/heap-growth.ts', import.meta.url)
  .href;

function runTuned(script = '') {
  const tuned = `import * as heap from '${module}'; heap.tuneHeapGrowth(); heap.shrinkOnlyOnRequest(); ${script}`;
  const flags = [
    '--max-semi-space-size=1',
    // No full collection may start, because V8 reports too large an old generation while one runs.
    '--initial-old-space-size=256',
    '--no-concurrent-recompilation',
    '--input-type=module',
  ];
  return promisify(execFile)(process.execPath, [...flags, '-e', tuned]);
}

it('V8 accepts all settings for the heap without a complaint', async () => {
  const { stdout, stderr } = await runTuned();
  expect({ stdout, stderr }).toEqual({ stdout: '', stderr: '' });
});

it('short-lived objects die young, also after a burst of long-lived ones from the same code', async () => {
  const { stdout } = await runTuned(`
    import { getHeapSpaceStatistics } from 'node:v8';
    const oldBytes = () => getHeapSpaceStatistics().find((one) => one.space_name === 'old_space').space_used_size;
    const serve = (held, count, slots) => {
      for (let id = 0; id < count; id++) held[id % slots] = { id };
      return held;
    };
    globalThis.burst = Array.from({ length: 10 }, () => serve([], 30_000, 30_000));
    const before = oldBytes();
    serve([], 200_000, 1);
    console.log(oldBytes() - before);
  `);
  // These objects have 6.4 MB, and the young generation still holds up to 1 MB of the burst.
  expect(Number(stdout)).toBeLessThan(2_000_000);
});
