import fc, { type Arbitrary } from 'fast-check';

/** The rest of the time is for dropping items, which fast-check tries only after it has shrunk all before them. */
const GENERATOR_SHARE = 0.6;

/** Returns the case of a seed as it is after printing and parsing, so that a replay is the same. */
export function caseOf<Case>(cases: Arbitrary<Case>, seed: number): Case {
  return JSON.parse(JSON.stringify(fc.sample(cases, { seed, numRuns: 1, unbiased: true })[0]));
}

/**
 * Plays the case of a seed, and then ever smaller ones, until none has the difference or the time is over.
 * @param find returns the difference, if the case has it.
 * @returns what it found in the smallest case; undefined if the seed's case did not have it.
 */
export async function shrink<Case, Found>(
  cases: Arbitrary<Case>,
  seed: number,
  timeMs: number,
  find: (input: Case) => Promise<Found | undefined>,
): Promise<Found | undefined> {
  const startMs = Date.now();
  const tried = new Map<string, Found | undefined>();
  let smallest = '';
  const hasDifference = async (input: unknown) => {
    const text = JSON.stringify(input);
    if (!tried.has(text)) tried.set(text, await find(JSON.parse(text)));
    if (tried.get(text) !== undefined) smallest = text;
    return smallest === text;
  };
  const isSame = fc.asyncProperty(cases, async (input) => {
    if (tried.size > 0 && Date.now() - startMs >= timeMs * GENERATOR_SHARE)
      throw new fc.PreconditionFailure(true);
    return !(await hasDifference(input));
  });
  const { interrupted } = await fc.check(isSame, { seed, numRuns: 1, unbiased: true });
  if (interrupted && smallest !== '') {
    const input: unknown = JSON.parse(smallest);
    await dropItems(input, async () => Date.now() - startMs < timeMs && hasDifference(input));
  }
  return tried.get(smallest);
}

/** Removes items from the lists in a value, the longest runs first, wherever `holds` stays true. No list becomes empty. */
export async function dropItems(value: unknown, holds: () => Promise<boolean>): Promise<void> {
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value))
    for (let count = value.length >> 1; count > 0; count >>= 1)
      for (let at = value.length - count; at >= 0 && value.length > count; at -= count) {
        const dropped = value.splice(at, count);
        if (!(await holds())) value.splice(at, 0, ...dropped);
      }
  const largestFirst = Object.values(value).sort((a, b) => sizeOf(b) - sizeOf(a));
  for (const inner of largestFirst) await dropItems(inner, holds);
}

const sizeOf = (value: unknown) => JSON.stringify(value).length;
