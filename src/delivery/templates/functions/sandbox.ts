import { realpathSync } from 'node:fs';
import { isAbsolute, relative } from 'node:path';

/** @throws TypeError if the file is missing or outside the folder, even if a link leads there. */
export function requireInside(folder: string, path: string): void {
  let target: string;
  try {
    target = relative(realpathSync(folder), realpathSync(path));
  } catch {
    throw new TypeError('the file, or the folder that sandbox_path names, is not there');
  }
  if (target.startsWith('..') || isAbsolute(target))
    throw new TypeError('the file is outside of the folder that sandbox_path names');
}
