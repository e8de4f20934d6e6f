import type { Uuid } from '../../barrier/index.ts';
import { fromHex, hasCode } from '../../lib/index.ts';
import {
  DEFAULT_CEILING_POLICY,
  DEFAULT_CEILING_POLICY_NAME,
  DEFAULT_POLICY,
  DEFAULT_POLICY_NAME,
} from '../policy/default-policies.ts';
import { parsePolicy } from '../policy/parse-policy.ts';
import { type PolicyRecord, storedPolicies } from '../records/policy-record.ts';
import { encodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { SingleRecord } from '../records/single-record.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';

/** The length of the default policy with which all namespaces were last compared, and when it was reset to 0. */
const renewed = new SingleRecord<{ readonly length: number; readonly resetAt?: number }>(
  'default-policy-renewed',
);

let ceiling: PolicyRecord | undefined;

/** A policy that exists in every namespace until somebody writes another one with its name. */
export function unstoredPolicy(name: string): PolicyRecord | undefined {
  if (name !== DEFAULT_CEILING_POLICY_NAME) return undefined;
  // The record is created once, because compiled policies are cached by the identity of their rules.
  ceiling ??= { text: DEFAULT_CEILING_POLICY, rules: parsePolicy(DEFAULT_CEILING_POLICY) };
  return ceiling;
}

/** Writes the default policy of a new namespace. */
export function putDefaultPolicy(storage: StorageTransaction, namespace: Uuid): void {
  const record: PolicyRecord = { text: DEFAULT_POLICY, rules: parsePolicy(DEFAULT_POLICY) };
  const area = systemArea(namespace, systemKind.policy);
  storage.put(area, [DEFAULT_POLICY_NAME], encodeRecord(record));
  // During an update, this release may lead again after a later one has renewed all policies.
  if ((renewed.read(storage)?.length ?? 0) > DEFAULT_POLICY.length) renewed.delete(storage);
}

/** Lets the leader compare all namespaces again. Call this when one arrives, or stays after it was leaving. */
export function renewDefaultPoliciesAgain(storage: StorageTransaction): void {
  renewed.put(storage, { length: 0, resetAt: storage.revision });
}

/**
 * Updates the default policy in each namespace that has an unchanged earlier version. New versions only add text at the
 * end, so the current text begins with every earlier version. A record says that this is done, so that no later leader
 * visits all namespaces again.
 */
export async function renewDefaultPolicies(
  storage: StorageAccess,
  runner: Pick<TransactionRunner, 'run'>,
): Promise<void> {
  using view = storage.aside().view();
  const { length } = DEFAULT_POLICY;
  const before = renewed.read(view);
  if ((before?.length ?? 0) >= length) return;
  const write = (work: (tx: StorageTransaction) => void) =>
    runner.run(work, { signal: AbortSignal.timeout(RENEW_MS) });
  for await (const namespace of namespacesIn(view)) {
    if (!isOutdated(view, namespace)) continue;
    await write((tx) => {
      if (isOutdated(tx, namespace)) putDefaultPolicy(tx, namespace);
    }).catch((error: unknown) => {
      if (!hasCode(error, 'namespace.moving')) throw error;
    });
  }
  await write((tx) => {
    // A reset since the view was opened is for a namespace that this pass may have missed.
    if (renewed.read(tx)?.resetAt === before?.resetAt) renewed.put(tx, { length });
  });
}

const RENEW_MS = 60_000;

async function* namespacesIn(view: StorageView): AsyncIterable<Uuid> {
  yield ROOT_NAMESPACE;
  const ids = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);
  for await (const { path } of view.walk(ids, [])) yield fromHex(path[0] ?? '');
}

function isOutdated(storage: StorageView, namespace: Uuid): boolean {
  try {
    const { text = DEFAULT_POLICY } =
      storedPolicies.read(storage, namespace, [DEFAULT_POLICY_NAME]) ?? {};
    return text !== DEFAULT_POLICY && DEFAULT_POLICY.startsWith(text);
  } catch (error) {
    // The namespace is being deleted.
    if (hasCode(error, 'barrier.no-namespace-key')) return false;
    throw error;
  }
}
