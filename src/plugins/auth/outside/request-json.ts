import { isUtf8 } from 'node:buffer';
import { jsonObjectIn, type Payload, parseIds, utf8Text } from '../../../lib/index.ts';
import { type OutsideRequest, safeAddress, sendOutside } from '../../../outbound/egress/index.ts';

/** The accepted content types. Kubernetes serves its keys only as a JWK set. */
const JSON_TYPES = 'application/json, application/jwk-set+json;q=0.9';

export interface JsonResponse {
  readonly status: number;
  /** The parsed body; undefined if it is not a JSON object. */
  readonly json: Payload | undefined;
}

/** Like `sendOutside`, for JSON responses. @throws Error if there is no response. */
export async function requestJson(url: URL, request: OutsideRequest): Promise<JsonResponse> {
  const headers = { accept: JSON_TYPES, ...request.headers };
  const { status, bytes } = await sendOutside(url, { ...request, headers });
  return { status, json: isUtf8(bytes) ? jsonObjectIn(utf8Text(bytes), parseIds) : undefined };
}

/** Checks a URL taken from a response. A response that came over TLS must not lead to plain HTTP on this machine. */
export function addressNamedBy(source: string, text: unknown): URL | undefined {
  const url = typeof text === 'string' ? safeAddress(text) : undefined;
  return url?.protocol === 'https:' || safeAddress(source)?.protocol === 'http:' ? url : undefined;
}
