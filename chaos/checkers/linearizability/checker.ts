import { groupBy } from '../entries.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import { type Budget, type SearchOutcome, searchOrder } from './search-order.ts';

export type Verdict<Input, Output> =
  | { readonly kind: 'linearizable' }
  | {
      readonly kind: 'violation';
      readonly key: string;
      /** All operations on the key whose history is not linearizable. */
      readonly history: readonly Operation<Input, Output>[];
    }
  /** The budget of steps ran out. This counts as a failure, because nothing was proved. */
  | { readonly kind: 'undecided'; readonly key: string };

const STEPS_MAX = 20_000_000;

/**
 * Decides whether a history is linearizable, one key at a time (P-compositionality, Horn and Kroening 2015).
 * @param stepsMax limit on search steps for the whole history.
 */
export function checkLinearizability<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  stepsMax: number = STEPS_MAX,
): Verdict<Input, Output> {
  const decide = (operations: readonly Operation<Input, Output>[], budget: Budget) =>
    searchOrder(model, operations, budget);
  return decideEachKey(model.keyOf, decide, history, stepsMax);
}

/** Decides each key of a history separately and stops at the first that is not linearizable. */
export function decideEachKey<Input, Output>(
  keyOf: (input: Input) => string,
  decide: (operations: readonly Operation<Input, Output>[], budget: Budget) => SearchOutcome,
  history: readonly Operation<Input, Output>[],
  stepsMax: number = STEPS_MAX,
): Verdict<Input, Output> {
  const budget = { steps: stepsMax };
  for (const [key, operations] of groupBy(history, (one) => keyOf(one.input))) {
    const outcome = decide(operations, budget);
    if (outcome === 'undecided') return { kind: 'undecided', key };
    if (outcome === 'none') return { kind: 'violation', key, history: operations };
  }
  return { kind: 'linearizable' };
}
