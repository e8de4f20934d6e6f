import { StrongroomError } from '../lib/index.ts';

/** The health of a slot. A `stale` one opens through an older root, and waits for a node to seal it again. */
export type SlotHealth = 'ok' | 'stale' | 'unreachable' | 'tampered' | 'pin-rejected' | 'unknown';

export interface SlotFinding {
  readonly health: SlotHealth;
  /** Why the slot is not ok, and what would help; empty if it is ok. */
  readonly reason: string;
  /** When the slot last opened on this node: wall time in milliseconds, for display. */
  readonly provenAtMs?: number;
}

/** The health of a slot after a failed attempt to open it. */
export function healthOf(error: unknown): SlotHealth {
  if (!(error instanceof StrongroomError)) return 'unknown';
  switch (error.code) {
    case 'hsm.unavailable':
    case 'hsm.access-denied':
    case 'hsm.timeout':
    case 'hsm.token-missing':
    case 'hsm.module-missing':
    case 'hsm.module-crashed':
    case 'hsm.sessions-exhausted':
    case 'hsm.closed':
      return 'unreachable';
    case 'hsm.pin-rejected':
    case 'hsm.pin-final-try':
    case 'hsm.pin-locked':
    case 'hsm.pin-unusable':
    case 'hsm.pin-unreadable':
      return 'pin-rejected';
    case 'hsm.key-missing':
    case 'hsm.key-mismatch':
    case 'hsm.data-refused':
    case 'hsm.policy-violation':
    case 'seal.envelope-corrupt':
    case 'seal.root-mismatch':
    case 'seal.dev-key-missing':
      return 'tampered';
    default:
      return 'unknown';
  }
}

/** Whether a slot may open later without any repair, such as after an election or another node's login. */
export function mayPass(error: unknown): boolean {
  const health = healthOf(error);
  if (health !== 'unknown') return health === 'unreachable';
  return !(error instanceof StrongroomError) || error.traits.retry !== 'never';
}

/** Whether only the envelope is damaged, so that it can be written again from the root. Its key may well work. */
export function isRepairable(error: unknown): boolean {
  return (
    error instanceof StrongroomError &&
    (error.code === 'hsm.data-refused' ||
      error.code === 'seal.envelope-corrupt' ||
      error.code === 'seal.root-mismatch')
  );
}
