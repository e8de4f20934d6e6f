import { PassThrough } from 'node:stream';
import {
  CancelSource,
  type Clock,
  deferred,
  invalidRequest,
  invariant,
  StrongroomError,
} from '../../../lib/index.ts';
import type { ProcedureContext } from '../../../vault/index.ts';
import {
  interrupted,
  type OpenedBackup,
  type Opening,
  type Outcome,
  type RestoreJob,
  type RestoreSources,
  type Steps,
} from './restore-job.ts';

/** The limits of one step, which bound its response and its audit record. */
const STEP_MS = 2_000;
const STEP_PIECES_MAX = 8;
/** A step ends once it has this much of secrets' values. */
const STEP_DATA_BYTES = 1 << 20;

interface Progress {
  readonly outcomes: readonly Outcome[];
  readonly isDone: boolean;
}

/** One uploaded or stored backup, and the job that reads it. The latest chunk and the latest step can be sent again. */
export class Session implements AsyncDisposable {
  readonly #clock: Clock;
  readonly #file = new PassThrough();
  readonly #opening: Promise<OpenedBackup>;
  readonly #closing = new CancelSource();
  readonly #isStored: boolean;
  #bytes = 0;
  #isComplete: boolean;
  #running: { readonly job: RestoreJob; readonly steps: Steps } | undefined;
  #last: { readonly number: number; readonly progress: Promise<Progress> } | undefined;
  #failure: { readonly error: unknown } | undefined;
  /** Wakes the request whose chunk waits for the disk. */
  #resume: (() => void) | undefined;

  constructor(
    clock: Clock,
    sources: RestoreSources,
    opening: Opening & { readonly source: string },
  ) {
    this.#clock = clock;
    this.#isStored = opening.source !== '';
    this.#isComplete = this.#isStored;
    this.#opening = sources.open(opening.source || this.#file, opening, this.#closing);
    // The reader's own error is reported instead of the stream's.
    this.#file.on('error', () => {});
    this.#opening.catch(() => this.#file.destroy());
    this.#file.on('close', () => this.#resume?.());
  }

  get job(): RestoreJob | undefined {
    return this.#running?.job;
  }

  /** Whether the client has nothing more to upload. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Whether the leader still reads a stored backup after the time of one step. */
  async isReading(): Promise<boolean> {
    if (!this.#isStored) return false;
    const { promise, resolve } = deferred<boolean>();
    const timer = this.#clock.after(STEP_MS, () => resolve(true));
    const opened = this.#opening.then(() => false);
    return await Promise.race([promise, opened]).finally(() => timer.cancel());
  }

  /** Resolves once the upload is complete. */
  backup(): Promise<OpenedBackup> {
    return this.#opening;
  }

  /** Adds a chunk to the file. An empty one ends it. */
  async upload(offset: number, chunk: Uint8Array): Promise<void> {
    if (chunk.length > 0 && offset + chunk.length === this.#bytes) return;
    if (offset !== this.#bytes || (chunk.length > 0 && this.#isComplete))
      throw invalidRequest('Cannot add the chunk: it does not continue the file');
    if (chunk.length === 0) {
      this.#isComplete = true;
      this.#file.end();
      return;
    }
    this.#bytes += chunk.length;
    await new Promise<void>((resolve) => {
      this.#resume = resolve;
      this.#file.write(Buffer.from(chunk), () => resolve());
    });
    if (this.#file.destroyed) await this.#opening;
  }

  begin(job: RestoreJob, steps: Steps): void {
    invariant(this.#isComplete && !this.#running, 'A session has one job, for a whole backup');
    this.#running = { job, steps };
  }

  step(context: ProcedureContext, number: number): Promise<Progress> {
    if (number === this.#last?.number) {
      // A job that has failed cannot continue, so the client must stop retrying.
      return this.#last.progress.catch((error: unknown) => {
        throw error instanceof StrongroomError ? interrupted(error.message) : error;
      });
    }
    if (this.#running === undefined || number !== (this.#last?.number ?? 0) + 1)
      throw invalidRequest('Cannot run the step: steps follow `restore.begin`, and count from 1');
    this.#running.job.context = context;
    this.#last = { number, progress: this.#advance(this.#running.steps) };
    return this.#last.progress;
  }

  async #advance(steps: Steps): Promise<Progress> {
    const outcomes: Outcome[] = [];
    const endMs = this.#clock.monotonicMs() + STEP_MS;
    const dataBytes = () => outcomes.reduce((sum, one) => sum + (one.secret?.data?.length ?? 0), 0);
    const hasRoom = () => this.#clock.monotonicMs() < endMs && dataBytes() < STEP_DATA_BYTES;
    let isDone = false;
    try {
      for (let left = STEP_PIECES_MAX; left > 0 && !isDone && hasRoom(); left--) {
        if (this.#failure !== undefined) throw this.#failure.error;
        const next = await steps.next();
        if (next.done) isDone = true;
        else outcomes.push(...next.value);
        await new Promise((resolve) => setImmediate(resolve));
      }
    } catch (error) {
      // The error waits for the next step, so that it hides nothing that was written.
      this.#failure = { error };
      if (outcomes.length === 0) throw error;
    }
    const isHonest = ({ result }: Outcome) =>
      result !== (this.job?.selection.write ? 'planned' : 'restored');
    invariant(outcomes.every(isHonest), 'A preview restores nothing, and a restore plans nothing');
    return { outcomes, isDone };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#failure ??= { error: interrupted() };
    this.#file.destroy(interrupted());
    this.#closing.abort(interrupted());
    await using _backup = await this.#opening.catch(() => undefined);
    await this.#running?.steps.return();
  }
}
