import { execFile } from 'node:child_process';
import { availableParallelism, getPriority } from 'node:os';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const module = new URL('../../../../src/server/machine/memory/helper-threads.ts', import.meta.url);
const isSmallLinux = process.platform === 'linux' && availableParallelism() <= 4;

const hasNamedThreads = Number.parseInt(process.versions.node, 10) >= 24;

it.runIf(isSmallLinux && hasNamedThreads)(
  "only V8's helper threads get a lower priority, and only once",
  async () => {
    const script = `
    import { readdirSync } from 'node:fs';
    import { getPriority } from 'node:os';
    import { lowerHelperThreads } from '${module.href}';
    lowerHelperThreads();
    lowerHelperThreads();
    const all = readdirSync('/proc/self/task').map((thread) => getPriority(Number(thread)));
    console.log(JSON.stringify([getPriority(), all.filter((one) => one !== getPriority())]));`;
    const { stdout } = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      script,
    ]);
    const lowered = Math.min(getPriority() + 8, 19);
    const helpers = lowered === getPriority() ? [] : [lowered, lowered, lowered, lowered];
    expect(JSON.parse(stdout)).toEqual([getPriority(), helpers]);
  },
);
