/** The systemd service that the `.deb` and the `.rpm` install. */
import { spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StrongroomError } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';

export const CONFIG_FOLDER = '/etc/strongroom';
export const CONFIG_FILE = join(CONFIG_FOLDER, 'node.yaml');
/** The name of the service, and of its user. */
const NAME = 'strongroom';

/** @throws StrongroomError `cli.usage` unless this user can configure and start the service. */
export function requireService(): void {
  if (process.getuid?.() !== 0) throw usageError('Cannot set up a node without root: use sudo');
  const state = ['show', '--value', '--property=LoadState', NAME];
  if (spawnSync('systemctl', state, { encoding: 'utf8' }).stdout?.trim() === 'loaded') return;
  throw usageError(`Cannot set up a node: systemd is not running, or has no service "${NAME}"`, {
    next: 'install the .deb or .rpm, or write a configuration and run: strongroom server -c FILE',
  });
}

/** Writes a file beside the configuration that only the service can read. @returns its path. */
export function writeForService(name: string, text: string): string {
  const [path, uid] = [join(CONFIG_FOLDER, name), Number(run('id', '-u', NAME))];
  mkdirSync(CONFIG_FOLDER, { recursive: true });
  rmSync(path, { force: true });
  writeFileSync(path, text, { mode: 0o400, flag: 'wx' });
  chownSync(path, uid, 0);
  return path;
}

export function addServiceToGroup(group: string): void {
  run('usermod', '--append', '--groups', group, NAME);
}

/** Starts the service, now and at every boot. A running one is not restarted. */
export function enableService(): void {
  // systemd refuses to start a service that has failed too often.
  spawnSync('systemctl', ['reset-failed', NAME]);
  run('systemctl', 'enable', '--now', NAME);
}

/** @throws StrongroomError `cluster.start-failed` with the end of its log, if the service has exited. */
export function requireRunning(): void {
  if (spawnSync('systemctl', ['is-active', '--quiet', NAME]).status === 0) return;
  const log = run('journalctl', '--unit', NAME, '--lines=6', '--output=cat');
  throw new StrongroomError(
    'cluster.start-failed',
    `The node has stopped. Its log ends with:\n${log}`,
  );
}

function run(command: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  if (status === 0) return stdout.trim();
  throw new StrongroomError(
    'cluster.start-failed',
    `${command} failed: ${error?.message ?? stderr.trim()}`,
  );
}
