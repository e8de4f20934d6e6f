import { type ErrorCode, errorTable } from './error-table.ts';
import { type ErrorDetails, StrongroomError } from './strongroom-error.ts';
import type { ErrorTraits } from './traits.ts';

/** A failure as another program reports it. */
export interface ReportedFailure {
  readonly code?: string | null | undefined;
  readonly message?: string | null | undefined;
  readonly details?: ErrorDetails | null | undefined;
  /** The gRPC status code, if the failure came by gRPC. */
  readonly status?: number | null | undefined;
  /** The HTTP status, if it came by HTTP. */
  readonly http?: number;
  readonly retry?: string | null | undefined;
}

/** Indexed by gRPC status code. */
const STATUSES: readonly (readonly [number, ErrorTraits['grpc'], http: number])[] = [
  [5, 'NOT_FOUND', 404],
  [3, 'INVALID_ARGUMENT', 400],
  [9, 'FAILED_PRECONDITION', 400],
  [11, 'OUT_OF_RANGE', 400],
  [7, 'PERMISSION_DENIED', 403],
  [16, 'UNAUTHENTICATED', 401],
  [6, 'ALREADY_EXISTS', 409],
  [10, 'ABORTED', 409],
  [8, 'RESOURCE_EXHAUSTED', 429],
  [14, 'UNAVAILABLE', 503],
  [12, 'UNIMPLEMENTED', 501],
  [4, 'DEADLINE_EXCEEDED', 504],
];
const RETRIES: readonly ErrorTraits['retry'][] = ['same-node', 'other-node'];

/**
 * Converts a failure that another program reports. A plug-in, or a later version of this program, may send a code that
 * this version does not know. The code is preserved if the status says what it means; otherwise it becomes
 * `node.internal`.
 */
export function reportedError(failure: ReportedFailure): StrongroomError {
  const { code, message } = failure;
  const why = message ?? 'no reason was given';
  const sent = failure.details ?? {};
  // gRPC sends details as text, and programs compare this one with `true`.
  const details = sent['mayBeApplied'] === 'true' ? { ...sent, mayBeApplied: true } : sent;
  if (isErrorCode(code)) return new StrongroomError(code, why, { details });
  const traits = traitsOf(failure);
  if (traits !== undefined && /^[a-z0-9]+\.[a-z-]+$/.test(code ?? ''))
    return new StrongroomError(code as ErrorCode, why, { details, traits });
  return new StrongroomError('node.internal', `The node failed with "${code ?? ''}": ${why}`, {
    details,
  });
}

function traitsOf({ status, http: code, retry: text }: ReportedFailure): ErrorTraits | undefined {
  const found = STATUSES.find(([number, , http]) => number === status || http === code);
  if (found === undefined) return undefined;
  const [, grpc, http] = found;
  return { grpc, http, retry: RETRIES.find((retry) => retry === text) ?? 'never' };
}

function isErrorCode(code: unknown): code is ErrorCode {
  return typeof code === 'string' && Object.hasOwn(errorTable, code);
}
