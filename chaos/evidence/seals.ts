import {
  affected,
  all,
  any,
  type FaultEvidence,
  finding,
  levelsOf,
  namesOf,
  type Observed,
  type Probe,
  type Scene,
  steadily,
} from './evidence.ts';
import { back, sealed } from './nodes.ts';
import { callAt, callAtLeader, logs, NodeMetrics } from './readings.ts';

/** An unsealed node may use its HSM only to prove that it could unseal, every 24 to 36 seconds. */
const PROOF_PERIOD_MS = 60_000;
/** A call to the HSM is given up after two seconds, so longer delays all look the same. */
const DELAY_VISIBLE_MS = 1_500;
/** A node whose HSM works unseals well within this time. */
const UNSEAL_MS = 8_000;
const HSM_CALLS = 'strongroom_hsm_call_seconds';
const failures: readonly string[] = ['unreachable', 'pin-rejected', 'tampered'];

/** A spare slot that has failed since before the run is no evidence, and need not recover. */
const ofSlots = {
  periodMs: PROOF_PERIOD_MS,
  calibrate: (cluster: Observed) =>
    levelsOf(cluster, async (node) => {
      const { failing, slots } = await sealOf(cluster, node);
      const automatic = slots.filter(({ kind }) => kind !== 'shamir').length;
      return Math.min(failing.length, Math.max(0, automatic - 1));
    }),
};

export const slotsFail: FaultEvidence = {
  ...ofSlots,
  watch: (scene) => ({
    during: onEnough(scene, (node) => slotFails(scene, node)),
    gone: slotsOpen(scene, affected(scene)),
    after: slotsOpen(scene, affected(scene)),
  }),
};

export const sessionsLost: FaultEvidence = {
  ...ofSlots,
  async watch(scene) {
    const nodes = affected(scene);
    const noticed = nodes.map((node) => logs(scene.cluster, node, /Stopped the HSM agent/));
    return { during: any(await Promise.all(noticed)), after: slotsOpen(scene, nodes) };
  },
};

export const waitingForHsm: FaultEvidence = {
  ...ofSlots,
  watch: (scene) => ({
    during: all(
      affected(scene).flatMap((node) => [sealed(scene.cluster, node), slotFails(scene, node)]),
    ),
    after: back(scene.cluster),
  }),
};

export function openedByShares(slot: string): FaultEvidence {
  return {
    ...ofSlots,
    watch(scene) {
      const { cluster, nodes } = scene;
      const hasSlot = (node: string, wanted: boolean) => async () => {
        const { slots, state } = await sealOf(cluster, node);
        const has = slots.some(({ name }) => name === slot);
        const what = `${node} was ${state} ${has ? 'with' : 'without'} the slot "${slot}"`;
        return { seen: state === 'unsealed' && has === wanted, what };
      };
      return {
        during: all(nodes.flatMap((node) => [hasSlot(node, true), slotFails(scene, node)])),
        after: all([
          ...nodes.map((node) => hasSlot(node, false)),
          slotsOpen(scene, namesOf(cluster)),
        ]),
      };
    },
  };
}

export const hsmCallsSlow: FaultEvidence<{ readonly by: number }> = {
  periodMs: PROOF_PERIOD_MS,
  calibrate: (cluster) =>
    levelsOf(cluster, async (node) =>
      Math.min(...callTimesMs(await NodeMetrics.ofStatus(cluster, node))),
    ),
  watch(scene) {
    const { cluster, usual, parameters } = scene;
    // The hook of a running cluster may delay only one direction.
    const addedMs = parameters.by * (cluster.aftermath === undefined ? 2 : 1);
    const calls = (node: string, isSlow: boolean): Probe => {
      const limitMs = Math.min(DELAY_VISIBLE_MS, (usual.get(node) ?? 0) + 0.8 * addedMs);
      let slowCalls = 0;
      let mark: NodeMetrics | undefined;
      let found = { seen: false, what: `${node} did not call its HSM` };
      return async () => {
        const now = await NodeMetrics.ofStatus(cluster, node);
        const times = callTimesMs(now, mark ?? now);
        mark = now;
        if (times.length === 0) return found;
        const ms = Math.min(...times);
        // One call may include a login, which is slow even without a fault.
        slowCalls = ms >= limitMs ? slowCalls + times.length : 0;
        const what = `a call of ${node} to its HSM took ${Math.round(ms)} ms`;
        found = { seen: isSlow ? slowCalls > 1 : slowCalls === 0, what };
        return found;
      };
    };
    return {
      during: onEnough(scene, (node) => calls(node, true)),
      gone: all(affected(scene).map((node) => calls(node, false))),
      after: all(affected(scene).map((node) => calls(node, false))),
    };
  },
};

