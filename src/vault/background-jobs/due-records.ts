import { type Clock, earliestMs } from '../../lib/index.ts';
import type { ExpiredKey, ExpiredSearch, Store } from '../../store/index.ts';

/** Deadline of revoked and used-up records, which makes them due immediately. */
export const AT_ONCE_MS = 1;

/**
 * Finds the records that are due until `untilMs`. While a jump of the clock is in doubt, it leaves out the deadlines
 * that the jump has skipped, because ending a record cannot be undone. Earlier deadlines are due by both clocks.
 * Later ones do not wait, or nothing that is issued during the doubt would end in time.
 */
export async function dueRecords(
  { store, clock }: { readonly store: Pick<Store, 'expired'>; readonly clock: Clock },
  untilMs: number,
  limit: number,
  search: ExpiredSearch,
): Promise<readonly ExpiredKey[]> {
  const jump = clock.jump?.();
  // The clock may have come back since the caller read it.
  const lastMs = Math.min(untilMs, clock.wallMs());
  if (jump === undefined || jump.steadyMs >= Math.min(lastMs, jump.landedAtMs))
    return await store.expired(lastMs, limit, search);
  const { steadyMs, landedAtMs } = jump;
  const afterMs = search.after?.expiresAtMs ?? 0;
  const early = afterMs > steadyMs ? [] : await store.expired(steadyMs, limit, search);
  if (lastMs < landedAtMs || afterMs > lastMs) return early;
  const after =
    afterMs >= landedAtMs ? search.after : { expiresAtMs: landedAtMs, key: new Uint8Array() };
  return [...early, ...(await store.expired(lastMs, limit - early.length, { ...search, after }))];
}

/**
 * The time at which a due record is handled. One that was due without a doubtful jump is handled without it, so that
 * recurring work does not set its next deadline by a wrong clock.
 */
export function timeOfDuty(clock: Clock, dueAtMs: number): number {
  const steadyMs = earliestMs(clock);
  return dueAtMs > AT_ONCE_MS && dueAtMs <= steadyMs ? steadyMs : clock.wallMs();
}
