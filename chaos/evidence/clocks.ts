import { formatDuration } from '../scenario/units.ts';
import { all, type FaultEvidence, type Observed, type Probe } from './evidence.ts';
import { callAt } from './readings.ts';

/** The readings of one clock that are compared with the latest one. */
const READINGS_MAX = 100;

/** @param size how far the fault moves the wall clock, in either direction. */
export function clocksMoved<Parameters>(
  size: (parameters: Parameters) => number,
): FaultEvidence<Parameters> {
  return {
    watch({ cluster, nodes, parameters }) {
      const clocks = (isWrong: boolean) =>
        nodes.map((node) => async () => {
          const { offsetMs, errorMs } = await readClock(cluster, node);
          const amount = formatDuration(Math.round(Math.abs(offsetMs)));
          return {
            seen: shows(isWrong, offsetMs, errorMs, size(parameters)),
            what: `the clock of ${node} was ${amount} ${offsetMs < 0 ? 'behind' : 'ahead'}`,
          };
        });
      return { during: all(clocks(true)), after: all(clocks(false)) };
    },
  };
}

export const clocksDrift: FaultEvidence<{ readonly drift: number }> = {
  watch: ({ cluster, nodes, parameters: { drift } }) => ({
    during: all(nodes.map((node) => speed(cluster, node, drift, true))),
    after: all(nodes.map((node) => speed(cluster, node, drift, false))),
  }),
};

function speed(cluster: Observed, node: string, drift: number, isWrong: boolean): Probe {
  let readings: readonly Awaited<ReturnType<typeof readClock>>[] = [];
  return async () => {
    const now = await readClock(cluster, node);
    // Any earlier reading will do, because a restart or a jump spoils those before it.
    const found = readings.map((earlier) => {
      const elapsedMs = now.atMs - earlier.atMs;
      const rate = (now.gainMs - earlier.gainMs) / elapsedMs;
      return {
        seen: shows(isWrong, rate, (now.errorMs + earlier.errorMs) / elapsedMs, Math.abs(drift)),
        what: `the clock of ${node} ran at about ${Math.round(100 * (1 + rate))} % of the right speed`,
      };
    });
    readings = [...readings, now].slice(-READINGS_MAX);
    const single = { seen: false, what: `the clock of ${node} was read only once` };
    return found.find(({ seen }) => seen) ?? found[0] ?? single;
  };
}

/** Whether a deviation is certainly more than half of the fault's size, or certainly less. */
function shows(isWrong: boolean, deviation: number, error: number, size: number): boolean {
  return isWrong ? Math.abs(deviation) - error > size / 2 : Math.abs(deviation) + error < size / 2;
}

/** Compares a node's clock with the runner's. The node read it at some time during the request, hence `errorMs`. */
async function readClock(cluster: Observed, node: string) {
  const sentAtMs = cluster.clock.wallMs();
  const exact = cluster.instruments?.clockOf?.(node);
  if (exact !== undefined) return { ...exact, atMs: sentAtMs, errorMs: 0 };
  const { takenAtMs } = await callAt(cluster, node)('cluster.host', {});
  const halfMs = (cluster.clock.wallMs() - sentAtMs) / 2;
  const atMs = sentAtMs + halfMs;
  return { offsetMs: takenAtMs - atMs, gainMs: takenAtMs - atMs, atMs, errorMs: halfMs + 1 };
}
