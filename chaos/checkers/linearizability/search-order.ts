import type { Model } from './model.ts';
import type { Operation } from './operation.ts';

export interface Placeable<Input, Output> extends Operation<Input, Output> {
  /**
   * The operation was never answered and an order may leave it out. The model's state must contain everything that
   * matters about whether it was placed.
   */
  readonly isSpare?: boolean;
}

/** Remaining search steps, shared by several searches. */
export interface Budget {
  steps: number;
}

export type SearchOutcome = 'found' | 'none' | 'undecided';

/** An event of one operation in a doubly linked list ordered by time. */
interface Event {
  readonly operation: number;
  /** The matching return event; undefined in the return event itself. */
  readonly returns: Event | undefined;
  previous: Event | undefined;
  next: Event | undefined;
}

/**
 * Searches for an order that explains all answers, with the depth-first search of Wing and Gong (1993) and the state
 * cache of Lowe (2017).
 */
export function searchOrder<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Placeable<Input, Output>[],
  budget: Budget,
): SearchOutcome {
  const head = linkEvents(operations);
  let awaited = operations.filter((one) => one.isSpare !== true).length;
  const placed = new PlacedSet(operations.length);
  const stack: { readonly call: Event; readonly state: State }[] = [];
  let state = model.initial;
  let event = head.next;

  while (awaited > 0) {
    if (--budget.steps < 0) return 'undecided';
    if (event?.returns !== undefined) {
      const operation = operations[event.operation];
      const next = operation && model.step(state, operation.input, operation.output);
      const position = operation?.isSpare === true ? undefined : event.operation;
      if (next !== undefined && placed.addIfNew(position, model.describe(next))) {
        stack.push({ call: event, state });
        if (position !== undefined) awaited--;
        state = next;
        lift(event);
        event = head.next;
      } else {
        event = event.next;
      }
      continue;
    }
    // This is the end of the list, or a return whose call was not placed yet, so the last choice is undone.
    const last = stack.pop();
    if (last === undefined) return 'none';
    state = last.state;
    if (operations[last.call.operation]?.isSpare !== true) {
      placed.remove(last.call.operation);
      awaited++;
    }
    unlift(last.call);
    event = last.call.next;
  }
  return 'found';
}

function linkEvents<Input, Output>(operations: readonly Operation<Input, Output>[]): Event {
  const head: Event = { operation: -1, returns: undefined, previous: undefined, next: undefined };
  const timed: { readonly at: number; readonly rank: number; readonly event: Event }[] = [];
  operations.forEach((operation, index) => {
    const returns: Event = {
      operation: index,
      returns: undefined,
      previous: undefined,
      next: undefined,
    };
    const call: Event = { operation: index, returns, previous: undefined, next: undefined };
    const until = operation.output === undefined ? Number.POSITIVE_INFINITY : operation.returnedAt;
    // At equal times calls come before returns. The operations then count as concurrent, which avoids false violations.
    timed.push({ at: operation.calledAt, rank: 0, event: call });
    timed.push({ at: until, rank: 1, event: returns });
  });
  timed.sort((a, b) => (a.at === b.at ? a.rank - b.rank : a.at < b.at ? -1 : 1));
  let previous = head;
  for (const { event } of timed) {
    previous.next = event;
    event.previous = previous;
    previous = event;
  }
  return head;
}

function lift(call: Event): void {
  for (const event of [call, call.returns]) {
    if (event?.previous !== undefined) event.previous.next = event.next;
    if (event?.next !== undefined) event.next.previous = event.previous;
  }
}

/** Undoes `lift`, in the opposite order. */
function unlift(call: Event): void {
  for (const event of [call.returns, call]) {
    if (event?.previous !== undefined) event.previous.next = event;
    if (event?.next !== undefined) event.next.previous = event;
  }
}

/** The operations that are placed, and every combination of such a set and a state that was tried. */
class PlacedSet {
  readonly #bits: Buffer;
  readonly #tried = new Set<string>();

  constructor(size: number) {
    this.#bits = Buffer.alloc(Math.ceil(size / 8));
  }

  /**
   * Adds an operation, unless the same set was already tried in the same state.
   * @param operation undefined if only the state records the operation.
   */
  addIfNew(operation: number | undefined, state: string): boolean {
    if (operation !== undefined) this.#flip(operation);
    const key = `${this.#bits.toString('latin1')}|${state}`;
    if (!this.#tried.has(key)) {
      this.#tried.add(key);
      return true;
    }
    if (operation !== undefined) this.#flip(operation);
    return false;
  }

  remove(operation: number): void {
    this.#flip(operation);
  }

  #flip(operation: number): void {
    const byte = operation >> 3;
    this.#bits[byte] = (this.#bits[byte] ?? 0) ^ (1 << (operation & 7));
  }
}
