import fc, { type Arbitrary } from 'fast-check';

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
  deadlineMs: number,
  find: (input: Case) => Promise<Found | undefined>,
): Promise<Found | undefined> {
  let smallest: Found | undefined;
  const tried = new Map<string, Found | undefined>();
  const isSame = fc.asyncProperty(cases, async (input) => {
    if (tried.size > 0 && Date.now() >= deadlineMs) throw new fc.PreconditionFailure(true);
    const text = JSON.stringify(input);
    if (!tried.has(text)) tried.set(text, await find(JSON.parse(text)));
    smallest = tried.get(text) ?? smallest;
    return tried.get(text) === undefined;
  });
  await fc.check(isSame, { seed, numRuns: 1, unbiased: true });
  return smallest;
}
