import { atOnce } from '../../../lib/index.ts';
import {
  lostRules,
  NOTHING_MOUNTED,
  type PolicyRule,
  scopeOfMounts,
} from '../../../vault/index.ts';
import { allOperations } from '../../plugins.ts';

/**
 * Finds rules that can never have an effect, without a cluster.
 * @param mounts the engine at each path. Rules for other paths are not reported.
 */
export function policyWarnings(
  mounts: ReadonlyMap<string, string>,
): (rules: readonly PolicyRule[]) => readonly string[] {
  const operations = [...allOperations().values()];
  const ground = scopeOfMounts(
    operations,
    [...mounts].map(([path, type]) => ({ path, type })),
  );
  return (rules) =>
    atOnce(lostRules(rules, ground)).filter((warning) => !warning.endsWith(NOTHING_MOUNTED));
}
