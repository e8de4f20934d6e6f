import {
  backoffMs,
  type Clock,
  type Reach,
  sleep,
  systemClock,
  whyNoResponse,
} from '../../lib/index.ts';
import { type HttpResponse, sendOutside } from '../egress/index.ts';
import { AwsError, isBusy, isThrottled } from './aws-error.ts';

const RESPONSE_BYTES_MAX = 1024 * 1024;
const ATTEMPT_MS_MAX = 10_000;
const PAUSE = { minMs: 100, maxMs: 5_000 };
const RETRIES = 3;

export interface SendOptions {
  /** Aborts the request, including its retries. */
  readonly signal: AbortSignal;
  /** How often a request is repeated while AWS is busy. Default: 3 times. */
  readonly retries?: number | undefined;
  /**
   * Whether a request may be repeated although AWS may have carried it out. Default: yes. A request that creates
   * something at each call needs `false`.
   */
  readonly isRepeatable?: boolean | undefined;
  /** The clock for signatures and for pauses between retries. Default: the system clock. */
  readonly clock?: Clock | undefined;
  readonly reach: Reach;
  readonly answerBytesMax?: number | undefined;
}

/** A response of AWS, parsed by the rules of the service's protocol. */
export interface ReadResponse<Content> {
  /** AWS's error code; "" if there is none. */
  readonly code: string;
  /** The parsed body; undefined if it is incomplete or doesn't come from AWS. */
  readonly content: Content | undefined;
}

export type AwsResponse<Content> = ReadResponse<Content> & { readonly status: number };

/** The outcome of an attempt that got no usable response. */
type Failure = Pick<AwsError, 'code' | 'status' | 'mayBeDone'> & { readonly why: string };

/** Matches network errors that mean that the connection failed before anything was sent. */
const UNSENT = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|EPERM/;

/**
 * Sends a signed request, and repeats it after growing pauses while the service is busy. Redirects are not followed.
 * @returns the response, which may be a refusal.
 * @throws AwsError if there is none.
 */
export async function sendRequest<Content>(
  url: string,
  request: {
    readonly method?: 'GET' | 'POST';
    readonly headers: Readonly<Record<string, string>>;
    readonly body: string;
  },
  read: (response: HttpResponse) => Promise<ReadResponse<Content>> | ReadResponse<Content>,
  options: SendOptions,
): Promise<AwsResponse<Content>> {
  const { signal, retries = RETRIES, isRepeatable = true, clock = systemClock } = options;
  let mayBeDone = false;
  for (let failures = 1; ; failures++) {
    const found = await attempt(new URL(url), request, read, options);
    if (!('why' in found)) return found;
    mayBeDone ||= found.mayBeDone;
    const isLast = failures > retries || (found.mayBeDone && !isRepeatable);
    if (!isLast) await sleep(clock, backoffMs(PAUSE, failures), signal);
    if (isLast || signal.aborted)
      throw new AwsError(`AWS is unreachable at ${new URL(url).host}: ${found.why}`, {
        ...found,
        mayBeDone,
      });
  }
}

async function attempt<Content>(
  url: URL,
  request: Parameters<typeof sendRequest>[1],
  read: Parameters<typeof sendRequest<Content>>[2],
  { signal, reach, answerBytesMax = RESPONSE_BYTES_MAX }: SendOptions,
): Promise<AwsResponse<Content> | Failure> {
  try {
    const response = await sendOutside(url, {
      method: 'POST',
      ...request,
      answerBytesMax,
      signal: AbortSignal.any([signal, AbortSignal.timeout(ATTEMPT_MS_MAX)]),
      reach,
    });
    const { status } = response;
    const { code, content } = await read(response);
    if (status === 200 && content === undefined)
      return { why: 'its response is incomplete', code, status, mayBeDone: true };
    const isAnswered = status === 200 || (status >= 400 && !isBusy(status, code));
    if (isAnswered) return { status, code, content };
    const why = `status ${status} ${code}`.trim();
    // A throttled request was certainly not carried out.
    return { why, code, status, mayBeDone: !isThrottled(status, code) };
  } catch (error) {
    const why = whyNoResponse(error);
    return { why, code: '', status: 0, mayBeDone: !UNSENT.test(why) };
  }
}
