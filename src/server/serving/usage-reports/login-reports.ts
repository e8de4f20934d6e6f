import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { RunningVault } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { LOGINS_AT_ONCE } from '../../cluster/peers/peer-request.ts';

const RETRY_MS = 1_000;
const LOOK_MS = 500;

/** Reports the callers of this node's logins to the leader. It is idle while there are none. */
export function reportLogins(
  parts: Needs<'participation' | 'exchange'>,
  vault: RunningVault,
): BackgroundJob {
  const job = new BackgroundJob(parts, {
    name: 'login-reports',
    everyMs: RETRY_MS,
    first: 'done',
    async run() {
      if (parts.participation.stateAge().inOutage) return 'again';
      return (await vault.loginReports.flush(LOGINS_AT_ONCE)) ? 0 : 'done';
    },
  });
  vault.loginReports.link = {
    send: (reports, cut) => parts.exchange.callLeader({ kind: 'logins', reports, cut }),
    wake: () => job.wake(),
  };
  return job;
}

/** Queues a report of when each outage really began. A replica that restarts during one knows that from its age. */
export function noticeCuts(parts: Needs<'participation'>, vault: RunningVault): BackgroundJob {
  let isNoticed = false;
  return new BackgroundJob(parts, {
    name: 'unnoticed-cuts',
    everyMs: LOOK_MS,
    run() {
      const { ageMs, inOutage } = parts.participation.stateAge();
      const wasNoticed = isNoticed;
      isNoticed = inOutage && Number.isFinite(ageMs) && vault.ageLimits().outageMs > 0;
      if (!isNoticed || wasNoticed) return;
      const untilMs = parts.clock.wallMs();
      vault.loginReports.addCut({ fromMs: Math.floor(untilMs - ageMs), untilMs });
    },
  });
}
