/**
 * Keeps an audit file from filling its volume. Records are only deleted when the volume needs their space, and when
 * every target has them. Only sizes decide, so a wrong clock deletes nothing.
 */
import { rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Counter, Logger, Metrics } from '../../lib/telemetry/index.ts';
import { type FileSink, rotatedFiles, type Shipper } from '../../plugins/audit/index.ts';
import { type Space, spaceAt } from '../data-directory/space.ts';

/** A file is rotated at this share of its volume, or at the maximum. The other limits are multiples of that size. */
const FILE_SHARE = 1 / 100;
const FILE_BYTES_MAX = 1024 ** 3;
/** Free space for the state, for restores and for workers. It is more than the space at which a node warns. */
const FREE_FILES = 25;
/** The newest records always stay, so that a program that fills the volume cannot erase the log. */
const RETAINED_FILES = 5;

export interface AuditRotationOptions {
  readonly sink: FileSink;
  /** The targets that receive this sink's records. */
  readonly targets: readonly Pick<Shipper, 'name' | 'arrived'>[];
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Measures the volume of a folder. The default asks the operating system. */
  readonly spaceOf?: (folder: string) => Promise<Space>;
}

export class AuditRotation {
  readonly #options: AuditRotationOptions;
  readonly #deleted: Counter;
  /** The target that prevented a deletion in the last round. */
  #waitsFor: string | undefined;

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
    const { sink, spaceOf = spaceAt } = this.#options;
    const { freeBytes, sizeBytes } = await spaceOf(dirname(sink.target));
    const fileBytes = Math.min(sizeBytes * FILE_SHARE, FILE_BYTES_MAX);
    // Some network file systems report no size.
    if (fileBytes === 0) return;
    await this.#free(FREE_FILES * fileBytes - freeBytes, RETAINED_FILES * fileBytes);
    if (sink.fileBytes >= fileBytes) await sink.rotate();
  }

  async #free(lackingBytes: number, retainedBytes: number): Promise<void> {
    const { sink, targets, log } = this.#options;
    const waitedFor = this.#waitsFor;
    this.#waitsFor = undefined;
    if (lackingBytes <= 0) return;
    // Files with higher numbers belong to an earlier chain.
    const own = (await rotatedFiles(sink.target)).filter(
      ({ last }) => last <= sink.head().sequence,
    );
    const files = await Promise.all(
      own.map(async (file) => ({ ...file, bytes: (await stat(file.path)).size })),
    );
    const storedBytes = files.reduce((sum, { bytes }) => sum + bytes, sink.fileBytes);
    let freedBytes = 0;
    for (const { path, last, bytes } of files) {
      if (freedBytes >= lackingBytes || storedBytes - freedBytes - bytes < retainedBytes) return;
      this.#waitsFor = targets.find(({ arrived }) => arrived < last)?.name;
      if (this.#waitsFor === undefined) {
        await this.#delete(path, last);
        freedBytes += bytes;
        continue;
      }
      if (this.#waitsFor !== waitedFor)
        log.error(
          { sink: sink.name, target: this.#waitsFor },
          'The disk is filling up with audit records that a target has not received: repair the target, or remove it from audit.targets',
        );
      return;
    }
  }

  async #delete(path: string, last: number): Promise<void> {
    const { sink, targets, log } = this.#options;
    // The record comes first, so that a crash cannot leave a deletion without it. A full disk only takes it afterwards.
    const isRecorded = await sink.recordDeletion(last).then(
      () => true,
      () => false,
    );
    await rm(path);
    this.#deleted.add(1, { sink: sink.name });
    const facts = { sink: sink.name, file: path };
    if (targets.length > 0) log.info(facts, 'Deleted the oldest audit file to free disk space');
    else
      log.warn(
        facts,
        'Deleted the oldest audit file to free disk space. No target has its records: set audit.targets to keep them',
      );
    if (!isRecorded) await sink.recordDeletion(last);
  }
}
