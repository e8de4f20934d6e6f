import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const url = (path: string) => new URL(`../../../src/${path}`, import.meta.url).href;

it('a busy process frees the caches that it has abandoned', async () => {
  // A forced collection would hide the fault, because no code runs while it marks.
  const script = `
    import { setImmediate } from 'node:timers/promises';
    import { memoryBudget } from '${url('lib/index.ts')}';
    import { MemoryKeeper } from '${url('server/memory/memory-keeper.ts')}';
    new MemoryKeeper({});
    let isFreed = false;
    const registry = new FinalizationRegistry(() => (isFreed = true));
    (() => {
      const cache = { bytes: 1 };
      memoryBudget.add('names', cache);
      registry.register(cache, 0);
    })();
    const held = [];
    for (let count = 0; count < 20_000_000 && !isFreed; count++) {
      held[count % 300_000] = { list: [count] };
      if (count % 1_000 === 0) await setImmediate();
    }
    console.log(isFreed);`;
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]);
  expect((await run).stdout.trim()).toBe('true');
}, 120_000);
