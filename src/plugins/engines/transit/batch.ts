import { type Requester, StrongroomError, slicePacer } from '../../../lib/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  type ResponseFields,
  throwIfAborted,
} from '../../../vault/index.ts';
import { invalid } from './keys/faults.ts';
import { BATCH_MAX } from './messages.ts';

/** Fields that all items of a batch share. */
export const itemFields = {
  reference: { type: 'string', about: 'Any text, which is returned with the result' },
  unreadable: {
    type: 'string',
    httpName: [],
    about: "Set by a forwarding node that couldn't read the item: the reason why it fails",
  },
} as const satisfies MessageSpec;

/** Fields that all results of a batch share. */
export const resultFields = {
  reference: { type: 'string', about: 'The `reference` of the item' },
  error: { type: 'string', optional: true, about: 'Why this item failed, if it did' },
} as const satisfies MessageSpec;

/** The request field for a batch. Each item has the fields of a message. */
export function batchOf<const Item extends MessageSpec>(item: Item) {
  return {
    type: { list: { message: item } },
    max: BATCH_MAX,
    inRules: { isBatch: true },
    about: 'Several items; the fields for a single one are then ignored',
  } as const;
}

/** The response field for the results of a batch. */
export function resultsOf<const Result extends MessageSpec>(result: Result) {
  return {
    type: { list: { message: result } },
    httpUnset: 'left-out',
    about: 'For a batch: a result for each item, in the same order',
  } as const;
}

/** The field with which a client chooses the status of a partly failed batch. */
export const partialFailure = {
  partialFailureResponseCode: {
    type: 'uint32',
    max: 599,
    about: 'HTTP status if some items fail; 0: 400. If all fail, it is always 400',
  },
} as const satisfies MessageSpec;

/** Returns an error status for a batch with failed items, because only then clients check the results. */
export function statusOfBatch(
  response: Batched,
  { partialFailureResponseCode: status = 0 }: Partial<MessageOf<typeof partialFailure>>,
): number | undefined {
  if (!response.batchResults?.some(hasFailed)) return undefined;
  return !failsWholly(response) && status >= 200 ? status : 400;
}

/** Whether a response has the results of a batch, and all of them are errors. */
export function failsWholly({ batchResults = [] }: Batched): boolean {
  return batchResults.length > 0 && batchResults.every(hasFailed);
}

interface Batched {
  readonly batchResults?: readonly ResponseFields<typeof resultFields>[] | undefined;
}

function hasFailed({ error }: ResponseFields<typeof resultFields>): boolean {
  return error !== undefined;
}

interface Item {
  readonly reference: string;
  readonly unreadable: string;
}
type ResultOf<Result> = (Result & { readonly reference: string }) | Failed;
interface Failed {
  readonly reference: string;
  readonly error: string;
}

interface Pace extends Requester {
  /** How many items of a batch run at the same time. More than one only helps if other threads do the work. */
  readonly together?: number;
}

/** Processes items in order until the caller cancels. The error of an item becomes its result. */
export async function resultsOfItems<Each extends Item, Result extends object>(
  items: readonly Each[],
  pace: Pace,
  run: (item: Each) => Result | Promise<Result>,
): Promise<readonly ResultOf<Result>[]> {
  const results: ResultOf<Result>[] = [];
  const { together = 1, signal } = pace;
  const pacer = slicePacer(pace);
  for (let at = 0; at < items.length; at += together) {
    const pause = pacer.pause();
    if (pause !== undefined) await pause;
    if (signal !== undefined) throwIfAborted(signal);
    const some = items.slice(at, at + together);
    const [first] = some;
    if (together > 1)
      results.push(...(await Promise.all(some.map(async (item) => await resultOf(item, run)))));
    else if (first !== undefined) {
      // A result is only awaited if it is a promise, because most are available at once, and a promise for each would
      // cost as much as encrypting a small message.
      const outcome = resultOf(first, run);
      results.push(outcome instanceof Promise ? await outcome : outcome);
    }
  }
  return results;
}

function resultOf<Each extends Item, Result extends object>(
  item: Each,
  run: (item: Each) => Result | Promise<Result>,
): ResultOf<Result> | Promise<ResultOf<Result>> {
  const { reference, unreadable } = item;
  try {
    if (unreadable !== '') throw invalid(unreadable);
    const outcome = run(item);
    if (!(outcome instanceof Promise)) return Object.assign(outcome, { reference });
    return outcome.then(
      (result) => Object.assign(result, { reference }),
      (error: unknown) => failed(reference, error),
    );
  } catch (error) {
    return failed(reference, error);
  }
}

/**
 * Turns the error of one item into its result.
 * @throws errors of the node or an HSM, because they are not the item's fault.
 */
function failed(reference: string, error: unknown): Failed {
  if (!(error instanceof StrongroomError) || error.traits.http >= 500) throw error;
  return { reference, error: error.message };
}
