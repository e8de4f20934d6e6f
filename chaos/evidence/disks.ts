import { hasCode } from '../../src/lib/index.ts';
import type { Timing } from '../environments/instruments.ts';
import {
  all,
  any,
  type FaultEvidence,
  finding,
  levelsOf,
  type Observed,
  type Probe,
} from './evidence.ts';
import { back, down } from './nodes.ts';
import { callAt, callAtLeader, logs, NodeMetrics } from './readings.ts';

/** Matches the log of a node that refused its disk, or noticed missing data and caught up. */
const damaged =
  /log-corrupt|store\.corrupt|does not vote until|Moved the state aside|Rebuilding the state|last writes of the state were damaged|torn/i;
/** Matches the log of a node that exits for lack of space, or stops accepting data before that. */
const full = /disk-failed|ENOSPC|The disk is nearly full/;
/** The space that a node may gain on a full disk by deleting its own files. */
const FREED_BYTES_MAX = 256 * 1024 ** 2;
const SYNCS_MIN = 3;

export const damageNoticed: FaultEvidence = {
  from: 'start',
  watch: async ({ cluster, nodes }) => ({
    during: all(await Promise.all(nodes.map((node) => logs(cluster, node, damaged)))),
    after: back(cluster, nodes),
  }),
};

export const spaceShort: FaultEvidence<{ readonly free: number }> = {
  async watch({ cluster, nodes, parameters }) {
    const space = (node: string, isShort: boolean) => async () => {
      const { diskFreeBytes } = await callAt(cluster, node)('cluster.host', {});
      const seen = diskFreeBytes <= parameters.free + FREED_BYTES_MAX === isShort;
      return { seen, what: `${node} had ${diskFreeBytes} bytes free` };
    };
    const short = nodes.map(async (node) =>
      any([space(node, true), await logs(cluster, node, full)]),
    );
    return {
      during: all(await Promise.all(short)),
      after: all([...nodes.map((node) => space(node, false)), back(cluster, nodes)]),
    };
  },
};

/** A node exits when a sync fails. */
export const syncsFail: FaultEvidence = {
  async watch({ cluster, nodes }) {
    const logging = cluster.logSince === undefined ? [] : nodes;
    const reasons = logging.map((node) => logs(cluster, node, /disk-failed|EIO|Input\/output/));
    return {
      during: all([...nodes.map((node) => down(cluster, node)), ...(await Promise.all(reasons))]),
      after: back(cluster, nodes),
    };
  },
};

export const syncsSlow: FaultEvidence<{ readonly by: number }> = {
  calibrate: (cluster) =>
    levelsOf(cluster, async (node) => {
      const { count, totalMs } = await syncsOf(cluster, node);
      return totalMs / Math.max(1, count);
    }),
  watch({ cluster, nodes, usual, parameters: { by } }) {
    const slowMs = 0.9 * by;
    const quickMs = (node: string) => Math.max(slowMs, (usual.get(node) ?? 0) + by / 2);
    return {
      during: all(nodes.map((node) => syncsTake(cluster, node, (ms) => ms >= slowMs))),
      after: all(nodes.map((node) => syncsTake(cluster, node, (ms) => ms < quickMs(node)))),
    };
  },
};

export const auditFails: FaultEvidence = {
  watch({ cluster, nodes }) {
    const sinks = (node: string, isFailing: boolean) => async () => {
      const fails = await hasFailingSink(cluster, node);
      const what = `the audit log of ${node} ${fails ? 'could not be' : 'was'} written`;
      return { seen: fails === isFailing, what };
    };
    // A node whose audit log hangs may not respond at all, but it still reports to the others.
    const reported = (node: string) => async () => {
      const { members } = await (await callAtLeader(cluster))('cluster.status', {});
      return finding(
        members.some(({ name, reason }) => name === node && reason.includes('audit log')),
        `the audit log of ${node} could not be written`,
        `${node} reported no failure to the leader`,
      );
    };
    return {
      during: all(nodes.map((node) => any([sinks(node, true), reported(node)]))),
      after: all([...nodes.map((node) => sinks(node, false)), back(cluster, nodes)]),
    };
  },
};

async function hasFailingSink(cluster: Observed, node: string): Promise<boolean> {
  try {
    const metrics = await NodeMetrics.ofStatus(cluster, node);
    return [...metrics.series('strongroom_audit_sink_healthy').values()].includes(0);
  } catch (error) {
    if (hasCode(error, 'audit.sink-failed')) return true;
    // The node has recorded this refusal. Without its metrics, only the failure of all sinks can be seen.
    if (hasCode(error, 'auth.permission-denied')) return false;
    throw error;
  }
}

/** Judges the mean time of the node's next few syncs, and then of the following ones. */
function syncsTake(cluster: Observed, node: string, isWanted: (ms: number) => boolean): Probe {
  let mark: Timing | undefined;
  let found = { seen: false, what: `${node} synced too little to measure` };
  return async () => {
    const now = await syncsOf(cluster, node);
    if (mark === undefined || now.count < mark.count || now.totalMs < mark.totalMs) mark = now;
    if (now.count - mark.count < SYNCS_MIN) return found;
    const ms = (now.totalMs - mark.totalMs) / (now.count - mark.count);
    mark = now;
    found = { seen: isWanted(ms), what: `a sync of ${node} took ${ms.toFixed(1)} ms` };
    return found;
  };
}

async function syncsOf(cluster: Observed, node: string): Promise<Timing> {
  const exact = cluster.instruments?.syncsOf?.(node);
  if (exact !== undefined) return exact;
  const metrics = await NodeMetrics.read(cluster, node);
  const log = metrics.timing('strongroom_raft_fsync_seconds');
  // A read replica has no log.
  return log.count > 0 ? log : metrics.timing('strongroom_store_flush_seconds');
}
