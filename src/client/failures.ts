import { type ServiceError, status } from '@grpc/grpc-js';
import { type Cancellation, reportedError, StrongroomError } from '../lib/index.ts';
import { anyMethods, api, WireFormatError } from '../lib/wire/index.ts';

/** Converts a gRPC error of a connection or a call. */
export function failureOfCall(error: ServiceError): StrongroomError {
  const [detail] = error.metadata?.get('strongroom-error-bin') ?? [];
  if (detail !== undefined && typeof detail !== 'string') {
    return reportedError(api.v1.ErrorDetail.decode(detail));
  }
  switch (error.code) {
    case status.DEADLINE_EXCEEDED:
      return new StrongroomError('request.deadline-exceeded', 'The request timed out', {
        cause: error,
      });
    // gRPC itself refuses a message that is too large, or a method that does not exist.
    case status.RESOURCE_EXHAUSTED:
      // The message decides, because a node that is out of memory for requests ends a stream with the same code.
      return /larger than max/.test(error.details)
        ? new StrongroomError(
            'request.too-large',
            `The node rejected the request: ${error.details}`,
          )
        : unreachable(error.details, { isSent: true, cause: error });
    case status.UNIMPLEMENTED:
      return new StrongroomError(
        'request.unknown-operation',
        `The node rejected the request: ${error.details}`,
      );
    // CANCELLED counts as a lost connection, too, because a caller that cancels never reads this error.
    default:
      return unreachable(error.details, { isSent: true, cause: error });
  }
}

/**
 * Returns the error for a node that can't be reached.
 * @param isSent whether the node may have received the request. If not, the request certainly did nothing.
 * @param isLasting waiting does not help.
 */
export function unreachable(
  why: string,
  {
    isSent,
    isLasting = false,
    cause,
  }: { readonly isSent: boolean; readonly isLasting?: boolean; readonly cause?: unknown },
): StrongroomError {
  return new StrongroomError('client.unreachable', `Cannot reach the node: ${why}`, {
    details: { isSent, ...(isLasting ? { isLasting } : {}) },
    cause,
  });
}

/** The failure for a request that was not sent yet when its connection failed. */
export function notSent(failure: StrongroomError): StrongroomError {
  if (failure.code !== 'client.unreachable') return failure;
  return new StrongroomError(failure.code, failure.message, {
    details: { ...failure.details, isSent: false },
    cause: failure.cause,
  });
}

/**
 * Returns the error for a call that ran out of time.
 * @param before the failure of an earlier attempt, which is probably why the last one was not answered.
 */
export function lateFailure(operation: string, before?: StrongroomError): StrongroomError {
  const why = before === undefined ? '' : ` (previous error: ${before.code}, ${before.message})`;
  if (anyMethods.get(operation)?.repeat === 'always')
    return new StrongroomError('request.deadline-exceeded', `"${operation}" timed out${why}`, {
      details: { isRead: true },
      cause: before,
    });
  return new StrongroomError(
    'request.deadline-exceeded',
    `"${operation}" timed out${why}; a write may or may not have been applied, retry it ` +
      'with the same request id',
    { cause: before },
  );
}

/** Returns the error for a write that is too old to retry, because a retry could overwrite a newer value. */
export function tooLateToRepeat(operation: string, cause: unknown): StrongroomError {
  return new StrongroomError(
    'raft.outcome-unknown',
    `"${operation}" may or may not have been applied, and it is too late to resend it, because nodes remember a request for only a minute. Read the current state before you retry`,
    { cause },
  );
}

/** Converts the reason of a caller's aborted signal to a `StrongroomError`. */
export function abortFailure(signal: Pick<Cancellation, 'reason'>): StrongroomError {
  const reason: unknown = signal.reason;
  if (reason instanceof StrongroomError) return reason;
  const isLate = reason instanceof Error && reason.name === 'TimeoutError';
  return new StrongroomError(
    isLate ? 'request.deadline-exceeded' : 'request.cancelled',
    isLate ? 'No node responded in time' : 'The request was cancelled',
    { cause: reason },
  );
}

/** Decodes a response. @throws StrongroomError `node.internal` if the node speaks another protocol. */
export function readResponse<T>(operation: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof WireFormatError)) throw cause;
    throw new StrongroomError('node.internal', `Cannot decode the response to "${operation}"`, {
      cause,
    });
  }
}

/** Whether a node has refused a request because it is cut off. It may still serve others. */
export function isOutage(error: unknown): boolean {
  return error instanceof StrongroomError && error.details['because'] === 'outage';
}
