import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { cp, mkdtemp, readFile, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { LIBRARIES } from '../../scripts/native-code.mjs';
import { cachedFolder } from '../harness/cached-folder.ts';

const execute = promisify(execFile);

/** The command line and the node of a built checkout. */
export const programIn = (root: string): string => resolve(root, 'dist/cli/main.js');

/**
 * Builds a release with the packages of this checkout. `test/package.json` has those that only old releases need. The
 * build is cached. Each run gets a copy in its temporary folder, because the link to the packages differs by checkout.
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
  const cached = await cachedFolder(
    { name: `release-${commit}`, inputs: [...buildInputs(), String(hasTypes)] },
    (entry) => buildArchive(entry, commit, hasTypes),
  );
  const folder = await mkdtemp(`${shared}-`);
  await execute('tar', ['-xf', join(cached, 'build.tar'), '-C', folder]);
  await symlink(resolve('node_modules'), join(folder, 'node_modules'));
  try {
    await rename(folder, shared);
  } catch (error) {
    // Another test has copied it at the same time.
    if (!existsSync(shared)) throw error;
  }
  return shared;
}

/** What a release's build depends on besides its commit: these steps, and the packages and native code that it bundles. */
export function buildInputs(): readonly string[] {
  const recipes = Object.values(LIBRARIES).map((library) => `${library}.recipe`);
  const files = [import.meta.filename, 'package-lock.json', ...recipes];
  const contents = files.map((file) => (existsSync(file) ? readFileSync(file, 'utf8') : ''));
  return [process.platform, process.arch, ...contents];
}

async function buildArchive(entry: string, commit: string, hasTypes: boolean): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-build-'));
  try {
    await buildIn(folder, commit, hasTypes);
    const excluded = ['node_modules', 'release.tar'].map((name) => `--exclude=./${name}`);
    await execute('tar', ['-cf', join(entry, 'build.tar'), ...excluded, '-C', folder, '.']);
  } finally {
    await rm(folder, { recursive: true });
  }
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
    if (!hasTypes) await replaceIn(join(folder, 'scripts/build.mjs'), '  declareTypes();', '');
    // It would leave out this checkout's native code after any change of its sources.
    await replaceIn(join(folder, 'scripts/build.mjs'), 'isCurrent(join(project, file))', 'true');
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
  // The generator looks for its tools in node_modules/.bin.
  await replaceIn(join(folder, 'scripts/generate-wire.mjs'), "'pbts'", "'../../scripts/no-types'");
}

async function replaceIn(file: string, search: string, replacement: string): Promise<void> {
  await writeFile(file, (await readFile(file, 'utf8')).replace(search, replacement));
}
