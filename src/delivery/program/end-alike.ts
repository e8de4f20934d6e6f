import { constants } from 'node:os';
import type { Ending } from './supervised-program.ts';

/** Signals that end a process without a core dump, which could contain secrets. */
const plainEnds: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];
const SIGNALLED = 128;
const DELIVERED_MS = 200;

/** The status that shells report for a program that has ended like this. */
export function statusOf({ code, signal }: Ending): number {
  return code ?? SIGNALLED + (signal === null ? 0 : constants.signals[signal]);
}

/**
 * When this process ends, it ends by the same signal as the program. After Ctrl-C, a script only stops if its last
 * command was ended by the signal, and systemd treats other exits as failures.
 */
export function endAlike({ signal }: Ending): void {
  if (signal === null || !plainEnds.includes(signal)) return;
  process.once('exit', () => {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
    // The signal arrives at once, but maybe in another thread. The first process of a container survives it, and exits
    // with its status.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, DELIVERED_MS);
  });
}
