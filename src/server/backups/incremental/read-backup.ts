import { type Cancellation, hasCode, StrongroomError } from '../../../lib/index.ts';
import { type SnapshotPart, snapshotOf } from '../../../store/index.ts';
import { invalid } from '../snapshots/snapshot-failure.ts';
import { fileOf } from '../snapshots/snapshot-file.ts';
import type { BackupStorage } from '../storage/backup-storage.ts';
import { PackReader } from './pack.ts';
import { isList, LIST_MAGIC, type PieceList, ROW_BYTES, readList, rowAt } from './piece-list.ts';

/** Pieces are yielded in batches, because one asynchronous step for each would be slow. */
const BATCH_BYTES = 256 * 1024;

/** Reads a backup as one snapshot file, no matter how it is stored. */
export function readBackup(
  storage: Pick<BackupStorage, 'read'>,
  name: string,
  signal: Cancellation,
): AsyncGenerator<Uint8Array> {
  return asOneFile(storage.read(name, signal), (pack) => storage.read(pack, signal));
}

/**
 * Returns `stored` itself if it is a snapshot file. If it is a list, assembles the file from the pieces.
 *
 * @param readPack reads a pack from the same storage.
 * @throws StrongroomError `store.snapshot-invalid`, and the errors of the two sources.
 */
export async function* asOneFile(
  stored: AsyncIterable<Uint8Array>,
  readPack: (name: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const rest = restOf(stored);
  try {
    let start = Buffer.alloc(0);
    while (start.length < LIST_MAGIC.length) {
      const next = await rest.next();
      if (next.done === true) break;
      start = Buffer.concat([start, next.value]);
    }
    const all = followed(start, rest);
    const list = isList(start) ? await readList(all) : undefined;
    yield* list === undefined ? all : fileOfPieces(list, readPack);
  } finally {
    await rest.return(undefined);
  }
}

/** Yields the rest of a stream whose start was already read. */
async function* restOf(stored: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* stored;
}

async function* followed(
  start: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  if (start.length > 0) yield start;
  yield* rest;
}

async function* fileOfPieces(
  list: PieceList,
  readPack: (name: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const packs = list.packs.map(({ name }) => new PackReader(name, beside(name, readPack)));
  try {
    yield* fileOf(Buffer.from(list.header), snapshotOf(partsOf(list, packs)));
  } finally {
    for (const pack of packs) await pack[Symbol.asyncDispose]();
  }
}

async function* partsOf(
  { start, end, rows }: PieceList,
  packs: readonly PackReader[],
): AsyncGenerator<SnapshotPart> {
  yield { kind: 'start', bytes: start };
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  for (let at = 0; at < rows.length; at += ROW_BYTES) {
    const row = rowAt(rows, at);
    const pack = packs[row.pack];
    if (pack === undefined) throw invalid('the list of its pieces is damaged');
    const piece = await pack.piece(row);
    pieces.push(piece);
    bytes += piece.length;
    if (bytes < BATCH_BYTES) continue;
    yield { kind: 'pieces', pieces };
    pieces = [];
    bytes = 0;
  }
  yield { kind: 'pieces', pieces };
  yield { kind: 'end', bytes: end };
}

/** Reads a pack next to its list. An error names the missing file, because a person may have copied the list alone. */
async function* beside(
  name: string,
  readPack: (name: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  try {
    yield* readPack(name);
  } catch (error) {
    if (!hasCode(error, 'store.backup-depot-failed')) throw error;
    throw new StrongroomError(
      error.code,
      `${error.message}. Pieces of the backup are in ${name}, which belongs beside it`,
      { cause: error, details: { ...error.details, pack: name } },
    );
  }
}
