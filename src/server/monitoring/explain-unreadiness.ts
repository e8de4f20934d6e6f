import type { Clock } from '../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../lib/jobs/index.ts';

const LOOK_MS = 1_000;
/** A usual start or election is over by then. */
const QUIET_MS = 5_000;
const REMINDER_MS = 300_000;

/**
 * Logs why the node is not ready, and when it is again, because a probe's caller often shows only the status code.
 * @param reason is empty while the node is ready.
 */
export function explainUnreadiness(
  deps: JobDeps & { readonly clock: Clock },
  reason: () => string,
): BackgroundJob {
  const { clock, log } = deps;
  let readyAtMs = clock.monotonicMs();
  let logged: { readonly topic: string; readonly atMs: number } | undefined;
  return new BackgroundJob(deps, {
    name: 'readiness-log',
    everyMs: LOOK_MS,
    run() {
      const because = reason();
      const nowMs = clock.monotonicMs();
      if (because === '') {
        if (logged !== undefined) log.info({}, 'This node is ready');
        logged = undefined;
        readyAtMs = nowMs;
        return;
      }
      // Ages and counts change at every look.
      const topic = because.replaceAll(/\d+/g, '');
      const isKnown = topic === logged?.topic && nowMs - logged.atMs < REMINDER_MS;
      if (isKnown || nowMs - readyAtMs < QUIET_MS) return;
      log.warn({ because }, 'This node is not ready');
      logged = { topic, atMs: nowMs };
    },
  });
}
