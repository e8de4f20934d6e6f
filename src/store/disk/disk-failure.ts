import { StrongroomError } from '../../lib/index.ts';

/** Matches LevelDB's messages about corruption, because its synchronous calls report errors only as text. */
const DAMAGED = /^Corruption\b|^IO error: .*: Invalid argument$/;
const HELD = /^IO error: lock .*: (?:already held by process|Resource temporarily unavailable)$/;

/**
 * Classifies a failed call of LevelDB. It is `damaged` only if the stored bytes themselves prove it. A full disk,
 * missing permissions or a bad cable say nothing about the data, and replacing the state would lose it.
 */
export function failureOf(error: unknown): 'damaged' | 'held' | 'refused' {
  const why = reasonOf(error);
  // Invalid argument: a table that is shorter than its index says is read beyond its end.
  if (DAMAGED.test(why)) return 'damaged';
  return HELD.test(why) ? 'held' : 'refused';
}

/** Whether LevelDB did not find a file that it needs. */
export function isGone(error: unknown): boolean {
  return reasonOf(error).endsWith(': No such file or directory');
}

/** The system's reason, such as "No space left on device", with the name of the file. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // LevelDB's binding reports only that the database is not open; the reason is in the error's cause.
  return error.cause instanceof Error ? error.cause.message : error.message;
}

/** The error for a read or open that the disk refused. */
export function diskRefused(what: string, error: unknown): StrongroomError {
  return new StrongroomError(
    'store.disk-failed',
    `Cannot ${what}: ${reasonOf(error)}. No stored data was changed or discarded: fix the cause and start the node again`,
    { cause: error },
  );
}
