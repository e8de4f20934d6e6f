/** A node without requests takes 1 to 2 % of a core. */
const BUSY_SHARE_MAX = 0.05;
/** Longer than the pause between two bursts of a job, which should find the caches filled. */
const QUIET_MS = 15_000;

/** The time, and how much processor time the process has used until then. */
export interface TimeSample {
  readonly atMs: number;
  readonly busyMs: number;
}

/** Finds out whether a process is idle. It goes by processor time, which covers requests and background jobs alike. */
export class IdleWatch {
  /** The samples of the last `QUIET_MS`, and the one before them. */
  readonly #samples: TimeSample[] = [];

  isIdle(now: TimeSample): boolean {
    const samples = this.#samples;
    samples.push(now);
    while (now.atMs - (samples[1]?.atMs ?? now.atMs) >= QUIET_MS) samples.shift();
    const [first = now] = samples;
    const ms = now.atMs - first.atMs;
    return ms >= QUIET_MS && now.busyMs - first.busyMs < BUSY_SHARE_MAX * ms;
  }
}
