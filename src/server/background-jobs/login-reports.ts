import { BackgroundJob } from '../../lib/jobs/index.ts';
import { LOGINS_AT_ONCE } from '../cluster/peer-request.ts';
import type { Foundation } from '../wiring/foundation.ts';
import type { Service } from '../wiring/service.ts';

const RETRY_MS = 1_000;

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
    send: (reports) => exchange.callLeader({ kind: 'logins', reports }),
    wake: () => job.wake(),
  };
  return job;
}
