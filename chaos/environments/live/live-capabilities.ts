import { spawn } from 'node:child_process';
import { hookEnvironment } from '../../heal/heal-step.ts';
import type { Capability } from '../capabilities.ts';
import { hookNames } from './hook-kinds.ts';
import type { Target } from './target.ts';

/** Capabilities that need no hook, because they use the API as any client or operator does. */
const byApi: readonly Capability[] = [
  'membership.roles',
  'cluster.admin',
  'cluster.load',
  'cluster.mounts',
  'cluster.seal',
  'cluster.snapshot',
];
/** Capabilities that need only signals to processes on this machine. */
const bySignal: readonly Capability[] = ['process.kill', 'process.pause', 'process.stop'];
/** Faults that leave nothing to undo. Tokens expire, a rotation may stop at any point, and the mount is the run's own. */
const onlyRequests: readonly string[] = [
  'transfer-leadership',
  'client-storm',
  'lease-storm',
  'snapshot-pressure',
  'rotate',
  'remove-mount',
];

/** All capabilities that a target could offer. */
export const liveCapabilities: ReadonlySet<Capability> = new Set([...byApi, ...hookNames]);

/** The capabilities of this target through the API, signals, its platform, and its operator's commands. */
export function capabilitiesOf(target: Target): ReadonlySet<Capability> {
  const { local, hooks } = target;
  return new Set([
    ...byApi,
    ...(local === undefined ? byPlatform(target) : bySignal),
    ...hooks.keys(),
  ]);
}

/** Whether the target's platform provides a capability, and no hook replaces it. */
export const isBuiltIn = (target: Target, capability: Capability) =>
  byPlatform(target).includes(capability) &&
  ![...target.hooks.keys()].some((name) => name === capability);

/**
 * Says how one part of a fault ends if the runner dies:
 * - `lease`: the node undoes it.
 * - `runner`: it consists of the runner's requests, and leaves nothing to undo.
 * - `hook` and `none`: it stays. To undo a change by the API, a node would have to store an administrator's token.
 */
export function deadlineOf(
  target: Target,
  fault: string,
  need: Capability,
): 'lease' | 'runner' | 'hook' | 'none' {
  if (isBuiltIn(target, need)) return 'lease';
  if ([...target.hooks.keys()].some((name) => name === need)) return 'hook';
  return onlyRequests.includes(fault) ? 'runner' : 'none';
}

function byPlatform({ systemd, kubernetes }: Target): readonly Capability[] {
  const both = [
    'process.kill',
    'process.stop',
    'network.cut',
    'network.loss',
    'network.bandwidth',
    'hsm.link',
  ] as const;
  // In a pod, the node is process 1, which ignores SIGSTOP.
  if (kubernetes !== undefined) return both;
  return systemd === undefined ? [] : [...both, 'process.pause'];
}

const STDERR_MAX = 200;

/**
 * Runs an operator's command without a shell.
 * @throws Error with the exit status and the end of its error output.
 */
export async function runCommand(command: readonly string[], timeoutMs: number): Promise<void> {
  const [program = '', ...args] = command;
  const child = spawn(program, args, {
    env: hookEnvironment(),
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
