import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Runs the simulation as a developer does, and returns what it prints. */
export function runSimulation(...flags: readonly string[]): Promise<string> {
  // Without the cache, loading the sources takes longer than most seeds.
  const env = { ...process.env, NODE_COMPILE_CACHE: join(tmpdir(), 'compiled-simulation') };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['chaos/simulation/main.ts', ...flags],
      { env },
      (_, output, errors) => resolve(output + errors),
    );
  });
}
