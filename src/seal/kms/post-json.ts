import { isUtf8 } from 'node:buffer';
import {
  isPayload,
  jsonObjectIn,
  type StrongroomError,
  utf8Text,
  whyNoResponse,
} from '../../lib/index.ts';
import { sendOutside } from '../../outbound/egress/index.ts';
import { anywhere } from '../../outbound/reach/index.ts';
import { keyDisabled, kmsFailure } from './kms-key.ts';

const RESPONSE_BYTES_MAX = 64 * 1024;

/**
 * Sends a request with an access token to a service with a JSON API.
 * @throws StrongroomError `hsm.*`. It repeats nothing of the response but the status and known codes.
 */
export async function postJson(
  service: string,
  url: URL,
  token: string,
  fields: object,
  signal: AbortSignal,
): Promise<Readonly<Record<string, unknown>>> {
  let status: number;
  let bytes: Uint8Array;
  try {
    ({ status, bytes } = await sendOutside(url, {
      reach: anywhere,
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(fields),
      answerBytesMax: RESPONSE_BYTES_MAX,
      signal,
    }));
  } catch (error) {
    throw kmsFailure('hsm.unavailable', service, whyNoResponse(error));
  }
  const response = isUtf8(bytes) ? jsonObjectIn(utf8Text(bytes)) : undefined;
  if (status !== 200) throw failureOf(service, status, response?.['error']);
  if (response === undefined)
    throw kmsFailure('hsm.unavailable', service, 'its response is incomplete');
  return response;
}

/** A refusal of Google has a `status`, and one of Azure an `innererror`. */
interface Refusal {
  readonly status?: unknown;
  readonly innererror?: { readonly code?: unknown } | null;
}

function failureOf(service: string, status: number, error: unknown): StrongroomError {
  const refusal: Refusal = isPayload(error) ? error : {};
  // For a disabled version, Google responds with 400 like for bad data, and Azure with 403 like for a missing permission.
  if (refusal.status === 'FAILED_PRECONDITION') return keyDisabled(service, refusal.status);
  if (refusal.innererror?.code === 'KeyDisabled') return keyDisabled(service, 'KeyDisabled');
  const reason = `status ${status}`;
  if (status === 401 || status === 403) return kmsFailure('hsm.access-denied', service, reason);
  if (status === 404 || status === 409) return kmsFailure('hsm.key-missing', service, reason);
  return kmsFailure(status === 400 ? 'hsm.data-refused' : 'hsm.unavailable', service, reason);
}
