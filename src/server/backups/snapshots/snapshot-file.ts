import { createHash } from 'node:crypto';
import { CodecError, NewerFormatError, StrongroomError } from '../../../lib/index.ts';
import type { LogIndex, NodeId, SnapshotMeta, Term } from '../../../raft/index.ts';
import { type SnapshotReader, verifySnapshot } from '../../../store/index.ts';
import { refuseHalfRestored } from './half-restored.ts';
import { unarchived } from './snapshot-archive.ts';
import { invalid } from './snapshot-failure.ts';
import { parseHeader, type SnapshotHeader } from './snapshot-header.ts';
import { changed, findKeyring, macRemoved } from './snapshot-mac.ts';

export const SNAPSHOT_FILE_FORMAT = 1;
const MAGIC = `strongroom snapshot ${SNAPSHOT_FILE_FORMAT}\n`;
/** The format of the list of a backup in pieces, which is not a snapshot by itself: see `backups/incremental/`. */
export const PIECE_LIST_FORMAT = 2;
/** Matches the first line of a snapshot in any format. A later format has a higher number. */
const ANY_MAGIC = /^strongroom snapshot (\d{1,6})\n/;
const LENGTH_BYTES = 4;
const FRAME_BYTES_MAX = 1024 * 1024;

/**
 * A snapshot as a file: a line that names the format, a header, then the store's own chunks, each after its length. The
 * store checks the content of the chunks.
 */
export async function* toFile(
  header: SnapshotHeader,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield* fileOf(Buffer.from(JSON.stringify(header)), await refuseHalfRestored(chunks));
}

/** @param header as it is in the file. */
export async function* fileOf(
  header: Uint8Array,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield Buffer.from(MAGIC);
  yield framed(header);
  for await (const chunk of chunks) yield framed(chunk);
}

/**
 * Splits a file into its parts again. Its records can be trusted only after `chunks` has ended, and the header has
 * passed `ForeignSeals.authenticate`.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function openSnapshotFile(bytes: AsyncIterable<Uint8Array>): Promise<{
  readonly header: SnapshotHeader;
  readonly meta: SnapshotMeta;
  readonly chunks: AsyncIterable<Uint8Array>;
}> {
  const frames = readFrames(bytes);
  const first = await frames.next();
  if (first.done === true) throw invalid('it is empty');
  const header = parseHeader(first.value);
  const { voters, learners, removed } = header.membership;
  const checked =
    header.authentication === undefined
      ? refuseHalfRestored(frames, refuseRemovedMac)
      : refuseHalfRestored(comparedWith(header.authentication.sha256, frames));
  return {
    header,
    meta: {
      index: header.index as LogIndex,
      term: header.term as Term,
      membership: {
        voters: voters as NodeId[],
        learners: learners as NodeId[],
        removed: removed as NodeId[],
      },
    },
    chunks: await checked.catch((error: unknown) => {
      throw failureOfFile(error);
    }),
  };
}

/**
 * Reads a file to its end, and checks everything that can be checked without a seal.
 *
 * @param visit called with each record, sorted by key.
 * @returns its header, and the size of its content in bytes.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function verifySnapshotFile(
  file: AsyncIterable<Uint8Array>,
  visit?: (key: Uint8Array, value: Uint8Array) => void,
): Promise<{ readonly header: SnapshotHeader; readonly bytes: number }> {
  const { header, meta, chunks } = await openSnapshotFile(file);
  let bytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  try {
    await verifySnapshot(meta, counted(), visit);
  } catch (error) {
    throw failureOfFile(error);
  }
  return { header, bytes };
}

/** Rewords an error of the store for people who have a snapshot file, instead of nodes that install one. */
export function failureOfFile(error: unknown): unknown {
  const why = error instanceof StrongroomError ? error.cause : undefined;
  if (why instanceof NewerFormatError) return newer(why.message);
  return why instanceof CodecError ? invalid(why.message, error) : error;
}

/** The header of a file, unchanged, and its chunks. @throws StrongroomError `store.snapshot-invalid` */
export async function* readFrames(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0);
  let seenMagic = false;
  for await (const part of unarchived(bytes)) {
    rest = rest.length === 0 ? Buffer.from(part) : Buffer.concat([rest, part]);
    if (!seenMagic) {
      if (rest.length < MAGIC.length) continue;
      requireFormat(rest.subarray(0, MAGIC.length + 5).toString('latin1'));
      seenMagic = true;
      rest = rest.subarray(MAGIC.length);
    }
    while (rest.length >= LENGTH_BYTES) {
      const length = rest.readUInt32BE(0);
      if (length > FRAME_BYTES_MAX) throw invalid('a part of it is too long');
      if (rest.length < LENGTH_BYTES + length) break;
      yield rest.subarray(LENGTH_BYTES, LENGTH_BYTES + length);
      rest = rest.subarray(LENGTH_BYTES + length);
    }
  }
  if (!seenMagic || rest.length > 0) throw invalid('it is truncated');
}

/** @param start the first bytes of a file. @throws StrongroomError `store.snapshot-invalid`, `store.too-new` */
export function requireFormat(start: string): void {
  if (start.startsWith(MAGIC)) return;
  const format = Number(ANY_MAGIC.exec(start)?.[1] ?? 0);
  if (format === PIECE_LIST_FORMAT) {
    throw invalid(
      'it is only the index of a backup, whose pieces are stored beside the original; use the backup in its original location',
    );
  }
  throw format > SNAPSHOT_FILE_FORMAT
    ? newer(`its format is ${format}, and this release reads ${SNAPSHOT_FILE_FORMAT}`)
    : invalid('it is not a Strongroom snapshot');
}

/** The error for a snapshot of a later release. It is separate, because another copy would not help. */
function newer(why: string): StrongroomError {
  return new StrongroomError(
    'store.too-new',
    `Cannot use the snapshot: a newer release of Strongroom wrote it (${why}). Nothing was changed; use that release`,
  );
}

/** Passes the chunks on, and fails at their end unless they have this hash. */
async function* comparedWith(
  sha256: string,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) {
    hash.update(framed(chunk));
    yield chunk;
  }
  if (hash.digest('hex') !== sha256) throw changed();
}

async function refuseRemovedMac(reader: SnapshotReader): Promise<void> {
  if ((await findKeyring(reader)).needsMac) throw macRemoved();
}

export function framed(bytes: Uint8Array): Uint8Array {
  const out = Buffer.allocUnsafe(LENGTH_BYTES + bytes.length);
  out.writeUInt32BE(bytes.length);
  out.set(bytes, LENGTH_BYTES);
  return out;
}
