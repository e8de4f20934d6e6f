import { chmodSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { processesIn, sendSignal } from './processes-in.ts';
import { missingRequirements } from './requirements.ts';

/** Variables that refer to the user's own files, repositories and servers, or to the machine's identity in a cloud. */
const PERSONAL =
  /^(?:AWS_|AZURE_|CLOUDSDK_|GCE_|GOOGLE_|GIT_|VAULT_|XDG_|STRONGROOM_(?!TEST_|PROPERTY_SEED$|SCHEDULES$)|(?:GNUPGHOME|IDENTITY_ENDPOINT|IDENTITY_HEADER|KUBECONFIG|SSH_AUTH_SOCK)$)/;
const IN_MEMORY = '/dev/shm';
const INTERRUPTED_MIN = 128;
/** Time in which helpers of a test notice that its process has ended, and end, too. */
const END_MS = 10_000;
const POLL_MS = 50;
const COMMAND_MAX = 160;

/**
 * Creates a home and a temporary folder for a run, which workers and their processes inherit. When the run
 * ends, for any reason, its processes are stopped and its folders deleted.
 */
export function setup(): void {
  // Every project of the configuration calls this.
  if (process.env['STRONGROOM_TEST_RUN'] !== undefined) return;
  for (const name of Object.keys(process.env)) if (PERSONAL.test(name)) delete process.env[name];
  // Paths of Unix sockets have at most 107 bytes, so the name is short.
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'st-')));
  // Servers that refuse to run as root run as other users.
  chmodSync(folder, 0o1777);
  const home = join(folder, 'home');
  mkdirSync(home, { mode: 0o700 });
  const memory = existsSync(IN_MEMORY) ? mkdtempSync(join(IN_MEMORY, 'st-')) : undefined;
  Object.assign(process.env, {
    STRONGROOM_TEST_RUN: folder,
    TMPDIR: folder,
    HOME: home,
    ...(memory === undefined ? {} : { XDG_RUNTIME_DIR: memory }),
  });
  // Without a listener, a closed terminal ends this process before it can clean up.
  process.once('SIGHUP', () => process.exit(INTERRUPTED_MIN + 1));
  process.once('exit', (status) => {
    if (status < INTERRUPTED_MIN) report(folder);
    // PostgreSQL leaves shared memory behind if it is killed.
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      for (const { pid } of processesIn(folder)) sendSignal(signal, pid);
      waitForEnd(folder);
    }
    for (const one of [folder, memory]) if (one !== undefined) remove(one);
  });
}

function report(folder: string): void {
  const missing = missingRequirements(folder);
  if (missing.length > 0) print('Tests were skipped, because this machine lacks', missing);
  waitForEnd(folder);
  const left = processesIn(folder);
  const pids = new Set(left.map(({ pid }) => pid));
  const first = left.filter(({ parent }) => !pids.has(parent));
  if (first.length === 0) return;
  const lines = first.map(({ pid, command }) => `${pid} ${command.slice(0, COMMAND_MAX)}`);
  print('Tests left these processes running, which are ended now', lines);
}

function print(title: string, lines: readonly string[]): void {
  process.stderr.write(`\n${title}:\n${lines.map((line) => `  ${line}\n`).join('')}`);
}

/** Blocks, because nothing asynchronous runs in a process that exits. */
function waitForEnd(folder: string): void {
  const lastMs = Date.now() + END_MS;
  const never = new Int32Array(new SharedArrayBuffer(4));
  while (processesIn(folder).length > 0 && Date.now() < lastMs) Atomics.wait(never, 0, 0, POLL_MS);
}

function remove(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch (error) {
    print('A temporary folder of the tests is still there', [String(error)]);
  }
}
