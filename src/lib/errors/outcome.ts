import { hasCode, StrongroomError } from './strongroom-error.ts';

/** Whether the request may have been carried out although it failed. */
export function mayBeApplied(error: StrongroomError): boolean {
  if (error.details['mayBeApplied'] === true) return true;
  if (error.code === 'client.unreachable') return error.details['isSent'] !== false;
  return hasCode(
    error,
    'request.deadline-exceeded',
    'raft.outcome-unknown',
    'replication.outcome-unknown',
  );
}

/** Marks the refusal of a retry, whose earlier attempt may have been carried out. */
export function afterUnknownOutcome(cause: StrongroomError, code = cause.code): StrongroomError {
  return marked(cause, code, 'an earlier attempt may have been applied');
}

/** Marks a temporary failure of a step that follows a write, such as recording or wrapping its response. */
export function afterWrite(cause: unknown): unknown {
  if (!(cause instanceof StrongroomError) || cause.traits.retry === 'never') return cause;
  return marked(
    cause,
    uncertainCode(cause),
    'the request had already been executed, at least in part',
  );
}

/** Replaces the code which promises that a request was not executed. */
export function uncertainCode({ code }: StrongroomError): StrongroomError['code'] {
  return code === 'replication.unreachable' ? 'replication.outcome-unknown' : code;
}

function marked(cause: StrongroomError, code: StrongroomError['code'], why: string) {
  // The message of a lost connection doesn't mention the outcome.
  if (mayBeApplied(cause) && code !== 'client.unreachable') return cause;
  const { message, details, traits } = cause;
  return new StrongroomError(code, `${message} (${why})`, {
    details: { ...details, mayBeApplied: true },
    traits,
    cause,
  });
}
