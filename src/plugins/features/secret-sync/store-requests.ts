import type { IncomingHttpHeaders } from 'node:http';
import { jsonObjectIn, type Reach, utf8Text, whyNoResponse } from '../../../lib/index.ts';
import { sendOutside } from '../../../outbound/egress/index.ts';

/** Longest time for one request to a store. */
export const REQUEST_MS_MAX = 10_000;
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
/** A store that asks for a longer pause is asked again after this time. */
const PAUSE_MS_MAX = 3_600_000;

/**
 * `refused`: the store doesn't accept the request, so the destination or the secret has to change. `unavailable`: the
 * store has a problem. `busy`: it limits the rate of requests.
 */
type FailureKind = 'refused' | 'unavailable' | 'busy';

/** A failed request to a store. The message contains no values and no credentials. */
export class StoreFailure extends Error {
  readonly kind: FailureKind;
  /** The pause that the store has requested; 0: none. */
  readonly pauseMs: number;
  /** Whether the failure concerns only this copy, such as a value that is too long. */
  readonly isOfCopy: boolean;

  constructor(
    kind: FailureKind,
    message: string,
    { pauseMs = 0, isOfCopy = false }: { pauseMs?: number; isOfCopy?: boolean } = {},
  ) {
    super(message);
    this.name = 'StoreFailure';
    this.kind = kind;
    this.pauseMs = Math.min(Math.max(0, pauseMs), PAUSE_MS_MAX);
    this.isOfCopy = isOfCopy;
  }
}

/** The fields in which the stores describe an error. */
export interface ErrorBody {
  readonly message?: unknown;
  readonly reason?: unknown;
  readonly error?: {
    readonly code?: unknown;
    readonly status?: unknown;
    readonly innererror?: { readonly code?: unknown };
  };
}

interface StoreRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** The request's body, which is sent as JSON. */
  readonly json?: object;
  readonly body?: string;
  /** Statuses that the caller handles. All others are failures. */
  readonly accepts: readonly number[];
  /** Recognises the store's own 404 for something that doesn't exist. Any other 404, such as a proxy's, is a failure. */
  readonly isAbsent?: (error: ErrorBody) => boolean;
  /** Advice for requests that the store refuses. */
  readonly hint?: string;
}

export interface StoreReply {
  readonly status: number;
  readonly json: unknown;
}

interface RequestOptions {
  /** The name of the store for messages, such as "GitHub". */
  readonly store: string;
  readonly ca: string;
  readonly reach: Reach;
  readonly signal: AbortSignal;
  readonly nowMs: () => number;
}

/** Sends requests to one store, and classifies its failures. */
export class StoreRequests {
  readonly #options: RequestOptions;

  constructor(options: RequestOptions) {
    this.#options = options;
  }

  /** @throws StoreFailure */
  async request(url: string, request: StoreRequest): Promise<StoreReply> {
    const { store, ca, reach, signal, nowMs } = this.#options;
    const { method = 'GET', json, body = json && JSON.stringify(json), accepts, hint } = request;
    const to = new URL(url);
    const limit = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS_MAX)]);
    let response: Awaited<ReturnType<typeof sendOutside>>;
    try {
      response = await sendOutside(to, {
        method,
        headers: {
          'user-agent': 'strongroom',
          accept: 'application/json',
          ...(json === undefined ? {} : { 'content-type': 'application/json' }),
          ...request.headers,
        },
        ...(body === undefined ? {} : { body }),
        ca,
        answerBytesMax: RESPONSE_BYTES_MAX,
        reach,
        signal: limit,
      });
    } catch (error) {
      const { code } = error as { readonly code?: unknown };
      if (code === 'EPERM')
        throw new StoreFailure(
          'refused',
          `This node may not contact the address of ${store}: allow it with rotation.allowAddresses in the node configuration, and in the destination's allowed addresses if it has any`,
        );
      const why = limit.aborted ? 'it timed out' : whyNoResponse(error);
      throw new StoreFailure('unavailable', `${store} is unreachable: ${why}`);
    }
    const { status, headers, bytes } = response;
    if (accepts.includes(status)) return { status, json: this.#read(bytes) };
    if (status === 404 && request.isAbsent?.(jsonObjectIn(utf8Text(bytes)) ?? {}) === true)
      return { status, json: undefined };
    const pauseMs = pauseIn(headers, nowMs());
    if (status === 429 || (status === 403 && pauseMs > 0))
      throw new StoreFailure('busy', `${store} is rate-limiting requests`, { pauseMs });
    const text = `${store} responded with status ${status}`;
    if (status >= 500 || status === 408) throw new StoreFailure('unavailable', text, { pauseMs });
    throw new StoreFailure('refused', hint === undefined ? text : `${text}: ${hint}`, {
      isOfCopy: [400, 409, 413, 422].includes(status),
    });
  }

  /** Parses a response. An incomplete one must not be mistaken for a copy that is gone. */
  #read(bytes: Uint8Array): unknown {
    if (bytes.length === 0) return undefined;
    try {
      return JSON.parse(utf8Text(bytes));
    } catch {
      throw new StoreFailure('unavailable', `${this.#options.store} sent an incomplete response`);
    }
  }
}

/**
 * Returns the pause that a store requests: by Retry-After (RFC 9110 10.2.3), or by the rate-limit reset headers of
 * GitHub and Vercel.
 */
function pauseIn(headers: IncomingHttpHeaders, nowMs: number): number {
  const after = headers['retry-after'];
  if (after !== undefined) {
    const untilMs = /^\d+$/.test(after) ? nowMs + Number(after) * 1000 : Date.parse(after);
    return Math.max(1, (untilMs || nowMs) - nowMs);
  }
  const isUsedUp = headers['x-ratelimit-remaining'] === '0';
  const resetMs = Number(headers['x-ratelimit-reset']) * 1000;
  return isUsedUp && resetMs > 0 ? Math.max(1, resetMs - nowMs) : 0;
}
