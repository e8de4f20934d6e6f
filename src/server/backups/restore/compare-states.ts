import { hasCode } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Store } from '../../../store/index.ts';
import type { CarryTarget, Difference, RestoreReport } from '../../../vault/index.ts';
import { DEVICES_RECORD, mergedDevices } from '../../cluster/records/stored-audit-devices.ts';
import { readerOf } from '../snapshots/staged-state.ts';
import { hasKey, recordsOf } from './stored-records.ts';
import { tokenRanges } from './token-fence.ts';

const TOKENS = { namespace: '', mount: 'auth/token', path: '' };

/** Whether an error ends the whole request, and says nothing about the record at which it occurred. */
export function isInterruption(error: unknown): boolean {
  return hasCode(
    error,
    'barrier.sealed',
    'cluster.restoring',
    'raft.no-leader',
    'raft.not-leader',
    'raft.outcome-unknown',
    'request.cancelled',
    'request.deadline-exceeded',
    'seal.sealed',
    'store.disk-failed',
    'store.disk-full',
  );
}

/**
 * Whether a replaced state can make up for a difference later. Damaged records were lost before the restore. A
 * revocation that cannot be carried is only reported.
 */
export function isRecoverable({ meaning, awaitsHsm, carry }: Difference): boolean {
  if (meaning === 'unreadable') return awaitsHsm === true;
  return meaning !== 'revocation' || carry !== undefined;
}

/** Carries a difference. One that fails must not hold back the others. @returns whether it was carried. */
export async function tryToCarry(
  difference: Difference,
  into: CarryTarget,
  log: Logger,
): Promise<boolean> {
  try {
    await difference.carry?.(into);
    return difference.carry !== undefined;
  } catch (error) {
    if (isInterruption(error)) throw error;
    log.warn({ mount: difference.mount, error: String(error) }, 'Cannot carry a change forward');
    return false;
  }
}

/** Reports the audit devices that a snapshot lacks. They are no records of the vault, so the comparison misses them. */
export function compareAuditDevices(
  report: RestoreReport,
  { replaced, staged }: Readonly<Record<'replaced' | 'staged', Pick<Store, 'view'>>>,
  carriedTo: Map<string, Uint8Array> | undefined,
): void {
  const { added, record } = mergedDevices(
    readerOf(replaced)(DEVICES_RECORD),
    readerOf(staged)(DEVICES_RECORD),
  );
  if (added.length > 0) carriedTo?.set(DEVICES_RECORD, record);
  const advice = carriedTo ? '' : ' (after a restore with --no-carry-forward, enable it again)';
  for (const name of added) {
    const what = `audit device ${name}, enabled${advice}`;
    report.add(
      { meaning: 'revocation', namespace: '', mount: '', path: 'sys/audit', what },
      carriedTo !== undefined,
    );
  }
}

/** Counts the tokens that are valid in only one of the two states. The comparison names only the revoked ones. */
export async function reportTokens(
  report: RestoreReport,
  { present, staged }: { readonly present: Store; readonly staged: Store },
  rule: {
    readonly nowMs: number;
    readonly revives: boolean;
    readonly survives: (key: Uint8Array) => boolean;
  },
): Promise<void> {
  const count = async (store: Store, isCounted: (key: Uint8Array) => boolean) => {
    let found = 0;
    for (const range of await tokenRanges(store))
      for await (const { key, expiresAtMs = rule.nowMs } of recordsOf(store, range))
        if (expiresAtMs >= rule.nowMs && isCounted(key)) found++;
    return found;
  };
  const newer = await count(present, (key) => !hasKey(staged, key));
  const ended = await count(staged, (key) => !rule.survives(key));
  if (newer > 0)
    report.add({
      ...TOKENS,
      meaning: 'credential',
      what: `tokens that the snapshot lacks: ${newer}`,
    });
  if (ended > 0) {
    const what = `tokens that were revoked or have a use limit, in all: ${ended}`;
    report.add({ ...TOKENS, meaning: rule.revives ? 'revocation' : 'credential', what });
  }
}
