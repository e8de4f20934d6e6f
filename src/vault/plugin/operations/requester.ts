import type { Uuid } from '../../../barrier/index.ts';
import type { Cancellation, Requester } from '../../../lib/index.ts';
import { type NamespaceRef, tenantOf } from '../../records/namespace-record.ts';

/** The context of a request, or of a background job, which knows at most the id of its namespace. */
export interface RequesterContext {
  readonly namespace?: NamespaceRef | Uuid;
  readonly signal?: Cancellation;
}

/** Says whose turn a slow job takes, such as generating a key. */
export function requesterOf({ namespace, signal }: RequesterContext): Requester {
  const isRequest = namespace !== undefined && 'path' in namespace;
  return isRequest ? { tenant: tenantOf(namespace), signal } : { signal };
}
