import { accessSync, constants, existsSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { isExecutable } from '../../lib/index.ts';

const COMMAND = 'strongroom';

/**
 * Returns the folder that a shell needs in its PATH to run this program as `strongroom`.
 *
 * @param script the program as it was called, `process.argv[1]`.
 * @returns undefined if the shell finds it already, or if no folder has it.
 */
export function missingCommandFolder(script: string, path: string): string | undefined {
  const folder = folderOf(script);
  if (folder === undefined) return undefined;
  const found = path
    .split(delimiter)
    .map((entry) => join(entry, COMMAND))
    .find(mayRun);
  const isFound =
    found !== undefined && realpathSync(found) === realpathSync(join(folder, COMMAND));
  return isFound ? undefined : folder;
}

function folderOf(script: string): string | undefined {
  const called = isExecutable ? process.execPath : script;
  if (basename(called) === COMMAND) return dirname(called);
  return isExecutable ? undefined : folderOfCheckout(script);
}

/** A clone has the command in `bin/`, beside `dist/cli/main.js`. */
function folderOfCheckout(script: string): string | undefined {
  const folder = join(dirname(realpathSync(script)), '../../bin');
  return existsSync(join(folder, COMMAND)) ? folder : undefined;
}

function mayRun(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
