import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { libraryPaths, UNPACKED } from '../../scripts/debian-packages.mjs';

/** The folder of the unpacked packages, by a path that every user can follow. */
const root = existsSync(UNPACKED) ? realpathSync(UNPACKED) : undefined;

/** A file of a Debian package: the unpacked one, or else the installed one. */
export const systemFile = (path: string): string =>
  root !== undefined && existsSync(root + path) ? root + path : path;

/** A script that starts a program of `scripts/system-packages.mjs` with its libraries, or else the installed program. */
export function systemProgram(path: string): string {
  const script = `${root}/commands/${basename(path)}`;
  return root !== undefined && existsSync(script) ? script : path;
}

/** The variables with which an unpacked program or module finds its libraries. */
export const libraryEnvironment: Readonly<Record<string, string>> =
  root === undefined ? {} : libraryPaths(root);

/**
 * For programs with paths that are compiled in. If `file` is unpacked, the command gets a mount namespace of its own,
 * in which the unpacked files appear in `/usr`.
 * @param file a file of the program's package.
 */
export function atUsualPaths(
  file: string,
  command: string,
  args: readonly string[],
): [string, string[]] {
  if (systemFile(file) === file) return [command, [...args]];
  const namespaces = process.getuid?.() === 0 ? ['--mount'] : ['--mount', '--map-root-user'];
  const script = 'mount -t overlay -o "lowerdir=$0/usr:/usr" overlay /usr && exec env "$@"';
  const variables = Object.entries(libraryEnvironment).map((pair) => pair.join('='));
  return [
    'unshare',
    [...namespaces, 'sh', '-c', script, String(root), ...variables, command, ...args],
  ];
}

/** Whether `atUsualPaths` works for this file. */
export const hasUsualPath = (file: string): boolean =>
  spawnSync(...atUsualPaths(file, 'test', ['-e', file])).status === 0;
