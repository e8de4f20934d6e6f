import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** `scripts/setup.mjs` installs both. */
export const VAULT_PROGRAM = resolve('node_modules/.vault-2.0.1/bin/vault');
export const KUBERNETES_PROGRAMS = resolve('node_modules/.kubernetes/bin');

const STOP_MS = 10_000;

export interface ProgramOptions {
  /** Its working folder and home. */
  readonly folder: string;
  readonly logFile: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** A process that inherits only `PATH`, and never outlives the search. */
export class Program implements AsyncDisposable {
  readonly #child: ChildProcess;

  constructor(command: readonly string[], { folder, logFile, env }: ProgramOptions) {
    const log = openSync(logFile, 'a');
    this.#child = spawn('setpriv', ['--pdeathsig=KILL', ...command], {
      cwd: folder,
      stdio: ['ignore', log, log],
      env: { PATH: process.env['PATH'], HOME: folder, ...env },
    });
    closeSync(log);
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.hasExited) return;
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS);
    await once(this.#child, 'exit');
    clearTimeout(timer);
  }
}

export function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, name), text, { mode: 0o600 });
}
