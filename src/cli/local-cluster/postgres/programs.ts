import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StrongroomError } from '../../../lib/index.ts';

/** The folder in which Debian has the programs of each version. On other systems they are in PATH. */
const VERSIONS = '/usr/lib/postgresql';
/** While this file exists and exits with 101, Debian packages do not start a server. */
const POLICY = '/usr/sbin/policy-rc.d';

/**
 * Returns the folder of PostgreSQL's programs. They are installed if this user is allowed to.
 * @throws StrongroomError `cli.usage`
 */
export function postgresPrograms(say: (text: string) => void): string {
  const found = find();
  if (found !== undefined) return found;
  const canInstall = process.getuid?.() === 0 && spawnSync('apt-get', ['--version']).status === 0;
  if (canInstall) {
    say("Installing postgresql from the system's packages (once)");
    install();
  }
  const installed = find();
  if (installed !== undefined) return installed;
  throw new StrongroomError(
    'cli.usage',
    'Cannot start PostgreSQL: it is not installed; on Debian, run "sudo apt-get install postgresql"',
  );
}

function find(): string | undefined {
  const versions = existsSync(VERSIONS) ? readdirSync(VERSIONS) : [];
  const newest = versions
    .sort((a, b) => Number(b) - Number(a))
    .map((version) => join(VERSIONS, version, 'bin'));
  const found = [...newest, ...(process.env['PATH'] ?? '').split(':')].find((folder) =>
    ['initdb', 'pg_ctl'].every((name) => existsSync(join(folder, name))),
  );
  // The server's user may be unable to enter a folder that only has links to the programs.
  return found === undefined ? undefined : dirname(realpathSync(join(found, 'initdb')));
}

function install(): void {
  const isOwn = !existsSync(POLICY);
  if (isOwn) writeFileSync(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  const run = (...args: readonly string[]) =>
    spawnSync('apt-get', args, {
      stdio: 'ignore',
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    }).status === 0;
  const take = () => run('install', '-y', '-qq', '--no-install-recommends', 'postgresql');
  try {
    if (!take() && run('update', '-qq')) take();
  } finally {
    if (isOwn) rmSync(POLICY, { force: true });
  }
}
