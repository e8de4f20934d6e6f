// Checks a plug-in's file, and starts it with as little of the node as possible.
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { constants, createReadStream, existsSync } from 'node:fs';
import { access, realpath, stat } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import type { Writable } from 'node:stream';
import { VAULT_SPOKEN } from '../../../lib/index.ts';
import type { Registered } from '../catalogue.ts';
import type { PluginSettings } from '../plugin-settings.ts';

/** Why a plug-in doesn't run. Its message is ours, so it may be logged and shown. */
export class PluginFault extends Error {}

/** A file with the registered checksum. */
export interface Program {
  readonly path: string;
  /** Checks that the file is still the one that was read. @throws PluginFault */
  requireUnchanged(): Promise<void>;
}

/** Finds the file of a plug-in, and checks everything that the node's configuration says about it. @throws PluginFault */
export async function verifiedProgram(
  { folder, allowEnv }: PluginSettings,
  { command, sha256, env }: Registered,
): Promise<Program> {
  if (folder === undefined) throw new PluginFault('the node has no plugins.folder');
  const [refused] = env.map(nameIn).filter((name) => !allowEnv.includes(name));
  if (refused !== undefined) throw new PluginFault(`plugins.allowEnv does not list ${refused}`);
  try {
    const path = await realpath(join(folder, command));
    if (!path.startsWith(join(await realpath(folder), sep)))
      throw new PluginFault(`"${command}" is a link that leads out of plugins.folder`);
    // The file is started by its name, so whoever can replace it could do that between the check and the start.
    for (const one of [path, dirname(path), folder])
      if (((await stat(one)).mode & constants.S_IWOTH) !== 0)
        throw new PluginFault(`all users may write to "${command}" or its folder: use chmod o-w`);
    const before = await identityOf(path);
    await access(path, constants.X_OK);
    const hash = createHash('sha256');
    for await (const piece of createReadStream(path)) hash.update(piece as Buffer);
    if (hash.digest('hex') !== sha256)
      throw new PluginFault(`the checksum of "${command}" differs from the registered one`);
    const requireUnchanged = async () => {
      if ((await identityOf(path).catch(() => '')) !== before)
        throw new PluginFault(`"${command}" was changed while it started`);
    };
    return { path, requireUnchanged };
  } catch (error) {
    if (error instanceof PluginFault) throw error;
    const { code } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'is missing in plugins.folder' : `cannot be run (${code})`;
    throw new PluginFault(`"${command}" ${why}`);
  }
}

/** Changes whenever the file is written or replaced, because no program can set the time of the last change. */
async function identityOf(path: string): Promise<string> {
  const found = await stat(path, { bigint: true });
  if (!found.isFile()) throw new PluginFault('its command is not a file');
  return `${found.dev} ${found.ino} ${found.ctimeNs}`;
}

function nameIn(variable: string): string {
  return variable.slice(0, variable.indexOf('='));
}

/** All that a sandboxed plug-in sees of the machine: what it needs to load libraries, resolve names and trust servers. */
const READABLE = `/lib /lib64 /usr/lib /usr/lib64 /etc/ld.so.cache /usr/share/zoneinfo
  /etc/resolv.conf /etc/hosts /etc/nsswitch.conf /etc/ssl/certs /etc/pki/tls/certs /etc/pki/ca-trust
  /usr/share/ca-certificates /usr/local/share/ca-certificates`.split(/\s+/);
const SANDBOX = `bwrap --unshare-all --share-net --die-with-parent --cap-drop ALL
  --dev /dev --tmpfs /tmp --chdir /`.split(/\s+/);

/** Whether bubblewrap is installed, and may create namespaces. */
export function sandboxWorks(): Promise<boolean> {
  const trial = [...SANDBOX, ...readOnly([...READABLE, '/bin/sh']), '/bin/sh', '-c', ':'];
  return new Promise((resolve) => {
    const options = { env: {}, timeout: 20_000 };
    execFile('/bin/sh', ['-c', 'exec "$@"', 'sh', ...trial], options, (error) => resolve(!error));
  });
}

