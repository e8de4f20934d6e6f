import type { Cancellation } from '../../../lib/index.ts';
import type { Acl } from '../../../vault/policy/index.ts';
import {
  type HolderDeps,
  type HolderScope,
  rightsHolders,
  scanHolders,
  tokenHolders,
} from '../explain-access/holders.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import type { MountInventory } from './inventory-names.ts';

export type ReachDeps = HolderDeps;
/** How many identities there are, by the number of secrets that they can read. */
export type ReadableCounts = ReadonlyMap<number, number>;

/** Size of the sample. It shows which share of the secrets someone can read, accurate to a few percent. */
const SAMPLE = 400;
/** Maximum number of identities to check in one namespace. */
const HOLDERS_MAX = 2_000;
const IDENTITIES = new Set(['entity', 'role', 'token']);

/** A random sample of the secrets in a namespace, and their total number. */
export class Sample {
  readonly paths: string[] = [];
  count = 0;

  /** @param pathOf called only for secrets that enter the sample. */
  add({ mount, plugin }: MountInventory, pathOf: () => string): void {
    this.count++;
    const at = this.count <= SAMPLE ? this.count - 1 : Math.floor(Math.random() * this.count);
    if (at >= SAMPLE) return;
    const path = pathOf();
    this.paths[at] = plugin.watching?.valuePath?.(mount, path) ?? `${mount.path}/${path}`;
  }
}

/** Estimates how many secrets each person, program and token of a namespace can read there. */
export async function reachOf(
  deps: ReachDeps,
  scope: HolderScope,
  sample: Sample,
  signal: Cancellation,
): Promise<readonly number[]> {
  if (sample.count === 0) return [];
  const kinds = [
    ...(await rightsHolders(deps, scope)),
    tokenHolders(deps, scope, 'nobodys'),
  ].filter(({ kind }) => IDENTITIES.has(kind));
  const pauses = new SearchPauses();
  const reach: number[] = [];
  for (let after = ''; ; ) {
    const acls: Acl[] = [];
    after = await scanHolders(scope, kinds, after, (_, { acl }) => acls.push(acl) < HOLDERS_MAX);
    for (const acl of acls) {
      const read = sample.paths.filter((path) =>
        acl.allows({
          path,
          capability: 'read',
          sudo: false,
          isPartEnough: true,
          parameters: () => ({}),
        }),
      );
      // Large numbers are rounded, because the sample isn't exact, and few different numbers keep the totals small.
      const count = Math.round((read.length / sample.paths.length) * sample.count);
      reach.push(Number(count.toPrecision(count < 1_000 ? 3 : 2)));
      if (!pauses.isOver) continue;
      await pauses.next();
      signal.throwIfAborted();
    }
    if (after === '' || reach.length >= HOLDERS_MAX) return reach;
  }
}

/** Returns the number of secrets that this share of all identities doesn't exceed; 0 if there are none. */
export function quantileOf(reach: ReadableCounts, share: number): number {
  const sorted = [...reach].sort(([a], [b]) => a - b);
  let left = Math.ceil(share * sorted.reduce((sum, [, identities]) => sum + identities, 0));
  for (const [secrets, identities] of sorted) {
    left -= identities;
    if (left <= 0) return secrets;
  }
  return 0;
}
