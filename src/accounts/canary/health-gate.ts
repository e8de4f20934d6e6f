import { isOutsideAddress, lookUpOnly, sendOutside } from '../../egress/index.ts';
import type { Networks } from '../../lib/index.ts';
import { isWithin } from './canary-bound.ts';
import type { CanarySettings } from './canary-fields.ts';

const ASK_MS = 10_000;
const ANSWER_BYTES_MAX = 1024 * 1024;

/** Checks whether the consumers with the new value are healthy: returns undefined, or the problem. */
export type HealthGate = () => Promise<string | undefined>;

/**
 * Undefined if no check is configured, so that the trial succeeds unless somebody stops it in time.
 * @param ca PEM; "" for the authorities that this system trusts.
 */
export function healthGate(
  { canaryUrl, canaryQuery, canaryBound }: CanarySettings,
  ca: string,
  allowAddresses: Networks,
): HealthGate | undefined {
  if (canaryUrl === '') return undefined;
  const mayAsk = (address: string) => isOutsideAddress(address) || allowAddresses.has(address);
  const ask = async (url: URL) => {
    if (!mayAsk(url.hostname.replace(/^\[(.*)\]$/, '$1')))
      throw new Error('this node does not go to its address');
    return await sendOutside(url, {
      ca,
      answerBytesMax: ANSWER_BYTES_MAX,
      lookup: lookUpOnly(mayAsk),
      mayUseProxy: true,
      signal: AbortSignal.timeout(ASK_MS),
    });
  };
  const address = new URL(canaryUrl);
  return async () => {
    try {
      const { status, bytes } = await ask(
        canaryQuery === '' ? address : queryAt(address, canaryQuery),
      );
      if (status < 200 || status > 299) return `the check answers ${status}`;
      if (canaryQuery === '') return undefined;
      const value = valueIn(Buffer.from(bytes).toString());
      if (value === undefined) return 'the query gives no single number';
      return isWithin(canaryBound, value)
        ? undefined
        : `the query gives ${value}, not ${canaryBound}`;
    } catch (error) {
      const { code } = error as { readonly code?: unknown };
      return `the check cannot be asked: ${typeof code === 'string' ? code : 'no answer'}`;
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

/** The value of a scalar, or of a vector with one sample. */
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
