import { errorMessage, type Random, sleep } from '../../src/lib/index.ts';
import type { Observation } from '../environments/observation.ts';
import { faultNamed } from '../faults/catalogue.ts';
import { control } from '../faults/fault.ts';
import { chooseNodes } from '../runner/choose-nodes.ts';
import type { ClusterShape } from '../scenario/scenario.ts';
import type { Selector } from '../scenario/selector.ts';
import type { Call } from './record-kinds.ts';
import { pick, repeat, type SearchRun, withClient } from './search-run.ts';
import { resetRule, setRule } from './settings.ts';
import type { TrackedData } from './tracked-data.ts';

const FAULT_MS = { min: 500, spread: 5_000 };
const HOUR_MS = 3_600_000;

export interface Turn extends SearchRun {
  /** Unique in the run. */
  readonly id: string;
  readonly random: Random;
  readonly data: TrackedData;
  /** The cluster at the start of the round. During a restore, nodes don't report who leads. */
  readonly seen: Observation;
  readonly save: () => Promise<void>;
  /** Sends so many writes at once that the slow ones queue up. */
  readonly burst: () => Promise<unknown>;
  /** Tries once to restore a random snapshot. */
  readonly restore: () => Promise<void>;
  /** Allows the loss of the writes after this revision. */
  readonly mayLoseAfter: (revision: number) => void;
  /** Ends the run. A move that only throws is tolerated, because another one may be in its way. */
  readonly fail: (error: unknown) => void;
}

/** One action of an operator, or one fault. No move knows of another. */
export interface Move {
  readonly name: string;
  readonly weight: number;
  /** Moves that share a claim are never in the same round. */
  readonly claims?: readonly string[];
  /** Whether it may rightly undo acknowledged writes. */
  readonly undoesWrites?: boolean;
  /** The log message with which it enters a short and rare state. */
  readonly announces?: string;
  /** Whether it waits for such a state of another move. The default is one time in three. */
  readonly waitsForRare?: boolean;
  /** Whether it changes a setting. Such moves are added to a round, so they displace no other. */
  readonly isSetting?: boolean;
  readonly fits?: (shape: ClusterShape) => boolean;
  readonly play: (turn: Turn) => Promise<unknown>;
}

const hasPeers = ({ nodes }: ClusterShape) => nodes.length > 1;
const hasReplicas = ({ nodes }: ClusterShape) => nodes.some(({ kind }) => kind === 'replica');
const hasQuorumOfTwo = ({ nodes }: ClusterShape) =>
  nodes.filter(({ kind }) => kind === 'voter').length > 2;
const hasHsm = ({ seal }: ClusterShape) => seal === 'pkcs11';
const ONE: readonly Selector[] = [
  { kind: 'leader' },
  { kind: 'leader' },
  { kind: 'random', of: 'node' },
];
const ANY: readonly Selector[] = [...ONE, { kind: 'all' }];
const MEMBERS = ['members'];

export const moves: readonly Move[] = [
  // A second restore is rare, because it would repair what the first one damaged.
  { name: 'second-restore', weight: 1, undoesWrites: true, play: (turn) => turn.restore() },
  {
    name: 'restore',
    weight: 14,
    undoesWrites: true,
    claims: ['restore'],
    announces: 'Restoring a snapshot',
    play: (turn) => turn.restore(),
  },
  { name: 'snapshot', weight: 2, play: (turn) => turn.save() },
  // Passing hours would time its requests out, and in a rare state they would be refused.
  {
    name: 'write-burst',
    weight: 14,
    claims: ['burst'],
    waitsForRare: false,
    play: (turn) => turn.burst(),
  },
  request('backup', 4, (call) => call('cluster.makeBackup', {})),
  {
    ...request('rotate-keyring', 12, (call) => call('seal.rotateKeyring', {})),
    announces: 'The keyring is open',
  },
  request('rotate-root', 3, (call) => call('seal.rotateRoot', {})),
  { ...request('rotate-kek', 1, (call) => call('seal.rotateKek', { slot: 'hsm' })), fits: hasHsm },
  { ...request('rotate-ca', 3, rotateCa), claims: ['ca'] },
  request('change-slot', 2, changeSlot),
  {
    name: 'hours-pass',
    // It makes every scheduled job due at once.
    weight: 12,
    claims: ['time', 'burst'],
    waitsForRare: true,
    play: async ({ cluster }) => await control(cluster, 'clock').pass?.(2 * HOUR_MS),
  },
  { ...fault('transfer-leadership', 2), fits: hasQuorumOfTwo, announces: 'Leading' },
  { ...fault('demote', 1, [{ kind: 'follower' }]), fits: hasQuorumOfTwo, claims: MEMBERS },
  {
    ...fault('membership-churn', 1, [], [{ kind: 'voter' }, { kind: 'replica' }]),
    // Passing hours would rightly expire the join token of a new node.
    claims: [...MEMBERS, 'time'],
  },
  { ...fault('switch-region', 5, [], [{ region: 'west' }]), fits: hasReplicas, claims: MEMBERS },
  {
    name: 'recover',
    weight: 3,
    undoesWrites: true,
    fits: hasPeers,
    // An operator writes off the nodes that don't respond, and promises that they never come back.
    claims: [...MEMBERS, 'time', 'kill', 'pause', 'partition'],
    play: recover,
  },
  { ...fault('kill', 4, ANY), claims: ['kill'], announces: 'Leading' },
  { ...fault('pause', 2, ONE), claims: ['pause'] },
  {
    ...fault('partition', 2, ONE, [{}, { refuse: true }, { direction: 'inbound' }]),
    fits: hasPeers,
    claims: ['partition'],
  },
  fault('fsync-slow', 2, [{ kind: 'all' }, { kind: 'leader' }], [{ by: '100ms' }, { by: '250ms' }]),
  { ...fault('delay', 2, ANY, [{ by: '40ms' }, { by: '150ms' }]), fits: hasPeers },
  { ...fault('hsm-unreachable', 2, ANY, [{ refuse: true }]), fits: hasHsm },
  setting('set-consistency', 5, (call, { data, random }) => setRule(call, data, random)),
  setting('reset-consistency', 2, (call, { data, random }) => resetRule(call, data, random)),
  // During a switch of regions, a new preference would rightly take leadership back.
  { ...setting('prefer-region', 3, preferRegion), fits: hasPeers, claims: MEMBERS },
];

