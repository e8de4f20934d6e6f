import { z } from 'zod';
import { duration } from '../scenario/units.ts';
import { control, defineFault } from './fault.ts';

/** Logged by a node that could not open its slot, or whose HSM agent was stopped because of that. */
const felt = /A seal slot does not open|Stopped the HSM agent|Waiting to unseal/;
const hsm = { danger: 'disruptive', targets: 'maybe', lasting: true } as const;

/** Returns the nodes that the fault affects: all of them if the scenario has no "on". */
const chosen = (injection: {
  readonly nodes: readonly string[];
  readonly cluster: { readonly nodes: readonly { readonly name: string }[] };
}) =>
  injection.nodes.length > 0 ? injection.nodes : injection.cluster.nodes.map((node) => node.name);

export const hsmUnreachable = defineFault({
  ...hsm,
  name: 'hsm-unreachable',
  felt,
  summary: 'cuts the way of nodes to the HSM: silently, or with refusal',
  parameters: z.strictObject({ refuse: z.boolean().default(false) }),
  needs: () => ['hsm.link'],
  async inject(injection) {
    const { cluster, id, parameters, undo } = injection;
    const link = control(cluster, 'hsm');
    undo('let the HSM be reached', () => link.removeLayer(id));
    const blocked = parameters.refuse ? 'refuse' : 'drop';
    await link.addLayer(id, chosen(injection), { blocked });
  },
});

export const hsmSlow = defineFault({
  ...hsm,
  name: 'hsm-slow',
  summary: 'delays what goes to and from the HSM, each way',
  danger: 'mild',
  parameters: z.strictObject({ by: duration() }),
  needs: () => ['hsm.link'],
  async inject(injection) {
    const { cluster, id, parameters, undo } = injection;
    const link = control(cluster, 'hsm');
    undo('let the HSM be quick', () => link.removeLayer(id));
    await link.addLayer(id, chosen(injection), { delayMs: parameters.by });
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
  async inject(injection) {
    injection.witness((await control(injection.cluster, 'hsm').endSessions(chosen(injection))) > 0);
  },
});

export const hsmTokenRemoved = defineFault({
  ...hsm,
  name: 'hsm-token-removed',
  felt,
  summary: 'takes the token out of the HSM, for all nodes',
  targets: 'none',
  parameters: z.strictObject({}),
  needs: () => ['hsm.token'],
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
  felt: /hsm\.pin-[a-z-]+/,
  needs: () => ['hsm.token'],
  async inject({ cluster, nodes, undo }) {
    const token = control(cluster, 'hsm');
    for (const node of nodes) {
      undo(`give ${node} the right PIN`, () => token.rightPin(node));
      await token.wrongPin(node);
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
  felt,
  summary: 'ends all nodes, starts them while the HSM is away, and brings it back with the heal',
  targets: 'none',
  parameters: z.strictObject({ refuse: z.boolean().default(true) }),
  needs: () => ['hsm.link', 'process.kill'],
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
