import { isPayload } from '../../src/lib/index.ts';
import type { Entry } from '../history/history.ts';
import { shortened } from './format.ts';

/** Describes an operation of any workload by its kind and its fields. */
export class OperationWords {
  /** Fields with the same value in all operations. They are mentioned only once, in the heading. */
  readonly #common: ReadonlyMap<string, unknown>;

  constructor(entries: readonly Entry[]) {
    this.#common = commonFields(entries.map((entry) => entry.input));
  }

  /** Returns the common fields, such as "key register-0". Empty if there are none. */
  common(): string {
    return [...this.#common].map(([name, value]) => `${name} ${plain(value)}`).join(', ');
  }

  input({ input, effect }: Entry, lengthMax = 60): string {
    if (!isPayload(input)) return shortened(`${effect} ${plain(input)}`, lengthMax);
    const rest = Object.entries(input).filter(
      ([name, value]) => name !== 'kind' && value !== undefined && !this.#common.has(name),
    );
    const kind = typeof input['kind'] === 'string' ? input['kind'] : effect;
    return shortened([kind, ...rest.map(fieldWords)].join(' '), lengthMax);
  }

  answer({ output, outcome, error }: Entry, lengthMax = 60): string {
    if (outcome !== 'ok') {
      const what = outcome === 'maybe' ? 'no answer, may have happened' : 'certainly not done';
      return shortened(error === undefined ? what : `${what}: ${error}`, lengthMax);
    }
    if (!isPayload(output)) return shortened(plain(output), lengthMax);
    const rest = Object.entries(output).filter(([name]) => name !== 'kind');
    const words = rest.map(fieldWords).join(' ');
    const kind = typeof output['kind'] === 'string' ? output['kind'] : '';
    return shortened(
      words === '' ? kind : kind === 'put' || kind === '' ? words : `${kind} ${words}`,
      lengthMax,
    );
  }
}

const fieldWords = ([name, value]: readonly [string, unknown]) => `${name} ${plain(value)}`;
const plain = (value: unknown) =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? 'nothing');

/** Finds the fields that all operations share. Returns none for a single operation or inputs without fields. */
function commonFields(inputs: readonly unknown[]): ReadonlyMap<string, unknown> {
  const [first, ...others] = inputs;
  if (!isPayload(first) || others.length === 0) return new Map();
  const same = Object.entries(first).filter(
    ([name, value]) =>
      name !== 'kind' && others.every((other) => isPayload(other) && other[name] === value),
  );
  return new Map(same);
}

/** Returns operations with a value that also appears in this one's answer, such as the write that it read. */
export function relatedTo(one: Entry, entries: readonly Entry[]): readonly Entry[] {
  const values = new Set(leaves(one.output).filter((leaf) => leaf.length > 2));
  return entries.filter((other) => leaves(other.input).some((leaf) => values.has(leaf)));
}

function leaves(value: unknown): readonly string[] {
  if (typeof value === 'string') return [value];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => (name === 'kind' ? [] : leaves(inner)));
}
