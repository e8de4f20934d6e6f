import { type Cancellation, Pacer, sleep } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Deliveries, DueNamespaces } from '../../../plugins/features/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { DELIVERIES_AT_ONCE } from '../../cluster/peers/peer-request.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import { leaderGauge } from '../../monitoring/leader-gauge.ts';

/** Interval of delivery reports, so that people soon see that a program has the new password. */
const REPORT_MS = 500;
/** Limit for the batches of one report. The rest waits for the next one. */
const BATCHES_MAX = 4;
/** The pause after a report, as a multiple of its duration, because the responses to programs come first. */
const REPORT_PAUSE_FACTOR = 9;
const COUNT_MS = 30_000;
/** The time from one count of lagging programs to the next, as a multiple of its work, because it reads all deliveries. */
const COUNT_CYCLE_FACTOR = 100;
const COUNT_REST_MS_MAX = 3_600_000;

/** Reports to the leader which versions of secrets programs have read. Their next read makes up for lost reports. */
export function reportDeliveries(parts: Needs<'exchange'>, noted: Deliveries): BackgroundJob {
  const report = async () => {
    for (let batch = 0; batch < BATCHES_MAX; batch++) {
      const deliveries = noted.take(DELIVERIES_AT_ONCE);
      if (deliveries.length === 0) break;
      try {
        await parts.exchange.callLeader({ kind: 'deliveries', deliveries: [...deliveries] });
      } catch (error) {
        noted.requeue(deliveries);
        throw error;
      }
    }
  };
  return new BackgroundJob(parts, {
    name: 'delivery-reports',
    everyMs: REPORT_MS,
    restFactor: REPORT_PAUSE_FACTOR,
    run: report,
  });
}

/** The leader counts the programs that have an older version. */
export function countLag(
  parts: Needs<'store' | 'participation'>,
  keyring: KeyringKeeper,
  deliveries: Deliveries,
  dueNamespaces: DueNamespaces,
): BackgroundJob {
  const { participation, store, clock } = parts;
  const consumers = leaderGauge(parts, {
    name: 'strongroom_drift_lagging_consumers',
    help: 'Named programs that have an older version of a secret, as counted by the leader.',
  });
  const oldest = leaderGauge(parts, {
    name: 'strongroom_drift_oldest_lag_seconds',
    help: 'The longest time that one of these programs has lacked the newest version, as measured by the leader.',
  });
  const count = async (signal: Cancellation) => {
    if (!participation.isLeader() || keyring.barrier() === undefined) {
      for (const gauge of [consumers, oldest]) gauge.clear();
      return COUNT_MS;
    }
    const pacer = new Pacer(clock, 1, async (stepMs) => {
      await sleep(clock, store.scans.restMs(stepMs), signal);
      signal.throwIfAborted();
    });
    const lag = await deliveries.lag(dueNamespaces, signal, () => pacer.pause());
    consumers.set(lag.consumers);
    oldest.set(lag.oldestMs / 1000);
    const restMs = (COUNT_CYCLE_FACTOR - 1) * pacer.workedMs - pacer.restedMs;
    return Math.min(COUNT_REST_MS_MAX, Math.max(COUNT_MS, restMs));
  };
  return new BackgroundJob(parts, {
    name: 'delivery-lag',
    everyMs: COUNT_MS,
    run: count,
  });
}
