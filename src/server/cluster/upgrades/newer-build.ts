import type { NodeReport } from '../peers/peer-request.ts';

/** The part of a node's report that says what it runs. */
export type BuildReport = Pick<NodeReport, 'version'> & {
  readonly details: { readonly sourceDateMs?: number | undefined };
};

/**
 * Whether `one` runs a newer build than `other`: a later version, or the same version from later sources. False if this
 * cannot be decided, as for a node that runs from its sources.
 */
export function isNewerBuild(one: BuildReport, other: BuildReport): boolean {
  if (one.version === other.version) return false;
  const [mine, theirs] = [releaseOf(one.version), releaseOf(other.version)];
  if (mine === undefined || theirs === undefined) return false;
  const at = mine.findIndex((number, part) => number !== theirs[part]);
  if (at !== -1) return (mine[at] ?? 0) > (theirs[at] ?? 0);
  return (one.details.sourceDateMs ?? 0) > (other.details.sourceDateMs ?? 0);
}

/** The three numbers of a version with the identity of a build, as in `0.1.0+5d41402abc4b`. */
function releaseOf(version: string): readonly number[] | undefined {
  const numbers = /^(\d+)\.(\d+)\.(\d+)[^+]*\+/.exec(version)?.slice(1);
  return numbers?.map(Number);
}
