import { type Reach, whyNoResponse } from '../../../lib/index.ts';
import { sendOutside } from '../../../outbound/egress/index.ts';
import { isWithin } from './canary-bound.ts';
import type { CanarySettings } from './canary-fields.ts';

const CHECK_TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 1024 * 1024;

/** Checks whether the consumers with the new value are healthy: returns undefined, or the problem. */
export type HealthGate = () => Promise<string | undefined>;

/**
 * Builds the health check of a canary trial. Returns undefined if none is configured; the trial then succeeds unless
 * somebody stops it in time.
 * @param ca PEM; "" for the authorities that this system trusts.
 */
export function healthGate(
  { canaryUrl, canaryQuery, canaryBound }: CanarySettings,
  ca: string,
  reach: Reach,
): HealthGate | undefined {
  if (canaryUrl === '') return undefined;
  const get = (url: URL) =>
    sendOutside(url, {
      ca,
      answerBytesMax: RESPONSE_BYTES_MAX,
      reach,
      signal: AbortSignal.timeout(CHECK_TIMEOUT_MS),
    });
  const address = new URL(canaryUrl);
  return async () => {
    try {
      const { status, bytes } = await get(
        canaryQuery === '' ? address : queryAt(address, canaryQuery),
      );
      if (status < 200 || status > 299) return `the health check returned status ${status}`;
      if (canaryQuery === '') return undefined;
      const value = valueIn(Buffer.from(bytes).toString());
      if (value === undefined) return 'the query did not return a single number';
      return isWithin(canaryBound, value)
        ? undefined
        : `the query returned ${value}, expected ${canaryBound}`;
    } catch (error) {
      const { code } = error as { readonly code?: unknown };
      if (code === 'EPERM')
        return 'this node may not connect to canary_url: allow it with rotation.allowAddresses in the node configuration';
      if (code === 'EPERM_PROFILE')
        return `the health check is unreachable: ${whyNoResponse(error)}`;
      return `the health check is unreachable: ${typeof code === 'string' ? code : 'no response'}`;
    }
  };
}

/** The URL of an instant query in Prometheus' HTTP API. */
function queryAt(address: URL, query: string): URL {
  const url = new URL(address);
  url.pathname = `${url.pathname.replace(/\/$/, '')}/api/v1/query`;
  url.searchParams.set('query', query);
  return url;
}

/** Extracts the number from a Prometheus response with a scalar or with a vector of one sample. */
function valueIn(text: string): number | undefined {
  interface Answer {
    readonly data?: { readonly resultType?: string; readonly result?: unknown };
  }
  const { data } = JSON.parse(text) as Answer;
  const samples =
    data?.resultType === 'vector' ? (data.result as readonly { value: unknown }[]) : [];
  const sample = data?.resultType === 'scalar' ? data.result : samples[0]?.value;
  const value = Array.isArray(sample) && samples.length < 2 ? Number(sample[1]) : Number.NaN;
  return Number.isNaN(value) ? undefined : value;
}
