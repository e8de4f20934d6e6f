import { randomBytes } from 'node:crypto';
import { type Cancellation, hex, utf8Text } from '../../../lib/index.ts';
import { snapshotParts } from '../../../store/index.ts';
import { packName } from '../backup-name.ts';
import { readFrames } from '../snapshots/snapshot-file.ts';
import type { BackupStorage } from '../storage/backup-storage.ts';
import type { Base } from './base.ts';
import { PACK_MAGIC, packed, packedBytes } from './pack.ts';
import { digestOf, encodeList, type Pack, ROW_BYTES, type Row, writeRow } from './piece-list.ts';

const MARK_BYTES = 4;
const REMOVING_MS = 10_000;
const ROWS_A_BLOCK = 4_096;

/**
 * Stores a snapshot file as a list of pieces, and sends only those that no pack of the base has. The list is written
 * last. Until then the backup does not exist, and a crash leaves only a pack that no list names.
 *
 * @param file a whole snapshot file.
 * @returns how many bytes were sent.
 */
export async function writeInPieces(
  file: AsyncIterable<Uint8Array>,
  to: { readonly storage: BackupStorage; readonly name: string; readonly base: Base },
  signal: Cancellation,
): Promise<number> {
  const { storage, name, base } = to;
  const frames = readFrames(file);
  const header = await frames.next();
  const own = packName(name, hex(randomBytes(MARK_BYTES)));
  const rows = new Rows([...base.packs, { name: own, bytes: 0 }]);
  const ends = { start: new Uint8Array(), end: new Uint8Array() };
  let at = 0;
  async function* pack(): AsyncGenerator<Uint8Array> {
    at = PACK_MAGIC.length;
    yield PACK_MAGIC;
    for await (const part of snapshotParts(frames)) {
      if (part.kind !== 'pieces') {
        ends[part.kind] = Uint8Array.from(part.bytes);
        continue;
      }
      const unknown: Uint8Array[] = [];
      for (const piece of part.pieces) {
        const digest = digestOf(piece);
        const known = base.pieces?.find(digest);
        rows.push(known ?? { digest, pack: base.packs.length, offset: at }, packedBytes(piece));
        if (known !== undefined) continue;
        unknown.push(...packed(piece));
        at += packedBytes(piece);
      }
      if (unknown.length > 0) yield Buffer.concat(unknown);
    }
  }
  await storage.write(own, pack(), signal);
  try {
    const list = encodeList({
      ...rows.finish(at),
      ...ends,
      header: utf8Text(header.value ?? new Uint8Array()),
    });
    await storage.write(name, each(list), signal);
    return at + list.reduce((bytes, part) => bytes + part.length, 0);
  } catch (error) {
    // If this fails, `sweepPacks` removes the pack after a day.
    await storage.remove(own, AbortSignal.timeout(REMOVING_MS)).catch(() => undefined);
    throw error;
  }
}

/** Collects the rows of a list, and counts how many bytes of each pack they use. */
class Rows {
  readonly #packs: readonly Pick<Pack, 'name' | 'bytes'>[];
  readonly #used: number[];
  readonly #blocks: Buffer[] = [];
  #count = 0;

  constructor(packs: readonly Pick<Pack, 'name' | 'bytes'>[]) {
    this.#packs = packs;
    this.#used = packs.map(() => 0);
  }

  push(row: Row, bytes: number): void {
    const at = this.#count % ROWS_A_BLOCK;
    if (at === 0) this.#blocks.push(Buffer.alloc(ROWS_A_BLOCK * ROW_BYTES));
    const block = this.#blocks.at(-1);
    if (block !== undefined) writeRow(block, at * ROW_BYTES, row);
    this.#used[row.pack] = (this.#used[row.pack] ?? 0) + bytes;
    this.#count++;
  }

  /** @param ownBytes size of the last pack, which is complete only now. */
  finish(ownBytes: number): { readonly packs: readonly Pack[]; readonly rows: Buffer } {
    const last = this.#packs.length - 1;
    const packs = this.#packs.map(({ name, bytes }, at) => ({
      name,
      bytes: at === last ? ownBytes : bytes,
      used: this.#used[at] ?? 0,
    }));
    return { packs, rows: Buffer.concat(this.#blocks, this.#count * ROW_BYTES) };
  }
}

async function* each(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* await Promise.resolve(parts);
}
