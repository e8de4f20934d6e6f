import { statSync } from 'node:fs';
import { cp, mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  isExecutable,
  packageFolder,
  programFile,
  readProgramFile,
} from '../../../src/lib/index.ts';

/** Path of a release's executable, or of a folder with `package.json`, `node_modules` and a built `dist`. */
const variable = 'STRONGROOM_CHAOS_OTHER_BUILD';
const own = fileURLToPath(packageFolder);

/**
 * Returns another build for upgrades and downgrades, from the path in STRONGROOM_CHAOS_OTHER_BUILD. The default is
 * this build with the next version number. It shows that a cluster with two versions works, but not that two releases
 * are compatible.
 * @returns the program's main module.
 * @throws Error if the folder contains no build.
 */
export async function otherBuild(folder: string): Promise<string> {
  const named = process.env[variable];
  const root = resolve(
    named ?? (await (isExecutable ? relabelledExecutable : nextVersion)(folder)),
  );
  const main = join(root, 'dist', 'cli', 'main.js');
  if (executableOf(main) !== undefined) return main;
  if (isExecutable) throw new Error(`${variable} names ${root}, which is not an executable`);
  if ((await stat(main).catch(() => undefined)) === undefined)
    throw new Error(`${variable} names ${root}, which has no dist/cli/main.js: build it first`);
  return main;
}

/** Returns the single executable that contains this main module, or undefined if the module is a real file. */
export function executableOf(main: string): string | undefined {
  const root = resolve(main, '../../..');
  return statSync(root, { throwIfNoEntry: false })?.isFile() === true ? root : undefined;
}

/** Copies this executable with another build id. The id has a fixed length, so nothing else in the file moves. */
async function relabelledExecutable(folder: string): Promise<string> {
  const bytes = await readFile(process.execPath);
  const id = readProgramFile(programFile('build-id'));
  const at = bytes.indexOf(id);
  const copy = join(folder, 'other-build');
  await writeFile(copy, bytes.fill('0', at, at + id.length - 1), { mode: 0o700 });
  return copy;
}

async function nextVersion(folder: string): Promise<string> {
  const root = join(folder, 'other-build');
  await mkdir(root);
  const about = JSON.parse(await readFile(join(own, 'package.json'), 'utf8')) as {
    readonly version: string;
  };
  const version = about.version.replace(/\d+$/, (patch) => String(Number(patch) + 1));
  await writeFile(join(root, 'package.json'), JSON.stringify({ ...about, version }));
  await cp(join(own, 'dist'), join(root, 'dist'), { recursive: true });
  for (const name of ['node_modules', 'proto']) await symlink(join(own, name), join(root, name));
  return root;
}
