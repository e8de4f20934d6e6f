import { untilOnlyReads } from './first-reads.ts';
import type { CallName } from './load/calls.ts';
import { median } from './measure.ts';
import { type EtcdCluster, startEtcd } from './peers/etcd.ts';
import { type StrongroomCluster, startStrongroom } from './peers/strongroom.ts';
import { type Cell, medianSample, type Sample } from './report.ts';
import { loadAllKeys, runLoad } from './run-load.ts';

interface Case {
  readonly name: string;
  readonly generator: 'unary' | 'pipelined';
  readonly ours: CallName;
  readonly peer: CallName;
  readonly at: 'leader' | 'replica';
  readonly consistency: string | undefined;
  /** Goal: the minimum ratio of rates with 64 calls in flight. */
  readonly goal: number;
  /** Goal: the maximum processor time, as a part of the peer's. */
  readonly timeGoal: number | undefined;
}

const cases: readonly Case[] = [
  {
    name: 'put, unary',
    generator: 'unary',
    ours: 'strongroom.put',
    peer: 'etcd.put',
    at: 'leader',
    consistency: undefined,
    goal: 0.9,
    timeGoal: 1.3,
  },
  {
    name: 'put, pipelined',
    generator: 'pipelined',
    ours: 'strongroom.put',
    peer: 'etcd.put',
    at: 'leader',
    consistency: undefined,
    goal: 1.3,
    timeGoal: 1,
  },
  {
    name: 'get, linearizable',
    generator: 'unary',
    ours: 'strongroom.get',
    peer: 'etcd.get',
    at: 'leader',
    consistency: undefined,
    goal: 1.2,
    timeGoal: 1,
  },
  {
    name: 'get, pipelined',
    generator: 'pipelined',
    ours: 'strongroom.get',
    peer: 'etcd.get',
    at: 'leader',
    consistency: undefined,
    goal: 2.2,
    timeGoal: 0.6,
  },
  {
    name: 'get, replica',
    generator: 'unary',
    ours: 'strongroom.get',
    peer: 'etcd.get-serializable',
    at: 'replica',
    consistency: 'eventual',
    goal: 1.2,
    timeGoal: 1.2,
  },
];

const KEYS = 10_000;
const VALUE_BYTES = 256;
/**
 * Warm-up before each case. A node's compiler takes a tenth of its time for the first hundred thousand puts,
 * on followers, too. After a minute it takes nothing, so a running server doesn't have this cost.
 */
const WARM_SECONDS = 15;

export interface ThroughputOptions {
  readonly inFlight: readonly number[];
  readonly rounds: number;
  readonly seconds: number;
  readonly only: string | undefined;
  readonly say: (text: string) => void;
}

/** Runs both systems on this machine, and loads them in turn. */
export async function measureThroughput(options: ThroughputOptions): Promise<readonly Cell[]> {
  await using etcd = await startEtcd(23_790);
  const chosen = cases.filter(
    (one) => options.only === undefined || one.name.includes(options.only),
  );
  const cells: Cell[] = [];
  // Three nodes against three nodes, because a read replica also applies every write, and etcd has none.
  for (const replicas of [0, 1]) {
    const group = chosen.filter((one) => (one.at === 'replica') === replicas > 0);
    if (group.length === 0) continue;
    await using ours = await startStrongroom({ basePort: 24_200, replicas });
    await fill(etcd, ours);
    cells.push(...(await measureCases(etcd, ours, group, options)));
  }
  return cells;
}

async function measureCases(
  etcd: EtcdCluster,
  ours: StrongroomCluster,
  group: readonly Case[],
  options: ThroughputOptions,
): Promise<readonly Cell[]> {
  const cells: Cell[] = [];
  for (const one of group) {
    const warm = (seconds: number) => loadOurs(ours, one, 64, seconds);
    await warm(WARM_SECONDS);
    if (one.ours === 'strongroom.get')
      await untilOnlyReads(warm, { urls: [await urlFor(ours, one)], token: ours.token });
    for (const inFlight of options.inFlight) {
      const rounds: { ours: Sample; peer: Sample }[] = [];
      for (let round = 0; round < options.rounds; round++) {
        const peer = await loadEtcd(etcd, one, inFlight, options.seconds);
        const mine = await loadOurs(ours, one, inFlight, options.seconds);
        rounds.push({ ours: mine, peer });
        options.say(
          `${one.name} @${inFlight}: ${Math.round(mine.perSecond)}/s beside ${Math.round(peer.perSecond)}/s`,
        );
      }
      cells.push({
        name: one.name,
        inFlight,
        ours: medianSample(rounds.map((round) => round.ours)),
        peer: medianSample(rounds.map((round) => round.peer)),
        ratio: median(rounds.map((round) => round.ours.perSecond / round.peer.perSecond)),
        goal: inFlight === 64 ? one.goal : undefined,
        timeGoal: inFlight === 64 ? one.timeGoal : undefined,
      });
    }
  }
  return cells;
}

/** Writes the data that reads need. */
async function fill(etcd: EtcdCluster, ours: StrongroomCluster): Promise<void> {
  const [put] = cases;
  if (put === undefined) return;
  await loadAllKeys((seconds) => loadEtcd(etcd, put, 64, seconds));
  await loadAllKeys((seconds) => loadOurs(ours, { ...put, generator: 'pipelined' }, 256, seconds));
}

function loadEtcd(
  etcd: EtcdCluster,
  one: Case,
  inFlight: number,
  seconds: number,
): Promise<Sample> {
  return runLoad(
    'unary',
    {
      urls: etcd.urls.slice(0, 1),
      call: one.peer,
      inFlight,
      seconds,
      warmupSeconds: 1,
      connections: Math.min(4, inFlight),
      headers: {},
      keys: KEYS,
      valueBytes: VALUE_BYTES,
    },
    etcd.pids,
  );
}

async function loadOurs(
  ours: StrongroomCluster,
  one: Case,
  inFlight: number,
  seconds: number,
): Promise<Sample> {
  return runLoad(
    one.generator,
    {
      urls: [await urlFor(ours, one)],
      call: one.ours,
      inFlight,
      seconds,
      warmupSeconds: 1,
      connections: Math.min(4, inFlight),
      headers: {
        authorization: `Bearer ${ours.token}`,
        ...(one.consistency === undefined ? {} : { 'x-strongroom-consistency': one.consistency }),
      },
      keys: KEYS,
      valueBytes: VALUE_BYTES,
    },
    ours.pids,
  );
}

async function urlFor(ours: StrongroomCluster, { at }: Case): Promise<string> {
  const node = at === 'leader' ? await ours.leader() : ours.replicas[0];
  if (node === undefined) throw new Error('The local cluster has no replica');
  return ours.urlOf(node);
}
