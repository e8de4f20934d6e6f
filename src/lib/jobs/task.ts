/**
 * A task is one request, or one round of a background job, with all that it starts except other tasks. It reads the state
 * only after it has begun, so its beginning limits how old its decisions can be, however many transactions it has.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { withoutPermit } from './permit.ts';

const generationOfTask = new AsyncLocalStorage<number>();
let generation = 0;

/**
 * Runs `work` as a new task. It must not act on anything that was read from the state before this call.
 * @param oldest for a queue that does the work of other tasks: the generation of the oldest.
 */
export function runTask<T>(work: () => T, oldest = generation): T {
  // Most processes never leave the first generation, and then pay nothing for tracking tasks.
  return generation === 0
    ? withoutPermit(work)
    : generationOfTask.run(oldest, withoutPermit<T>, work);
}

/** Separates the tasks that have begun so far from all later ones. @returns the generation of the later ones. */
export function nextTaskGeneration(): number {
  return ++generation;
}

/** The generation of the running task. Code outside of every task counts as being as old as the process. */
export function taskGeneration(): number {
  return generationOfTask.getStore() ?? 0;
}
