import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';

/**
 * Expands "~" to the home folder. Shells do so, but not in a file, in quotes or behind "=". An existing file that is
 * really called "~" still takes precedence.
 *
 * @param folder the base of a relative path.
 */
export function homePath(path: string, folder = '.'): string {
  const isInHome = path === '~' || path.startsWith('~/');
  if (!isInHome || existsSync(resolve(folder, path))) return path;
  const home = homedir();
  return isAbsolute(home) ? join(home, path.slice(1)) : path;
}
