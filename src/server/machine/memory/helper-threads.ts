import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism, getPriority, setPriority } from 'node:os';

/** The number of threads that Node gives V8, whatever the machine has. */
const HELPER_THREADS = 4;
/** With a lower priority than this, a collection on an overloaded machine would wait long for its helpers. */
const NICENESS = 8;
const NICENESS_MAX = 19;

/**
 * Lowers the priority of V8's helper threads on a small Linux machine. They all mark and sweep at once in a full
 * collection, and would leave the main thread a third of a core for that time.
 */
export function lowerHelperThreads(): void {
  if (process.platform !== 'linux' || availableParallelism() > HELPER_THREADS) return;
  const niceness = Math.min(getPriority() + NICENESS, NICENESS_MAX);
  try {
    for (const thread of readdirSync('/proc/self/task'))
      if (readFileSync(`/proc/self/task/${thread}/comm`, 'utf8') === 'V8Worker\n')
        setPriority(Number(thread), niceness);
  } catch {
    // A sandbox may hide the threads or forbid the change. The node then only has longer pauses.
  }
}
