import type { Cancellation } from '../../lib/index.ts';
import type { UnfinishedMessages } from '../calls/unfinished-messages.ts';

/** A request, whatever version of HTTP brought it. */
export interface HttpRequest {
  /** The HTTP method in capitals, such as "LIST". */
  readonly method: string;
  /** Path and query as they were sent, percent-encoded. */
  readonly target: string;
  /** The headers by lower-case name, each with its values in the order in which they were sent. */
  readonly headers: ReadonlyMap<string, readonly string[]>;
  /**
   * The previous request on this connection had the same headers, as the same object, so results can be cached by it.
   */
  readonly hasSameHeaders?: boolean;
  /** The whole body, unless it is read while it arrives. */
  readonly body: Uint8Array;
  /** The body of a request that is streamed to its route, such as a snapshot. It may be larger than the memory. */
  readonly pieces?: AsyncIterable<Uint8Array> | undefined;
}

/** The parts of a request that are known before its body has arrived. */
export type RequestHead = Pick<HttpRequest, 'method' | 'target'>;

export interface HttpResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** The response body. Absent for statuses such as 204. */
  readonly body?: Uint8Array;
  /** A body that is sent while it is produced. If that fails, the client notices that it is incomplete. */
  readonly pieces?: AsyncIterable<Uint8Array>;
}

/** A request that isn't valid HTTP. Its connection is closed after the response. */
export class HttpFault extends Error {
  readonly status: number;
  /** The body of the response, if it isn't a list of errors. */
  readonly body: { readonly [name: string]: unknown } | undefined;

  constructor(status: number, message: string, body?: HttpFault['body']) {
    super(message);
    this.name = 'HttpFault';
    this.status = status;
    this.body = body;
  }
}

/** The kind of request, independent of the HTTP method: POST and PUT are the same. */
export type Verb = 'read' | 'list' | 'scan' | 'write' | 'patch' | 'delete';

/** The methods that are served. They are case-sensitive (RFC 9110 9.1), as the rules of proxies are. */
export const VERBS: ReadonlyMap<string, Verb | 'help' | 'options'> = new Map([
  ['GET', 'read'],
  ['HEAD', 'read'],
  ['LIST', 'list'],
  ['SCAN', 'scan'],
  ['POST', 'write'],
  ['PUT', 'write'],
  ['PATCH', 'patch'],
  ['DELETE', 'delete'],
  ['HELP', 'help'],
  ['OPTIONS', 'options'],
]);

export function unknownMethod(method: string): HttpFault {
  return new HttpFault(405, `the method ${method.slice(0, 32)} is not supported`);
}

/**
 * Returns the refusal of a target with bytes that must be percent-encoded (RFC 3986 2.1). Programs disagree on their
 * character set, so a proxy and this node could see different names.
 */
export function faultOfTarget(target: string): HttpFault | undefined {
  if (!/[^!-~]/.test(target)) return undefined;
  return new HttpFault(
    400,
    'the path or query has characters other than printable ASCII: percent-encode them as UTF-8',
  );
}

/** Answers requests of any HTTP version. */
export interface HttpResponder {
  /**
   * Answers an HTTP request. The promise never rejects.
   * @param gone fires when the client has disconnected.
   * @param mayBeGone also fires when the client has closed its sending side, after which it may or may not still read.
   */
  answer(
    request: HttpRequest,
    peer: string,
    gone: Cancellation,
    mayBeGone?: Cancellation,
  ): Promise<HttpResponse>;
  /** Whether the body of such a request is read while it arrives. */
  readonly readsAsItComes?: (head: RequestHead) => boolean;
  /** The response to a request that isn't HTTP. */
  fault(fault: HttpFault): HttpResponse;
  /** Counts the bytes of incomplete requests from all clients. */
  readonly unfinished: Pick<UnfinishedMessages, 'from' | 'of'>;
}

/** Statuses whose answers never have a body (RFC 9110 6.4.1, 15.3.6). */
export const BODILESS: ReadonlySet<number> = new Set([204, 205, 304]);

/** Returns the value of a header that must not be repeated. @throws HttpFault */
export function onlyHeader(request: HttpRequest, name: string): string | undefined {
  const values = request.headers.get(name);
  if (values === undefined) return undefined;
  if (values.length > 1) throw new HttpFault(400, `header ${name} is given more than once`);
  return values[0];
}

/** The reason phrases of the statuses that we send (RFC 9110 15). */
export const reasons: ReadonlyMap<number, string> = new Map([
  [200, 'OK'],
  [201, 'Created'],
  [202, 'Accepted'],
  [204, 'No Content'],
  [205, 'Reset Content'],
  [303, 'See Other'],
  [304, 'Not Modified'],
  [307, 'Temporary Redirect'],
  [400, 'Bad Request'],
  [401, 'Unauthorized'],
  [403, 'Forbidden'],
  [404, 'Not Found'],
  [405, 'Method Not Allowed'],
  [408, 'Request Timeout'],
  [409, 'Conflict'],
  [412, 'Precondition Failed'],
  [413, 'Content Too Large'],
  [414, 'URI Too Long'],
  [415, 'Unsupported Media Type'],
  [417, 'Expectation Failed'],
  [429, 'Too Many Requests'],
  [431, 'Request Header Fields Too Large'],
  [500, 'Internal Server Error'],
  [501, 'Not Implemented'],
  [503, 'Service Unavailable'],
  [504, 'Gateway Timeout'],
  [505, 'HTTP Version Not Supported'],
]);