function readOnly(paths: readonly string[]): readonly string[] {
  return paths.flatMap((path) => ['--ro-bind-try', path, path]);
}

/**
 * Plug-ins don't notice when their host ends. So a shell waits beside each for the end of a pipe from the node, which
 * the system closes even if the node is killed. It then removes the sockets, and kills the process group.
 */
const WATCHDOG = `exec 3<&0
(read -r _ <&3; rm -rf "$0"; kill -KILL 0) >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-`;

/**
 * Bubblewrap passes on what it inherits, and LevelDB without our patch leaves its files open across exec. The child
 * lists its own descriptors, because a thread of the node may open another at any time. Dash can't close those above 9,
 * and then starts nothing.
 */
const CLOSE_INHERITED = `for fd in /proc/self/fd/*; do
  [ "\${fd##*/}" -gt 4 ] && [ -L "$fd" ] && eval "exec \${fd##*/}>&-"
done`;

const BACKEND = {
  VAULT_BACKEND_PLUGIN: '6669da05-b1c8-4f49-97d9-c8e5bed98e20',
  PLUGIN_PROTOCOL_VERSIONS: '5',
};
const DATABASE = {
  VAULT_DATABASE_PLUGIN: '926a0820-aea2-be28-51d6-83cdf00e8edb',
  PLUGIN_PROTOCOL_VERSIONS: '5,6',
};

interface Launch {
  readonly plugin: Registered;
  readonly path: string;
  /** A private folder for the sockets of both sides. */
  readonly sockets: string;
  readonly certificatePem: string;
  /** Further paths that the sandboxed plug-in may read; undefined if there is no sandbox. */
  readonly readable: readonly string[] | undefined;
}

/** Starts a plug-in in a process group of its own, which ends when its standard input is closed. */
export function launch(how: Launch): ChildProcessWithoutNullStreams {
  const { plugin, path, sockets, readable } = how;
  const own = plugin.env.map((pair) => [nameIn(pair), pair.slice(pair.indexOf('=') + 1)] as const);
  const protocol = {
    ...(plugin.kind === 'database' ? DATABASE : BACKEND),
    PLUGIN_CLIENT_CERT: how.certificatePem,
    PLUGIN_UNIX_SOCKET_DIR: sockets,
    VAULT_PLUGIN_AUTOMTLS_ENABLED: 'true',
    VAULT_VERSION: VAULT_SPOKEN,
  };
  // Before 1.5, go-plugin ignores PLUGIN_UNIX_SOCKET_DIR, and creates its socket in the temporary folder.
  const env = { TMPDIR: sockets, ...Object.fromEntries(own), ...protocol };
  const command = [path, ...plugin.args];
  const options = { cwd: sockets, detached: true };
  if (readable === undefined)
    return spawn('/bin/sh', ['-c', WATCHDOG, sockets, ...command], { ...options, env });
  // The shell and bubblewrap run outside the sandbox, so variables such as PATH or LD_LIBRARY_PATH must not apply to
  // them. The values may be secrets, so bubblewrap reads them from a pipe, and not from its command line.
  const files = [...readOnly([...READABLE, ...readable, path]), '--bind', sockets, sockets];
  const sandbox = [...SANDBOX, ...files, ...'--unsetenv PATH --unsetenv SHLVL --args 4'.split(' ')];
  const shell = existsSync('/bin/bash') ? '/bin/bash' : '/bin/sh';
  const script = `${CLOSE_INHERITED}\n${WATCHDOG}`;
  const child = spawn(shell, ['-c', script, sockets, ...sandbox, ...command], {
    ...options,
    // Under this name, Bash reads no start-up file.
    argv0: '/bin/sh',
    // Bash's default includes the current folder.
    env: { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' },
    stdio: ['pipe', 'pipe', 'pipe', 'ignore', 'pipe'],
  });
  const variables = Object.entries(env).map(([name, value]) => `--setenv\0${name}\0${value}\0`);
  // There are no pipes if the process could not be created.
  const pipe = child.stdio?.[4] as Writable | undefined;
  pipe?.on('error', () => {}).end(variables.join(''));
  return child as ChildProcessWithoutNullStreams;
}
