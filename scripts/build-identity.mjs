import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

/** Enough digits to tell all builds of a cluster apart, and few enough to read aloud. */
const DIGITS = 12;

/** The same code has the same identity, wherever and whenever it was built. */
export function identityOf(folder) {
  const digest = createHash('sha256');
  const files = readdirSync(folder, { recursive: true })
    .map((file) => file.replaceAll(sep, '/'))
    .filter((file) => file.endsWith('.js') && !file.startsWith('console/'))
    .sort((a, b) => (a < b ? -1 : 1));
  for (const file of files) {
    const content = readFileSync(join(folder, file));
    digest.update(`${file}\0${content.length}\0`).update(content);
  }
  return digest.digest('hex').slice(0, DIGITS);
}

/**
 * When the sources in this folder were last changed, in ISO 8601. Nodes compare it to find out which of two builds is
 * older, so it is the time of the commit, not of the build. `SOURCE_DATE_EPOCH` replaces it, as in other builds.
 */
export function sourceDateOf(folder) {
  const { SOURCE_DATE_EPOCH: given = '' } = process.env;
  const seconds =
    given === '' ? Number.parseInt(git(folder, 'log', '-1', '--format=%ct'), 10) : Number(given);
  return new Date(Number.isFinite(seconds) ? seconds * 1_000 : Date.now()).toISOString();
}

/** The commit of the sources in this folder, or "". `SOURCE_COMMIT` names it for sources without their history. */
export function commitOf(folder) {
  const described = () =>
    git(folder, 'describe', '--always', '--dirty', '--abbrev=40', '--exclude=*');
  return process.env.SOURCE_COMMIT ?? described();
}

/** @returns "" if the sources come without their history. */
function git(cwd, ...args) {
  try {
    return execFileSync('git', args, {
      cwd,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    }).trim();
  } catch {
    return '';
  }
}
