/** The systemd service that the `.deb` and the `.rpm` install. */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { StrongroomError } from '../../lib/index.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';

export const CONFIG_FOLDER = '/etc/strongroom';
export const CONFIG_FILE = join(CONFIG_FOLDER, 'node.yaml');
/** The name of the service, and of its user. */
const NAME = 'strongroom';
const PERMISSIONS_FILE = `/etc/systemd/system/${NAME}.service.d/cluster-file.conf`;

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
  const [path, uid] = [resolve(CONFIG_FOLDER, name), Number(run('id', '-u', NAME))];
  mkdirSync(CONFIG_FOLDER, { recursive: true });
  rmSync(path, { force: true });
  writeFileSync(path, text, { mode: 0o400, flag: 'wx' });
  chownSync(path, uid, 0);
  return path;
}

/** Writes a file in one step, so that it is never incomplete. The service can read it, whatever root's umask is. */
export function writePublic(path: string, text: string): void {
  const beside = `${path}.new`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(beside, text, { flush: true });
  chmodSync(beside, 0o644);
  renameSync(beside, path);
}

export function writePermissions(dropIn: string): void {
  writePublic(PERMISSIONS_FILE, dropIn);
  run('systemctl', 'daemon-reload');
}

/** What the service is about to get. */
interface Planned {
  readonly text: string;
  readonly permissions: string;
  readonly group: string | undefined;
}

/**
 * Runs `operator check-machine` in a temporary copy of the service's unit with its drop-ins, so with the same user,
 * sandbox and variables. A running node is not affected.
 */
export function checkAsService({ text, permissions, group }: Planned, flags: readonly string[]) {
  const unit = `${NAME}-check-${process.pid}.service`;
  const files = {
    unit: `/run/systemd/system/${unit}`,
    // Relative paths start at the folder of the configuration.
    config: join(CONFIG_FOLDER, `.${unit}.yaml`),
    out: `/run/${unit}.out`,
    err: `/run/${unit}.err`,
  };
  const service = run('systemctl', 'cat', NAME);
  const [, program = '/usr/bin/strongroom'] =
    [...service.matchAll(/^ExecStart=(.+) server /gm)].at(-1) ?? [];
  const overrides = [
    ...['Start', 'StartPre', 'StartPost', 'Stop', 'StopPost'].map((step) => `Exec${step}=`),
    `ExecStart=${program} operator check-machine -c ${files.config} ${flags.join(' ')}`,
    'Type=oneshot',
    'Restart=no',
    'TimeoutStartSec=15min',
    'RuntimeDirectoryPreserve=yes',
    `StandardOutput=file:${files.out}`,
    `StandardError=file:${files.err}`,
    ...(group === undefined ? [] : [`SupplementaryGroups=${group}`]),
  ];
  try {
    const credentials = (of: string) => `/run/credentials/${of}/`;
    writePublic(files.config, text.replaceAll(credentials(`${NAME}.service`), credentials(unit)));
    writePublic(files.unit, `${service}\n${permissions}${overrides.join('\n')}\n`);
    for (const file of [files.out, files.err]) writePublic(file, '');
    const started = spawnSync('systemctl', ['start', unit], { encoding: 'utf8' });
    const [out = '', err = ''] = [files.out, files.err].map((file) => readFileSync(file, 'utf8'));
    if (out !== '')
      return { status: started.status === 0 ? exitStatus.ok : exitStatus.failedCheck, out, err };
    throw new StrongroomError(
      'cluster.start-failed',
      `Cannot check this machine as the service: ${err || logOf(unit)}`,
    );
  } finally {
    for (const file of Object.values(files)) rmSync(file, { force: true });
    spawnSync('systemctl', ['reset-failed', unit]);
  }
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

export function isRunning(): boolean {
  return spawnSync('systemctl', ['is-active', '--quiet', NAME]).status === 0;
}

/** @throws StrongroomError `cluster.start-failed` with the end of its log, if the service has exited. */
export function requireRunning(): void {
  if (isRunning()) return;
  throw new StrongroomError(
    'cluster.start-failed',
    `The node has stopped. Its log ends with:\n${logOf(NAME)}`,
  );
}

function logOf(unit: string): string {
  return run('journalctl', '--unit', unit, '--lines=6', '--output=cat');
}

function run(command: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  if (status === 0) return stdout.trim();
  throw new StrongroomError(
    'cluster.start-failed',
    `${command} failed: ${error?.message ?? stderr.trim()}`,
  );
}
