/**
 * A snapshot that arrives over several connections.
 *
 * The store sees one uninterrupted sequence of chunks. It writes them beside the present state, and switches only after
 * it has verified every checksum and the hash over all of them. So a wrong continuation is refused like any damage.
 * Nothing about a transfer is stored: if either node restarts or loses its disk, the id is unknown, and a new snapshot
 * begins. A snapshot has only committed state, so a new leader or a restore merely adds entries after it. One from
 * before a recovery is not resumed. Clocks decide only how long a source waits.
 */

import { PassThrough } from 'node:stream';
import { deferred, StrongroomError } from '../../lib/index.ts';
import type { NodeId, SnapshotMeta } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import type { FollowRequestMessage } from '../peer-channel.ts';

/** More than any chunk has. The store refuses what a source sends beyond it. */
const PIECES_MAX = 64;

interface Transfer {
  /** Empty if the source cannot resume. */
  readonly id: string;
  readonly index: number;
  readonly chunks: PassThrough;
  readonly installed: Promise<void>;
  /** The start of the next chunk. */
  readonly pieces: Uint8Array[];
  bytes: number;
}

/** Installs a replica's snapshots, and knows which source retains the rest of one, or the log after it. */
export class IncomingSnapshot {
  readonly #store: Pick<Store, 'installSnapshot'>;
  #transfer: Transfer | undefined;
  #source: NodeId | undefined;
  #isRetryDue = false;
  #hasDeclined = false;

  constructor(store: Pick<Store, 'installSnapshot'>) {
    this.#store = store;
  }

  /** The source that deserves the next attempt, although it was just lost. Only progress earns it another one. */
  takeRetry(): NodeId | undefined {
    const source = this.#isRetryDue ? this.#source : undefined;
    this.#isRetryDue = false;
    return source;
  }

  /** The fields of the greeting that ask `node` to continue. */
  resumption(node: NodeId, indexMin: number): FollowRequestMessage {
    const transfer = this.#transfer;
    if (transfer === undefined || node !== this.#source || transfer.index < indexMin) return {};
    return { snapshotId: transfer.id, snapshotOffset: transfer.bytes };
  }

  /** Starts or continues a transfer. @throws StrongroomError `replication.behind` if another source is tried first */
  async start(node: NodeId, id: string, meta: SnapshotMeta): Promise<'started' | 'resumed'> {
    if (node === this.#source && id === this.#transfer?.id) return 'resumed';
    if (node === this.#source && this.#transfer === undefined) {
      this.#source = undefined;
      throw declined('it has not retained the log after its last one');
    }
    if (this.#source !== undefined && node !== this.#source && !this.#hasDeclined) {
      // The network works again, so the previous source is probably reachable, too.
      this.#hasDeclined = true;
      this.#isRetryDue = true;
      throw declined(`node ${this.#source} may continue its own`);
    }
    await this.abandon();
    const chunks = new PassThrough({ objectMode: true, highWaterMark: 1 });
    const reading = deferred<void>();
    const installed = this.#store.installSnapshot(meta, {
      [Symbol.asyncIterator]() {
        reading.resolve();
        return chunks[Symbol.asyncIterator]();
      },
    });
    // The failure is thrown by the next call that waits for the store.
    installed.catch(() => chunks.destroy());
    this.#transfer = { id, index: meta.index, chunks, installed, pieces: [], bytes: 0 };
    this.#source = id === '' ? undefined : node;
    // The source's time limit must not run while the store prepares its disk.
    await Promise.race([reading.promise, installed]).catch(() => this.finish());
    return 'started';
  }

  /** Resolves when the store can take more. */
  async add(piece: Uint8Array, chunkContinues: boolean): Promise<void> {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    const { chunks, pieces } = transfer;
    this.#advance();
    transfer.bytes += piece.length;
    pieces.push(piece);
    if (chunkContinues && pieces.length < PIECES_MAX) return;
    if (!chunks.destroyed && !chunks.write(Buffer.concat(pieces.splice(0)))) await drained(chunks);
    if (chunks.destroyed) await this.finish();
  }

  /** Resolves when the snapshot is verified and in use. @throws StrongroomError `store.snapshot-invalid` */
  async finish(): Promise<void> {
    const transfer = this.#transfer;
    this.#transfer = undefined;
    transfer?.chunks.end();
    try {
      await transfer?.installed;
    } catch (error) {
      this.#source = undefined;
      throw error;
    }
  }

  /** Call it before entries of `node` are applied, which make an unfinished snapshot useless. */
  beforeEntries(node: NodeId): Promise<void> | undefined {
    if (node === this.#source) this.#advance();
    return this.#transfer === undefined ? undefined : this.abandon();
  }

  /** From now on, any source will do. */
  caughtUp(): void {
    if (this.#transfer === undefined) this.#source = undefined;
  }

  /** Removes an unfinished snapshot from the disk. The state is unchanged. */
  async abandon(): Promise<void> {
    const transfer = this.#transfer;
    this.#transfer = undefined;
    this.#source = undefined;
    transfer?.chunks.destroy();
    await transfer?.installed.catch(() => undefined);
  }

  #advance(): void {
    this.#isRetryDue = true;
    this.#hasDeclined = false;
  }
}

function drained(stream: PassThrough): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off('drain', done).off('close', done);
      resolve();
    };
    stream.on('drain', done).on('close', done);
  });
}

function declined(because: string): StrongroomError {
  return new StrongroomError('replication.behind', `Declined a new snapshot, because ${because}`);
}
