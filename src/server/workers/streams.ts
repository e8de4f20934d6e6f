import { deserialize, serialize } from 'node:v8';
import { Metadata } from '@grpc/grpc-js';
import { asFailure, type StreamingCall } from '../../api/index.ts';
import { type Cancellation, invariant } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { CallPort } from '../cluster/peers/call-port.ts';
import type { MainLink } from './main-link.ts';

const asItIs = (bytes: Buffer) => bytes;

/**
 * Opens a stream to the main process.
 * @param opening the first message. Both processes are of the same build.
 */
export function openStream(
  { channel }: Pick<MainLink, 'channel'>,
  path: string,
  signal: Cancellation,
  opening: object,
) {
  const stream = channel.makeBidiStreamRequest(path, asItIs, asItIs, new Metadata());
  stream.on('error', () => {});
  signal.addEventListener('abort', () => stream.cancel(), { once: true });
  stream.write(serialize(opening));
  return stream;
}

/**
 * Answers the streams of `openStream`.
 * @param run gets the first message, and a signal that fires when the worker has closed the stream.
 */
export function handleStreams<Opening extends object>(
  port: Pick<CallPort, 'answer'>,
  path: string,
  log: Logger,
  run: (
    call: StreamingCall,
    opening: Opening,
    signal: Cancellation,
    rest: AsyncIterator<Uint8Array>,
  ) => Promise<void>,
): void {
  const answer = async (call: StreamingCall): Promise<void> => {
    const gone = new AbortController();
    call.onClose(() => gone.abort());
    try {
      const messages: AsyncIterator<Buffer> = call.messages()[Symbol.asyncIterator]();
      const first = await messages.next();
      invariant(first.done !== true, 'A worker says first what it wants', {});
      await run(call, deserialize(first.value) as Opening, gone.signal, messages);
      call.end();
    } catch (error) {
      call.fail(asFailure(error, log, ''));
    }
  };
  port.answer(path, (call) => void answer(call));
}

/** Resolves when the message was sent, or nobody wants it any more. */
export function sendOn(
  call: StreamingCall,
  message: Uint8Array,
  signal: Cancellation,
): Promise<void> {
  return new Promise((sent) => {
    call.send(message, sent);
    signal.addEventListener('abort', () => sent(), { once: true });
  });
}
