import { isUtf8 } from 'node:buffer';
import type { OutgoingHttpHeaders } from 'node:http2';
import {
  faultOfConsumer,
  fromHex,
  hex,
  parseConsistency,
  type Random,
  StrongroomError,
} from '../../lib/index.ts';
import type { Consistency, VaultRequest } from '../../vault/index.ts';
import type { ClientAddresses } from '../port/client-addresses.ts';
import type { ApiBounds } from './bounds.ts';

/** The metadata of a call. */
export interface CallHeaders {
  readonly token: string | undefined;
  readonly namespace: string;
  readonly consistency: Consistency | undefined;
  readonly requestId: Uint8Array | undefined;
  /** Time since the client's first attempt; 0 for the first attempt, or if unknown. */
  readonly requestAgeMs: number;
  /** How long the response should stay wrapped; undefined: it isn't wrapped. */
  readonly wrapMs: number | undefined;
  readonly correlationId: string;
  /** The W3C `traceparent` header, which names the trace that the call belongs to. */
  readonly traceparent?: string | undefined;
  /** The name that the client gives itself, if any. */
  readonly consumer?: string | undefined;
  readonly remoteAddress: string;
  /** The real address of the connection, which also identifies its TLS certificate. Headers can't change it. */
  readonly connection: string;
  /** The headers that are recorded in the audit log. */
  readonly auditedHeaders?: VaultRequest['auditedHeaders'];
  readonly askedPath?: VaultRequest['askedPath'];
}

/** The largest request age that the protocol between nodes can carry. Such a request is far too old anyway. */
const AGE_MS_MAX = 2 ** 32 - 1;
/** The age of a retry that a gRPC library makes by itself: at most the timeout in the published service config. */
const LIBRARY_RETRY_MS = 30_000;
const REQUEST_ID_BYTES_MIN = 16;
const REQUEST_ID_BYTES_MAX = 64;
const NOT_ASCII = /\P{ASCII}/u;

export interface CallHeaderDeps {
  readonly bounds: ApiBounds;
  readonly random: Random;
  readonly addresses?: Pick<ClientAddresses, 'of'>;
}

/**
 * Reads a call's metadata, as HTTP/2 has it.
 *
 * @param connection the peer's address and port as the socket has them, never as a header does.
 * @throws StrongroomError `request.invalid`, naming the entry.
 */
export function callHeadersFrom(
  headers: OutgoingHttpHeaders,
  connection: string,
  { bounds, random, addresses }: CallHeaderDeps,
): CallHeaders {
  const consistency = only(headers, 'x-strongroom-consistency');
  const requestId = only(headers, 'x-strongroom-request-id');
  const correlationId =
    only(headers, 'x-strongroom-correlation-id') ?? only(headers, 'x-correlation-id');
  return {
    token: checkToken(tokenFrom(headers), bounds),
    namespace: checkNamespace(only(headers, 'x-strongroom-namespace') ?? '', bounds),
    consistency: consistency === undefined ? undefined : parseConsistency(consistency),
    requestId: requestId === undefined ? undefined : checkRequestId(bytesOfHex(requestId)),
    requestAgeMs: ageFrom(headers),
    wrapMs: wrapMsFrom(only(headers, 'x-strongroom-wrap-ttl-ms')),
    correlationId: checkCorrelationId(correlationId ?? '', bounds, random),
    traceparent: textOf(headers['traceparent']),
    consumer: checkConsumer(only(headers, 'x-strongroom-consumer')),
    remoteAddress: addresses?.of(connection, joined(headers['x-forwarded-for'])) ?? connection,
    connection,
  };
}

/** Decodes the value of a header, which has one character for each byte: as UTF-8 if it is that, else as Latin-1. */
export function decodedHeader(value: string | undefined): string | undefined {
  if (value === undefined || !NOT_ASCII.test(value)) return value;
  const bytes = Buffer.from(value, 'latin1');
  return isUtf8(bytes) ? bytes.toString() : value;
}

/** Returns a header as text. A malformed value is ignored, not refused. */
function textOf(value: OutgoingHttpHeaders[string]): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

function joined(value: OutgoingHttpHeaders[string]): string | undefined {
  return Array.isArray(value) ? value.join() : value?.toString();
}

