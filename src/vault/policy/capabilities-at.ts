import type { Acl, AclQuestion, Judgement } from './acl.ts';
import { type Capability, folderPath, isOfFolder } from './policy-rule.ts';

/** A request that is possible at a path: the capabilities that allow it, and its other paths. */
export interface PathUse extends Pick<AclQuestion, 'alsoAllowedAt' | 'alsoLimitedAt'> {
  readonly capabilities: readonly Capability[];
}

/** Judgements that rule out a request, regardless of its fields and of approvals. */
const IMPOSSIBLE: ReadonlySet<Judgement> = new Set([
  'deny',
  'no-rule',
  'capability',
  'sudo',
  'partial',
]);

/** Whether a request could be allowed with the right fields, a wrapped response and the approval of others. */
export function couldAllow(
  acl: Acl,
  path: string,
  capability: Capability,
  uses: readonly PathUse[],
  { isPartEnough = isOfFolder(capability) } = {},
): boolean {
  return questionsAt(path, capability, uses, isPartEnough).some(
    (question) => !IMPOSSIBLE.has(acl.judge(question)),
  );
}

/** Whether a request is possible, but only with the approval of others. */
export function needsApproval(
  acl: Acl,
  path: string,
  capability: Capability,
  uses: readonly PathUse[],
): boolean {
  const possible = questionsAt(path, capability, uses, true).filter(
    (question) => !IMPOSSIBLE.has(acl.judge(question)),
  );
  return (
    possible.length > 0 &&
    possible.every((question) => {
      const judgement = acl.judge({ ...question, isApproved: () => false });
      // Required fields are checked before approvals, and the question has none.
      if (judgement === 'parameters') return acl.approversFor(question).length > 0;
      return judgement === 'approval';
    })
  );
}

function questionsAt(
  path: string,
  capability: Capability,
  uses: readonly PathUse[],
  isPartEnough: boolean,
): readonly AclQuestion[] {
  const question = {
    isPartEnough,
    path,
    capability,
    sudo: false,
    wrapMs: 'any',
    isApproved: () => true,
    parameters: () => ({}),
  } as const;
  const fitting = uses.filter(({ capabilities }) => capabilities.includes(capability));
  return fitting.length === 0
    ? [question]
    : fitting.map(({ alsoAllowedAt, alsoLimitedAt }) => ({
        ...question,
        alsoAllowedAt,
        alsoLimitedAt,
      }));
}

/**
 * Returns a token's capabilities at a path, considering the rules for the other paths of each request there. Sorted;
 * `["root"]` for root, and `["deny"]` for nothing.
 */
export function capabilitiesAt(
  acl: Acl,
  path: string,
  uses: readonly PathUse[],
): readonly string[] {
  const own = acl.capabilities(path);
  if (acl.isRoot || uses.every((pathUse) => pathUse.alsoLimitedAt === undefined)) return own;
  const used = new Set(uses.flatMap(({ capabilities }) => capabilities));
  const possible = [...used].filter((capability) =>
    // The path of a list ends with "/", which the given one may lack.
    isOfFolder(capability)
      ? own.includes(capability) && couldAllow(acl, folderPath(path), capability, uses)
      : couldAllow(acl, path, capability, uses),
  );
  // If every request that is possible at this path is denied, the other capabilities mean nothing.
  const isDenied =
    possible.length === 0 && own.some((capability) => used.has(capability as Capability));
  const others = own.filter(
    (capability) => capability !== 'deny' && !used.has(capability as Capability),
  );
  const all = isDenied ? [] : [...others, ...possible].sort();
  return all.length === 0 ? ['deny'] : all;
}
