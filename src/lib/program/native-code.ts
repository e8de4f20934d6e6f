import { randomUUID } from 'node:crypto';
import { closeSync, openSync, unlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isExecutable, isSource, programFile, readProgramFile } from './program-files.ts';

/** The libraries that `scripts/native-code.mjs` compiles, with the places from which the sources load them. */
const LIBRARIES = {
  leveldb: 'classic-level/build/Release/classic_level.node',
  pkcs11: 'pkcs11js/build/Release/pkcs11.node',
  allocator: 'classic-level/build/allocator.node',
} as const;

type Library = keyof typeof LIBRARIES;

/** The variable in which a process tells its children where native code can be unpacked. */
export const UNPACK_VARIABLE = 'STRONGROOM_UNPACK_DIR';

/** What `scripts/leveldb.patch` makes the library report. */
const PATCH_LEVEL = 2;

export interface LevelDbPatch {
  /** The level that the running library reports, or 0 if it reports none. */
  readonly level: number;
  /** Why it lacks fixes that this program relies on; undefined if it has them all. */
  readonly fault: string | undefined;
}

const loaded = new Map<Library, object>();

/**
 * Loads a library of this build. The build makes `classic-level` and `pkcs11js` call this instead of searching their own.
 *
 * @throws Error whose message says why, in one line.
 */
export function loadNative(name: Library): object {
  const library = loaded.get(name) ?? load(name);
  loaded.set(name, library);
  return library;
}

/** Returns why a library can't be loaded, or undefined if it can. */
export function nativeFault(name: Library): string | undefined {
  try {
    loadNative(name);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Loads our LevelDB, or else the one of `classic-level`, which uses the same files but lacks our fixes. */
export function loadLevelDb(): object {
  if (isExecutable || nativeFault('leveldb') === undefined) return loadNative('leveldb');
  return createRequire(import.meta.url)('classic-level/binding.js') as object;
}

/** Queries the library itself, because a file in the right location may be another build. */
export function levelDbPatch(): LevelDbPatch {
  const fault = nativeFault('leveldb');
  if (fault !== undefined) return { level: 0, fault };
  const { patchLevel: level = 0 }: { readonly patchLevel?: number } = loadNative('leveldb');
  if (level >= PATCH_LEVEL) return { level, fault: undefined };
  return { level, fault: `its library has patch level ${level} instead of ${PATCH_LEVEL}` };
}

/** Names the last resort for machines whose temporary folders are read-only, or mounted with `noexec`. */
export function allowUnpackingIn(folder: string): void {
  if (isExecutable) process.env[UNPACK_VARIABLE] = folder;
}

function load(name: Library): object {
  const system = `${process.platform}-${process.arch}`;
  const file = programFile(`native/${system}/${name}.node`);
  const missing = (cause: unknown) => new Error(`this build has none for ${system}`, { cause });
  if (isExecutable) {
    if (process.platform !== 'linux') throw missing(undefined);
    return unpackAndLoad(readProgramFile(file));
  }
  try {
    const path = isSource ? LIBRARIES[name] : fileURLToPath(file);
    return createRequire(import.meta.url)(path) as object;
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND' ? missing(error) : error;
  }
}

function unpackAndLoad(code: Uint8Array): object {
  const folders = [...new Set([tmpdir(), '/dev/shm', process.env[UNPACK_VARIABLE] ?? '/var/tmp'])];
  const faults: string[] = [];
  for (const folder of folders) {
    try {
      return loadThrough(folder, code);
    } catch (error) {
      faults.push(`${folder} (${(error as Error).message})`);
    }
  }
  throw new Error(
    `it cannot be unpacked and run in ${faults.join(', ')}; set TMPDIR to a writable folder without noexec`,
  );
}

/**
 * The dynamic linker only loads files. Nobody can replace this one, even in a folder that others may write to, because it
 * loses its name while it is still empty, and is then only reached through its descriptor.
 */
function loadThrough(folder: string, code: Uint8Array): object {
  const path = join(folder, `strongroom-${randomUUID()}`);
  const descriptor = openSync(path, 'wx+', 0o400);
  try {
    unlinkSync(path);
    writeFileSync(descriptor, code);
    const library = { exports: {} };
    // The descriptor stays open, because the linker would take another library with the same number for this one.
    process.dlopen(library, `/proc/self/fd/${descriptor}`);
    return library.exports;
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
}
