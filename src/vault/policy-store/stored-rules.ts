/** Converts between a policy's record and its rules, so that each rule keeps the meaning that it was written with. */
import { parsePolicy } from '../policy/parse-policy.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import { declaredRelease, hasLimits } from '../policy/rule-limits.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import type { EarlierReleases } from '../storage/earlier-releases.ts';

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

export function rulesOf(record: PolicyRecord, earlier: EarlierReleases): readonly PolicyRule[] {
  const rules = needsParsing(record) ? parsePolicy(record.text) : record.rules;
  if (!rules.some(hasLimits)) return rules;
  const marks = record.releases && new Map(record.releases);
  const ofAll = declaredRelease(record.text) ?? (marks ? undefined : earlier.ofUnmarked);
  return rules.map((rule) => {
    const release = ofAll ?? marks?.get(rule.path);
    return release !== undefined && hasLimits(rule) ? { ...rule, release } : rule;
  });
}

/** The record for a text that replaces a policy. Writing a rule again never makes it mean something else. */
export function recordOf(
  text: string,
  before: PolicyRecord | undefined,
  earlier: EarlierReleases,
): PolicyRecord {
  const rules = parsePolicy(text);
  if (before === undefined) return { text, rules, releases: [] };
  const limited = rules.filter(hasLimits);
  const paths = new Set(limited.map(({ path }) => path));
  const unchanged = new Set(limited.map(dataLimitsOf));
  // A rule of 0.2.1 differs from a new one only in what `data` means.
  const retained = rulesOf(before, earlier).filter((rule) =>
    rule.release === '0.2.0' ? paths.has(rule.path) : unchanged.has(dataLimitsOf(rule)),
  );
  return { text, rules, releases: marksOf(retained) };
}

/** Marks a policy that leaves for another cluster, which may come from another release. */
export function markedPolicy(record: PolicyRecord, earlier: EarlierReleases): PolicyRecord {
  return { ...record, releases: record.releases ?? marksOf(rulesOf(record, earlier)) };
}

function marksOf(rules: readonly PolicyRule[]) {
  return rules.flatMap(({ path, release }) =>
    release && release !== '0.3.0' ? [[path, release] as const] : [],
  );
}

function dataLimitsOf({ path, allowedParameters, requiredParameters = [] }: PolicyRule): string {
  return JSON.stringify([path, allowedParameters?.['data'], requiredParameters.includes('data')]);
}
