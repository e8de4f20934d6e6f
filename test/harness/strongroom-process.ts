import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { onTestFinished, TestRunner } from 'vitest';

const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
/** Time limit for stopping its processes and reverting its changes. */
const HEAL_MS = 120_000;

/**
 * Runs this build's command line like a user. Everything that a test has started ends with that test, because
 * the nodes of a chaos run that was left behind would slow down all later tests.
 */
export class Strongroom {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;
  readonly #text = { out: '', err: '' };

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = once(child, 'close');
    child.stdout?.on('data', (chunk: Buffer) => {
      this.#text.out += chunk.toString();
    });
    child.stderr?.on('data', (chunk: Buffer) => {
      this.#text.err += chunk.toString();
    });
    if (TestRunner.getCurrentTest() !== undefined) onTestFinished(() => this.#end());
  }

  static start(...args: readonly string[]): Strongroom {
    return Strongroom.startBy(process.execPath, [cli, ...args]);
  }

  /**
   * Lets another program run it in a separate environment. `command` contains that program's arguments, and
   * this one's.
   */
  static startBy(program: string, command: readonly string[]): Strongroom {
    return new Strongroom(spawn(program, command, { stdio: ['ignore', 'pipe', 'pipe'] }));
  }

  static run(...args: readonly string[]) {
    return Strongroom.start(...args).ended();
  }

  /** Runs it with these variables in addition, so that a token is not in the list of processes. */
  static runWith(variables: Readonly<Record<string, string>>, ...args: readonly string[]) {
    const env = { ...process.env, ...variables };
    const child = spawn(process.execPath, [cli, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env,
    });
    return new Strongroom(child).ended();
  }

  /** Its standard output so far. */
  get output(): string {
    return this.#text.out;
  }

  async ended() {
    await this.#closed;
    return { status: this.#child.exitCode, ...this.#text };
  }

  /**
   * Resolves when standard error contains these words.
   * @throws Error if it ends before.
   */
  async said(words: string): Promise<void> {
    const isOver = this.#closed.then(() => true);
    while (!this.#text.err.includes(words)) {
      const more = once(this.#child.stderr ?? this.#child, 'data').then(() => false);
      if ((await Promise.race([isOver, more])) && !this.#text.err.includes(words))
        throw new Error(`It ended without saying "${words}", but:\n${this.#text.err}`);
    }
  }

  /** Like Ctrl-C. */
  interrupt(): void {
    this.#child.kill('SIGINT');
  }

  /** Like a service manager that stops it. */
  terminate(): void {
    this.#child.kill('SIGTERM');
  }

  /** Ends it like a machine that loses power. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#closed;
  }

  async #end(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    this.interrupt();
    const late = setTimeout(() => this.#child.kill('SIGKILL'), HEAL_MS);
    await this.#closed;
    clearTimeout(late);
  }
}
