/** The low and the high level of a gauge in a period: its tenth and its ninetieth percentile. */
type Levels = readonly [low: number, high: number];

/**
 * Compares the last third of the samples with the second. A leak raises both levels, whereas collections, compactions
 * and idle periods move only one, so the smaller rise counts.
 */
export function riseOf(samples: readonly number[]): {
  readonly before: Levels;
  readonly after: Levels;
  readonly rise: number;
} {
  const third = Math.floor(samples.length / 3);
  const before = levelsOf(samples.slice(-2 * third, -third));
  const after = levelsOf(samples.slice(-third));
  return { before, after, rise: Math.min(after[0] - before[0], after[1] - before[1]) };
}

function levelsOf(samples: readonly number[]): Levels {
  const sorted = samples.toSorted((one, other) => one - other);
  const at = (share: number) => sorted[Math.floor(share * sorted.length)] ?? Number.NaN;
  return [at(0.1), at(0.9)];
}
