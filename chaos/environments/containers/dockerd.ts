import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { answers } from './ping.ts';

/** Files of an engine that this suite starts. Images are kept, so only the first run has to build them. */
export interface EngineFiles {
  readonly data: string;
  readonly state: string;
  readonly socket: string;
  readonly pidFile: string;
}

const data = '/var/lib/strongroom-chaos';
const state = '/run/strongroom-chaos';

export const ownEngine: EngineFiles = {
  data: join(data, 'engine'),
  state: join(state, 'engine'),
  socket: join(state, 'docker.sock'),
  pidFile: join(state, 'docker.pid'),
};

/** The storage options of dockerd, in the order to try. The last one works without support for overlays. */
const storage: readonly (readonly string[])[] = [[], ['--storage-driver=vfs']];
/** An address range that overlaps neither the default networks of other engines nor their leftover rules. */
const addresses = '--default-address-pool=base=10.213.0.0/16,size=24';

const START_MS = 30_000;
const POLL_MS = 50;
const LOG_CHARS = 1_000;

/** Returns why no engine can be started here, or undefined if it can be tried. */
export function missingForDockerd(): string | undefined {
  return programOf('dockerd') === undefined
    ? 'no container engine is running here, and none can be started: apt-get install docker.io'
    : undefined;
}

/**
 * Searches `PATH` and the system folders.
 * @returns the program's path.
 */
export function programOf(name: string): string | undefined {
  return [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin']
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path));
}

/**
 * Starts an engine that listens only on its own socket, so it can run next to other engines.
 * @throws Error with the end of its log if it does not start with any of the options.
 */
export async function startDockerd(files: EngineFiles): Promise<void> {
  mkdirSync(files.data, { recursive: true, mode: 0o710 });
  mkdirSync(files.state, { recursive: true, mode: 0o700 });
  const logFile = join(files.state, 'log');
  for (const extra of storage) {
    const child = launch(files, logFile, [...firewall(), ...extra]);
    if (await untilUp(child, files.socket)) return;
    child.kill('SIGKILL');
  }
  const log = readFileSync(logFile, 'utf8').slice(-LOG_CHARS);
  throw new Error(`dockerd does not start here: ${log}`);
}

/**
 * The networks of a run have no outside connection, so the engine leaves the machine's firewall unchanged. It only gets
 * to add rules if the firewall drops forwarded packets by default, because its networks would not work otherwise.
 */
function firewall(): readonly string[] {
  const iptables = programOf('iptables');
  const rules = iptables === undefined ? '' : outputOf(iptables, '-S', 'FORWARD');
  return rules.includes('-P FORWARD DROP') ? [] : ['--iptables=false', '--ip6tables=false'];
}

const outputOf = (program: string, ...args: readonly string[]) =>
  spawnSync(program, args, { encoding: 'utf8' }).stdout ?? '';

function launch(files: EngineFiles, logFile: string, extra: readonly string[]): ChildProcess {
  const log = openSync(logFile, 'w', 0o600);
  const args = [
    `--data-root=${files.data}`,
    `--exec-root=${files.state}`,
    `--pidfile=${files.pidFile}`,
    `--host=unix://${files.socket}`,
    // There is no default network, because each run creates the networks that it needs.
    '--bridge=none',
    addresses,
    ...extra,
  ];
  // The engine gets a separate session, so Ctrl-C only reaches the runner, which needs the engine to heal.
  const child = spawn(programOf('dockerd') ?? 'dockerd', args, {
    stdio: ['ignore', log, log],
    detached: true,
  });
  child.on('error', () => undefined);
  child.unref();
  closeSync(log);
  return child;
}

async function untilUp(child: ChildProcess, socket: string): Promise<boolean> {
  const deadline = performance.now() + START_MS;
  while (performance.now() < deadline && child.exitCode === null && child.signalCode === null) {
    if (await answers(socket)) return true;
    await new Promise((resolve) => {
      setTimeout(resolve, POLL_MS);
    });
  }
  return false;
}
