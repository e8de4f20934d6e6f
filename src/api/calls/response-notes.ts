import type { ResponseNotes } from '../../vault/index.ts';

const AGE = 'x-strongroom-state-age-ms';
const OUTAGE = 'x-strongroom-outage';
const WARNING = 'x-strongroom-warning';

type Headers = Readonly<Record<string, string>>;

/** The notes of a call with several operations: the greatest age counts. Undefined if there is nothing to report. */
export function mergeNotes(
  earlier: ResponseNotes | undefined,
  { stateAgeMs, outage, warning }: ResponseNotes,
): ResponseNotes | undefined {
  if (stateAgeMs === undefined && outage !== true && warning === undefined) return earlier;
  return {
    stateAgeMs:
      stateAgeMs === undefined
        ? earlier?.stateAgeMs
        : Math.max(stateAgeMs, earlier?.stateAgeMs ?? 0),
    outage: outage === true || earlier?.outage,
    warning: warning ?? earlier?.warning,
  };
}

/** The headers for HTTP and gRPC. A warning is appended to that in `present`. */
export function noteHeaders(
  { stateAgeMs, outage, warning }: ResponseNotes,
  present?: Headers,
): Headers {
  const headers: Record<string, string> = {};
  if (stateAgeMs !== undefined) headers[AGE] = String(stateAgeMs);
  if (outage === true) headers[OUTAGE] = 'true';
  if (warning === undefined) return headers;
  const first = present?.[WARNING];
  headers[WARNING] =
    first === undefined ? encodeURIComponent(warning) : first + encodeURIComponent(`; ${warning}`);
  return headers;
}

/** Reads the age from the headers of a response. */
export function ageIn(headers: Headers = {}): ResponseNotes {
  const age = headers[AGE];
  return { stateAgeMs: age === undefined ? undefined : Number(age), outage: OUTAGE in headers };
}

/** Returns the function that takes the notes of a forwarded request from the other side's answer. */
export function takeNotes(notes: ResponseNotes | undefined): (answer: ResponseNotes) => void {
  return ({ stateAgeMs, outage, warning }) => {
    if (notes === undefined) return;
    notes.stateAgeMs = stateAgeMs;
    notes.outage = outage;
    notes.warning = warning || undefined;
  };
}
