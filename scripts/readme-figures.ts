/** Measured figures that the README repeats, in its order, and their place in docs/guides/operations/performance.md. */
const sources = [
  { name: 'the mean', pattern: /^\| Geometric mean.*\| ([\d.]+) +\|$/m },
  { name: 'writes', pattern: /^\| KV 2 writes a second.*\| ([\d.]+) +\|$/m },
  { name: 'reads', pattern: /^\| KV 2 reads a second.*\| ([\d.]+) +\|$/m },
] as const;

/** @returns the figures in the README ("**3.4 times**") that differ from the page about performance. */
export function wrongFigures(readme: string, performance: string): readonly string[] {
  const shown = [...readme.matchAll(/\*\*([\d.]+) times\*\*/g)].map(([, figure]) => figure);
  if (shown.length !== sources.length) {
    return [`README.md: ${shown.length} measured figures, but ${sources.length} are checked`];
  }
  return sources.flatMap(({ name, pattern }, at) => {
    const [, measured] = pattern.exec(performance) ?? [];
    if (measured === undefined)
      return [`docs/guides/operations/performance.md: no figure for ${name}`];
    if (measured === shown[at]) return [];
    return [
      `README.md: ${shown[at]} times for ${name}, but docs/guides/operations/performance.md has ${measured}`,
    ];
  });
}
