import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { grpcFrame } from '../../lib/index.ts';
import type { AnyMethod } from '../../lib/wire/index.ts';
import { asFailure } from '../calls/as-failure.ts';
import type { CallRunner } from '../calls/call-runner.ts';
import { CallScope } from '../calls/call-scope.ts';
import { noteHeaders } from '../calls/response-notes.ts';
import type { UnfinishedMessages } from '../calls/unfinished-messages.ts';
import { isOver, OK_TRAILERS, RESPONSE_HEADERS, refuse } from './call-end.ts';
import { readMessage } from './message-frame.ts';

/** Responses below this size don't count towards the limit of unread bytes. */
const COUNTED_BYTES_MIN = 16 * 1024;
const EMPTY = new Uint8Array();
/** gRPC has no use for the header `date`, and each header costs both sides time. */
const RESPONDING = { waitForTrailers: true, sendDate: false };

/** Answers a call with one message each way. Nearly all calls are like this, so it creates few objects. */
export async function handleUnary(
  runner: CallRunner,
  unfinished: UnfinishedMessages,
  method: AnyMethod,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  peer: string,
  timeoutMs: number,
): Promise<void> {
  const { clock, bounds, log } = runner.parts;
  const scope = new CallScope(clock, timeoutMs);
  stream.on('close', () => scope.cancel());
  if (isOver(stream)) scope.cancel();
  try {
    const message = await scope.until(
      readMessage(stream, headers['grpc-encoding'], bounds.messageBytesMax, unfinished),
    );
    const caller = runner.callerOf(headers, peer, method.operation);
    const answer = await runner.run(method, message, caller, scope);
    if (isOver(stream)) return;
    stream.on('wantTrailers', sendTrailers);
    // A method has only one response type, so a wrapped response is empty, and its token is in the headers.
    const response = caller.wrapMs === undefined ? answer : EMPTY;
    const usual = caller.wrapMs === undefined ? RESPONSE_HEADERS : headersWith(answer);
    const { notes } = scope;
    stream.respond(notes === undefined ? usual : { ...usual, ...noteHeaders(notes) }, RESPONDING);
    if (response.length > COUNTED_BYTES_MIN)
      stream.once('close', runner.limits.hold(peer, response.length));
    // The call ends when its caller has read the response.
    await scope.until(new Promise<void>((sent) => stream.end(grpcFrame(response), sent)));
  } catch (error) {
    refuse(stream, asFailure(error, log, ''));
  } finally {
    // The scope is disposed by hand, because `using` would allocate a list of resources for each call.
    scope[Symbol.dispose]();
  }
}

function headersWith(wrapped: Uint8Array) {
  return { ...RESPONSE_HEADERS, 'strongroom-wrapped-bin': Buffer.from(wrapped).toString('base64') };
}

function sendTrailers(this: ServerHttp2Stream): void {
  this.sendTrailers(OK_TRAILERS);
}
