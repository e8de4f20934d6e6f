/** The releases, and the rule that only neighbouring ones work together. */
import { StrongroomError } from '../errors/strongroom-error.ts';

/** The newest data format of each release, the oldest release first. The last one is this release. */
export const RELEASES = {
  '0.1.0': 1,
  '0.1.1': 1,
  '0.1.2': 2,
  '0.1.3': 2,
  '0.2.0': 4,
  '0.2.1': 5,
  '0.3.0': 6,
  '0.4.0': 6,
  '0.5.0': 6,
} as const;

/** The oldest release whose nodes work with this one. */
const PREVIOUS_RELEASE = Object.keys(RELEASES).at(-2) ?? '';

/** The data format of the previous release. The migration raises older data to it. */
export const FORMAT_MIN: number = Object.values(RELEASES).at(-2) ?? 0;

/** Whether a version such as `0.3.0+5d41402abc4b` is from before the previous release. False if it has no number. */
export function isTooOld(version: string): boolean {
  return rankOf(version) < rankOf(PREVIOUS_RELEASE);
}

/** Says why a node is refused, and how to upgrade it. It follows "Cannot …: " in an error. */
export function tooOldReason(node: string, version?: string): string {
  const runs = version === undefined ? 'an earlier release' : `Strongroom ${version}`;
  return `${node} runs ${runs}, and this release works only with ${PREVIOUS_RELEASE} or later. To upgrade, stop all nodes, then start them with this release, which migrates the data (docs/guides/operations/upgrade.md)`;
}

/** The header of a client's pipeline in which the node reports its version. */
export const VERSION_HEADER = 'x-strongroom-version';

/** For commands and the client library. @throws StrongroomError `node.too-old` */
export function requireRecentNode(address: string, version: string): void {
  if (!isTooOld(version)) return;
  const why = tooOldReason(`the node at ${address}`, version);
  throw new StrongroomError('node.too-old', `Cannot use this cluster: ${why}`);
}

function rankOf(version: string): number {
  const numbers = /^(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1);
  return numbers?.reduce((rank, number) => 10_000 * rank + Number(number), 0) ?? Infinity;
}
