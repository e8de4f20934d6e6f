import * as z from 'zod';
import { backoffMs, utf8Bytes } from '../../../lib/index.ts';

/**
 * Which node is making a backup, and how the last ones went. It is replicated, so that every node can report it. A
 * restore leaves it unchanged, like all records about the health of the present state.
 */
export const BACKUP_RECORD = 'integrity/backups';

const count = z.number().int().nonnegative();
const REASON_CHARS_MAX = 500;

const turnSchema = z.object({
  id: count,
  node: count,
  startedAtMs: count,
  isExtra: z.boolean().optional(),
});

/**
 * How a backup ended. "unproved": the copy exists, but a restore could not be tried. "failed": there is no copy, or it
 * is damaged.
 */
export const outcomeSchema = z.object({
  result: z.enum(['proved', 'unproved', 'failed']),
  /** Why the backup is not proved, or what the proof did not decrypt. Contains no path, address or credential. */
  reason: z.string().max(REASON_CHARS_MAX).default(''),
  name: z.string().max(200).default(''),
  takenAtMs: count.default(0),
  revision: count.default(0),
  records: count.default(0),
  bytes: count.default(0),
  /** Records that the node could not decrypt, even with its HSMs. Older records lack it. */
  unreadable: count.optional(),
});

const pastSchema = outcomeSchema.extend({
  node: count,
  endedAtMs: count,
  /** The id of its turn. Older records lack it. */
  attempt: count.optional(),
});

const stateSchema = z.object({
  /** Number of backup attempts so far. */
  turns: count.default(0),
  /** The value of `turns` when somebody last requested a backup. */
  askedAfterTurn: count.optional(),
  turn: turnSchema.optional(),
  /** The last scheduled or requested backup. Every release counts the schedule from it. */
  last: pastSchema.optional(),
  /** The last extra backup since then, and the number of those in a row that were stored but not proved. */
  extra: z.object({ last: pastSchema, unproved: count }).optional(),
  proved: pastSchema.optional(),
  /** Number of failures in a row. */
  failures: count.default(0),
});

export type BackupOutcome = z.infer<typeof outcomeSchema>;
export type BackupState = z.infer<typeof stateSchema>;

export function encodeBackupState(state: BackupState): Uint8Array {
  return utf8Bytes(JSON.stringify(state));
}

/** Parses the backup record. An unreadable one counts as empty, because an extra backup is harmless. */
export function decodeBackupState(bytes: Uint8Array | undefined): BackupState {
  const nothing = { turns: 0, failures: 0 };
  if (bytes === undefined) return nothing;
  try {
    return stateSchema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
  } catch {
    return nothing;
  }
}

/** The last backup of either kind, whether it succeeded or not. */
export function lastAttempt({ extra, last }: BackupState): BackupState['last'] {
  return extra?.last ?? last;
}

const RETRY_MS = 60_000;

export function isDue(state: BackupState, everyMs: number, nowMs: number): boolean {
  const { last, failures } = state;
  if (last === undefined || state.askedAfterTurn === state.turns) return true;
  const waitMs =
    failures === 0 ? everyMs : backoffMs({ minMs: RETRY_MS, maxMs: everyMs }, failures);
  // Counted from when the last backup was taken, or slow backups would start later each time.
  const sinceMs = nowMs - (failures === 0 ? last.takenAtMs : last.endedAtMs);
  // A clock that was set back must not stop backups until it has caught up.
  return sinceMs >= waitMs || sinceMs < -everyMs;
}
