import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cachedFolder } from '../test/harness/cached-folder.ts';
import { lastRelease as commit } from '../test/promises/releases.ts';

const project = fileURLToPath(new URL('..', import.meta.url));

export interface ReleasedBuild {
  readonly commit: string;
  /** Its `cli/main.js`. */
  readonly program: string;
}

/**
 * The last release, which is built once. Unlike the builds for tests, it has its own packages and native code, because a
 * slowdown in those would otherwise be on both sides of a comparison.
 */
export async function releasedBuild(): Promise<ReleasedBuild> {
  const entry = { name: 'benchmarked-release', inputs: [commit, process.platform, process.arch] };
  const root = await cachedFolder(entry, async (folder) => {
    process.stderr.write(`Builds the last release, ${commit}, once\n`);
    const run = (command: string, args: readonly string[], cwd: string) =>
      execFileSync(command, args, { cwd, stdio: ['ignore', 2, 2] });
    run('git', ['clone', '--quiet', '--shared', '--no-checkout', '.', folder], project);
    run('git', ['checkout', '--quiet', commit], folder);
    run(process.execPath, ['scripts/setup.mjs'], folder);
  });
  return { commit, program: join(root, 'dist', 'cli', 'main.js') };
}
