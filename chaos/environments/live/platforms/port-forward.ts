import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts } from '../../../../src/cli/local-cluster/index.ts';
import { safeForTerminal } from '../../../../src/cli/output/table.ts';
import { deferred, sleep } from '../../../../src/lib/index.ts';
import { hookEnvironment } from '../../../heal/heal-step.ts';
import { machineClock } from '../../machine-clock.ts';
import { TOOL_MS } from './run-tool.ts';

const RESTART_MS = 1_000;
/** Ends its own process group when its input closes, so also if the runner is killed. */
const UNTIL_INPUT_ENDS =
  'exec 3<&0; (read -r _ <&3; kill 0) > /dev/null 2>&1 & exec "$@" < /dev/null';

/**
 * Forwards a local port to a pod until the signal is aborted. `kubectl` exits whenever the pod refuses a connection, so
 * it is started again.
 * @returns the local address.
 * @throws Error if the first start fails.
 */
export async function forwardPort(
  kubectl: readonly string[],
  pod: string,
  podPort: number,
  signal: AbortSignal,
): Promise<string> {
  const [port] = await freePorts(1);
  const args = [
    '-c',
    UNTIL_INPUT_ENDS,
    'sh',
    ...kubectl,
    'port-forward',
    `pod/${pod}`,
    `${port}:${podPort}`,
  ];
  const listening = deferred<void>();
  const timer = setTimeout(() => listening.reject(new Error('kubectl does not respond')), TOOL_MS);
  const forward = async () => {
    while (!signal.aborted) {
      const child = spawn('sh', args, { env: hookEnvironment(), detached: true });
      let errors = '';
      child.stdout.on('data', () => listening.resolve());
      child.stderr.on('data', (chunk: Buffer) => {
        errors = chunk.toString();
      });
      await once(child, 'close', { signal }).catch(() => undefined);
      child.stdin.destroy();
      listening.reject(new Error(safeForTerminal(errors.trim())));
      await sleep(machineClock, RESTART_MS, signal);
    }
  };
  forward().catch(listening.reject);
  await listening.promise.finally(() => clearTimeout(timer));
  // The chart puts this name into the nodes' certificates.
  return `localhost:${port}`;
}