function ageFrom(headers: OutgoingHttpHeaders): number {
  const text = only(headers, 'x-strongroom-request-age-ms');
  if (text === undefined)
    return headers['grpc-previous-rpc-attempts'] === undefined ? 0 : LIBRARY_RETRY_MS;
  if (/^\d{1,15}$/.test(text)) return Math.min(Number(text), AGE_MS_MAX);
  throw invalid('request age', 'is not a whole number of milliseconds');
}

/**
 * Parses the wrapping time. A malformed value is refused, because the response must not be sent unwrapped. The vault
 * checks the maximum.
 */
function wrapMsFrom(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (ms === 0) throw invalid('wrap TTL', 'is not a whole number of milliseconds above 0');
  return ms;
}

function tokenFrom(headers: OutgoingHttpHeaders): string | undefined {
  const token = only(headers, 'x-strongroom-token');
  const authorization = only(headers, 'authorization');
  if (authorization === undefined) return token;
  const [, bearer] = /^bearer +(\S+)$/i.exec(authorization) ?? [];
  if (bearer === undefined) throw invalid('authorization', 'is not "Bearer" and a token');
  if (token !== undefined && token !== bearer)
    throw invalid('authorization', 'differs from the token in x-strongroom-token');
  return bearer;
}

/**
 * Returns the single value of a header. A repeated entry is refused, because it is unclear which value is meant. HTTP/2
 * joins repeated entries with commas (RFC 9110 5.3), and only a correlation id may contain commas itself.
 */
function only(headers: OutgoingHttpHeaders, key: string): string | undefined {
  const value = headers[key];
  const isJoined =
    typeof value === 'string' && value.includes(',') && !key.endsWith('correlation-id');
  if (Array.isArray(value) || isJoined) throw invalid(key, 'is given more than once');
  return typeof value === 'string' ? value : undefined;
}

/** Validates a token from a header. "" means no token. @throws `request.invalid` */
export function checkToken(token: string | undefined, bounds: ApiBounds): string | undefined {
  if (token === undefined || token === '') return undefined;
  if (Buffer.byteLength(token) > bounds.tokenBytesMax)
    throw invalid('token', `is longer than ${bounds.tokenBytesMax} bytes`);
  return token;
}

/** Validates the name that a client gives itself. "" means no name. @throws `request.invalid` */
function checkConsumer(name: string | undefined): string | undefined {
  if (name === undefined || name === '') return undefined;
  const fault = faultOfConsumer(name);
  if (fault !== undefined) throw invalid('consumer', fault);
  return name;
}

/** @throws `request.invalid` */
export function checkNamespace(namespace: string, bounds: ApiBounds): string {
  if (Buffer.byteLength(namespace) > bounds.namespaceBytesMax)
    throw invalid('namespace', `is longer than ${bounds.namespaceBytesMax} bytes`);
  if (NOT_ASCII.test(namespace)) throw invalid('namespace', 'has characters other than ASCII');
  return namespace.replace(/^\/+|\/+$/g, '');
}

/** @throws `request.invalid` */
export function checkRequestId(id: Uint8Array): Uint8Array {
  if (id.length < REQUEST_ID_BYTES_MIN || id.length > REQUEST_ID_BYTES_MAX)
    throw invalid(
      'request id',
      `has ${id.length} bytes, not ${REQUEST_ID_BYTES_MIN} to ${REQUEST_ID_BYTES_MAX}`,
    );
  return id;
}

/** Validates a correlation id, which must be printable because it appears in the log. @throws `request.invalid` */
export function checkCorrelationId(id: string, bounds: ApiBounds, random: Random): string {
  if (id === '') return hex(random.bytes(8));
  if (id.length > bounds.correlationIdBytesMax || !/^[\x21-\x7e]+$/.test(id))
    throw invalid(
      'correlation id',
      `is not 1 to ${bounds.correlationIdBytesMax} printable ASCII characters without spaces`,
    );
  return id;
}

function bytesOfHex(text: string): Uint8Array {
  try {
    return fromHex(text);
  } catch (cause) {
    throw new StrongroomError('request.invalid', 'The request id is not valid hex', {
      cause,
    });
  }
}

function invalid(what: string, why: string): StrongroomError {
  return new StrongroomError('request.invalid', `The ${what} of this call ${why}`);
}
