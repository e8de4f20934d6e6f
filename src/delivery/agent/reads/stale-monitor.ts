import type { Clock, Timer } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

/** A delivered secret that may be out of date. */
export interface StaleCopy {
  readonly name: string;
  /** Wall-clock time at which it was last known to be current. */
  readonly confirmedAtMs: number;
  readonly reason: string;
}

export const STALE_CHECK_MS = 10_000;
const REMINDER_MS = 300_000;

/**
 * Reports in the log and in metrics how old delivered secrets may be. Programs keep their last copy during an outage,
 * so nothing else would show that changes no longer arrive.
 */
export class StaleMonitor implements Disposable {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #sources = new Set<() => readonly StaleCopy[]>();
  #timer: Timer;
  /** Time of the last warning; undefined while all copies are current. */
  #warnedAtMs: number | undefined;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.#clock = clock;
    this.#log = log;
    this.#timer = clock.after(STALE_CHECK_MS, () => this.#check());
  }

  /** Includes the stale copies of a source until the signal fires. */
  add(source: () => readonly StaleCopy[], signal: AbortSignal): void {
    this.#sources.add(source);
    signal.addEventListener('abort', () => this.#sources.delete(source), { once: true });
  }

  /** The metrics in the text format of Prometheus. They name no secret, because anybody may scrape them. */
  metrics(): string {
    const { count, seconds } = this.#summary();
    const gauge = (name: string, about: string, value: number) =>
      `# HELP ${name} ${about}\n# TYPE ${name} gauge\n${name} ${value}\n`;
    return (
      gauge('strongroom_agent_stale_secrets', 'Delivered secrets that may be out of date', count) +
      gauge('strongroom_agent_stale_seconds', 'How old the oldest of them may be', seconds)
    );
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
  }

  #summary() {
    const copies = [...this.#sources].flatMap((source) => source());
    const oldest = oldestCopy(copies);
    const ageMs = oldest === undefined ? 0 : this.#clock.wallMs() - oldest.confirmedAtMs;
    return { count: copies.length, oldest, seconds: Math.round(ageMs / 1_000) };
  }

  #check(): void {
    this.#timer = this.#clock.after(STALE_CHECK_MS, () => this.#check());
    const { count, oldest, seconds } = this.#summary();
    const nowMs = this.#clock.monotonicMs();
    if (oldest === undefined) {
      if (this.#warnedAtMs !== undefined) this.#log.info({}, 'All secrets are up to date again');
      this.#warnedAtMs = undefined;
    } else if (this.#warnedAtMs === undefined || nowMs - this.#warnedAtMs >= REMINDER_MS) {
      this.#warnedAtMs = nowMs;
      const fields = { count, oldest: oldest.name, seconds, error: oldest.reason };
      this.#log.warn(fields, 'Secrets may be out of date');
    }
  }
}

export function oldestCopy(copies: readonly StaleCopy[]): StaleCopy | undefined {
  return copies.toSorted((a, b) => a.confirmedAtMs - b.confirmedAtMs)[0];
}
