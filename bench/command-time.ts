import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { median } from './measure.ts';

export interface Command {
  readonly words: readonly [program: string, ...args: string[]];
  readonly env: Readonly<Record<string, string>>;
}

/** The first runs fill the caches of compiled code. */
const WARM_RUNS = 2;

/** Runs the commands in turn. @returns the median of each, in milliseconds from its start to its exit. */
export async function commandTimes(commands: readonly Command[], runs: number): Promise<number[]> {
  const times = new Map(commands.map((command) => [command, [] as number[]]));
  for (let run = -WARM_RUNS; run < runs; run++)
    for (const [{ words, env }, own] of times) {
      const startedAt = performance.now();
      await promisify(execFile)(words[0], words.slice(1), { env });
      if (run >= 0) own.push(performance.now() - startedAt);
    }
  return [...times.values()].map(median);
}
