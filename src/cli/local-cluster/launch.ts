import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

/** A program to run: Node with these arguments. */
export interface Program {
  /** Node or the single executable. The default is the one that runs this process. */
  readonly runtime?: string | undefined;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The file to which the program's output is appended. */
  readonly logFile: string;
}

/** A started program, on this machine or elsewhere. */
export interface Launched {
  /** The process id on this machine. Undefined if it runs elsewhere. */
  readonly pid: number | undefined;
  readonly running: boolean;
  /** Resolves with the exit code when the program has ended, or with null after a signal. Never rejects. */
  readonly ended: Promise<number | null>;
  /** Resolves when the signal was sent. A program that has ended is ignored. */
  signal(name: NodeJS.Signals): Promise<void>;
}

/** Starts a program, and resolves when it runs. */
export type Launch = (program: Program) => Promise<Launched>;

/** Starts a process on this machine. */
export const launchHere: Launch = (program) => Promise.resolve(spawnProgram([], program, false));

/**
 * Starts a process that continues without this one. It has its own process group, which Ctrl-C in the terminal does not
 * reach, and does not keep this process alive.
 */
export const launchDetached: Launch = (program) => Promise.resolve(spawnProgram([], program, true));

/** Like `launchHere`, but `words` is a command that runs the program, such as `nsenter`. */
export function launchBy(words: readonly string[], program: Program): Promise<Launched> {
  return Promise.resolve(spawnProgram(words, program, false));
}

function spawnProgram(
  words: readonly string[],
  { runtime = process.execPath, args, environment, logFile }: Program,
  detached: boolean,
): Launched {
  // The program writes to the file directly, so its output is there immediately.
  const log = openSync(logFile, 'a', 0o600);
  const [command = runtime, ...rest] = [...words, runtime, ...args];
  const child = spawn(command, rest, {
    stdio: ['ignore', log, log],
    env: { ...process.env, ...environment },
    detached,
  });
  closeSync(log);
  if (detached) child.unref();
  const isRunning = () => child.exitCode === null && child.signalCode === null;
  return {
    pid: child.pid,
    get running() {
      return isRunning();
    },
    ended: exitOf(child),
    signal(name) {
      if (isRunning()) child.kill(name);
      return Promise.resolve();
    },
  };
}

async function exitOf(child: ChildProcess): Promise<number | null> {
  await once(child, 'exit').catch(() => undefined);
  return child.exitCode;
}
