import { DAY_MS, eachInSteps, type Steps, StrongroomError } from '../../lib/index.ts';
import type { WriteContext } from '../plugin/operations/contexts.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { lostRules, type PolicyScope } from './lost-rules.ts';
import { addVersion, checkAndSet, currentVersion, versionsOf } from './policy-history.ts';
import { recordOf, rulesInSteps, UNSTORED_RULES } from './stored-rules.ts';
import { failedTests } from './test-operation.ts';

/** Limit on a policy's record and its history together, because they share a log entry of 1.5 MiB. */
export const STORED_BYTES_MAX = 1532 * 1024;

interface PolicyChange {
  readonly name: string;
  readonly policy: string;
  readonly cas?: number | undefined;
  readonly casRequired?: boolean | undefined;
  readonly writtenBy: string;
}

interface WrittenPolicy {
  readonly version: number;
  readonly record: PolicyRecord;
  /** The same with its rules, even if they don't fit into the record. */
  readonly parsed: PolicyRecord;
}

/**
 * Writes a policy and its new version. For the largest policies, each step between two yields takes milliseconds.
 * @param read returns the current record.
 * @throws StrongroomError `policy.invalid`, and the errors of check-and-set.
 */
export function* writePolicy(
  c: WriteContext,
  { name, policy: text, cas, casRequired, writtenBy }: PolicyChange,
  read: () => PolicyRecord | undefined,
): Steps<WrittenPolicy> {
  // A request without this field would take all permissions from the tokens with this policy.
  if (text.trim() === '')
    throw new StrongroomError('policy.invalid', 'Cannot write the policy: it is empty');
  const before = read();
  yield;
  const versions = versionsOf(c, name, before);
  yield;
  const parsed = yield* recordOf(text, before, versions);
  const wasRequired = before?.casRequired === true;
  checkAndSet(currentVersion(versions), cas, wasRequired || casRequired === true);
  const record = yield* fittingRecord(parsed, before, Math.floor(c.nowMs / DAY_MS));
  const bytes = encodeRecord({
    ...record,
    ...((casRequired ?? wasRequired) && { casRequired: true }),
  });
  yield;
  // Tools that write the same text again and again must not push the real changes out of the history. With
  // check-and-set, only one of two writers may succeed, and clients count on the next number.
  const isNew = text !== before?.text || cas !== undefined;
  if (isNew)
    addVersion(c, name, versions, { ...parsed, writtenBy }, STORED_BYTES_MAX - bytes.length);
  yield;
  c.storage.put(systemArea(c.namespace.uuid, systemKind.policy), [name], bytes);
  yield;
  return { version: (versions.at(-1)?.version ?? 0) + (isNew ? 1 : 0), record, parsed };
}

/**
 * Adds the day on which each rule was added, or leaves the rules out if they don't fit. Rules for the same path count as
 * the same rule. The size is added up rule by rule, because too many take long to encode at once.
 */
function* fittingRecord(
  parsed: PolicyRecord,
  previous: PolicyRecord | undefined,
  today: number,
): Steps<PolicyRecord> {
  const known = new Set<string>();
  yield* eachInSteps(previous?.rules ?? [], ({ path }) => known.add(path));
  const since: Record<string, number> = Object.create(null);
  let bytes = encodeRecord({ ...parsed, rules: [], since }).length;
  for (const rule of parsed.rules) {
    yield;
    const { path } = rule;
    const day = known.has(path) ? (previous?.since?.[path] ?? 0) : today;
    // Each rule has a comma after it, and its day has a colon, too.
    bytes += Buffer.byteLength(JSON.stringify(rule)) + 1;
    if (!(path in since)) bytes += Buffer.byteLength(`${JSON.stringify(path)}:${day},`);
    if (bytes > STORED_BYTES_MAX) return { ...parsed, rules: UNSTORED_RULES };
    since[path] = day;
  }
  return { ...parsed, since };
}

/** Warnings for the author of a policy that was written. */
export function* warningsOf(
  { parsed }: WrittenPolicy,
  scope: PolicyScope,
): Steps<readonly string[]> {
  const rules = yield* rulesInSteps(parsed);
  return [
    ...(yield* lostRules(rules, scope)),
    ...(yield* failedTests(parsed.text, parsed.rules, scope)),
  ];
}
