/**
 * Runs a command from `dist/everyday/`, the bundles of the commands that people and scripts run all day
 * (`scripts/build-everyday.mjs`).
 *
 * Node's compile cache holds only the top level of a module, so each start would compile every function that it calls
 * again. This cache is written when the command exits, and so has those functions, too. It holds bytecode, and none of
 * the command's data. V8 trusts the bytes of a cache, so each begins with a checksum of them and of the source, as in
 * Node's cache. It only has to notice damage, because no other user can write to the folder.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import type { EverydayCommand } from './everyday-command.ts';

const CHECKSUM_BYTES = 8;

export interface EverydayBundle {
  /** The path of `dist/everyday`. */
  readonly folder: string;
  /** Reads a file of that folder. */
  read(name: string): Buffer;
  /** A folder that no other user can write to. Without one, nothing is cached. */
  readonly cacheFolder: string | undefined;
}

/** Runs the command of this process, and ends it. */
export function runEveryday(command: EverydayCommand, bundle: EverydayBundle): Promise<never> {
  const ofNode = createRequire(process.execPath);
  const modules = new Map<string, { exports: unknown }>();
  const load = (name: string): unknown => {
    if (!name.startsWith('./')) return ofNode(name);
    let module = modules.get(name);
    if (module === undefined) {
      module = { exports: {} };
      modules.set(name, module);
      const url = pathToFileURL(join(bundle.folder, name)).href;
      compile(command, name.slice('./'.length), bundle).runInThisContext()(module, load, url);
    }
    return module.exports;
  };
  return (load(`./${command.bundle}`) as { runProcess(): Promise<never> }).runProcess();
}

function compile(command: EverydayCommand, name: string, bundle: EverydayBundle): Script {
  const source = bundle.read(name);
  const text = source.toString();
  const filename = join(bundle.folder, name);
  if (bundle.cacheFolder === undefined) return new Script(text, { filename });
  const ofSource = crc32(source);
  const checksumOf = (code: Buffer | string) =>
    crc32(code, ofSource).toString(16).padStart(CHECKSUM_BYTES, '0');
  // Several builds, and the executable with its own flags for V8, may share the folder.
  const key = checksumOf(`${command.name} ${process.execArgv.join()}`);
  const file = join(bundle.cacheFolder, `everyday-${key}`);
  const stored = readIfPossible(file);
  const code = stored.subarray(CHECKSUM_BYTES);
  const isIntact = checksumOf(code) === stored.toString('latin1', 0, CHECKSUM_BYTES);
  const script = new Script(text, { filename, ...(isIntact && { cachedData: code }) });
  if (script.cachedDataRejected !== false)
    process.once('exit', (status) => {
      // A command that failed may have ended before it ran most of its code.
      if (status !== 0 && command.reportsByStatus !== true) return;
      const compiled = script.createCachedData();
      writeIfPossible(file, Buffer.concat([Buffer.from(checksumOf(compiled)), compiled]));
    });
  return script;
}

function readIfPossible(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch {
    return Buffer.alloc(0);
  }
}

function writeIfPossible(file: string, bytes: Buffer): void {
  const partial = `${file}.${process.pid}`;
  try {
    try {
      writeFileSync(partial, bytes, { flag: 'wx', mode: 0o600 });
      renameSync(partial, file);
    } finally {
      rmSync(partial, { force: true });
    }
  } catch {
    // The disk is full or read-only. The next start compiles the code again.
  }
}
