import { createHash } from 'node:crypto';
import {
  type Cancellation,
  earliestMs,
  hex,
  LinkedCancel,
  Pacer,
  restMsFor,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { Store } from '../../store/index.ts';
import { isForRetries } from '../../vault/index.ts';
import { backupName, extraName, namesOf } from './backup-name.ts';
import { baseAmong } from './incremental/base.ts';
import { sweepPacks } from './incremental/sweep-packs.ts';
import { writeInPieces } from './incremental/write-in-pieces.ts';
import type { TakenBackup } from './proof.ts';
import { authenticatedFile, type RootAccess } from './snapshots/authenticated-file.ts';
import { snapshotHeader } from './snapshots/snapshot-header.ts';
import { type BackupStorage, once } from './storage/backup-storage.ts';

const TRIES_MAX = 20;
const STEP_MS = 20;
const CORE_SHARE = 1 / 2;
const EXTRA_NOTE = 'This backup was taken outside the schedule. Later backups replace it.\n';

export interface TakeBackupOptions extends RootAccess {
  readonly store: Store;
  readonly clusterId: string;
  readonly storage: BackupStorage;
  /** Sends only pieces that changed, and shares the others with earlier backups. */
  readonly incremental: boolean;
  readonly isExtra?: boolean;
  readonly recordsPerSecondMax: number;
  readonly log?: Logger;
}

/**
 * Streams the state into the backup storage. At the same time it reads the local state at the same revision, so that
 * the copy can be compared with it.
 */
export async function takeBackup(
  options: TakeBackupOptions,
  signal: Cancellation,
): Promise<TakenBackup & { readonly name: string }> {
  const { clusterId, storage, clock, incremental } = options;
  await storage.tidy(namesOf(clusterId), signal);
  const files = await storage.list(namesOf(clusterId), signal);
  for (const pack of await sweepPacks(storage, files, earliestMs(clock), signal))
    options.log?.info({ pack }, 'Removed a pack that no backup needs');
  const base = incremental ? await baseAmong(storage, files, clock.wallMs(), signal) : undefined;
  using reading = new LinkedCancel(signal);
  const { source, content, history } = await openBoth(options, reading);
  // The promise is awaited below. This avoids an unhandled rejection until then.
  content.catch(() => undefined);
  await using opened = source;
  const takenAtMs = clock.wallMs();
  const revision = opened.meta.index;
  const name = backupName(clusterId, takenAtMs, revision);
  const hash = createHash('sha256');
  let bytes = 0;
  async function* paced(): AsyncGenerator<Uint8Array> {
    const pacer = new Pacer(clock, STEP_MS, (stepMs) =>
      sleep(clock, restMsFor(stepMs, CORE_SHARE)),
    );
    for await (const chunk of pacer.over(opened.chunks())) {
      signal.throwIfAborted();
      yield chunk;
    }
  }
  async function* counted(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of file) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  let sentBytes: number;
  try {
    const header = snapshotHeader(clusterId, takenAtMs, opened.meta);
    const file = counted(await authenticatedFile(header, paced, options));
    // The note comes first, so that no crash leaves an extra backup that counts as a scheduled one.
    if (options.isExtra === true) await storage.write(extraName(name), once(EXTRA_NOTE), signal);
    if (base === undefined) {
      await storage.write(name, file, signal);
      sentBytes = bytes;
    } else {
      sentBytes = await writeInPieces(file, { storage, name, base }, signal);
    }
  } catch (error) {
    reading.abort(error);
    throw error;
  }
  const { records, digest } = await content;
  return {
    name,
    takenAtMs,
    revision,
    bytes,
    sentBytes,
    sha256: hash.digest('hex'),
    records,
    content: hex(digest),
    history: hex(history),
  };
}

/** Opens the snapshot and a local view at one revision. Retries until nothing is applied between the two calls. */
async function openBoth(
  { store, clock, recordsPerSecondMax }: TakeBackupOptions,
  signal: Cancellation,
) {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    signal.throwIfAborted();
    const source = await store.openSnapshot(isForRetries);
    const { revision, digest } = store.digest();
    if (Number(revision) === Number(source.meta.index)) {
      let read = 0;
      const startMs = clock.monotonicMs();
      const pause = async (records: number) => {
        read += records;
        const aheadMs = (read / recordsPerSecondMax) * 1000 - (clock.monotonicMs() - startMs);
        if (aheadMs > 1) await sleep(clock, aheadMs);
      };
      const content = store.contentAt(revision, signal, pause, isForRetries);
      return { source, content, history: digest };
    }
    await source[Symbol.asyncDispose]();
  }
  throw new StrongroomError(
    'store.conflict',
    'Cannot take a backup: the state changed each time while it was being opened',
  );
}
