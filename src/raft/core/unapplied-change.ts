import type { CoreState } from './core-state.ts';
import { membershipAfter, touchesMembership } from './membership.ts';
import type { LogIndex, NodeId } from './message.ts';

/** Entries read at a time while searching for an unapplied membership change. */
const SCAN_BYTES_MAX = 1024 * 1024;

/**
 * Whether a committed membership change is not applied yet. A node that has a change in its log knows that the previous
 * one is committed, because the append that contained the change said so. Without this check, it could win by a
 * majority of a membership that is two changes old, which need not overlap with a majority of the present one (etcd
 * #11284, #12359).
 */
export function hasUnappliedChange(core: CoreState): boolean {
  let from = (core.apply.applied + 1) as LogIndex;
  const to = (core.commit + 1) as LogIndex;
  while (from < to) {
    const entries = core.log.slice(from, to, SCAN_BYTES_MAX);
    // Entries that cannot be read may contain a membership change.
    if (entries === undefined || entries.length === 0) return true;
    if (entries.some((entry) => entry.kind === 'membership')) return true;
    from = (from + entries.length) as LogIndex;
  }
  return false;
}

/** The present voters, and those that unapplied entries add, because other nodes may have applied these already. */
export function possibleVoters(core: CoreState): readonly NodeId[] {
  let { membership } = core;
  const voters = new Set(membership.voters);
  let from = (core.apply.applied + 1) as LogIndex;
  const to = (core.log.lastIndex() + 1) as LogIndex;
  for (;;) {
    const entries = core.log.slice(from, to, SCAN_BYTES_MAX) ?? [];
    if (entries.length === 0) break;
    for (const change of entries.filter(touchesMembership)) {
      membership = membershipAfter(membership, [change]);
      for (const voter of membership.voters) voters.add(voter);
    }
    from = (from + entries.length) as LogIndex;
  }
  return [...voters];
}
