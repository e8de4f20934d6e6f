import { createHash } from 'node:crypto';
import type { Uuid } from '../../../barrier/index.ts';
import { hasCode } from '../../../lib/index.ts';
import { foldedName } from '../../identity/names.ts';
import type { Factor } from '../../policy/policy-rule.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../../records/record-areas.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import {
  type ApprovableRequest,
  type Participant,
  type RequestState,
  stateOfRequest,
} from './approvable-request.ts';

/** A request that needs approval. It is stored in the namespace whose policy requires that. */
export interface ApprovalRequest extends ApprovableRequest {
  readonly operation: string;
  /** Hex id of the namespace in which the request runs. */
  readonly namespace: string;
  /** The path in policies. */
  readonly path: string;
  readonly capability: string;
  /** The fields as JSON for the approvers, with a digest in place of each secret. */
  readonly details: string;
  /** The exact request that will run. Removed once it was used or refused. */
  readonly payload?: string;
  /** Lets the API that received the request convert the response to its own format. */
  readonly form?: string;
  /** The token whose rights apply when the request runs. */
  readonly token: { readonly hash: string; readonly batch?: TokenRecord };
  /** The required approvals, copied from the policy when the request was made. */
  readonly factors: readonly Factor[];
  readonly endsAtMs: number;
  /** The revision at which it was submitted; absent in older records. */
  readonly revision?: number;
  /** For a promotion that succeeded: its time, with which it can be undone. */
  readonly appliedAtMs?: number;
}

/** Finds a person's current identity. Returns undefined if it is disabled or deleted. */
export type FindPerson = (entityId: string) => KnownIdentity | undefined;

/** Derives an id for the approvers, which doesn't reveal the token that opens the response. */
export function accessorOf(token: string): string {
  return createHash('sha256').update(`accessor ${token}`).digest('base64url').slice(0, 32);
}

/** Creates tokens until the accessor doesn't begin with "-", because the command line would take it for a flag. */
export function newRequestToken(create: () => string): {
  readonly token: string;
  readonly accessor: string;
} {
  for (;;) {
    const token = create();
    const accessor = accessorOf(token);
    if (!accessor.startsWith('-')) return { token, accessor };
  }
}

export function readApprovalRequest(
  storage: StorageView,
  namespace: Uuid,
  accessor: string,
): ApprovalRequest | undefined {
  if (!/^[\w-]{1,64}$/.test(accessor)) return undefined;
  try {
    const bytes = storage.get(systemArea(namespace, systemKind.askedRequest), [accessor]);
    return bytes === undefined ? undefined : decodeRecord<ApprovalRequest>(bytes);
  } catch (error) {
    // Requests are deleted together with their namespace.
    if (hasCode(error, 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}

/** Writes a request that needs approval. @param endsAtMs when the record expires. Without it, the record never does. */
export function writeApprovalRequest(
  storage: StorageTransaction,
  namespace: Uuid,
  accessor: string,
  approval: ApprovalRequest,
  endsAtMs?: number,
): void {
  const ends = endsAtMs === undefined ? {} : { expiresAtMs: endsAtMs };
  const area = systemArea(namespace, systemKind.askedRequest);
  storage.put(area, [accessor], encodeRecord(approval), ends);
}

/** Removes the secrets from a request that can't run any more. The names of the participants remain. */
export function withoutPayload(approval: ApprovalRequest): ApprovalRequest {
  const { payload: _payload, form: _form, ...rest } = approval;
  return rest;
}

export function currentState(
  approval: ApprovalRequest,
  find: FindPerson,
  nowMs: number,
): RequestState {
  return stateOfRequest(
    approval,
    unmetFactors(approval, approval.factors, find, nowMs).length === 0,
  );
}

/**
 * Returns the factors that need more approvals. Approvers count by their current groups and once for each factor. They
 * don't count if a merge has shown that they made the request.
 */
export function unmetFactors(
  { asked, approved }: ApprovableRequest,
  factors: readonly Factor[],
  find: FindPerson,
  nowMs: number,
): readonly Factor[] {
  const self = find(asked.entityId)?.id ?? asked.entityId;
  return factors.filter((factor) => {
    const people = approved.flatMap((participant) => {
      const who = isInTime(factor, participant, nowMs) ? find(participant.entityId) : undefined;
      return who !== undefined && who.id !== self && isApproverFor(factor, who) ? [who.id] : [];
    });
    return new Set(people).size < factor.approvals;
  });
}

/** Whether a person's approval counts for a factor. */
export function isApproverFor(
  { groupNames, groupIds }: Factor,
  { groups }: KnownIdentity,
): boolean {
  const names = groupNames.map(foldedName);
  return groups.some(({ id, name }) => groupIds.includes(id) || names.includes(foldedName(name)));
}

function isInTime({ ttlMs }: Factor, { atMs }: Participant, nowMs: number): boolean {
  return ttlMs === undefined || nowMs < atMs + ttlMs;
}
