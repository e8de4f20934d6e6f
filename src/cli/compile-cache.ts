import { statSync } from 'node:fs';
import nodeModule from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * Lets Node cache the compiled code of a build's modules, so that the next start is faster. Only the owner of the
 * program or of the process can write to the folder, because the cached code is executed.
 *
 * @param main the main module of the program.
 * @returns the folder of the cache, if there is one.
 */
export function enableCompileCache(main: string): string | undefined {
  if (!main.endsWith('.js')) return undefined;
  const { ENABLED, ALREADY_ENABLED } = nodeModule.constants.compileCacheStatus;
  const enable = (folder: string) => {
    const { status } = nodeModule.enableCompileCache(folder);
    return status === ENABLED || status === ALREADY_ENABLED;
  };
  const isEnabled =
    enable(fileURLToPath(new URL('../.compiled', main))) || cacheAtHome().some(enable);
  return isEnabled ? nodeModule.getCompileCacheDir() : undefined;
}

/** Returns no folder if this user has no home, or one in which others can write, such as `/tmp`. */
function cacheAtHome(): readonly string[] {
  try {
    const { uid, mode } = statSync(homedir());
    const isOwn =
      process.getuid === undefined || (uid === process.getuid() && (mode & 0o002) === 0);
    return isOwn ? [join(homedir(), '.cache', 'strongroom')] : [];
  } catch {
    return [];
  }
}
