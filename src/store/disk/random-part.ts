import { SystemRandom } from '../../lib/index.ts';

const STEPS = 2 ** 16;
const random = new SystemRandom();

/**
 * A random share of a limit, from `least` to 1. All nodes apply the same entries, so with equal limits they would all
 * write and sort at the same moment, and a majority must not be busy with that at once.
 */
export function randomPart(least: number): number {
  return least + (1 - least) * (random.below(STEPS) / STEPS);
}
