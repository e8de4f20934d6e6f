/** A network namespace that has only loopback, for scripts that start other makers' programs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';

export const IS_ROOT = process.getuid?.() === 0;
export const UNSHARE = [
  ...(IS_ROOT ? [] : ['--map-current-user', '--keep-caps']),
  '--net',
  'sh',
  '-c',
  'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"',
  'sh',
];
export const INSIDE = 'STRONGROOM_TEST_LOOPBACK_ONLY';

/** Whether this process itself runs in such a network. Its programs then share that one, without a relay. */
export const isInLoopbackNetwork = () =>
  process.env[INSIDE] === '1' && Object.keys(networkInterfaces()).join() === 'lo';

/**
 * Runs this script again in such a network, together with all that it starts. No relay slows any of its connections.
 * @param signal asks it to stop.
 * @returns its exit status.
 */
export async function rerunInLoopbackNetwork(signal?: AbortSignal): Promise<number> {
  const script = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const child = spawn('unshare', [...UNSHARE, 'setpriv', '--pdeathsig=TERM', ...script], {
    stdio: 'inherit',
    env: { ...process.env, [INSIDE]: '1' },
  });
  signal?.addEventListener('abort', () => child.kill('SIGTERM'));
  await once(child, 'exit');
  return child.exitCode ?? 1;
}
