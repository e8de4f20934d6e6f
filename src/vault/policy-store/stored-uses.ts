import type { Uuid } from '../../barrier/index.ts';
import { type Cancellation, type Clock, DAY_MS, fromHex, hasCode } from '../../lib/index.ts';
import type { Capability } from '../policy/policy-rule.ts';
import { storedPolicies } from '../records/policy-record.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../records/record-areas.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';

import type { TransactionRunner } from '../storage/transaction-runner.ts';
import type { UsedRule } from './rule-uses.ts';

/** The record that says since when uses have been recorded. Its path has two parts, unlike that of a policy. */
const BEGAN = ['since', 'when'];

/** By path and capability: the day of the last use, in days since 1970. */
type RuleUses = Readonly<Record<string, Readonly<Partial<Record<Capability, number>>>>>;

interface StoreDeps {
  readonly runner: TransactionRunner;
  readonly namespaces: { leavingState(uuid: Uuid): string | undefined };
  readonly clock: Clock;
}

/** Policies that one transaction updates. */
const POLICIES_AT_ONCE = 64;

function areaOf(namespace: Uuid): RecordArea {
  return systemArea(namespace, systemKind.ruleUses);
}

/** When each rule last allowed a request, as far as this is known. */
export function usesOf(storage: StorageView, namespace: Uuid, policy: string): RuleUses {
  const bytes = storage.get(areaOf(namespace), [policy]);
  return bytes === undefined ? {} : decodeRecord<RuleUses>(bytes);
}

/** The day since which uses have been recorded; undefined if none have been yet. */
export function usesRecordedSince(storage: StorageView): number | undefined {
  const bytes = storage.get(areaOf(ROOT_NAMESPACE), BEGAN);
  return bytes === undefined ? undefined : decodeRecord<{ readonly day: number }>(bytes).day;
}

/** Deletes the recorded uses, so that a new policy with the same name starts without any. */
export function forgetUses(storage: StorageTransaction, namespace: Uuid, policy: string): void {
  storage.delete(areaOf(namespace), [policy]);
}

/** Stores the uses that a node has recorded, in several transactions. */
export async function storeUses(
  { runner, namespaces, clock }: StoreDeps,
  uses: readonly UsedRule[],
  signal: Cancellation,
): Promise<void> {
  // A leaving namespace refuses writes, which would also fail those of the others in the same transaction.
  const policies = byPolicy(uses.filter((use) => !namespaces.leavingState(fromHex(use.namespace))));
  for (let at = 0; at === 0 || at < policies.length; at += POLICIES_AT_ONCE) {
    const batch = policies.slice(at, at + POLICIES_AT_ONCE);
    await runner.run((tx) => storeBatch(tx, batch, clock.wallMs()), { signal });
  }
}

/** Groups uses by policy, so that one record is written for all of its rules. */
function byPolicy(uses: readonly UsedRule[]): readonly (readonly UsedRule[])[] {
  const policies = new Map<string, UsedRule[]>();
  for (const rule of uses) {
    const key = `${rule.namespace}/${rule.policy}`;
    const known = policies.get(key);
    if (known === undefined) policies.set(key, [rule]);
    else known.push(rule);
  }
  return [...policies.values()];
}

/** Stores the day on which rules were used. It writes only new facts, which is usually once a day for each policy. */
function storeBatch(
  storage: StorageTransaction,
  policies: readonly (readonly UsedRule[])[],
  nowMs: number,
): void {
  const day = Math.floor(nowMs / DAY_MS);
  if (usesRecordedSince(storage) === undefined)
    storage.put(areaOf(ROOT_NAMESPACE), BEGAN, encodeRecord({ day }));
  for (const rules of policies) {
    try {
      storeOne(storage, rules, day);
    } catch (error) {
      // The namespace has been deleted, with its policies.
      if (!hasCode(error, 'barrier.no-namespace-key')) throw error;
    }
  }
}

function storeOne(storage: StorageTransaction, rules: readonly UsedRule[], day: number): void {
  const [first] = rules;
  if (first === undefined) return;
  const namespace = fromHex(first.namespace);
  const policy = storedPolicies.read(storage, namespace, [first.policy]);
  // The policy has been deleted since, or is built in.
  if (policy === undefined) return;
  const paths = new Set(policy.rules.map(({ path }) => path));
  const known = usesOf(storage, namespace, first.policy);
  // Uses of removed rules are deleted. A rule for the same path counts as the same rule.
  const stored = new Map(Object.entries(known).filter(([path]) => paths.has(path)));
  let isChanged = stored.size < Object.keys(known).length;
  for (const { path, capabilities } of rules) {
    const before = stored.get(path) ?? {};
    if (!paths.has(path) || capabilities.every((capability) => (before[capability] ?? 0) >= day))
      continue;
    stored.set(path, {
      ...before,
      ...Object.fromEntries(capabilities.map((capability) => [capability, day])),
    });
    isChanged = true;
  }
  if (isChanged)
    storage.put(areaOf(namespace), [first.policy], encodeRecord(Object.fromEntries(stored)));
}
