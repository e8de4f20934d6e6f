/**
 * Recoveries from a lost majority.
 *
 * A recovery forks the history. The lost voters may have committed entries that the recovering node lacks, other
 * survivors and clients may have seen them, and the lost voters may even be running. So the new history never uses
 * those revisions. It continues at a multiple of a billion, which has three effects:
 *
 * - Every survivor is too far behind for entries, and gets a snapshot that replaces whatever it had past the fork.
 *   Until then, no read index of the new leader can confirm its state.
 * - A source whose commit index is below the jump is of the old history, and is refused.
 * - A revision between the fork and the jump is of a write that may be lost, so a read that asks for it is refused.
 *
 * The jump, the membership and the records are one write to the state (`sole-voter.ts`), so a crash leaves all or
 * nothing, and later leaders and nodes that lost their disk get them with the state. No clock decides anything. A
 * restore retains these records, and an interrupted one stays interrupted. Earlier releases see an ordinary snapshot.
 */

import * as z from 'zod';
import { utf8Text } from '../../../lib/index.ts';
import type { SystemRecords } from '../records/system-records.ts';

/** Below `integrity/`, because a restore retains that folder in earlier releases, too. */
export const RECOVERIES_RECORD = 'integrity/recoveries';
const JUMP_REVISIONS = 1_000_000_000;

const recoverySchema = z.object({
  /** The node whose state the cluster continued with. */
  node: z.number(),
  /** The last revision that is certainly the same in both histories. */
  forkRevision: z.number(),
  /** The first revision of the new history. */
  firstRevision: z.number(),
  /** The voters that were written off. */
  gone: z.array(z.number()),
});

export const recoveriesSchema = z.array(recoverySchema).readonly();

/** All recoveries of a cluster, the oldest first. */
export type Recoveries = z.infer<typeof recoveriesSchema>;

export function readRecoveries(records: Pick<SystemRecords, 'get'>): Recoveries {
  const record = records.get(RECOVERIES_RECORD);
  return record === undefined ? [] : recoveriesSchema.parse(JSON.parse(utf8Text(record.value)));
}

/** The first revision after the last recovery; 0 if there was none. */
export function firstRevisionOf(recoveries: Recoveries): number {
  return recoveries.at(-1)?.firstRevision ?? 0;
}

/**
 * The revision at which a recovery continues: at least half a billion after `revision`. It depends on the node, so that
 * two recoveries from the same history that miss each other do not use the same revisions.
 */
export function jumpFrom(revision: number, node: number): number {
  return (Math.round(revision / JUMP_REVISIONS) + node) * JUMP_REVISIONS;
}

/** The last revision before `revision` that survived; undefined if no recovery gave up `revision`. */
export function forkBefore(recoveries: Recoveries, revision: number): number | undefined {
  return recoveries.find(
    ({ forkRevision, firstRevision }) => forkRevision < revision && revision < firstRevision,
  )?.forkRevision;
}

/** Returns `forkBefore` for the recoveries in a state. They are cached, because reads ask for them. */
export function watchForks(
  records: Pick<SystemRecords, 'get' | 'onChange'>,
): (revision: number) => number | undefined {
  let recoveries = readRecoveries(records);
  records.onChange(RECOVERIES_RECORD, () => {
    recoveries = readRecoveries(records);
  });
  return (revision) => forkBefore(recoveries, revision);
}
