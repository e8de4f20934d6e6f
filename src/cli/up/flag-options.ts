import { usageError } from '../errors/usage.ts';
import type { LocalOptions } from '../local-cluster/index.ts';

/** The options of a local cluster that were set by flags. The others are undefined. */
export type FlagOptions = Partial<Omit<LocalOptions, 'data'>>;

const flags = {
  seal: '--seal',
  basePort: '--base-port',
  kmipPort: '--kmip-port',
  insecurePlaintext: '--insecure-plaintext',
  tickMs: '--tick-ms',
} as const satisfies Partial<Record<keyof LocalOptions, string>>;

/**
 * Applies the flags of `up` to an existing cluster. Voters and replicas can be added, and everything else stays the
 * same.
 *
 * @throws StrongroomError `cli.usage` naming every flag that cannot be applied.
 */
export function mergeOptions(before: LocalOptions, requested: FlagOptions): LocalOptions {
  const refused: string[] = [];
  for (const [name, flag] of Object.entries(flags) as [keyof typeof flags, string][]) {
    if (requested[name] === undefined || requested[name] === before[name]) continue;
    refused.push(`${flag} (it has ${String(before[name] ?? 'the default')})`);
  }
  const { voters = before.voters, replicas = before.replicas } = requested;
  if (voters < before.voters) refused.push(`--voters (it has ${before.voters})`);
  const gone = missing(before.replicas, replicas);
  if (gone.length > 0) refused.push(`--replica (it has one in ${gone.join(', ')})`);
  if (refused.length === 0) return { ...before, voters, replicas };
  throw usageError(
    `Cannot apply ${refused.join(', ')}: the cluster in ${before.data} already exists, and "up" can only add nodes to it; omit the flag, or choose another folder with --data`,
  );
}

/** Returns the entries of `all` that are missing in `stored`. Duplicates count. */
function missing(all: readonly string[], stored: readonly string[]): readonly string[] {
  const left = [...stored];
  return all.filter((one) => {
    const at = left.indexOf(one);
    if (at >= 0) left.splice(at, 1);
    return at < 0;
  });
}
