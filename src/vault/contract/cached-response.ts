import type { Cancellation, Payload } from '../../lib/index.ts';

/** A response that a caller already has and may want to refresh. */
export interface CachedResponse {
  readonly operation: string;
  readonly namespace: string;
  /** The wait counts as a watch of this token's tenant. */
  readonly token?: string | undefined;
  readonly payload: Payload;
  /** The revision at which the response was made. */
  readonly revision: number;
  readonly signal: Cancellation;
}
