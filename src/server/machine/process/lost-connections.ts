import { inspect } from 'node:util';
import { InvariantError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

const LOST: ReadonlySet<unknown> = new Set([
  'ECONNABORTED',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETDOWN',
  'ENETUNREACH',
  'ENOTCONN',
  'EPIPE',
  'ETIMEDOUT',
]);
const SYSCALLS: ReadonlySet<unknown> = new Set(['connect', 'read', 'shutdown', 'write']);
const FAILED = 1;

/** Whether the other side or the network ended a connection. Such an error affects only that connection. */
function isLostConnection(error: unknown): boolean {
  if (!(error instanceof Error) || !('code' in error) || !('syscall' in error)) return false;
  return LOST.has(error.code) && SYSCALLS.has(error.syscall);
}

/**
 * Keeps the process alive if a connection is lost while no library listens to its socket, such as between two layers of
 * a handshake. Otherwise, clients could end a node by resetting connections. Any other uncaught error still ends the
 * process.
 */
export function surviveLostConnections(log: Logger): Disposable {
  const decide = (error: unknown) => {
    if (isLostConnection(error)) {
      log.warn({ error: String(error) }, 'Ignored the loss of a connection that nothing was using');
      return;
    }
    process.stderr.write(`${inspect(error)}\n`);
    process.exit(error instanceof InvariantError ? InvariantError.EXIT_STATUS : FAILED);
  };
  process.on('uncaughtException', decide);
  return { [Symbol.dispose]: () => process.off('uncaughtException', decide) };
}
