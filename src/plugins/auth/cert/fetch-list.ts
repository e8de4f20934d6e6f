import { DAY_MS, type Reach, utf8Text } from '../../../lib/index.ts';
import { sendOutside } from '../../../outbound/egress/index.ts';
import { responderAt } from './status.ts';

const FETCH_MS = 10_000;
const MINUTE_MS = 60_000;
/** First byte of a revocation list in DER. */
const SEQUENCE = 0x30;

/**
 * Downloads a revocation list, and returns it in PEM or base64. Plain HTTP is safe, because the list is signed.
 * @throws Error
 */
export async function fetchList(url: string, bytesMax: number, reach: Reach): Promise<string> {
  const address = responderAt(url);
  if (address === undefined) throw new Error('it is not an HTTP URL');
  const signal = AbortSignal.timeout(FETCH_MS);
  const { status, bytes } = await sendOutside(address, { answerBytesMax: bytesMax, reach, signal });
  if (status !== 200) throw new Error(`it responded with status ${status}`);
  return bytes[0] === SEQUENCE ? Buffer.from(bytes).toString('base64') : utf8Text(bytes);
}

/** Returns when to download a list again: halfway to its expiry, but at least daily, as CAs may publish early. */
export function nextFetchMs(nowMs: number, nextUpdateMs: number | undefined): number {
  const half = ((nextUpdateMs ?? nowMs + DAY_MS) - nowMs) / 2;
  return nowMs + Math.round(Math.min(Math.max(half, MINUTE_MS), DAY_MS));
}
