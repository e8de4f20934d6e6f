import type { Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { pipeline, Readable } from 'node:stream';
import { CancelSource } from '../../lib/index.ts';
import {
  BODILESS,
  faultOfTarget,
  HttpFault,
  type HttpRequest,
  type HttpResponder,
} from '../http/message.ts';

const NO_BYTES = new Uint8Array();

interface StreamHead {
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly peer: string;
}

interface ListedHeaders {
  readonly byName: HttpRequest['headers'];
  readonly hasSameHeaders: boolean;
}

const previousHeaders = new WeakMap<
  Http2Session,
  Pick<StreamHead, 'rawHeaders'> & Pick<ListedHeaders, 'byName'>
>();

/** Answers one HTTP/2 stream in the same way as `HttpConnection` answers an HTTP/1.1 request. */
export async function handleStream(
  stream: ServerHttp2Stream,
  head: StreamHead,
  http: HttpResponder,
  bodyBytesMax: number,
): Promise<void> {
  const { headers, peer } = head;
  const gone = new CancelSource();
  stream.on('close', () => gone.abort(undefined));
  const { ':method': method = 'GET', ':path': target = '/' } = headers;
  // A client that sends "Expect: 100-continue" waits for permission before it sends its body (RFC 9110 10.1.1).
  if (headers.expect?.toLowerCase() === '100-continue')
    stream.additionalHeaders({ ':status': 100 });
  const isOpen = http.readsAsItComes?.({ method, target }) === true;
  // A stream without a body is drained, because older versions of Node leak an unread stream that the client resets.
  if (stream.endAfterHeaders && !isOpen) stream.resume();
  const body =
    isOpen || stream.endAfterHeaders
      ? NO_BYTES
      : await bodyOf(stream, bodyBytesMax, http.unfinished.of(stream));
  if (stream.destroyed) return;
  const pieces = isOpen ? (stream as AsyncIterable<Uint8Array>) : undefined;
  const { byName, hasSameHeaders } = listed(stream, head);
  const fault = faultOfTarget(target);
  const response =
    body === undefined || fault !== undefined
      ? http.fault(fault ?? new HttpFault(413, `the body has more than ${bodyBytesMax} bytes`))
      : await http.answer(
          { method, target, headers: byName, hasSameHeaders, body, pieces },
          peer,
          gone,
        );
  if (stream.destroyed) return;
  const { status, headers: responseHeaders, body: text } = response;
  if (response.pieces !== undefined) {
    stream.respond({ ':status': status, ...responseHeaders });
    // If the body fails, the stream ends with an error, so that the client doesn't treat it as complete.
    pipeline(Readable.from(response.pieces, { objectMode: false }), stream, () => {});
    return;
  }
  const sendsBody = text !== undefined && !BODILESS.has(status);
  const length = sendsBody ? { 'content-length': text.length } : {};
  const hasBody = sendsBody && text.length > 0 && method !== 'HEAD';
  stream.respond({ ':status': status, ...responseHeaders, ...length }, { endStream: !hasBody });
  if (hasBody) stream.end(text);
}

/** Reads the body of an HTTP/2 request. @returns undefined if it is too long. */
function bodyOf(
  stream: ServerHttp2Stream,
  bytesMax: number,
  hold: (bytes: number, pieces: number) => void,
): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve) => {
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > bytesMax) resolve(undefined);
      else chunks.push(chunk);
      hold(bytes, chunks.length);
    });
    stream.on('end', () => {
      hold(0, 0);
      resolve(Buffer.concat(chunks));
    });
    stream.on('close', () => resolve(undefined));
  });
}

/** Returns the headers by name. A client sends the same ones with most requests, so each connection stores its last. */
function listed(
  { session }: ServerHttp2Stream,
  { headers, rawHeaders }: StreamHead,
): ListedHeaders {
  const previous = session && previousHeaders.get(session);
  if (previous !== undefined && isSame(previous.rawHeaders, rawHeaders))
    return { byName: previous.byName, hasSameHeaders: true };
  // Of the pseudo-headers, only the host is kept, because it is a normal header in HTTP/1.1 (RFC 9113 8.3.1).
  const host = headers.host ?? headers[':authority'];
  const byName = new Map<string, readonly string[]>(host === undefined ? [] : [['host', [host]]]);
  for (const name in headers) {
    // Node has joined repeated headers with commas.
    const value = headers[name];
    if (value !== undefined && !name.startsWith(':'))
      byName.set(name, typeof value === 'string' ? [value] : value);
  }
  if (session !== undefined) previousHeaders.set(session, { rawHeaders, byName });
  return { byName, hasSameHeaders: false };
}

/** Whether two requests differ only in their path. */
function isSame(previous: readonly string[], next: readonly string[]): boolean {
  if (previous.length !== next.length) return false;
  for (let at = 0; at < next.length; at += 2) {
    const name = next[at];
    if (name !== previous[at] || (name !== ':path' && next[at + 1] !== previous[at + 1]))
      return false;
  }
  return true;
}
