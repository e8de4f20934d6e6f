/**
 * Evidence of slow links on a network without statistics. A node queries all members before it returns the cluster's
 * status, so that request takes as long as a round trip on its slowest link. A busy machine only ever adds time, so the
 * probes judge the fastest of several attempts.
 */
import { randomBytes } from 'node:crypto';
import { sleep, utf8Bytes } from '../../src/lib/index.ts';
import {
  affected,
  all,
  any,
  type Levels,
  levelsOf,
  type Observed,
  type Probe,
  type Probes,
  type Scene,
  steadily,
} from './evidence.ts';
import { callAt, withClient } from './readings.ts';

const TRIPS = 8;
/** A node waits for the others for one second, so longer delays all look the same. */
const DELAY_VISIBLE_MS = 700;
/** TCP repeats a lost packet after 200 ms at the earliest. */
const RETRANSMIT_MS = 180;
const LOSS_TRIPS = { min: 20, max: 300 };
/** A transfer has the bytes of this time, because limiters let a burst of about a second pass. */
const TRANSFER_SECONDS = 3;
const TRANSFER_BYTES_MAX = 2 * 1024 * 1024;
const SECRET_BYTES_MAX = 256 * 1024;
const TRANSFER_POLL_MS = 50;
const TRANSFER_MS_MAX = 10_000;
const GONE_MS = 3_000;

const usualTrips = (cluster: Observed): Promise<Levels> =>
  levelsOf(cluster, (node) =>
    fastest(2 * TRIPS, 0, async () => (await roundTrip(cluster, node)).tripMs),
  );

export const slowTrips = {
  calibrate: usualTrips,
  watch(scene: Scene<{ readonly by: number; readonly jitter: number }>): Probes {
    const { cluster, parameters, usual } = scene;
    const trips = (isSlow: boolean) =>
      affected(scene).map((node) => async () => {
        const usualMs = usual.get(node) ?? 0;
        const limitMs = usualMs + Math.min(DELAY_VISIBLE_MS, parameters.by * 0.8);
        const count = parameters.by > DELAY_VISIBLE_MS / 2 ? TRIPS / 2 : TRIPS;
        const ms = await fastest(count, limitMs, () => roundTripMs(cluster, node));
        const what = `a round trip from ${node} took ${Math.round(ms)} ms, usually ${Math.round(usualMs)} ms`;
        return { seen: ms >= limitMs === isSlow, what };
      });
    return { during: all(trips(true)), ...ended(cluster, () => all(trips(false))) };
  },
};

export const stalledTrips = {
  calibrate: usualTrips,
  watch(scene: Scene<{ readonly of: number }>): Probes {
    const { cluster, parameters, usual } = scene;
    // Each trip has at least two packets, so about ten of these would stall.
    const count = Math.min(LOSS_TRIPS.max, Math.max(LOSS_TRIPS.min, Math.ceil(5 / parameters.of)));
    const trips = (isLossy: boolean) =>
      affected(scene).map((node) => async () => {
        const stallsMax = isLossy ? 4 : 2;
        let stalls = 0;
        let made = 0;
        for (; made < count && stalls < stallsMax; made++) {
          const { tripMs, directMs } = await roundTrip(cluster, node);
          if (tripMs - directMs > (usual.get(node) ?? 0) + RETRANSMIT_MS) stalls += 1;
        }
        const what = `${stalls} of ${made} round trips from ${node} stalled`;
        return { seen: (stalls === stallsMax) === isLossy, what };
      });
    return { during: all(trips(true)), ...ended(cluster, () => all(trips(false))) };
  },
};

