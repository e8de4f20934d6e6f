import {
  type Backoff,
  type Clock,
  errorMessage,
  type Random,
  StrongroomError,
  spreadBackoffMs,
  type Timer,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  BARE_LINE_BREAK,
  hasBareLineBreak,
  isEnvFile,
  keyOfNeed,
  type Need,
} from '../../templates/index.ts';
import type { WaitConfig } from '../config/agent-config.ts';
import type { SharedReads } from '../reads/shared-reads.ts';
import type { CompiledTemplate, RenderedTemplate } from './compile-template.ts';

export interface RenderingOptions {
  /** The template's name as users know it: the rendered file, or the variable. */
  readonly name: string;
  readonly template: CompiledTemplate;
  readonly reads: SharedReads;
  /** Receives the rendered text, for example to write it. */
  readonly take: (rendered: RenderedTemplate) => Promise<void>;
  /** Called if the template could not be rendered, once for each reason. */
  readonly failed?: (why: string) => void;
  readonly wait: WaitConfig;
  /** File that may contain a certificate that is still valid. */
  readonly destination?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface RenderingFailure {
  readonly error: StrongroomError;
  /** Number of failures in a row; infinite if a retry would not help. */
  readonly times: number;
}

const PAUSE: Backoff = { minMs: 1_000, maxMs: 60_000 };
/** Delay before rendering, because secrets that change together are reported one after the other. */
const GATHER_MS = 20;

/** Renders one template. If it fails, other templates continue, and its last result stays in use. */
export class Rendering {
  readonly #options: RenderingOptions;
  readonly #changed = (): void => this.#soon();
  #needs = new Map<string, Need>();
  #timer: Timer | undefined;
  #waitsSinceMs: number | undefined;
  #isBusy = false;
  #isDirty = false;
  #failures = 0;
  #fault: RenderingFailure | undefined;
  #reportedReason = '';
  /** A `.env` file in which a secret adds lines, or an empty text. */
  #brokenFile = '';
  #isDone = false;
  readonly #onFirst: (() => void)[] = [];

  constructor(options: RenderingOptions) {
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  /** Whether the template has been rendered at least once. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Why the last attempt failed; undefined if it did not. */
  get failure(): RenderingFailure | undefined {
    if (this.#fault !== undefined) return this.#fault;
    const { reads } = this.#options;
    for (const need of this.#needs.values()) {
      const error = reads.failure(need);
      if (error !== undefined && reads.known(need) === undefined)
        return { error, times: reads.failures(need) };
    }
    return undefined;
  }

  start(): void {
    void this.#render();
  }

  first(): Promise<void> {
    return this.#isDone ? Promise.resolve() : new Promise((resolve) => this.#onFirst.push(resolve));
  }

  close(): void {
    this.#timer?.cancel();
    for (const need of this.#needs.values()) this.#options.reads.drop(need, this.#changed);
  }

  /** Schedules a rendering after a short delay, so that several changes are written at once. */
  #soon(): void {
    const { clock, wait } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#waitsSinceMs ??= nowMs;
    const quietMs = this.#isDone ? Math.max(GATHER_MS, wait.minMs) : GATHER_MS;
    const leftMs = Math.max(GATHER_MS, this.#waitsSinceMs + wait.maxMs - nowMs);
    this.#again(Math.min(quietMs, leftMs));
  }

  #again(afterMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(afterMs, () => void this.#render());
  }

  async #render(): Promise<void> {
    if (this.#isBusy) {
      this.#isDirty = true;
      return;
    }
    this.#isBusy = true;
    this.#isDirty = false;
    this.#waitsSinceMs = undefined;
    try {
      await this.#tryToRender();
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#isBusy = false;
      if (this.#isDirty) this.#soon();
    }
  }

  async #tryToRender(): Promise<void> {
    const { template, reads, take, name, log } = this.#options;
    const rendered = template.render((need) => reads.known(need));
    if ('missing' in rendered) {
      this.#use(rendered.missing, false);
      const { failure } = this;
      if (failure !== undefined) this.#reportFailure(failure.error.message);
      return;
    }
    await take(rendered);
    this.#lookForLineBreaks(rendered);
    this.#use(rendered.used, true);
    if (this.#reportedReason !== '') log.info({ name }, 'The template renders again');
    this.#reportedReason = '';
    this.#fault = undefined;
    this.#failures = 0;
    this.#isDone = true;
    for (const resolve of this.#onFirst.splice(0)) resolve();
  }

  /** Warns if a secret adds lines to a `.env` file. The file is still written, as in Vault. */
  #lookForLineBreaks(rendered: RenderedTemplate): void {
    const { destination = '', reads, log } = this.#options;
    const files = [{ path: destination, bytes: rendered.bytes }, ...rendered.files];
    const broken = files.find(
      ({ path, bytes }) =>
        isEnvFile(path) && hasBareLineBreak(bytes, rendered, (need) => reads.known(need)),
    );
    const file = broken?.path ?? '';
    if (file !== '' && file !== this.#brokenFile) log.warn({ file }, BARE_LINE_BREAK);
    this.#brokenFile = file;
  }

  #failed(error: unknown): void {
    const { random } = this.#options;
    const why = errorMessage(error);
    this.#reportFailure(why);
    this.#failures++;
    // A template that can't process its data waits for a change. A full disk is retried, because it reports no change.
    if (error instanceof StrongroomError) {
      this.#fault = { error, times: Number.POSITIVE_INFINITY };
      return;
    }
    const fault = new StrongroomError('cli.file-unwritable', why, { cause: error });
    this.#fault = { error: fault, times: this.#failures };
    this.#again(spreadBackoffMs(PAUSE, this.#failures, random));
  }

  /** Reports each reason once. */
  #reportFailure(why: string): void {
    const { name, log } = this.#options;
    if (why === this.#reportedReason) return;
    this.#reportedReason = why;
    this.#options.failed?.(why);
    const stays = this.#isDone ? 'the file is unchanged' : 'it is not written yet';
    log.error({ name, error: why }, `Cannot render the template, ${stays}`);
  }

  /** @param isAll whether these are all needs, so that others can be dropped. */
  #use(needs: readonly Need[], isAll: boolean): void {
    const { reads, destination } = this.#options;
    const used = new Map(needs.map((need) => [keyOfNeed(need), need]));
    for (const [key, need] of used)
      if (!this.#needs.has(key)) reads.want(need, this.#changed, destination);
    const before = this.#needs;
    this.#needs = isAll ? used : new Map([...before, ...used]);
    for (const [key, need] of before) if (!this.#needs.has(key)) reads.drop(need, this.#changed);
  }
}
