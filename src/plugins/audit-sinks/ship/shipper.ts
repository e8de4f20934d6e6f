import { backoffMs, CancelSource, type Clock, sleep } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Gauge, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { FileSink } from '../file/file-sink.ts';
import { LINE_BYTES_MAX } from '../verify/chained-line.ts';
import { ChainReader, type ReadLines } from './chain-reader.ts';
import type { Receiver } from './receiver.ts';
import { withShortRecords } from './short-record.ts';

/** The pause when everything is sent. */
const IDLE_MS = 200;
/** With this many records waiting, they are sent at once, so that a busy node does not fall behind. */
const COLLECTED_MAX = 1_000;
const PAUSE = { minMs: 250, maxMs: 30_000 };
/** The pause after a local failure, such as an audit file that cannot be read. */
const RESTART_MS = 5_000;
/**
 * How much data the operating system may hold when a connection breaks. It is unknown how much of it arrived, so it is
 * sent again. By default, Linux buffers no more than 4 MiB.
 */
const IN_TRANSIT_BYTES = 4 * 1024 * 1024;
/** If the other side ends the connection properly, deliveries older than this have arrived. */
const IN_TRANSIT_MS = 5_000;
/** A log server that restarts may end a few connections. If more end in a row, it is reported. */
const LOST_MAX = 3;

/** Stores the last record up to which a target has all records. */
export interface SentMark {
  /** Returns the last sequence number that the target has; undefined for a new target. */
  read(): Promise<number | undefined>;
  write(sequence: number): Promise<void>;
}

export interface ShipperOptions {
  readonly name: string;
  readonly kind: string;
  readonly target: string;
  /** The sink whose records are sent. */
  readonly sink: Pick<FileSink, 'target' | 'head'>;
  readonly receiver: Receiver;
  /** The maximum record size that the target accepts. */
  readonly recordBytesMax?: number | undefined;
  readonly mark: SentMark;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * Sends the records of an audit file to another system. Requests never wait for it: records that the target misses stay
 * in the file, and are sent when it is back. Each record arrives at least once, in the order of the chain.
 */
export class Shipper {
  readonly #options: ShipperOptions;
  readonly #stopping = new CancelSource();
  readonly #behind: Gauge;
  #reader: ChainReader | undefined;
  /** All records up to this sequence number have certainly arrived. */
  #certain = 0;
  /** Deliveries that may still be in transit, oldest first. */
  #inTransit: { readonly last: number; readonly bytes: number; readonly atMs: number }[] = [];
  /** Consecutive connections that ended before any record was certain to have arrived. */
  #lostAtOnce = 0;
  #marked = -1;
  #isHealthy = true;
  #job: BackgroundJob | undefined;

