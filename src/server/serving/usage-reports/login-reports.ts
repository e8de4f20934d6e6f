import { BackgroundJob } from '../../../lib/jobs/index.ts';
import { LOGINS_AT_ONCE } from '../../cluster/peers/peer-request.ts';
import type { Foundation } from '../../node/foundation.ts';
import type { Service } from '../../node/service.ts';

const RETRY_MS = 1_000;
const LOOK_MS = 500;

/** Reports the callers of this node's logins to the leader. It is idle while there are none. */
export function reportLogins(foundation: Foundation, { exchange, vault }: Service): BackgroundJob {
  const job = new BackgroundJob(foundation, {
    name: 'login-reports',
    everyMs: RETRY_MS,
    first: 'done',
    async run() {
      if (foundation.participation.stateAge().inOutage) return 'again';
      return (await vault.loginReports.flush(LOGINS_AT_ONCE)) ? 0 : 'done';
    },
  });
  vault.loginReports.link = {
    send: (reports, cut) => exchange.callLeader({ kind: 'logins', reports, cut }),
    wake: () => job.wake(),
  };
  return job;
}

/** Queues a report of when each outage really began. A replica that restarts during one knows that from its age. */
export function noticeCuts(foundation: Foundation, { vault }: Service): BackgroundJob {
  let isNoticed = false;
  return new BackgroundJob(foundation, {
    name: 'unnoticed-cuts',
    everyMs: LOOK_MS,
    run() {
      const { ageMs, inOutage } = foundation.participation.stateAge();
      const wasNoticed = isNoticed;
      isNoticed = inOutage && Number.isFinite(ageMs) && vault.ageLimits().outageMs > 0;
      if (!isNoticed || wasNoticed) return;
      const untilMs = foundation.clock.wallMs();
      vault.loginReports.addCut({ fromMs: Math.floor(untilMs - ageMs), untilMs });
    },
  });
}
