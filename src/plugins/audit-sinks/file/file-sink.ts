import { type FileHandle, rename } from 'node:fs/promises';
import {
  type Clock,
  deferred,
  fromHex,
  StrongroomError,
  SYNCS_BY_WRITE,
  type Timer,
} from '../../../lib/index.ts';
import type { Counter, Histogram, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { AuditRecord, AuditSink } from '../../../vault/index.ts';
import {
  CHAIN_BYTES_MAX,
  type ChainHead,
  DELETION_EVENT,
  EMPTY_CHAIN,
  LINE_BYTES_MAX,
  TORN_END_EVENT,
} from '../verify/chained-line.ts';
import { openAuditFile } from './audit-file.ts';
import { type ChainFile, type OpenFile, openChainFile, type TornEnd } from './chain-file.ts';
import { inodeOf } from './chain-files.ts';
import { recordsMaxIn } from './intact-runs.ts';
import { LineBuffer } from './line-buffer.ts';
import { rotatedFiles, rotatedPath } from './rotated-files.ts';
import { SinkHealth } from './sink-health.ts';
import { type Batch, WaitingBatches, type WaitingRecord } from './waiting-batches.ts';

/** The most records that wait for the write in progress. Further ones are rejected, together with their requests. */
const WAITING_RECORDS_MAX = 10_000;
/** The maximum size of a record's own fields. The line also contains its position in the chain. */
const MEMBERS_BYTES_MAX = LINE_BYTES_MAX - CHAIN_BYTES_MAX;
/** A write that takes longer is considered hanging: the waiting records are rejected, and no others start to wait. */
const WRITE_MS_MAX = 2_000;
/** The most turns of the event loop in which records are gathered. */
const TURNS_MAX = 4;
/** The type of records about the sink itself. No request depends on them. */
const OF_SINK = 'sink';

export interface FileSinkOptions {
  readonly path: string;
  /** The file's permissions. Default: 0600. */
  readonly mode?: number | undefined;
  readonly name: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** If set, a record counts as written when it is on the disk; otherwise when the operating system has it. */
  readonly isSynced?: boolean;
  /**
   * The chain's last record, for a new file: the newest head that the cluster committed for this sink. Without it, a
   * new file begins its own chain, at record 1.
   */
  readonly startAfter?: ChainHead;
  /** Opens the file; the machine's own function by default. */
  readonly openFile?: OpenFile;
}

export interface FileSink extends AuditSink {
  /** False from a failed or hanging write until the next successful one. */
  readonly isHealthy: boolean;
  onHealthChange(listener: () => void): () => void;
  /** While this is set, each write fails, so that the rest of the volume stays free. */
  isDiskFull: boolean;
  /**
   * Opens the file by its name again after log rotation has moved it. The chain continues in the new file. Waits for
   * the write in progress.
   * @throws StrongroomError `audit.sink-failed`; in that case the sink continues with the old file.
   */
  reopen(): Promise<void>;
  /** The size of the file that is being written. */
  readonly fileBytes: number;
  /**
   * Names the file after its last record, and continues the chain in a new one. If the disk hangs, it resolves before
   * that is done, and the sink is unhealthy.
   * @throws StrongroomError `audit.sink-failed`; in that case the sink continues with the old file.
   * @throws Error if the old file cannot be synced; the sink already writes to the new one.
   */
  rotate(): Promise<void>;
  /** Records in the chain that the node deletes its records up to this one. */
  recordDeletion(until: number): Promise<void>;
}

/**
 * An audit sink that appends chained lines of JSON to a file of mode 0600.
 *
 * @throws StrongroomError `audit.sink-failed`, `audit.chain-broken`
 */
export async function openFileSink(options: FileSinkOptions): Promise<FileSink> {
  const file = await openNamed(options);
  const previous = file.last === undefined ? await endOfRotated(options) : undefined;
  const head = file.last ?? previous?.last ?? options.startAfter ?? EMPTY_CHAIN;
  const damagedBytes = file.damagedBytes + (previous?.damagedBytes ?? 0);
  const sink = new ChainedFileSink(options, file, head, damagedBytes);
  const torn = file.torn ?? previous?.torn;
  if (torn === undefined) return sink;
  // A full disk causes torn lines. It must not keep the node from starting, because the node has to run for an operator
  // to free space. So the chain records the torn end as soon as it can be written.
  await sink.recordTornEnd(torn).catch(() => {
    const stop = sink.onHealthChange(() => {
      if (!sink.isHealthy) return;
      stop();
      sink.recordTornEnd(torn).catch((error: unknown) => {
        options.log.warn(
          { sink: options.name, error },
          'Could not record that a damaged end of the file was removed',
        );
      });
    });
  });
  return sink;
}

/**
 * Where the chain continues. It skips every number that a lost record may have had, so that readers see the gap, and no
 * target takes a new record for a duplicate.
 */
function afterLost(
  { name, log, startAfter = EMPTY_CHAIN }: FileSinkOptions,
  intact: ChainHead,
  damagedBytes: number,
): ChainHead {
  const sequence = intact.sequence + recordsMaxIn(damagedBytes);
  if (damagedBytes === 0 && sequence >= startAfter.sequence) return intact;
  log.error(
    { sink: name, code: 'audit.head-refused', lastIntact: intact.sequence, damagedBytes },
    'The end of the audit file is damaged or missing, so its chain continues after a gap. Check it with "audit verify"',
  );
  return sequence > startAfter.sequence ? { ...intact, sequence } : startAfter;
}

/** The end of the newest rotated file. Just after a rotation, it is ahead of the committed heads. */
async function endOfRotated({
  path,
  startAfter = EMPTY_CHAIN,
}: FileSinkOptions): Promise<Partial<Pick<ChainFile, 'last' | 'torn' | 'damagedBytes'>>> {
  const newest = (await rotatedFiles(path)).at(-1);
  if (newest === undefined || newest.last <= startAfter.sequence) return {};
  // The newest file is only a compressed one if somebody has removed its successor. The sink must not repair it.
  await using file = await openAuditFile(newest.path);
  if (file?.isCompressed !== false) return {};
  const { handle, last, torn, damagedBytes } = await openChainFile({
    path: newest.path,
    isSynced: false,
  });
  await handle.close();
  return {
    last: (last?.sequence ?? 0) > startAfter.sequence ? last : undefined,
    torn,
    damagedBytes,
  };
}

class ChainedFileSink implements FileSink {
  readonly kind = 'file';
  readonly hasLostEnd: boolean;
  isDiskFull = false;
  readonly #options: FileSinkOptions;
  readonly #records: Counter;
  readonly #failures: Counter;
  readonly #writeSeconds: Histogram;
  readonly #health: SinkHealth;
  #file: ChainFile;
  #head: ChainHead;
  readonly #waiting = new WaitingBatches();
  readonly #lines = new LineBuffer();
  /** Runs work on the file one at a time: batches and reopening. */
  #turn: Promise<void> = Promise.resolve();
  #isScheduled = false;
  #isClosed = false;
  /** Bytes of a failed write may follow the whole lines. */
  #needsRepair = false;
  /** Resolves when the current write begins to hang; replaced when that write has ended. */
  #hanging = deferred<void>();
  #isHanging = false;

  constructor(options: FileSinkOptions, file: ChainFile, intact: ChainHead, damagedBytes: number) {
    this.#options = options;
    this.#file = file;
    this.#head = afterLost(options, intact, damagedBytes);
    this.hasLostEnd = this.#head !== intact;
    const { name, clock, log, metrics } = options;
    const probe = (refused: number) => this.#probe(refused);
    this.#health = new SinkHealth({ name, clock, log, metrics, probe });
    const labels = ['sink'];
    this.#records = options.metrics.counter({
      name: 'strongroom_audit_records_total',
      help: 'Audit records written',
      labels,
    });
    this.#failures = options.metrics.counter({
      name: 'strongroom_audit_failures_total',
      help: 'Audit records that could not be written, so that their request was refused',
      labels,
    });
    // The counter is created at the start, because Prometheus sees no increase in a series whose first value is not 0.
    this.#failures.add(0, { sink: name });
    this.#writeSeconds = options.metrics.histogram({
      name: 'strongroom_audit_write_seconds',
      help: 'Time to write one batch of audit records',
      labels,
      buckets: [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5],
    });
  }

  get name(): string {
    return this.#options.name;
  }

  get target(): string {
    return this.#options.path;
  }

  get isSynced(): boolean {
    return this.#options.isSynced === true;
  }

  get isHealthy(): boolean {
    return this.#health.isWorking;
  }

  get fileBytes(): number {
    return this.#file.wholeBytes;
  }

  onHealthChange(listener: () => void): () => void {
    return this.#health.onChange(listener);
  }

  append(record: AuditRecord): Promise<void> {
    return this.#append(record);
  }

  head(): { readonly sequence: number; readonly hash: Uint8Array } {
    return { sequence: this.#head.sequence, hash: fromHex(this.#head.hash) };
  }

  /** Records in the chain itself that the last write before this start was interrupted. */
  async recordTornEnd(torn: TornEnd): Promise<void> {
    const { name, log } = this.#options;
    log.warn(
      { sink: name, bytes: torn.bytes },
      'Removed an incomplete record from the end of the audit file',
    );
    const { bytes: tornBytes, sha256: tornSha256 } = torn;
    await this.#appendSinkEvent({ event: TORN_END_EVENT, tornBytes, tornSha256 });
  }

  recordDeletion(until: number): Promise<void> {
    return this.#appendSinkEvent({ event: DELETION_EVENT, until });
  }

  /** Tests a failed sink by appending a record that says how many requests it has rejected. */
  #probe(refused: number): void {
    this.#appendSinkEvent({ event: 'writes-again', refusedRecords: refused }).catch(() => {
      // The sink is still failing, and the health check tries again.
    });
  }

  #appendSinkEvent(fields: Readonly<Record<string, string | number>>): Promise<void> {
    const time = new Date(this.#options.clock.wallMs()).toISOString();
    const members = JSON.stringify({ time, ...fields }).slice(1, -1);
    return this.#append({ type: OF_SINK, members: [members] });
  }

  reopen(): Promise<void> {
    return this.#enqueue(async () => {
      await this.#repair().catch((error: unknown) => {
        // The old file is abandoned; `audit verify` will find the torn line at its end.
        this.#options.log.warn(
          { sink: this.name, cause: error },
          'Left an incomplete line in the previous audit file',
        );
      });
      const next = await openNamed(this.#options);
      const isSame = next.inode === this.#file.inode;
      if (!isSame && next.wholeBytes > 0 && next.last?.hash !== this.#head.hash) {
        await next.handle.close();
        throw this.#failure('reopen', undefined, 'the file holds another chain, move it away');
      }
      await this.#continueIn(next).close();
    });
  }

  rotate(): Promise<void> {
    let old: FileHandle | undefined;
    const rotated = this.#enqueue(async () => {
      const deadline = this.#options.clock.after(WRITE_MS_MAX, () => this.#hang([]));
      old = await this.#rotate().finally(() => this.#finished(deadline));
    }).then(async () => {
      await using handle = old;
      // A power cut must not take this file's end and leave its successor. Requests need not wait for that.
      await handle?.datasync();
    });
    return Promise.race([rotated, this.#hanging.promise]);
  }

  /** Returns the old file, or undefined if there was nothing to do. */
  async #rotate(): Promise<FileHandle | undefined> {
    const { path } = this.#options;
    const rotated = rotatedPath(path, this.#head.sequence);
    // If another program has moved the file, its SIGHUP follows.
    if (this.#isClosed || (await inodeOf(path)) !== this.#file.inode) return undefined;
    if ((await inodeOf(rotated)) !== undefined)
      throw this.#failure('rotate', undefined, `${rotated} exists`);
    try {
      await this.#repair();
      await rename(path, rotated);
    } catch (error) {
      throw this.#failure('rotate', error);
    }
    try {
      return this.#continueIn(await openNamed(this.#options));
    } catch (error) {
      await rename(rotated, path);
      throw error;
    }
  }

  /** Returns the old file, which is still open. */
  #continueIn(next: ChainFile): FileHandle {
    const { handle } = this.#file;
    this.#file = next;
    this.#needsRepair = false;
    return handle;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#health.stop();
    // A hanging write may never end. The requests of its records were rejected.
    await Promise.race([this.#drain(), this.#hanging.promise]);
  }

  async #drain(): Promise<void> {
    // Writes all waiting records before the file is closed.
    await this.#enqueue(() => this.#writeBatch());
    while (this.#waiting.size > 0) await this.#enqueue(() => this.#writeBatch());
    await this.#enqueue(() => this.#file.handle.close());
  }

  #append(record: WaitingRecord): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#failure('append', undefined, 'it is closed'));
    if (this.#waiting.size >= WAITING_RECORDS_MAX) {
      return this.#reject(
        record,
        `${WAITING_RECORDS_MAX} records are already waiting for the disk`,
      );
    }
    if (this.#isHanging) return this.#reject(record, HANGS);
    const characters = record.members.reduce((sum, piece) => sum + piece.length, 0);
    // A character has at most three bytes of UTF-8, so most records need no exact count.
    if (characters * 3 > MEMBERS_BYTES_MAX && bytesOf(record) > MEMBERS_BYTES_MAX) {
      return this.#reject(record, `a record has at most ${MEMBERS_BYTES_MAX} bytes`);
    }
    const written = this.#waiting.add(record, characters);
    this.#schedule();
    return written;
  }

  /** Rejects one record without failing the sink. */
  #reject({ type }: WaitingRecord, because: string): Promise<never> {
    if (type !== OF_SINK) this.#failures.add(1, { sink: this.name });
    return Promise.reject(this.#failure('append', undefined, because));
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#gather(this.#waiting.size, 1);
  }

  /**
   * All records of one event loop turn share a write, and so do those of the next turns while each brings more, because
   * waking a thread to write costs more than the records.
   */
  #gather(before: number, turn: number): void {
    setImmediate(() => {
      const { size } = this.#waiting;
      if (size > before && turn < TURNS_MAX) this.#gather(size, turn + 1);
      else void this.#enqueue(() => this.#writeBatch());
    });
  }

  /** Runs `work` after the previous work, even if that failed. */
  #enqueue(work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Writes the oldest batch. It never rejects, because the batch's own promise reports the result. */
  async #writeBatch(): Promise<void> {
    this.#isScheduled = false;
    const batch = this.#waiting.take();
    if (batch === undefined) return;
    if (this.#waiting.size > 0) this.#schedule();
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const deadline = clock.after(WRITE_MS_MAX, () => this.#hang([batch]));
    const head = this.#chain(batch);
    try {
      await this.#write(this.#lines.bytes());
    } catch (error) {
      this.#needsRepair = true;
      if (!this.#isHanging) this.#refuse([batch], this.#failure('write', error));
      return;
    } finally {
      this.#finished(deadline);
    }
    this.#head = head;
    this.#health.wrote();
    this.#records.add(batch.records.length, { sink: this.name });
    const seconds = (clock.monotonicMs() - startedMs) / 1000;
    this.#writeSeconds.observe(seconds, { sink: this.name });
    batch.written.resolve();
  }

  /** Chains the records of a batch. They get their sequence numbers only here, so a failed write leaves no gap. */
  #chain({ records }: Batch): ChainHead {
    let head = this.#head;
    this.#lines.clear();
    for (const { type, members } of records) head = this.#lines.add(head, type, members);
    return head;
  }

  /** Ends the deadline of work on the file, which may have been hanging. */
  #finished(deadline: Timer): void {
    deadline.cancel();
    if (this.#isHanging) this.#hanging = deferred();
    this.#isHanging = false;
  }

  /** Rejects the records of a hanging write. If it succeeds later, the chain has records of rejected requests. */
  #hang(batches: readonly Batch[]): void {
    this.#isHanging = true;
    this.#refuse(
      [...batches, ...this.#waiting.takeAll()],
      this.#failure('write', undefined, HANGS),
    );
    this.#hanging.resolve();
  }

  #refuse(batches: readonly Batch[], failure: StrongroomError): void {
    const ofRequests = batches
      .flatMap(({ records }) => records)
      .filter(({ type }) => type !== OF_SINK).length;
    if (ofRequests > 0) this.#failures.add(ofRequests, { sink: this.name });
    this.#health.failed(ofRequests, failure);
    for (const { written } of batches) written.reject(failure);
  }

  async #write(bytes: Buffer): Promise<void> {
    if (this.isDiskFull) throw new Error('the disk is full');
    const { handle } = this.#file;
    await this.#repair();
    let done = 0;
    while (done < bytes.length) {
      const { bytesWritten } = await handle.write(bytes, done, bytes.length - done);
      done += bytesWritten;
    }
    if (this.isSynced && !SYNCS_BY_WRITE) await handle.datasync();
    this.#file.wholeBytes += bytes.length;
  }

  /** Truncates the remains of a failed write, which are only records of rejected requests. */
  async #repair(): Promise<void> {
    if (!this.#needsRepair) return;
    await this.#file.handle.truncate(this.#file.wholeBytes);
    this.#needsRepair = false;
  }

  #failure(doing: string, cause?: unknown, because?: string): StrongroomError {
    return sinkFailure(this.#options, doing, cause, because);
  }
}

const HANGS = `its last write has not finished within ${WRITE_MS_MAX} ms`;

function bytesOf({ members }: WaitingRecord): number {
  return members.reduce((sum, piece) => sum + Buffer.byteLength(piece), 0);
}

async function openNamed(options: FileSinkOptions): Promise<ChainFile> {
  try {
    return await openChainFile({ ...options, isSynced: options.isSynced === true });
  } catch (error) {
    if (error instanceof StrongroomError) throw error;
    throw sinkFailure(options, 'open', error);
  }
}

function sinkFailure(
  { name, path }: FileSinkOptions,
  doing: string,
  cause: unknown,
  because = cause instanceof Error ? cause.message : 'the disk refused it',
): StrongroomError {
  // Clients see why their request was not recorded, but they must not see the paths of this machine.
  const sink = ['append', 'write'].includes(doing)
    ? `to the audit sink "${name}"`
    : `the audit sink "${name}" (${path})`;
  return new StrongroomError('audit.sink-failed', `Cannot ${doing} ${sink}: ${because}`, {
    cause,
    details: { sink: name },
  });
}
