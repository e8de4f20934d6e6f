import { execFile, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdtemp, readFile, realpath, rename, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** The command line and the node of a built checkout. */
export const programIn = (root: string): string => resolve(root, 'dist/cli/main.js');

/**
 * Builds a release with the packages of this checkout. `test/package.json` has those that only old releases need. Tests of
 * one run share the build, which is deleted with their temporary folder.
 *
 * @param options.hasTypes whether the build needs complete type declarations. The program is the same without them.
 * @returns the folder of its checkout.
 * @throws Error if the history lacks the commit. Skipping would let a run pass that has not tested the promises.
 */
export async function buildRelease(
  commit: string,
  { within = tmpdir(), hasTypes = false } = {},
): Promise<string> {
  const shared = join(await realpath(within), `release-${commit}`);
  if (existsSync(shared)) return shared;
  if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`]).status !== 0)
    throw new Error(
      `Cannot build release ${commit}: this copy lacks that commit. Clone the repository with its history, or run "git fetch --unshallow"`,
    );
  const folder = await mkdtemp(`${shared}-`);
  await buildIn(folder, commit, hasTypes);
  try {
    await rename(folder, shared);
  } catch (error) {
    // Another test has built it at the same time.
    if (!existsSync(shared)) throw error;
  }
  return shared;
}

async function buildIn(folder: string, commit: string, hasTypes: boolean): Promise<void> {
  const archive = join(folder, 'release.tar');
  await execute('git', ['archive', '-o', archive, commit]);
  await execute('tar', ['-xf', archive, '-C', folder]);
  await symlink(resolve('node_modules'), join(folder, 'node_modules'));
  // Nodes compare the dates of their builds, and a folder without history would get today's.
  const { stdout: seconds } = await execute('git', ['log', '-1', '--format=%ct', commit]);
  const options = { cwd: folder, env: { ...process.env, SOURCE_DATE_EPOCH: seconds.trim() } };
  const run = (script: string) => execute(process.execPath, [script], options);
  if (!hasTypes) await skipWireTypes(folder);
  await run('scripts/generate-wire.mjs');
  if (existsSync(join(folder, 'scripts/build.mjs'))) {
    await run('scripts/build.mjs');
    return;
  }
  // The first three releases had no script that only builds.
  const compiler = join(folder, 'node_modules/.bin/tsc');
  await execute(
    compiler,
    ['-p', 'tsconfig.build.json', '--noCheck', '--declaration', String(hasTypes)],
    options,
  );
  for (const path of ['wire/generated', 'ceremony/scripts'])
    if (existsSync(join(folder, 'src', path)))
      await cp(join(folder, 'src', path), join(folder, 'dist', path), { recursive: true });
  await run('scripts/join-modules.mjs');
  await run('scripts/build-identity.mjs');
}

/** Replaces `pbts -o FILE`, the slowest step of a build, with a script that declares nothing. */
async function skipWireTypes(folder: string): Promise<void> {
  const stub = '#!/bin/sh\necho "export namespace skipped {}" > "$2"\n';
  await writeFile(join(folder, 'scripts/no-types'), stub, { mode: 0o755 });
  const generator = join(folder, 'scripts/generate-wire.mjs');
  const source = await readFile(generator, 'utf8');
  // The generator looks for its tools in node_modules/.bin.
  await writeFile(generator, source.replace("'pbts'", "'../../scripts/no-types'"));
}
