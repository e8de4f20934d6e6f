import type { Branch } from './fault-injector.ts';
import { FOCUSES, type Focus, type Ladder } from './focus.ts';
import { type SimulationOptions, type SimulationResult, simulate } from './simulation.ts';

/**
 * Runs a seed with each focus. If a run reaches a rare state, it is repeated up to that moment, and continued in other
 * ways. A continuation that reaches a rarer state becomes the new starting point. So the steps to the rarest states need
 * not all succeed in one run (importance splitting).
 *
 * @throws Violation as `simulate`.
 */
export async function* explore(options: SimulationOptions): AsyncGenerator<SimulationResult> {
  for (const focus of options.focus === undefined ? FOCUSES.values() : [options.focus])
    yield* climb({ ...options, focus });
}

async function* climb(
  options: SimulationOptions & { readonly focus: Focus },
): AsyncGenerator<SimulationResult> {
  let result = await simulate(options);
  yield result;
  const isReached = ([state]: Ladder[number]) => result.beganAtMs[state] !== undefined;
  const ladder = options.focus.ladders.find((steps) => steps.some(isReached)) ?? [];
  let branches: readonly Branch[] = [];
  for (let height = -1; ladder.findLastIndex(isReached) > height; ) {
    height = ladder.findLastIndex(isReached);
    const [state, tries] = ladder[height] as Ladder[number];
    const atMs = result.beganAtMs[state] ?? 0;
    const path = branches.filter((branch) => branch.atMs < atMs);
    for (
      let variant = 1;
      variant <= tries && ladder.findLastIndex(isReached) <= height;
      variant++
    ) {
      branches = [...path, { atMs, state, variant }];
      result = await simulate({ ...options, branches });
      yield result;
    }
  }
}
