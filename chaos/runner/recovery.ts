import type { Entry } from '../history/history.ts';
import type { FaultRecord } from './record.ts';
import type { HeldUpOver } from './usual-latency.ts';

/** One workload's history, with the criteria for whether writes are served. */
export interface WorkloadHistory {
  readonly entries: readonly Entry[];
  readonly heldUpOver: HeldUpOver;
  /** Whether its reads need the leader, as writes do. If not, a slow read says nothing about writes. */
  readonly readsFromLeader: boolean;
}

/** A client that was served as usual for this long had recovered. */
const CALM_MS = 2_000;

/**
 * Returns the time from `from` until the writes of every client were acknowledged again. For each client, this is the
 * first acknowledged write after its last operation that began before `until` and failed or was held up. Operations
 * that are only slow after a calm time count with their own duration, because writes worked until then.
 * @returns 0 if no client was held up; null if some client never wrote again; undefined if no client writes.
 */
function writeRecovery(
  histories: readonly WorkloadHistory[],
  from: number,
  until: number,
): number | null | undefined {
  const clients = histories.flatMap((history) =>
    byClient(history.entries).map((operations) => ({ history, operations })),
  );
  if (clients.length === 0) return undefined;
  let recovery = 0;
  for (const { history, operations } of clients) {
    const ms = longestOutage(operations, history, from, until);
    if (ms === undefined) return null;
    recovery = Math.max(recovery, ms);
  }
  return recovery;
}

/** Operations of each client that writes, in order. A client does one thing at a time. */
function byClient(entries: readonly Entry[]): readonly (readonly Entry[])[] {
  const clients = new Map<number, Entry[]>();
  for (const entry of entries) {
    const operations = clients.get(entry.client);
    if (operations === undefined) clients.set(entry.client, [entry]);
    else operations.push(entry);
  }
  const lists = [...clients.values()].filter((one) =>
    one.some((entry) => entry.effect === 'write'),
  );
  return lists.map((one) => one.sort((a, b) => a.calledAt - b.calledAt));
}

/** @returns 0 if nothing was held up; undefined if no write followed the last disturbed operation. */
function longestOutage(
  operations: readonly Entry[],
  { heldUpOver, readsFromLeader }: WorkloadHistory,
  from: number,
  until: number,
): number | undefined {
  const needsLeader = ({ effect }: Entry) =>
    effect === 'write' || (effect === 'read' && readsFromLeader);
  // An operation in flight when the next fault begins is attributed to that fault, unless it had already waited too
  // long.
  const isHeldUp = (one: Entry) => Math.min(one.returnedAt, until) - one.calledAt > heldUpOver(one);
  const isDisturbed = (one: Entry) =>
    needsLeader(one) &&
    one.returnedAt > from &&
    one.calledAt < until &&
    (isHeldUp(one) || (one.outcome !== 'ok' && one.returnedAt <= until));
  const disturbed = operations.filter(isDisturbed);
  let longest = 0;
  let beganAt = from;
  for (const [at, one] of disturbed.entries()) {
    const calmSince = disturbed[at - 1]?.returnedAt ?? from;
    if (one.outcome !== 'ok') beganAt = from;
    else if (one.calledAt - calmSince > CALM_MS) beganAt = one.calledAt;
    const next = disturbed[at + 1];
    if (next !== undefined && next.calledAt - one.returnedAt <= CALM_MS) continue;
    const endedAt = writtenAgainAt(operations, one, from);
    if (endedAt === undefined && next === undefined) return undefined;
    longest = Math.max(longest, (endedAt ?? one.returnedAt) - beganAt);
  }
  return longest;
}

/** The time of the first acknowledged write from a disturbed operation on. */
function writtenAgainAt(
  operations: readonly Entry[],
  slow: Entry,
  from: number,
): number | undefined {
  if (isWritten(slow)) return slow.returnedAt;
  // A write that was called before the fault proves nothing, because it may have taken effect before the fault.
  const later = operations
    .slice(operations.indexOf(slow) + 1)
    .filter((one) => one.calledAt >= from);
  const written = later.find(isWritten);
  if (written !== undefined) return written.returnedAt;
  // A slow read that was answered at the end of the run left no time for a write. The leader served it.
  return slow.outcome === 'ok' && !later.some(isWrite) ? slow.returnedAt : undefined;
}

const isWrite = (one: Entry) => one.effect === 'write';
const isWritten = (one: Entry) => isWrite(one) && one.outcome === 'ok';

/** A client that could not write for this long has not recovered, even if the next fault came then. */
const RECOVERY_MS_MAX = 10_000;

/**
 * The faults after which some client never wrote again: after the heal, or after the injection of a fault that does not
 * last. Until it is healed, a fault may stop all writes. If the next fault began early, or another one was still in
 * effect, the missing writes prove nothing about this one.
 */
export function neverRecovered(faults: readonly FaultRecord[]): readonly FaultRecord[] {
  return faults.filter((fault) => {
    const { injectedAt, healedAt, recovery } = fault;
    const from = healedAt ?? injectedAt;
    if ((healedAt === undefined ? recovery?.injection : recovery?.heal) !== null) return false;
    const next = Math.min(...faults.map((one) => one.injectedAt).filter((at) => at > injectedAt));
    if (next === Number.POSITIVE_INFINITY) return true;
    const isAlone = !faults.some(
      (one) => one !== fault && one.injectedAt < from && (one.healthyAt ?? one.effectiveAt) > from,
    );
    return isAlone && next - from >= RECOVERY_MS_MAX;
  });
}

/** Adds the recovery times to each fault. The time of a fault ends when the next one begins. */
export function withRecoveries(
  faults: readonly FaultRecord[],
  histories: readonly WorkloadHistory[],
  endMs: number,
): readonly FaultRecord[] {
  return faults.map((fault) => {
    const next = Math.min(
      endMs,
      ...faults.map((one) => one.injectedAt).filter((at) => at > fault.injectedAt),
    );
    const { injectedAt, healedAt } = fault;
    const injection = writeRecovery(histories, injectedAt, Math.min(healedAt ?? next, next));
    const heal = healedAt === undefined ? undefined : writeRecovery(histories, healedAt, next);
    if (injection === undefined) return fault;
    return { ...fault, recovery: { injection, ...(heal === undefined ? {} : { heal }) } };
  });
}