export const allSealed: FaultEvidence = {
  watch: ({ cluster }) => ({
    during: all(namesOf(cluster).map((node) => sealed(cluster, node))),
    gone: back(cluster),
    after: back(cluster),
  }),
};

export const keyChanged: FaultEvidence<{
  readonly what: 'keyring' | 'root' | 'kek';
  readonly slot?: string | undefined;
}> = {
  // Other faults may interrupt the rotation on purpose, and then only the heal completes it.
  from: 'heal',
  async watch({ cluster, parameters: { what, slot } }) {
    const version = async () => {
      const { keyringEpoch, rootId, slots } = await (await callAtLeader(cluster))(
        'seal.status',
        {},
      );
      const kek = slots.find(({ name }) => name === slot)?.kekGeneration;
      return { keyring: keyringEpoch, root: rootId, kek }[what];
    };
    const previous = await version();
    const during = async () => {
      const now = await version();
      const changed = `the ${what} changed from ${previous} to ${now}`;
      return finding(now !== previous, changed, `the ${what} did not change`);
    };
    return { during, after: back(cluster) };
  },
};

/**
 * Each named node must show the fault, and so must each node of a running cluster, where a hook may fail for one of
 * them. Otherwise one is enough, which saves the wait for the next proofs of the others.
 */
function onEnough(scene: Scene, probeOf: (node: string) => Probe): Probe {
  const needsEach = scene.nodes.length > 0 || scene.cluster.aftermath !== undefined;
  return (needsEach ? all : any)(affected(scene).map(probeOf));
}

function slotFails({ cluster, usual }: Scene, node: string): Probe {
  const staysSealed = steadily(cluster, UNSEAL_MS, sealed(cluster, node));
  return async () => {
    const { failing, slots } = await sealOf(cluster, node);
    // A sealed node cannot check tokens, so it shows its slots only to callers on its own machine.
    if (slots.length === 0) return staysSealed();
    const isWorse = failing.length > (usual.get(node) ?? 0);
    return finding(isWorse, failing.join('; '), `no seal slot of ${node} began to fail`);
  };
}

/** Each node must open a slot after the heal, because one that has not tried yet reports no failure either. */
function slotsOpen({ cluster, usual }: Scene, nodes: readonly string[]): Probe {
  const probeOf = (node: string): Probe => {
    let previous: number | undefined;
    return async () => {
      const { failing, provedAtMs, state } = await sealOf(cluster, node);
      previous ??= provedAtMs;
      if (failing.length > (usual.get(node) ?? 0)) return { seen: false, what: failing.join('; ') };
      return finding(
        state === 'unsealed' && provedAtMs !== previous,
        `${node} opened its seal slot again`,
        `${node} has not opened its seal slot since`,
      );
    };
  };
  return all(nodes.map(probeOf));
}

async function sealOf(cluster: Observed, node: string) {
  const status = await callAt(cluster, node)('seal.status', {});
  const { slots, state } = status;
  if (slots.length === 0 && !status.sealed)
    throw new Error(`${node} did not show its seal slots to this token`);
  const failing = slots
    .filter(({ health }) => failures.includes(health))
    .map(({ name, health }) => `the slot "${name}" of ${node} was ${health}`);
  const provedAtMs = status.nodes.find((one) => one.node === status.node)?.lastProofAtMs ?? 0;
  return { slots, state, failing, provedAtMs };
}

/** The mean time of each kind of call since `mark`. */
function callTimesMs(now: NodeMetrics, mark?: NodeMetrics): readonly number[] {
  return [...now.series(`${HSM_CALLS}_count`).keys()].flatMap((labels) => {
    const { count, totalMs } = now.timing(HSM_CALLS, labels);
    const earlier =
      mark?.startedAt === now.startedAt ? mark.timing(HSM_CALLS, labels) : { count: 0, totalMs: 0 };
    const ms = (totalMs - earlier.totalMs) / (count - earlier.count);
    // A call that failed at once has not reached the HSM.
    const hasTravelled = labels.includes('outcome="ok"') || ms >= DELAY_VISIBLE_MS;
    return count > earlier.count && hasTravelled ? [ms] : [];
  });
}
