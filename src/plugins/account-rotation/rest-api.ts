import {
  backoffMs,
  type Cancellation,
  type Clock,
  type Payload,
  type Reach,
  sleep,
  utf8Text,
  whyNoResponse,
} from '../../lib/index.ts';
import { type OutsideRequest, sendOutside } from '../../outbound/egress/index.ts';
import { serverRefused, serverUnreachable } from './account-server.ts';

const ATTEMPT_MS_MAX = 10_000;
const PAUSE = { minMs: 250, maxMs: 5_000 };
const RETRIES = 3;

export interface RestOptions {
  /** The name of the service for messages, such as "GitHub". */
  readonly service: string;
  readonly clock: Clock;
  readonly reach: Reach;
  /** Advice to add to the error when the server refuses a request, by HTTP status. */
  readonly hints: Readonly<Record<number, string>>;
  /** The error code with which the service rejects a change because of a concurrent one. Such requests are retried. */
  readonly conflictCode?: string;
}

export interface RestRequest {
  readonly method: NonNullable<OutsideRequest['method']>;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly json?: object;
  /** Whether each run of the request creates something. It is then only retried if it certainly didn't run. */
  readonly isOnce?: boolean;
  readonly accepts?: Accepted;
}

/** The errors that are returned to the caller instead of thrown: by status, or where that is ambiguous, by the body too. */
export type Accepted = readonly number[] | ((status: number, answer: Payload) => boolean);

/** The description of an error in a response of Google or Azure. */
export function errorIn({ error }: Payload): {
  readonly code?: unknown;
  readonly message?: unknown;
} {
  return typeof error === 'object' && error !== null ? error : {};
}

/** A client for services that take and return JSON. */
export class RestApi {
  readonly #options: RestOptions;

  constructor(options: RestOptions) {
    this.#options = options;
  }

  /**
   * Sends a request, and retries it with backoff while the service is busy.
   * @param what "Cannot create the token": the beginning of error messages.
   * @throws StrongroomError `account.refused` with the status in its details, `account.server-unreachable`
   */
  async send(
    what: string,
    request: RestRequest,
    signal: Cancellation & AbortSignal,
  ): Promise<{ readonly status: number; readonly answer: Payload }> {
    const { clock, service, hints } = this.#options;
    for (let failures = 1; ; failures++) {
      const found = await this.#attempt(request, signal);
      if (!('why' in found)) {
        const { status, answer } = found;
        const { accepts = [] } = request;
        if (status < 300) return found;
        if (typeof accepts === 'function' ? accepts(status, answer) : accepts.includes(status))
          return found;
        throw serverRefused(
          `${what}: ${service} rejected the request`,
          String(status),
          hints[status],
        );
      }
      const mayRepeat = found.isUndone || request.isOnce !== true;
      const isLast = failures > RETRIES || !mayRepeat;
      if (!isLast) await sleep(clock, backoffMs(PAUSE, failures), signal);
      if (isLast || signal.aborted) throw serverUnreachable(what, `${service}: ${found.why}`);
    }
  }

  async #attempt(
    { method, url, headers, json }: RestRequest,
    signal: AbortSignal,
  ): Promise<
    | { readonly status: number; readonly answer: Payload }
    | { readonly why: string; readonly isUndone: boolean }
  > {
    const { reach, conflictCode } = this.#options;
    const to = new URL(url);
    try {
      const { status, bytes } = await sendOutside(to, {
        method,
        headers: {
          accept: 'application/json',
          'user-agent': 'strongroom',
          ...(json === undefined ? {} : { 'content-type': 'application/json' }),
          ...headers,
        },
        ...(json === undefined ? {} : { body: JSON.stringify(json) }),
        signal: AbortSignal.any([signal, AbortSignal.timeout(ATTEMPT_MS_MAX)]),
        reach,
      });
      const text = utf8Text(bytes);
      if (status === 429 || (status === 403 && /rate.?limit/i.test(text)))
        return { why: 'its rate limit was exceeded', isUndone: true };
      const response = objectIn(text);
      if (conflictCode !== undefined && errorIn(response ?? {}).code === conflictCode)
        return { why: 'the object keeps being changed concurrently', isUndone: true };
      if (status < 200 || status >= 500 || (status >= 300 && status < 400))
        return { why: `it responded with status ${status}`, isUndone: false };
      // Only a successful response needs a valid JSON body. An error status counts with any body.
      if (response === undefined && status < 300)
        return { why: 'its response is incomplete', isUndone: false };
      return { status, answer: response ?? {} };
    } catch (error) {
      return { why: whyNoResponse(error), isUndone: false };
    }
  }
}

function objectIn(text: string): Payload | undefined {
  if (text.trim() === '') return {};
  try {
    const found: unknown = JSON.parse(text);
    return typeof found === 'object' && found !== null ? (found as Payload) : undefined;
  } catch {
    return undefined;
  }
}
