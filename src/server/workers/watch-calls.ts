import { deserialize, serialize } from 'node:v8';
import type { ServiceError } from '@grpc/grpc-js';
import { failureOfCall } from '../../client/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import type { CallPort } from '../cluster/peers/call-port.ts';
import type { MainLink } from './main-link.ts';
import { WATCH } from './messages.ts';
import { handleStreams, openStream, sendOn } from './streams.ts';

type Watch = RunningVault['watch'];
type WatchRequest = Parameters<Watch>[0];

/** The changes that a client of a worker wants to see, as the main process reads them. */
export async function* watchAtMain(
  link: Pick<MainLink, 'channel'>,
  { signal, ...request }: WatchRequest,
): ReturnType<Watch> {
  const stream = openStream(link, WATCH, signal, request);
  stream.end();
  try {
    for await (const bytes of stream as AsyncIterable<Buffer>) yield deserialize(bytes);
  } catch (error) {
    throw failureOfCall(error as ServiceError);
  } finally {
    stream.cancel();
  }
}

/** Answers the calls of `watchAtMain`. */
export function handleWatches(
  port: Pick<CallPort, 'answer'>,
  vault: Pick<RunningVault, 'watch'>,
  log: Logger,
): void {
  type Opening = Omit<WatchRequest, 'signal'>;
  handleStreams<Opening>(port, WATCH, log, async (call, request, signal) => {
    for await (const part of vault.watch({ ...request, signal }))
      await sendOn(call, serialize(part), signal);
  });
}
