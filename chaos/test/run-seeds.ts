import { spawn } from 'node:child_process';
import { expect } from 'vitest';

interface Totals {
  readonly seeds: number;
  readonly failures: number;
  readonly acked: number;
  readonly reads: number;
  readonly faults: Readonly<Record<string, number>>;
}

/** Runs seeds in a separate process, so that both cores are used. */
function runSeeds(
  from: number,
  seeds: number,
  flags: readonly string[],
): Promise<{ totals: Totals; output: string }> {
  const main = ['chaos/simulation/main.ts', '--from', String(from), '--seeds', String(seeds)];
  const child = spawn(process.execPath, [...main, ...flags], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return new Promise((resolve, reject) => {
    let output = '';
    child.stdout.on('data', (text: Buffer) => {
      output += text.toString();
    });
    child.on('error', reject);
    child.on('close', () => {
      const [last = '{}'] = output.trim().split('\n').slice(-1);
      try {
        resolve({ totals: JSON.parse(last) as Totals, output });
      } catch {
        // A failed seed ends the run and prints how to replay it.
        reject(new Error(output));
      }
    });
  });
}

/**
 * Runs clusters through different mixtures of faults, two at a time. Fails if any guarantee is violated.
 * @returns how often each fault occurred.
 */
export async function runAllSeeds(
  seedsEach: number,
  flags: readonly string[] = [],
): Promise<Readonly<Record<string, number>>> {
  const runs = await Promise.all([1, 100_001].map((from) => runSeeds(from, seedsEach, flags)));
  const faults: Record<string, number> = {};
  for (const { totals, output } of runs) {
    expect({ ...totals, output }).toMatchObject({ seeds: seedsEach, failures: 0 });
    expect(totals.acked).toBeGreaterThan(50 * seedsEach);
    expect(totals.reads).toBeGreaterThan(10 * seedsEach);
    for (const [fault, count] of Object.entries(totals.faults)) {
      faults[fault] = (faults[fault] ?? 0) + count;
    }
  }
  return faults;
}
