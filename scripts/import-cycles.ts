/** A module in the report of dependency-cruiser. */
interface Module {
  readonly source: string;
  readonly dependencies: readonly { readonly resolved: string }[];
}

/** Returns at least one cycle for each group of modules that import each other, from a depth-first search. */
export function importCycles(modules: readonly Module[]): readonly (readonly string[])[] {
  const unvisited = new Map(modules.map(({ source, dependencies }) => [source, dependencies]));
  const cycles: string[][] = [];
  const visit = (source: string, path: readonly string[]): void => {
    if (path.includes(source)) cycles.push([...path.slice(path.indexOf(source)), source]);
    const dependencies = unvisited.get(source) ?? [];
    unvisited.delete(source);
    for (const { resolved } of dependencies) visit(resolved, [...path, source]);
  };
  for (const { source } of modules) visit(source, []);
  return cycles;
}
