/** Converts between a policy's record and its rules, so that each rule keeps the meaning that it was written with. */
import { atOnce, eachInSteps, mapInSteps, type Steps } from '../../lib/index.ts';
import { limitsUnnamed } from '../policy/parameters.ts';
import { parsePolicyInSteps } from '../policy/parse-policy.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import { declaredRelease, hasLimits } from '../policy/rule-limits.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import type { PolicyVersion } from './policy-history.ts';

/**
 * Stands for rules that don't fit into a log entry beside their text. It looks like a rule from before wrapping limits
 * were enforced, so earlier releases parse the text, too.
 */
export const UNSTORED_RULES: readonly PolicyRule[] = [
  { path: '*', capabilities: ['deny'], wrappedOnly: true },
];

export function needsParsing({ rules }: PolicyRecord): boolean {
  return rules.some((rule) => rule.wrappedOnly === true && rule.wrapping === undefined);
}

export function rulesOf(record: PolicyRecord): readonly PolicyRule[] {
  return atOnce(rulesInSteps(record));
}

export function* rulesInSteps(record: PolicyRecord): Steps<readonly PolicyRule[]> {
  const rules = needsParsing(record) ? yield* parsePolicyInSteps(record.text) : record.rules;
  if (!rules.some(hasLimits)) return rules;
  const declared = declaredRelease(record.text);
  const marks = new Map(record.releases);
  // The migration has marked the policies of 0.2.0, and every release after 0.2.1 marks its own.
  const unmarked = record.releases ? undefined : '0.2.1';
  return yield* mapInSteps(rules, (rule) => {
    const release = declared ?? marks.get(rule.path) ?? unmarked;
    return release !== undefined && hasLimits(rule) ? { ...rule, release } : rule;
  });
}

/** The record for a text that replaces a policy. A text from its history means what it meant then. */
export function* recordOf(
  text: string,
  before: PolicyRecord | undefined,
  versions: readonly PolicyVersion[],
): Steps<PolicyRecord> {
  const rules = yield* parsePolicyInSteps(text);
  const same = versions.findLast((version) => version.text === text);
  if (same) return markedPolicy({ text, rules, ...(same.releases && { releases: same.releases }) });
  const has = yield* disputesByPath(rules);
  const previous = before && has.size > 0 ? yield* rulesInSteps(before) : [];
  const had = yield* disputesByPath(previous);
  const retained = previous.filter(({ path, release }) => {
    const disputes = has.get(path);
    if (disputes === undefined) return false;
    const kept = [...disputes].filter((one) => had.get(path)?.has(one));
    const added = [...disputes].filter((one) => !kept.includes(one));
    // A rule of 0.2.1 differs from a new one only in what `data` means.
    if (release !== '0.2.0') return kept.includes('data');
    if (added.length === 0 || kept.includes('body')) return true;
    // Whoever denies "kv" today means both versions.
    return !added.includes('denied kv') && kept.some((one) => one !== 'closed list');
  });
  return { text, rules, releases: marksOf(retained) };
}

/** Writes out what a policy without marks means. */
export function markedPolicy(record: PolicyRecord): PolicyRecord {
  return { ...record, releases: record.releases ?? marksOf(rulesOf(record)) };
}

function marksOf(rules: readonly PolicyRule[]) {
  return rules.flatMap(({ path, release }) =>
    release && release !== '0.3.0' ? [[path, release] as const] : [],
  );
}

type Dispute = 'data' | 'body' | 'allowed kv' | 'denied kv' | 'closed list';

/** For each path with limits, the parts of them that releases read differently. */
function* disputesByPath(rules: readonly PolicyRule[]): Steps<ReadonlyMap<string, Set<Dispute>>> {
  const byPath = new Map<string, Set<Dispute>>();
  yield* eachInSteps(rules.filter(hasLimits), (rule) => {
    const { allowedParameters: allowed = {}, deniedParameters: denied = {} } = rule;
    const disputes = byPath.get(rule.path) ?? new Set();
    if ('data' in allowed || rule.requiredParameters?.includes('data')) disputes.add('data');
    if ('body' in allowed) disputes.add('body');
    if (allowed['type']?.includes('kv')) disputes.add('allowed kv');
    if (denied['type']?.includes('kv')) disputes.add('denied kv');
    if (limitsUnnamed({ allowed, denied })) disputes.add('closed list');
    byPath.set(rule.path, disputes);
  });
  return byPath;
}
