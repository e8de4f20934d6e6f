import type { OutgoingHttpHeaders } from 'node:http2';
import { status } from '@grpc/grpc-js';
import { asBuffer, type StrongroomError } from '../../lib/index.ts';
import { api, google, type messages } from '../../lib/wire/index.ts';
import { grpcPushbackMs } from '../calls/retry-advice.ts';

/** Trailers are sent in one piece, and clients limit their size, so the message stays short. */
const MESSAGE_CHARACTERS_MAX = 1024;
const DETAIL_CHARACTERS_MAX = 256;
const DETAILS_MAX = 16;

/** Converts an error to the `ErrorDetail` message that gRPC clients parse. */
export function errorDetail(failure: StrongroomError): messages.ErrorDetail {
  const details = Object.entries(failure.details)
    .slice(0, DETAILS_MAX)
    .map(([key, value]) => [key, cut(String(value), DETAIL_CHARACTERS_MAX)] as const);
  return {
    code: failure.code,
    message: cut(failure.message, MESSAGE_CHARACTERS_MAX),
    details: Object.fromEntries(details),
    retry: failure.traits.retry,
    status: status[failure.traits.grpc],
  };
}

/**
 * Converts an error to the trailers of a gRPC call: `strongroom-error-bin` holds an ErrorDetail, and
 * `grpc-status-details-bin` the same inside a google.rpc.Status for other gRPC clients.
 */
export function failureTrailers(failure: StrongroomError): OutgoingHttpHeaders {
  const detail = errorDetail(failure);
  const bytes = api.v1.ErrorDetail.encode(detail).finish();
  const rich = google.rpc.Status.encode({
    code: detail.status,
    message: detail.message,
    details: [{ type_url: 'type.googleapis.com/strongroom.v1.ErrorDetail', value: bytes }],
  }).finish();
  const pushbackMs = grpcPushbackMs(failure);
  return {
    ...statusTrailers(detail.status, detail.message),
    ...(pushbackMs === undefined ? {} : { 'grpc-retry-pushback-ms': pushbackMs }),
    'strongroom-error-bin': asBuffer(bytes).toString('base64'),
    'grpc-status-details-bin': asBuffer(rich).toString('base64'),
  };
}

/** Returns the trailers for a plain gRPC status without error details. */
export function statusTrailers(code: status, message: string): OutgoingHttpHeaders {
  return { 'grpc-status': code, 'grpc-message': encodeURI(message) };
}

/** Shortens a text without splitting a surrogate pair, because half a character can't be encoded. */
function cut(text: string, charactersMax: number): string {
  return text.slice(0, charactersMax).replace(/[\ud800-\udbff]$/, '');
}
