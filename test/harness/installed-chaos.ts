import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Strongroom } from './strongroom-process.ts';
import { temporaryFolder } from './temporary-folder.ts';

/** Expects an installed program to list its scenarios, and to pass one with these steps. The default needs native code. */
export async function expectChaos(
  command: readonly string[],
  { path = temporaryFolder(), steps = [] }: { path?: string; steps?: readonly object[] } = {},
): Promise<void> {
  const folder = temporaryFolder();
  // By default no program can be found, and so no compiler.
  const run = (...args: string[]) =>
    Strongroom.startBy('env', ['-C', folder, `PATH=${path}`, ...command, ...args]).ended();
  expect((await run('--format', 'json', 'chaos', 'list')).out).toContain('"leader-loss"');
  const scenario = {
    name: 'installed',
    title: 'Faults from an installed program',
    purpose: 'Nothing of a clone is needed.',
    cluster: { voters: 3 },
    grounds: ['processes'],
    workloads: [{ use: 'register', with: { clients: 2, pause: '100ms' } }],
    duration: `${5 + 20 * steps.length}s`,
    timeline: [
      { at: '0s', for: '3s', fault: 'fsync-slow', on: 'leader', with: { by: '300ms' } },
      ...steps,
    ],
    checks: ['linearizable'],
  };
  writeFileSync(join(folder, 'own.yaml'), JSON.stringify(scenario));
  const { out, err } = await run('chaos', 'run', 'own.yaml', '--workers', '0');
  expect(out, `${err}`).toContain('Verdict: PASSED');
}
