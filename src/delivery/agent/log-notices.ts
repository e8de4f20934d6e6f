import type { Clock, Notice } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';

const REMINDER_MS = 300_000;

/** Logs the warnings of nodes, and now and then the age of their state in an outage. */
export function logNotices(log: Logger, clock: Clock): (notice: Notice) => void {
  let remindAtMs = 0;
  return ({ outage, stateAgeMs, warning }) => {
    if (warning !== undefined) log.warn({ warning }, 'The vault has returned a warning');
    if (outage !== true || stateAgeMs === undefined || clock.monotonicMs() < remindAtMs) return;
    remindAtMs = clock.monotonicMs() + REMINDER_MS;
    log.warn({ stateAgeMs }, 'The node is in an outage, and responds from older state');
  };
}
