import { unescape } from 'node:querystring';

/** The state's age and the warning that accompany a response. */
export interface Notice {
  /** The age of the node's state, if the operator's setting let it respond without the leader. */
  readonly stateAgeMs?: number | undefined;
  /** Whether the node cannot prove that it is current. */
  readonly outage?: boolean | undefined;
  /** For people, such as that a region has not confirmed a revocation. */
  readonly warning?: string | undefined;
}

export type OnNotice = (notice: Notice) => void;

/** Calls the listener if there is an outage or a warning. */
export function reportNotice(
  listener: OnNotice | undefined,
  { stateAgeMs, outage, warning }: Notice,
): void {
  if (outage || warning) listener?.({ stateAgeMs, outage, warning: warning || undefined });
}

/** Reads the notice in the headers of an HTTP response. */
export function noticeIn(headers: Readonly<Record<string, unknown>>): Notice {
  const { 'x-strongroom-state-age-ms': age, 'x-strongroom-warning': warning } = headers;
  return {
    stateAgeMs: age === undefined ? undefined : Number(age),
    outage: headers['x-strongroom-outage'] === 'true',
    // Unlike `decodeURIComponent`, this does not throw for a malformed header.
    warning: typeof warning === 'string' ? unescape(warning) : undefined,
  };
}

/** How old a response is because of an outage; otherwise 0. */
export function outageAgeMs({ outage, stateAgeMs = 0 }: Notice): number {
  return outage === true ? stateAgeMs : 0;
}
