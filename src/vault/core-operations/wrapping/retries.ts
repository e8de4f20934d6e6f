import { createHash } from 'node:crypto';
import type { Uuid } from '../../../barrier/index.ts';
import { lengthPrefixed, utf8Bytes } from '../../../lib/index.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../../records/record-areas.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { namespaceOfToken } from '../../tokens/token-name.ts';

type Requester = Pick<CallContext, 'requestId' | 'nowMs'>;

/** How long an unwrapped response is stored. Clients retry for one minute, by clocks that may differ. */
const AGAIN_MS = 2 * 60_000;

/**
 * Returns the same response again if the client retries the request that opened it. Otherwise a secret could be lost,
 * because it can be opened only once. Such a response is too long for the receipts of other requests.
 * @param token the opened token, which nobody else has.
 */
export function previousResponse<Answer extends object>(
  storage: StorageTransaction,
  { requestId, nowMs }: Requester,
  token: string,
): Answer | undefined {
  const location = locationOf(token, requestId);
  const bytes = location && storage.get(openedArea(location.namespace), location.path);
  if (bytes === undefined) return undefined;
  const { answer, untilMs } = decodeRecord<{ answer: Answer; untilMs: number }>(bytes);
  return nowMs < untilMs ? answer : undefined;
}

export function storeForRetry(
  storage: StorageTransaction,
  { requestId, nowMs }: Requester,
  token: string,
  answer: object,
): void {
  const location = locationOf(token, requestId);
  if (location === undefined) return;
  const untilMs = nowMs + AGAIN_MS;
  const record = encodeRecord({ answer, untilMs });
  storage.put(openedArea(location.namespace), location.path, record, { expiresAtMs: untilMs });
}

export function openedArea(namespace: Uuid) {
  return systemArea(namespace, systemKind.openedAnswer);
}

function locationOf(token: string, requestId: Uint8Array | undefined) {
  const namespace = namespaceOfToken(token);
  if (namespace === undefined || requestId === undefined || requestId.length === 0)
    return undefined;
  const scope = lengthPrefixed(utf8Bytes(token), requestId);
  return { namespace, path: [createHash('sha256').update(scope).digest('base64url')] };
}
