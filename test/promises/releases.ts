import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';

export const RELEASE_LIST = 'test/promises/releases/list.json';

/** The commits of all releases, the oldest first. `npm run add-release` adds one. */
export const releases = JSON.parse(readFileSync(RELEASE_LIST, 'utf8')) as readonly string[];

/** Programs that follow this release's manual must keep working. */
export const lastRelease = releases.at(-1) ?? '';

/** The last release whose policies and roles get a mark in the migration. */
export const RELEASE_020 = '0b370333e';

/** The path of a file that was recorded from a release. Such files never change. */
export function recordedFile(release: string, name: string): string {
  return join('test/promises/releases', release, name);
}

export function unpacked(release: string, name: string): Buffer {
  return brotliDecompressSync(readFileSync(recordedFile(release, `${name}.br`)));
}

/** Loads a module of a release. The caller takes its type from the same module of this checkout. */
export async function importFrom<Module>(root: string, file: string): Promise<Module> {
  return (await import(pathToFileURL(resolve(root, file)).href)) as Module;
}
