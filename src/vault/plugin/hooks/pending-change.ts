import type { Payload } from '../../../lib/index.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';

/** A request that waits for approval, and what the caller wants to see of it. */
export interface PendingRequest {
  readonly operation: string;
  readonly payload: Payload;
  readonly namespace: NamespaceRef;
  /** Whether to include the values that the caller may read. */
  readonly withValues: boolean;
  /** The requester and the approvers see the names of the submitted fields without any right to the secret. */
  readonly isParticipant: boolean;
}

/** A row in the table of what a request would change. Values are JSON. */
export interface PendingChange {
  readonly path: string;
  /** Absent if the action is about the whole secret. */
  readonly field?: string;
  readonly action: string;
  readonly before?: string;
  readonly after?: string;
}
