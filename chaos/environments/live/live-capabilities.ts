import { spawn } from 'node:child_process';
import type { Capability } from '../capabilities.ts';
import { hookNames } from './hook-kinds.ts';
import type { Target } from './target.ts';

/** Capabilities that need no hook, because they use the API as any client or operator does. */
const byApi: readonly Capability[] = [
  'membership.roles',
  'cluster.admin',
  'cluster.load',
  'cluster.seal',
  'cluster.snapshot',
];
/** Capabilities that need only signals to processes on this machine. */
const bySignal: readonly Capability[] = ['process.kill', 'process.pause', 'process.stop'];

/** All capabilities that a target could offer. */
export const liveCapabilities: ReadonlySet<Capability> = new Set([...byApi, ...hookNames]);

/** The capabilities of this target through the API, signals, and its operator's commands. */
export function capabilitiesOf({ local, hooks }: Target): ReadonlySet<Capability> {
  return new Set([...byApi, ...(local === undefined ? [] : bySignal), ...hooks.keys()]);
}

const STDERR_MAX = 200;

/**
 * Runs an operator's command without a shell.
 * @throws Error with the exit status and the end of its error output.
 */
export async function runCommand(command: readonly string[], timeoutMs: number): Promise<void> {
  const [program = '', ...args] = command;
  // The shell that started the game day may contain a token, which these commands must not get.
  const { STRONGROOM_TOKEN: _, ...env } = process.env;
  const child = spawn(program, args, {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  });
  let complaint = '';
  child.stderr.on('data', (chunk: Buffer) => {
    complaint = (complaint + chunk.toString()).slice(-STDERR_MAX);
  });
  const how = await new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    // Waits for "exit" and not for "close", because a background process of the command may keep its streams open.
    child.once('exit', (code, signal) => {
      if (code === 0) return resolve('');
      resolve(signal === null ? `exit status ${code}` : `ended by ${signal}`);
    });
  });
  if (how === '') return;
  const output = complaint.trim() === '' ? '' : `: ${complaint.trim()}`;
  throw new Error(`${command.join(' ')} failed (${how})${output}`);
}