  constructor(options: ShipperOptions) {
    this.#options = options;
    this.#behind = options.metrics.gauge({
      name: 'strongroom_audit_target_behind_records',
      help: 'Audit records that were written here and have not been sent to the target yet',
      labels: ['target'],
    });
  }

  get name(): string {
    return this.#options.name;
  }

  get kind(): string {
    return this.#options.kind;
  }

  get target(): string {
    return this.#options.target;
  }

  get sink(): ShipperOptions['sink'] {
    return this.#options.sink;
  }

  /** False from a failed delivery until the next successful one. */
  get isHealthy(): boolean {
    return this.#isHealthy;
  }

  /** Records that were not sent yet, or that may not have arrived because the target keeps ending its connections. */
  get behind(): number {
    const sent = this.#lostAtOnce < LOST_MAX ? this.#sent : this.#certain;
    return Math.max(0, this.#options.sink.head().sequence - sent);
  }

  /** The sequence number up to which the target needs no record again. */
  get arrived(): number {
    return this.#certain;
  }

  async start(): Promise<void> {
    const { sink, mark } = this.#options;
    const newest = sink.head().sequence;
    // If the chain started again, its sequence numbers are lower than the stored one.
    const marked = (await mark.read()) ?? newest;
    this.#certain = marked > newest ? 0 : marked;
    const reader = new ChainReader(sink.target, this.#certain, () => sink.head().sequence);
    this.#reader = reader;
    this.#job = new BackgroundJob(this.#options, {
      name: 'audit-shipping',
      everyMs: RESTART_MS,
      run: () => this.#run(reader),
    });
  }

  /** Sends the remaining records, unless it takes too long. */
  async close(): Promise<void> {
    this.#stopping.abort('closing');
    await this.#job?.[Symbol.asyncDispose]();
    await this.#reader?.close();
    await this.#closeConnection();
    await this.#remember();
  }

  get #sent(): number {
    return this.#inTransit.at(-1)?.last ?? this.#certain;
  }

  async #run(reader: ChainReader): Promise<void> {
    const { clock, receiver } = this.#options;
    // An earlier run may have ended between two steps.
    await this.#restart(reader);
    let failures = 0;
    while (!this.#stopping.aborted) {
      try {
        if (receiver.isLost) {
          await this.#restart(reader);
          if (this.#lostAtOnce >= LOST_MAX) this.#reportLostConnections();
          if (this.#lostAtOnce > 0)
            await sleep(clock, backoffMs(PAUSE, this.#lostAtOnce), this.#stopping);
        }
        this.#resetLostCount();
        const lines = await reader.next();
        this.#behind.set(this.behind, { target: this.name });
        if (lines === undefined) {
          await this.#remember();
          await sleep(clock, IDLE_MS, this.#stopping);
          continue;
        }
        await this.#deliver(lines);
        if (failures > 0 && this.#lostAtOnce < LOST_MAX) this.#reportHealthy();
        failures = 0;
        await this.#collect(reader);
      } catch (error) {
        failures++;
        this.#reportFailure(error);
        await this.#restart(reader);
        await sleep(clock, backoffMs(PAUSE, failures), this.#stopping);
      }
    }
  }

  async #deliver(lines: ReadLines): Promise<void> {
    const { receiver, recordBytesMax = LINE_BYTES_MAX } = this.#options;
    this.#reportMissing(lines);
    await receiver.deliver(withShortRecords(lines.bytes, recordBytesMax));
    this.#delivered(lines);
  }

  /** Waits for more records if the receiver wants that. A node that stops meanwhile sends them at once. */
  async #collect(reader: ChainReader): Promise<void> {
    const { clock, receiver } = this.#options;
    if (receiver.pauseMs === undefined) return;
    this.#behind.set(this.behind, { target: this.name });
    await this.#remember();
    const endMs = clock.monotonicMs() + receiver.pauseMs;
    while (!this.#stopping.aborted && this.behind < COLLECTED_MAX && clock.monotonicMs() < endMs)
      await sleep(clock, IDLE_MS, this.#stopping);
    const rest = this.#stopping.aborted ? await reader.next() : undefined;
    if (rest !== undefined) await this.#deliver(rest);
  }

  async #restart(reader: ChainReader): Promise<void> {
    await this.#closeConnection();
    this.#inTransit = [];
    await reader.goTo(this.#certain);
  }

  /**
   * Closes the connection to find out what has arrived. A load balancer without a server behind it also accepts
   * everything, and closes immediately.
   */
  async #closeConnection(): Promise<void> {
    const { receiver, clock } = this.#options;
    const ending = await receiver.close();
    if (this.#inTransit.length === 0) return;
    const beforeMs = clock.monotonicMs() - IN_TRANSIT_MS;
    // A target that keeps ending its connections may have ended this one as well, just before this node closed it.
    const hasAll = ending === 'arrived' && this.#lostAtOnce === 0;
    const arrived =
      ending === 'broken'
        ? undefined
        : this.#inTransit.findLast(({ atMs }) => hasAll || atMs <= beforeMs);
    this.#lostAtOnce = arrived === undefined ? this.#lostAtOnce + 1 : 0;
    if (arrived !== undefined) this.#settle(arrived.last);
  }

  /** Resets the count of lost connections once one has lasted for a while. */
  #resetLostCount(): void {
    const [oldest] = this.#inTransit;
    if (this.#lostAtOnce === 0 || oldest === undefined) return;
    if (this.#options.clock.monotonicMs() - oldest.atMs < IN_TRANSIT_MS) return;
    this.#lostAtOnce = 0;
    if (!this.#isHealthy) this.#reportHealthy();
  }

  #delivered({ last, bytes }: ReadLines): void {
    if (this.#options.receiver.confirms) return this.#settle(last);
    this.#inTransit.push({ last, bytes: bytes.length, atMs: this.#options.clock.monotonicMs() });
    let after = 0;
    for (let at = this.#inTransit.length - 1; at >= 0; at--) {
      const batch = this.#inTransit[at];
      if (batch === undefined) break;
      if (after >= IN_TRANSIT_BYTES) return this.#settle(batch.last);
      after += batch.bytes;
    }
  }

  #settle(last: number): void {
    this.#certain = last;
    this.#inTransit = this.#inTransit.filter((batch) => batch.last > last);
  }

  async #remember(): Promise<void> {
    if (this.#marked === this.#certain) return;
    this.#marked = this.#certain;
    await this.#options.mark.write(this.#certain);
  }

  #reportMissing({ first }: ReadLines): void {
    const missing = first - this.#sent - 1;
    if (missing <= 0) return;
    this.#options.log.warn(
      { target: this.name, records: missing },
      'Audit records were removed before they were forwarded',
    );
  }

  /** Reports a target that keeps ending its connections, as log servers do if a record is over their size limit. */
  #reportLostConnections(): void {
    if (!this.#isHealthy) return;
    this.#isHealthy = false;
    this.#options.log.error(
      { target: this.name, records: this.behind },
      'The target closes each connection that carries audit records. If a record is too long for it, raise its limit or set recordBytesMax',
    );
  }

  #reportFailure(error: unknown): void {
    if (!this.#isHealthy) return;
    this.#isHealthy = false;
    this.#options.log.error(
      { target: this.name, cause: error },
      'Audit records cannot be forwarded',
    );
  }

  #reportHealthy(): void {
    this.#isHealthy = true;
    this.#options.log.info({ target: this.name }, 'Audit records are being forwarded again');
  }
}
