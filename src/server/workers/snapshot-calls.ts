import { once } from 'node:events';
import { deserialize, serialize } from 'node:v8';
import type { ServiceError } from '@grpc/grpc-js';
import {
  type RestoreOptions,
  type RestoreResult,
  restoreResult,
  type SnapshotControls,
  type StreamCaller,
} from '../../api/index.ts';
import { failureOfCall } from '../../client/index.ts';
import { invariant } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { CallPort } from '../cluster/peers/call-port.ts';
import type { MainLink } from './main-link.ts';
import { RESTORE_SNAPSHOT, SAVE_SNAPSHOT } from './messages.ts';
import { handleStreams, openStream, sendOn } from './streams.ts';

interface Saving {
  readonly caller: Omit<StreamCaller, 'signal'>;
  readonly form: Parameters<SnapshotControls['save']>[1];
}

interface Restoring {
  readonly caller: Omit<StreamCaller, 'signal'>;
  readonly options: Omit<RestoreOptions, 'onWarning' | 'onReport'>;
}

/** Snapshots for the clients of a worker. Only the main process can take and restore them. */
export function snapshotsOfMain(link: Pick<MainLink, 'channel'>): SnapshotControls {
  return {
    async *save({ signal, ...caller }, form) {
      const stream = openStream(link, SAVE_SNAPSHOT, signal, { caller, form } satisfies Saving);
      stream.end();
      try {
        yield* stream as AsyncIterable<Uint8Array>;
      } catch (error) {
        throw failureOfCall(error as ServiceError);
      } finally {
        stream.cancel();
      }
    },
    async restore({ signal, ...caller }, chunks, { onWarning, onReport, ...options }) {
      const opening = { caller, options } satisfies Restoring;
      const stream = openStream(link, RESTORE_SNAPSHOT, signal, opening);
      const response = (async () => {
        for await (const bytes of stream as AsyncIterable<Buffer>) return bytes;
        return undefined;
      })();
      // The rejection is handled below, but the request may still be on its way when it fails.
      response.catch(() => undefined);
      try {
        for await (const chunk of chunks) {
          if (stream.destroyed) break;
          if (!stream.write(Buffer.from(chunk)))
            await Promise.race([once(stream, 'drain'), response]);
        }
        stream.end();
        const bytes = await response;
        invariant(bytes !== undefined, 'A restore without a failure has a result', {});
        const { revision, warnings, report } = deserialize(bytes) as RestoreResult;
        for (const warning of warnings) onWarning?.(warning);
        if (report !== undefined) onReport?.(report);
        return revision;
      } catch (error) {
        throw isOfCall(error) ? failureOfCall(error) : error;
      }
    },
  };
}

/** Answers the calls of `snapshotsOfMain`. */
export function handleSnapshots(
  port: Pick<CallPort, 'answer'>,
  controls: SnapshotControls,
  log: Logger,
): void {
  handleStreams<Saving>(port, SAVE_SNAPSHOT, log, async (call, { caller, form }, signal) => {
    for await (const chunk of controls.save({ ...caller, signal }, form))
      await sendOn(call, chunk, signal);
  });
  handleStreams<Restoring>(
    port,
    RESTORE_SNAPSHOT,
    log,
    async (call, { caller, options }, signal, rest) => {
      const chunks = { [Symbol.asyncIterator]: () => rest };
      call.send(serialize(await restoreResult(controls, { ...caller, signal }, chunks, options)));
    },
  );
}

function isOfCall(error: unknown): error is ServiceError {
  return error instanceof Error && 'metadata' in error;
}
