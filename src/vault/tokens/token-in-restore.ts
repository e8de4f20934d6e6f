import type { RestoreRule } from '../plugin/records/in-restore.ts';
import { decodePair } from '../plugin/records/restore-rules.ts';
import { encodeRecord } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';

/** A token stays revoked. Its children are compared on their own, because they may have been left as orphans. */
export const tokenRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<TokenRecord>(pair);
    if (target === undefined || target.revoked !== undefined) return undefined;
    const hasExpired = target.expiresAtMs > 0 && target.expiresAtMs <= pair.nowMs;
    const isRevoked = source === undefined ? pair.isSourceLater : source.revoked !== undefined;
    if (hasExpired || !isRevoked) return undefined;
    const revoked: TokenRecord = { ...target, revoked: source?.revoked ?? 'leaving-orphans' };
    return {
      what: `token of ${target.displayName}, revoked`,
      policyPath: 'auth/token/accessors',
      isAutomatic: true,
      carry: ({ storage, mount }) =>
        storage.put(mount.area(pair.kind), pair.path, encodeRecord(revoked), { expiresAtMs: 1 }),
    };
  },
};
