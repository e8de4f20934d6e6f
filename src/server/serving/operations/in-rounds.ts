import { setImmediate } from 'node:timers/promises';

/**
 * All callers that arrive before a round begins share its result, and only one round runs at a time. This limits the
 * load, because anybody may request the status, and each round makes every other node work. Nobody gets a result that
 * is older than their request.
 */
export function inRounds<T>(query: () => Promise<T>): () => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  let next: Promise<T> | undefined;
  const begin = () => {
    next = undefined;
    const round = query();
    last = round.catch(() => {});
    return round;
  };
  return () => {
    // Requests that were received together are parsed one by one, so the round waits for the end of this turn.
    next ??= last.then(() => setImmediate()).then(begin);
    return next;
  };
}
