/** Returns "0.1.0+aa on voter-1, voter-2; 0.1.0+bb on voter-3", or undefined if all nodes ran the same build. */
export function differingBuilds(
  seen: readonly { readonly node: string; readonly build: string }[],
): string | undefined {
  const builds = [...new Set(seen.map((one) => one.build))];
  if (builds.length < 2) return undefined;
  const nodesOf = (build: string) => {
    const nodes = seen.filter((one) => one.build === build).map((one) => one.node);
    return [...new Set(nodes)].join(', ');
  };
  return builds.map((build) => `${build} on ${nodesOf(build)}`).join('; ');
}
