import type { Payload } from '../../lib/index.ts';
import type { VaultRequest, VaultResponse } from '../contract/vault.ts';
import type { CallContext } from '../plugin/operations/contexts.ts';

/** The other nodes, for data that only they have. */
export interface OtherNodes {
  /** Sends a request to all other nodes. A node that doesn't respond in time has an undefined response. */
  query(
    request: VaultRequest,
    withinMs?: number,
  ): Promise<ReadonlyMap<number, VaultResponse | undefined>>;
}

/** Builds a request for other nodes with the caller's own token, so that each node checks their rights itself. */
export function forOthers(context: CallContext, operation: string, payload: Payload): VaultRequest {
  return {
    operation,
    namespace: '',
    token: context.token,
    payload,
    requestId: undefined,
    consistency: undefined,
    correlationId: '',
    remoteAddress: context.remoteAddress,
    signal: context.signal,
  };
}
