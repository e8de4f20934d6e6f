import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { UNPACK_VARIABLE } from './native-code.ts';
import { type ChildProgram, childProgram, isExecutable } from './program-files.ts';

const running = new Map<ChildProcess, ChildProgram>();

/** Starts a module of this program as a child process with a channel for messages. */
export function forkProgram(name: ChildProgram, options: ForkOptions): ChildProcess {
  const child = start(name, options);
  if (child.pid !== undefined) running.set(child, name);
  return child.once('exit', () => running.delete(child));
}

/** The ids of the running processes that `forkProgram` has started for a module. */
export function forkedPids(name: ChildProgram): readonly number[] {
  return [...running].flatMap(([{ pid }, program]) => (program === name ? (pid ?? []) : []));
}

function start(name: ChildProgram, options: ForkOptions): ChildProcess {
  if (!isExecutable || process.platform !== 'linux') return fork(childProgram(name), [], options);
  return fork(childProgram(name), [], {
    ...options,
    // After an upgrade the executable's path leads to another release, but this link still leads to the running one.
    execPath: '/proc/self/exe',
    execArgv: [],
    env: { ...(options.env ?? process.env), [UNPACK_VARIABLE]: process.env[UNPACK_VARIABLE] },
  });
}
