import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { type Clock, jsonObjectIn, writeAtomically } from '../../../lib/index.ts';

/** The time of the last scrub, and how long the node has run since. A malformed note makes a scrub due. */
const noteSchema = z.object({ atMs: z.number(), ranMs: z.number() }).catch({ atMs: 0, ranMs: 0 });

/**
 * The time since a node's last scrub, across restarts. The wall clock covers the time in which the node was off. The
 * running time covers a wall clock that stands still or was set back. So a wrong clock can only bring a scrub forward.
 */
export class ScrubSchedule {
  readonly #file: string;
  readonly #clock: Clock;
  #atMs: number;
  /** The monotonic time of the last scrub, as if the node had never stopped. */
  #sinceMs: number;

  private constructor(file: string, clock: Clock, note: z.infer<typeof noteSchema>) {
    this.#file = file;
    this.#clock = clock;
    this.#atMs = note.atMs;
    this.#sinceMs = clock.monotonicMs() - note.ranMs;
  }

  static async open(dataDir: string, clock: Clock): Promise<ScrubSchedule> {
    const file = join(dataDir, 'scrub.json');
    const text = await readFile(file, 'utf8').catch(() => undefined);
    const note =
      text === undefined
        ? { atMs: clock.wallMs(), ranMs: 0 }
        : noteSchema.parse(jsonObjectIn(text));
    return new ScrubSchedule(file, clock, note);
  }

  get ageMs(): number {
    return Math.max(this.#clock.monotonicMs() - this.#sinceMs, this.#clock.wallMs() - this.#atMs);
  }

  /** Records a scrub that has just ended. It counts from its start, because it may have missed later deletions. */
  scrubbed(durationMs: number): void {
    this.#atMs = this.#clock.wallMs() - durationMs;
    this.#sinceMs = this.#clock.monotonicMs() - durationMs;
  }

  async save(): Promise<void> {
    const note = { atMs: this.#atMs, ranMs: Math.round(this.#clock.monotonicMs() - this.#sinceMs) };
    await writeAtomically(this.#file, `${JSON.stringify(note)}\n`, 0o600).catch(() => {
      // A full disk must not prevent the scrub that frees it, and other code reports such a disk.
    });
  }
}