/** @param change returns a line for the story. */
function setting(
  name: string,
  weight: number,
  change: (call: Call, turn: Turn) => Promise<string>,
): Move {
  const move = request(name, weight, async (call, turn) => turn.note(await change(call, turn)));
  return { ...move, isSetting: true, waitsForRare: false };
}

async function preferRegion(call: Call, { cluster, random }: Turn): Promise<string> {
  const region = pick(random, ['', ...cluster.nodes.map((node) => node.region)]);
  await call('cluster.preferRegion', region === '' ? {} : { region, holdDownMs: 1_000 });
  return `the preferred region is "${region}"`;
}

function request(
  name: string,
  weight: number,
  send: (call: Call, turn: Turn) => Promise<unknown>,
): Move {
  return { name, weight, play: (turn) => withClient(turn, (call) => send(call, turn)) };
}

/** A fault of the catalogue, on one of these targets and with one of these parameters. */
function fault(
  name: string,
  weight: number,
  targets: readonly Selector[] = [],
  variants: readonly object[] = [{}],
): Move {
  const play = async (turn: Turn) => {
    const { cluster, random, seen } = turn;
    const nodes =
      targets.length === 0 ? [] : chooseNodes(pick(random, targets), cluster.nodes, seen, random);
    if (nodes === undefined) throw new Error('There is no leader');
    await inject(turn, name, { nodes, leader: seen.leader, parameters: pick(random, variants) });
  };
  return { name, weight, play };
}

async function inject(
  turn: Turn,
  name: string,
  choice: {
    readonly nodes: readonly string[];
    readonly leader: string | undefined;
    readonly parameters: object;
  },
): Promise<void> {
  const { cluster, random, signal, note } = turn;
  const chosen = faultNamed(name);
  const undos: (() => Promise<void>)[] = [];
  note(JSON.stringify(choice));
  try {
    await chosen.inject({
      ...turn,
      ...choice,
      parameters: chosen.parameters.parse(choice.parameters),
      undo: (what, action) => undos.unshift(() => repeat(turn, what, action)),
    });
    if (chosen.lasting)
      await sleep(cluster.clock, FAULT_MS.min + random.below(FAULT_MS.spread), signal);
  } catch (error) {
    note(errorMessage(error));
    throw error;
  } finally {
    for (const undo of undos) await undo().catch(turn.fail);
  }
}

/** Begins a rotation, or finishes the one that an earlier round began. */
async function rotateCa(call: Call, { cluster }: Turn): Promise<void> {
  const { ca } = await call('seal.rotations', {});
  const finish = ca?.stage === 'trust';
  if (finish) await cluster.trust?.(ca.certificates);
  const rotated = await call('seal.rotateCa', { finish });
  await cluster.trust?.(rotated.ca?.certificates ?? '');
}

async function changeSlot(call: Call): Promise<unknown> {
  const name = 'people';
  const counts = { shares: 3, threshold: 2 };
  const { slots } = await call('seal.status', {});
  if (!slots.some((slot) => slot.name === name))
    return await call('seal.addSlot', { name, kind: 'shamir', ...counts });
  return await call('seal.removeSlot', { name });
}

async function recover(turn: Turn): Promise<void> {
  const { cluster, random, seen } = turn;
  const hasReplica = cluster.nodes.some(({ kind }) => kind === 'replica');
  const kind = hasReplica && random.below(2) === 0 ? 'voters' : 'majority';
  const nodes = chooseNodes({ kind }, cluster.nodes, seen, random);
  if (nodes === undefined) throw new Error('There is no leader');
  const survivors = (await cluster.observe()).nodes.filter(({ name }) => !nodes.includes(name));
  turn.mayLoseAfter(Math.min(...survivors.map(({ applied }) => applied)));
  await inject(turn, 'lose-for-good', { nodes, leader: seen.leader, parameters: {} });
}
