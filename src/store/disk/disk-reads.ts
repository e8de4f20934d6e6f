import { type Clock, Semaphore } from '../../lib/index.ts';
import type { DiskSnapshot } from './level-disk.ts';

/** A read from the page cache takes a tenth of this. */
const WAITED_MS_MIN = 0.25;
/** The disk counts as slow if reads have waited for this long within a second. */
const BLOCKED_MS_MAX = 20;
const WINDOW_MS = 1_000;
/** Preloaded reads are fast, so only reads without preloading can show whether the disk is still slow. */
const SLOW_FOR_MS = 10_000;
/** Requests use only two of Node's four threads for files, because the Raft log and the audit log need them, too. */
const THREADS = 2;

/**
 * Records are read synchronously, which is several times cheaper while the system has them in its page cache. If it
 * hasn't, each read stops the whole process for the time that the disk takes. This class notices that. Readers can then
 * have another thread bring their records into the page cache first, which changes no result.
 */
export class DiskReads {
  readonly #clock: Clock;
  readonly #threads = new Semaphore(THREADS);
  #window = { endsMs: 0, blockedMs: 0, accessesBefore: 0 };
  #slowUntilMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether reads have lately had to wait for the disk. */
  get isSlow(): boolean {
    if (this.#slowUntilMs !== undefined && this.#clock.monotonicMs() >= this.#slowUntilMs)
      this.#slowUntilMs = undefined;
    return this.#slowUntilMs !== undefined;
  }

  /** Reads a key, and measures how long that takes. */
  get(source: Pick<DiskSnapshot, 'get'>, key: Buffer): Buffer | undefined {
    const startMs = this.#clock.monotonicMs();
    const bytes = source.get(key);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - startMs >= WAITED_MS_MIN) this.#waited(nowMs - startMs, nowMs);
    return bytes;
  }

  /** Preloads a key for a request, in turn with other requests. */
  preload(snapshot: DiskSnapshot, key: Buffer): Promise<void> {
    return this.#threads.use(undefined, () => snapshot.preload([key]));
  }

  #waited(ms: number, nowMs: number): void {
    if (nowMs >= this.#window.endsMs)
      this.#window = { endsMs: nowMs + WINDOW_MS, blockedMs: 0, accessesBefore: diskAccesses() };
    this.#window.blockedMs += ms;
    // On a busy machine, a read may also have waited for a processor, and preloading would only add work.
    if (this.#window.blockedMs >= BLOCKED_MS_MAX && diskAccesses() > this.#window.accessesBefore)
      this.#slowUntilMs = nowMs + SLOW_FOR_MS;
  }
}

/** A number that grows whenever this process reads something that the page cache lacks. */
function diskAccesses(): number {
  const { majorPageFault, fsRead } = process.resourceUsage();
  return majorPageFault + fsRead;
}
