import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Tests with a requirement are skipped if it isn't met: `it.runIf(hasRedis)`. The end of the run lists all
 * missing ones, so tests and their harness print nothing about it.
 *
 * @param name the requirement, as the list shows it.
 * @param remedy how to meet the requirement.
 * @returns `isMet`.
 * @throws Error with `STRONGROOM_TEST_STRICT=1`, if the remedy is to install something. CI must not skip such tests.
 */
export function requirement(name: string, isMet: boolean, remedy: string): boolean {
  if (!isMet && process.env['STRONGROOM_TEST_STRICT'] === '1' && remedy.startsWith('install '))
    throw new Error(`This machine lacks ${name}: ${remedy}`);
  const folder = process.env['STRONGROOM_TEST_RUN'];
  // Workers only share the file system. Lines this short are appended atomically.
  if (!isMet && folder !== undefined)
    appendFileSync(listIn(folder), `${JSON.stringify([name, remedy])}\n`);
  return isMet;
}

/** @returns a line for each requirement that was missing in the run in `folder`. */
export function missingRequirements(folder: string): readonly string[] {
  if (!existsSync(listIn(folder))) return [];
  const lines = new Set(readFileSync(listIn(folder), 'utf8').trimEnd().split('\n'));
  return [...lines]
    .map((line) => (JSON.parse(line) as readonly string[]).join(': '))
    .sort((a, b) => a.localeCompare(b));
}

const listIn = (folder: string) => join(folder, 'missing-requirements');

/** Programs that use a broker run in a sandbox. */
export const hasBubblewrap = () =>
  requirement(
    'bubblewrap',
    spawnSync('bwrap', ['--unshare-all', '--ro-bind', '/', '/', 'true']).status === 0,
    'install bubblewrap, and allow user namespaces',
  );

/** Some tests change the owner of files, or act as another user. */
export const hasRoot = () =>
  requirement('the rights of root', process.getuid?.() === 0, 'run the tests as root');
