import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const url = (path: string) => new URL(`../../../../src/${path}`, import.meta.url).href;

/** Runs a script beside a keeper with a limit of 256 MiB, and returns what it prints. */
async function printed(script: string): Promise<string> {
  const whole = `
    import { setImmediate, setTimeout } from 'node:timers/promises';
    import { memoryBudget } from '${url('lib/index.ts')}';
    import { MemoryKeeper } from '${url('server/machine/memory/memory-keeper.ts')}';
    import { ownBytes } from '${url('server/machine/memory/memory-metrics.ts')}';
    new MemoryKeeper({ memoryBytesMax: 256 * 2 ** 20 });
    let isFreed = false;
    const registry = new FinalizationRegistry(() => (isFreed = true));
    const abandonCache = () => {
      const cache = { bytes: 1 };
      memoryBudget.add('names', cache);
      registry.register(cache, 0);
    };
    const held = [];
    ${script}`;
  const run = promisify(execFile)(process.execPath, ['--input-type=module', '-e', whole]);
  return (await run).stdout.trim();
}

// A forced collection would hide the fault, because no code runs while it marks.
it('a busy process frees the caches that it has abandoned', async () => {
  const isFreed = await printed(`
    abandonCache();
    for (let count = 0; count < 20e6 && !isFreed; count++) {
      held[count % 300_000] = { list: [count] };
      if (count % 1_000 === 0) await setImmediate();
    }
    console.log(isFreed);`);
  expect(isFreed).toBe('true');
}, 180_000);

it.runIf(process.platform === 'linux').concurrent(
  'an idle process frees them too, and returns what it needed near its limit',
  async () => {
    const outcome = await printed(`
      while (ownBytes() < 226 * 2 ** 20) {
        held.push(Array.from({ length: 2_000 }, (_, at) => ({ at })));
        await setImmediate();
      }
      // It is still in use while the last collection of the burst ends.
      await setTimeout(3_000);
      held.length = 0;
      abandonCache();
      const isSmall = () => ownBytes() < 128 * 2 ** 20;
      for (let look = 0; look < 120 && !(isFreed && isSmall()); look++) await setTimeout(1_000);
      console.log(isFreed, isSmall());`);
    expect(outcome).toBe('true true');
  },
  240_000,
);

it.runIf(process.platform === 'linux').concurrent(
  'a cache that is abandoned during the collection of an idle process is freed as well',
  async () => {
    const isFreed = await printed(`
      memoryBudget.release = () => setImmediate().then(setImmediate).then(abandonCache);
      for (let look = 0; look < 120 && !isFreed; look++) await setTimeout(1_000);
      console.log(isFreed);`);
    expect(isFreed).toBe('true');
  },
  240_000,
);
