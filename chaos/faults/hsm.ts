import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import { affected } from '../evidence/evidence.ts';
import { hsmCallsSlow, sessionsLost, slotsFail, waitingForHsm } from '../evidence/seals.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault } from './fault.ts';

const SESSION_MS = 60_000;
const AGAIN_MS = 1_000;

const hsm = { danger: 'disruptive', targets: 'maybe', lasting: true } as const;

export const hsmUnreachable = defineFault({
  ...hsm,
  name: 'hsm-unreachable',
  summary: 'cuts the way of nodes to the HSM: silently, or with refusal',
  parameters: z.strictObject({ refuse: z.boolean().default(false) }),
  needs: () => ['hsm.link'],
  evidence: slotsFail,
  async inject(injection) {
    const { cluster, id, parameters, undo } = injection;
    const link = control(cluster, 'hsm');
    undo('let the HSM be reached', () => link.removeLayer(id));
    const blocked = parameters.refuse ? 'refuse' : 'drop';
    await link.addLayer(id, affected(injection), { blocked });
  },
});

export const hsmSlow = defineFault({
  ...hsm,
  name: 'hsm-slow',
  summary: 'delays what goes to and from the HSM, each way',
  danger: 'mild',
  parameters: z.strictObject({ by: duration() }),
  needs: () => ['hsm.link'],
  evidence: hsmCallsSlow,
  async inject(injection) {
    const { cluster, id, parameters, undo } = injection;
    const link = control(cluster, 'hsm');
    undo('let the HSM be quick', () => link.removeLayer(id));
    await link.addLayer(id, affected(injection), { delayMs: parameters.by });
  },
});

export const hsmSessionLost = defineFault({
  ...hsm,
  name: 'hsm-session-lost',
  summary: 'ends the sessions of nodes with the HSM, which takes new ones at once',
  danger: 'mild',
  lasting: false,
  parameters: z.strictObject({}),
  needs: () => ['hsm.token'],
  // A node notices the lost session when it next proves that it could unseal, up to 30 seconds later.
  evidence: sessionsLost,
  async inject(injection) {
    const { cluster, signal } = injection;
    const deadline = cluster.clock.monotonicMs() + SESSION_MS;
    // After a failed call, a node has no session until its next proof.
    while ((await control(cluster, 'hsm').endSessions(affected(injection))) === 0) {
      if (signal.aborted) return;
      if (cluster.clock.monotonicMs() > deadline) throw new Error('No node had a session to end');
      await sleep(cluster.clock, AGAIN_MS, signal);
    }
  },
});

export const hsmTokenRemoved = defineFault({
  ...hsm,
  name: 'hsm-token-removed',
  summary: 'takes the token out of the HSM, for all nodes',
  targets: 'none',
  parameters: z.strictObject({}),
  needs: () => ['hsm.token'],
  evidence: slotsFail,
  async inject({ cluster, undo }) {
    const token = control(cluster, 'hsm');
    undo('put the token back', () => token.returnToken());
    await token.removeToken();
  },
});

export const hsmWrongPin = defineFault({
  ...hsm,
  name: 'hsm-wrong-pin',
  summary: 'gives nodes a wrong PIN, and ends their sessions so that they try it',
  targets: 'nodes',
  parameters: z.strictObject({}),
  needs: () => ['hsm.token'],
  evidence: slotsFail,
  async inject({ cluster, nodes, undo }) {
    const token = control(cluster, 'hsm');
    const client = await cluster.client();
    undo('close the client', () => client.close());
    const { clusterId } = await client.call('seal.status', {});
    for (const node of nodes) {
      undo(`give ${node} the right PIN`, () => token.rightPin(node));
      await token.wrongPin(node, clusterId);
    }
  },
});

/**
 * The power returns and the HSM boots last. Every node starts sealed, and all request the root key as soon as the HSM
 * is up.
 */
export const unsealStorm = defineFault({
  ...hsm,
  name: 'unseal-storm',
  summary: 'ends all nodes, starts them while the HSM is away, and brings it back with the heal',
  targets: 'none',
  parameters: z.strictObject({ refuse: z.boolean().default(true) }),
  needs: () => ['hsm.link', 'process.kill'],
  evidence: waitingForHsm,
  async inject({ cluster, id, parameters, undo }) {
    const link = control(cluster, 'hsm');
    const processes = control(cluster, 'process');
    const nodes = cluster.nodes.map((node) => node.name);
    for (const node of nodes) undo(`start ${node}`, () => processes.start(node));
    undo('let the HSM be reached', () => link.removeLayer(id));
    await link.addLayer(id, nodes, { blocked: parameters.refuse ? 'refuse' : 'drop' });
    await Promise.all(nodes.map((node) => processes.kill(node)));
    await Promise.all(nodes.map((node) => processes.start(node)));
  },
});
