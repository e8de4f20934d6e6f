import type { Payload } from '../../../lib/index.ts';
import { hasLockoutRule, LOCKOUT_FAILURES_DEFAULT } from '../../mounts/tuning.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { MountTuning } from '../../records/mount-record.ts';

/** When a login name is locked, and for how long. */
export interface LockoutRule {
  /** Number of failed logins in a row. */
  readonly failuresMax: number;
  readonly lockedMs: number;
  /** Failures are forgotten after this time without another one. */
  readonly forgottenMs: number;
}

const QUARTER_MS = 15 * 60_000;

/** Returns the name whose failures a login counts, and the rule of its mount; undefined if it never locks a name. */
export function lockoutOf(
  { operation, payload }: { readonly operation: Operation; readonly payload: Payload },
  tuning: MountTuning = {},
): { readonly name: string; readonly rule: LockoutRule } | undefined {
  if (tuning.lockoutOff === true) return undefined;
  const name =
    operation.guessedName(payload) ??
    (hasLockoutRule(tuning) ? operation.sharedName(payload) : undefined);
  if (name === undefined) return undefined;
  const rule = {
    failuresMax: tuning.lockoutFailures ?? LOCKOUT_FAILURES_DEFAULT,
    lockedMs: tuning.lockoutMs ?? QUARTER_MS,
    forgottenMs: tuning.lockoutForgottenMs ?? QUARTER_MS,
  };
  return { name, rule };
}
