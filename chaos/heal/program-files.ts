import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listProgramFolder, packageFolder, readProgramFile } from '../../src/lib/index.ts';

/** The program that nodes and operators run. The single executable accepts this path as Node would. */
export const strongroomProgram = fileURLToPath(new URL('dist/cli/main.js', packageFolder));

const root = new URL(import.meta.url.endsWith('.ts') ? 'chaos/' : 'dist-chaos/', packageFolder);

/**
 * Returns the path of a file that comes with the chaos suite. In the single executable, no real file is there.
 * @param path below `chaos/`; the build copies the file to the same path below `dist-chaos/`.
 */
export function chaosFile(path: string): string {
  return fileURLToPath(new URL(path, root));
}

export function readChaosFile(path: string): Buffer {
  return readProgramFile(new URL(path, root));
}

/** Returns no names if the folder is missing. */
export function listChaosFolder(path: string): readonly string[] {
  return listProgramFolder(new URL(`${path}/`, root));
}

/** Copies a file into a folder, for other programs. @returns the copy's path. */
export function unpackChaosFile(path: string, folder: string): string {
  const copy = join(folder, basename(path));
  mkdirSync(folder, { recursive: true });
  writeFileSync(copy, readChaosFile(path));
  return copy;
}
