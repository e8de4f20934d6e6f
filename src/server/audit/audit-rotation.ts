/**
 * Keeps an audit file from filling its volume. Records are only deleted when the volume needs their space, and when
 * no target waits for them. Without a target they must also have a least age, or any client could push them out by
 * sending requests. The age only prevents deletions, so a wrong clock deletes nothing that the sizes would keep.
 */
import { rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Cancellation, Semaphore, systemClock } from '../../lib/index.ts';
import type { Counter, Logger, Metrics } from '../../lib/telemetry/index.ts';
import {
  compressRotated,
  type FileSink,
  rotatedFiles,
  type Shipper,
} from '../../plugins/audit-sinks/index.ts';
import { refusesBelow, type Space, spaceAt } from '../machine/data-directory/space.ts';

/** A file is rotated at this share of its volume, or at the maximum. The other limits are multiples of that size. */
const FILE_SHARE = 1 / 100;
const FILE_BYTES_MAX = 1024 ** 3;
/** Free space for the state, for restores and for workers. It is more than the space at which a node warns. */
const FREE_FILES = 25;
/** The newest records always stay, so that a program that fills the volume cannot erase the log. */
const RETAINED_FILES = 5;
const AGE_MIN_MS = 86_400_000;

export interface AuditRotationOptions {
  readonly sink: FileSink;
  /** The targets that receive this sink's records. */
  readonly targets: readonly Pick<Shipper, 'name' | 'arrived'>[];
  /** How long records stay if there is no target. */
  readonly ageMinMs?: number | undefined;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Measures the volume of a folder. The default asks the operating system. */
  readonly spaceOf?: (folder: string) => Promise<Space>;
}

export class AuditRotation {
  readonly #options: AuditRotationOptions;
  readonly #deleted: Counter;
  /** The reason why the last round could not delete a file. It is stored so that it is logged only once. */
  #obstacle: string | undefined;
  /** The sequence number in the last deletion record, so that a retry does not write it again. */
  #recorded = 0;
  /** Held while files are deleted, or replaced by compressed ones. */
  readonly #naming = new Semaphore(1);

  constructor(options: AuditRotationOptions) {
    this.#options = options;
    this.#deleted = options.metrics.counter({
      name: 'strongroom_audit_deleted_files_total',
      help: 'Rotated audit files that the node deleted to free disk space',
      labels: ['sink'],
    });
    this.#deleted.add(0, { sink: options.sink.name });
  }

  /** Deletes and rotates what is due. Deleting comes first, because a new file may need the space. */
  async run(): Promise<void> {
    const { sink, log, spaceOf = spaceAt } = this.#options;
    const { freeBytes, sizeBytes } = await spaceOf(dirname(sink.target));
    const fileBytes = Math.min(sizeBytes * FILE_SHARE, FILE_BYTES_MAX);
    // Some network file systems report no size.
    if (fileBytes === 0) return;
    try {
      const obstacle = await this.#naming.use(undefined, () =>
        this.#free(FREE_FILES * fileBytes - freeBytes, RETAINED_FILES * fileBytes),
      );
      if (obstacle !== undefined && obstacle !== this.#obstacle)
        log.error(
          { sink: sink.name, obstacle },
          'The disk is filling up, and the oldest audit file cannot be deleted',
        );
      this.#obstacle = obstacle;
      // The last space is left to the Raft log, which would stop the node, and could not wait for a file to age.
      const isFull = freeBytes < Math.min(refusesBelow({ sizeBytes }) / 4, fileBytes);
      sink.isDiskFull = isFull && obstacle !== undefined;
    } finally {
      if (sink.fileBytes >= fileBytes) await sink.rotate();
    }
  }

  /** Compresses what is due. It may run beside `run`, which must not wait for it. */
  compress(signal: Cancellation): Promise<void> {
    return compressRotated(this.#options.sink.target, this.#naming, signal);
  }

  /** Deletes the oldest files. Returns the reason if it cannot, and an operator can help. */
  async #free(lackingBytes: number, retainedBytes: number): Promise<string | undefined> {
    if (lackingBytes <= 0) return undefined;
    const { sink, targets, ageMinMs = AGE_MIN_MS } = this.#options;
    const files = await Promise.all(
      (await rotatedFiles(sink.target)).map(async (file) => {
        const { size, mtimeMs } = await stat(file.path);
        return { ...file, bytes: size, mtimeMs };
      }),
    );
    const storedBytes = files.reduce((sum, { bytes }) => sum + bytes, sink.fileBytes);
    // A file is older than its successors, even if a wrong clock has dated it later.
    const oldUntil =
      files.findLast(({ mtimeMs }) => systemClock.wallMs() - mtimeMs >= ageMinMs)?.last ?? 0;
    let freedBytes = 0;
    for (const { path, last, bytes } of files) {
      if (freedBytes >= lackingBytes) break;
      const behind = targets.find(({ arrived }) => arrived < last);
      if (behind !== undefined)
        return `target "${behind.name}" has not received it: repair the target, or remove it from audit.targets`;
      if (storedBytes - freedBytes - bytes < retainedBytes) {
        // A file that grew before it was rotated may take more space than is left for its successors.
        return bytes > retainedBytes
          ? `${path} also has the newest records: move it to an archive`
          : undefined;
      }
      if (targets.length === 0 && ageMinMs > 0 && last > oldUntil)
        return `${path} is too recent and was not forwarded: archive it, enlarge the volume, or lower ageMinMs in audit.files`;
      await this.#delete(path, last);
      freedBytes += bytes;
    }
    return undefined;
  }

  async #delete(path: string, last: number): Promise<void> {
    const { sink, log } = this.#options;
    sink.isDiskFull = false;
    const record = async () => {
      if (this.#recorded !== last) await sink.recordDeletion(last);
      this.#recorded = last;
    };
    // The record comes first, so that a crash cannot leave a deletion without it. A full disk only takes it afterwards.
    await record().catch(() => undefined);
    await rm(path);
    this.#deleted.add(1, { sink: sink.name });
    log.warn(
      { sink: sink.name, file: path },
      'Deleted the oldest audit file to free disk space. Only what was forwarded or archived remains of it',
    );
    await record();
  }
}
