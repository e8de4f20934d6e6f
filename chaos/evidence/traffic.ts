import type { LinkTraffic, Traffic } from '../environments/instruments.ts';
import { affected, type FaultEvidence, type Observed, type Scene } from './evidence.ts';
import { instrument } from './readings.ts';

type Effect = Exclude<keyof Traffic, 'packets' | 'bytes'>;

/** A heal is seen after so many clean packets that the fault would have hit ten. Chance explains that once in 22,000. */
const HITS_EXPECTED = 10;
const PACKETS_MAX = 2_000;

const words: Readonly<Record<Effect, (amount: number, packets: number) => string>> = {
  lost: (count, packets) => `${count} of ${packets} packets were lost`,
  duplicated: (count, packets) => `${count} of ${packets} packets arrived twice`,
  reordered: (count, packets) => `${count} of ${packets} packets were overtaken`,
  corrupted: (count, packets) => `${count} of ${packets} packets were damaged`,
  delayedMs: (ms, packets) => `${packets} packets were delayed by ${ms} ms in all`,
  pacedMs: (ms, packets) => `${packets} packets waited ${ms} ms in all for bandwidth`,
};

/**
 * Evidence in the network's statistics of the nodes' own packets. TCP hides most of these effects from the nodes, and
 * counts do not depend on how busy the machine is.
 * @param expected the effect on each packet, or for `pacedMs` on each byte.
 * @param otherwise for networks that don't count this effect.
 */
export function inTraffic<Parameters>(
  effect: Effect,
  expected: (parameters: Parameters) => number,
  otherwise?: Required<Pick<FaultEvidence<Parameters>, 'calibrate' | 'watch'>>,
): FaultEvidence<Parameters> {
  const isCounted = async (cluster: Observed) =>
    (await cluster.instruments?.traffic?.())?.[0]?.[effect] !== undefined;
  return {
    async calibrate(cluster, parameters) {
      if (otherwise !== undefined && !(await isCounted(cluster)))
        return otherwise.calibrate(cluster, parameters);
      const links = await instrument(cluster, 'traffic')();
      return new Map(
        links.map((link) => [keyOf(link), (link[effect] ?? 0) / (unitsOf(link, effect) || 1)]),
      );
    },
    async watch(scene) {
      if (otherwise !== undefined && !(await isCounted(scene.cluster)))
        return otherwise.watch(scene);
      const level = expected(scene.parameters);
      const share = effect.endsWith('Ms') ? 1 : level;
      const packetsMin = Math.min(PACKETS_MAX, HITS_EXPECTED / share);
      const read = instrument(scene.cluster, 'traffic');
      const first = await read();
      let mark: readonly LinkTraffic[] | undefined;
      return {
        async during() {
          const { excess, what } = between(scene, effect, first, await read());
          return { seen: excess > level / 4, what };
        },
        async after() {
          const now = await read();
          mark ??= now;
          const { excess, packets, what } = between(scene, effect, mark, now);
          if (packets < packetsMin) return { seen: false, what };
          mark = now;
          return { seen: excess <= level / (2 * HITS_EXPECTED), what };
        },
      };
    },
  };
}

/** The traffic of the affected nodes between two readings. `excess` is the mean effect beyond the usual one. */
function between(
  scene: Scene,
  effect: Effect,
  earlier: readonly LinkTraffic[],
  later: readonly LinkTraffic[],
) {
  const nodes = affected(scene);
  const total = (links: readonly LinkTraffic[], of: (link: LinkTraffic) => number) =>
    links
      .filter(({ from, to }) => nodes.includes(from) || nodes.includes(to))
      .reduce((sum, link) => sum + of(link), 0);
  const growth = (of: (link: LinkTraffic) => number) => total(later, of) - total(earlier, of);
  const amount = growth((link) => link[effect] ?? 0);
  const usual = growth((link) => unitsOf(link, effect) * (scene.usual.get(keyOf(link)) ?? 0));
  const packets = growth((link) => link.packets);
  const excess = (amount - usual) / (growth((link) => unitsOf(link, effect)) || 1);
  return { excess, packets, what: words[effect](Math.round(amount), packets) };
}

const keyOf = ({ from, to }: LinkTraffic) => `${from} ${to}`;

const unitsOf = (link: LinkTraffic, effect: Effect) =>
  effect === 'pacedMs' ? (link.bytes ?? 0) : link.packets;
