import { readdirSync, readFileSync } from 'node:fs';
import { sleep, waitingClock } from '../../src/lib/index.ts';
import { isRunning, type ProcessIdentity, processIdentity } from './process-identity.ts';

/** A killed process still finishes its system calls, which can take long on a slow disk. */
const EXIT_MS_MAX = 30_000;
const POLL_MS = 10;

/**
 * Kills every process that has an argument below `folder`, and waits until they have exited. Until then they may write
 * into the folder, hold their ports, or start another process.
 * @returns the reason if one is left, otherwise undefined.
 */
export async function endProcesses(folder: string): Promise<string | undefined> {
  const deadlineMs = waitingClock.monotonicMs() + EXIT_MS_MAX;
  // An exiting process loses its arguments first, so the killed ones are remembered.
  const killed = new Map<number, ProcessIdentity>();
  for (;;) {
    const found = killBelow(folder);
    for (const one of found) killed.set(one.pid, one);
    // After a kill, one more search finds a process that was started just before it.
    const left = found[0] ?? [...killed.values()].find(isRunning);
    if (left === undefined) return undefined;
    if (waitingClock.monotonicMs() > deadlineMs) return `process ${left.pid} does not exit`;
    await sleep(waitingClock, POLL_MS);
  }
}

function killBelow(folder: string): readonly ProcessIdentity[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.map(Number).flatMap((pid) => {
    if (pid === process.pid) return [];
    try {
      const args = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      if (!args.some((arg) => arg.startsWith(`${folder}/`))) return [];
      const identity = processIdentity(pid);
      process.kill(pid, 'SIGKILL');
      return [identity];
    } catch {
      // The process has exited or belongs to another user, so there is nothing to kill.
      return [];
    }
  });
}
