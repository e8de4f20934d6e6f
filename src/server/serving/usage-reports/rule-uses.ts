import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { RunningVault } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { type PeerRequest, RULES_AT_ONCE } from '../../cluster/peers/peer-request.ts';

/** Interval of reports about used policy rules. A precision of one day is enough. */
const REPORT_EVERY_MS = 3_600_000;
/** Without a leader or keys, the next attempt follows after this time. */
const LOOK_MS = 60_000;

type Uses = (PeerRequest & { readonly kind: 'rule-uses' })['uses'];

/** Reports to the leader which policy rules were used on this node. Parts that it does not accept are sent again. */
export async function reportRuleUses(
  ruleUses: Pick<RunningVault['ruleUses'], 'take' | 'restore'>,
  report: (uses: Uses) => Promise<unknown>,
): Promise<void> {
  const seen = ruleUses.take();
  // An empty report is sent as well, because the leader records since when uses are counted.
  for (let at = 0; at === 0 || at < seen.length; at += RULES_AT_ONCE) {
    try {
      await report(seen.slice(at, at + RULES_AT_ONCE) as Uses);
    } catch (error) {
      ruleUses.restore(seen.slice(at));
      throw error;
    }
  }
}

/** Reports the uses of policy rules regularly. If a node fails, only those since its last report are lost. */
export function gatherRuleUses(parts: Needs<'exchange'>, vault: RunningVault): BackgroundJob {
  const { clock } = parts;
  let dueMs = clock.monotonicMs() + LOOK_MS;
  return new BackgroundJob(parts, {
    name: 'policy-use-reports',
    everyMs: LOOK_MS,
    async run() {
      if (clock.monotonicMs() < dueMs) return;
      await reportRuleUses(vault.ruleUses, (uses) =>
        parts.exchange.callLeader({ kind: 'rule-uses', uses }),
      );
      dueMs = clock.monotonicMs() + REPORT_EVERY_MS;
    },
  });
}