export const slowTransfers = {
  calibrate: (cluster: Observed, { to }: { readonly to: number }): Promise<Levels> =>
    levelsOf(cluster, (node) =>
      fastest(2, 0, () => transferMs(cluster, node, bytesFor(to), TRANSFER_MS_MAX)),
    ),
  watch(scene: Scene<{ readonly to: number }>): Probes {
    const { cluster, parameters, usual, nodes } = scene;
    const bytes = bytesFor(parameters.to);
    const transfers = (isSlow: boolean): readonly Probe[] =>
      affected(scene).map((node) => async () => {
        const usualMs = usual.get(node) ?? 0;
        const limitMs = usualMs + (bytes / parameters.to) * 400;
        const ms = await fastest(2, limitMs, () => transferMs(cluster, node, bytes, limitMs));
        const seen = ms >= limitMs === isSlow;
        // The probes must not fill the link by themselves.
        if (!seen) await sleep(cluster.clock, 2_000 * TRANSFER_SECONDS);
        const what = `${node} lagged ${ms >= limitMs ? 'over ' : ''}${Math.round(ms)} ms behind a write of ${bytes} bytes, usually ${Math.round(usualMs)} ms`;
        return { seen, what };
      });
    return {
      during: (nodes.length > 0 ? all : any)(transfers(true)),
      ...ended(cluster, () => all(transfers(false))),
    };
  },
};

/** Jitter and loss spare a few trips by chance, so an early end must show for a while. */
function ended(cluster: Observed, create: () => Probe): Pick<Probes, 'gone' | 'after'> {
  return { gone: steadily(cluster, GONE_MS, () => create()()), after: create() };
}

const bytesFor = (bytesPerSecond: number) =>
  Math.ceil(Math.min(TRANSFER_BYTES_MAX, bytesPerSecond * TRANSFER_SECONDS));

/** Returns the lowest of `count` measurements, or the first one below `enoughMs`. */
async function fastest(count: number, enoughMs: number, measure: () => Promise<number>) {
  let ms = Number.POSITIVE_INFINITY;
  for (let made = 0; made < count && ms >= enoughMs; made++) ms = Math.min(ms, await measure());
  return ms;
}

/** @throws Error if a member is paused, because the wait for it would look like a slow link. */
async function roundTripMs(cluster: Observed, node: string): Promise<number> {
  const { tripMs, directMs } = await roundTrip(cluster, node);
  if (directMs > DELAY_VISIBLE_MS) throw new Error('a node was too slow to measure its links');
  return tripMs;
}

/** `directMs` is the time until every node has responded to the runner, which uses no link between nodes. */
async function roundTrip(cluster: Observed, node: string) {
  const startMs = cluster.clock.monotonicMs();
  const elapsedMs = () => cluster.clock.monotonicMs() - startMs;
  const trip = callAt(cluster, node)('cluster.status', {});
  const direct = cluster.nodes.map(({ name }) => callAt(cluster, name)('cluster.locate', {}));
  const [tripMs, directMs] = await Promise.all([
    trip.then(elapsedMs),
    Promise.all(direct).then(elapsedMs),
  ]);
  return { tripMs, directMs };
}

/** Writes random data, and returns the time until the node has applied it, but at most about `limitMs`. */
function transferMs(cluster: Observed, node: string, bytes: number, limitMs: number) {
  const { clock } = cluster;
  return withClient(cluster, async (client) => {
    const startMs = clock.monotonicMs();
    const elapsedMs = () => clock.monotonicMs() - startMs;
    let revision = 0;
    for (let left = bytes; left > 0; left -= SECRET_BYTES_MAX) {
      const value = randomBytes(Math.ceil(Math.min(left, SECRET_BYTES_MAX) * 0.75));
      const data = utf8Bytes(JSON.stringify({ value: value.toString('base64') }));
      const secret = { mount: 'secret', path: 'chaos/transfer', data };
      ({ revision } = await client.call('kv.put', secret));
    }
    for (;;) {
      const applied = (await callAt(cluster, node)('cluster.status', {})).revision;
      if (applied >= revision || elapsedMs() >= limitMs) return elapsedMs();
      await sleep(clock, TRANSFER_POLL_MS);
    }
  });
}
