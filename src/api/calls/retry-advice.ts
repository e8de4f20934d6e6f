/**
 * Decides which failures stock clients retry. They see only a status: Vault's clients repeat any request after 412, 429
 * and most of 5xx, without a request id, and gRPC libraries follow our service config.
 */

import type { StrongroomError } from '../../lib/index.ts';
import { anyMethods } from '../../lib/wire/index.ts';
import type { Vault } from '../../vault/index.ts';

/** A second renewal extends no further than one, and a token that nobody has received expires unused. */
const HARMLESS_WRITES = /^(?:(?:token|lease)\.renew\w*|wrapping\.wrap)$/;
/** The longest pause of the service config. A library would wait any time, also for a call without a deadline. */
const PUSHBACK_MS_MAX = 8_000;

export function isHarmlessToRepeat(operation: string, declared: Vault['operations']): boolean {
  if (declared.get(operation)?.isRepeatableLogin === true) return true;
  return anyMethods.get(operation)?.repeat === 'always' || HARMLESS_WRITES.test(operation);
}

/** @param isHarmless whether the request may run twice. */
export function httpStatusOf(failure: StrongroomError, isHarmless: boolean): number {
  const { code, traits } = failure;
  // This status means that the requested state hasn't reached the node yet.
  if (code === 'replication.behind') return 412;
  // An unknown outcome is no 5xx, because a write that may have succeeded must not run twice.
  const isUnknown = code === 'raft.outcome-unknown' || code === 'replication.outcome-unknown';
  const status = isUnknown ? 409 : traits.http;
  const isTemporary = traits.retry !== 'never' && !isFinal(failure);
  return status === 409 && isTemporary && isHarmless ? 503 : status;
}

/** How long a gRPC library waits before its retry (gRFC A6); -1: it doesn't retry; undefined: as it is configured. */
export function grpcPushbackMs(failure: StrongroomError): number | undefined {
  const { traits, details } = failure;
  if (isFinal(failure)) return -1;
  // Both temporary and lasting failures have these statuses.
  if (traits.grpc !== 'RESOURCE_EXHAUSTED' && traits.grpc !== 'ABORTED') return undefined;
  const waitMs = Math.ceil(Number(details['retryAfterMs'] ?? 0));
  if (traits.retry === 'never' || waitMs > PUSHBACK_MS_MAX) return -1;
  return waitMs > 0 ? waitMs : undefined;
}

function isFinal({ details }: StrongroomError): boolean {
  return String(details['isFinal']) === 'true';
}
