/**
 * The search of one area:
 *
 *   until the limit: generate a case from the next seed, play it on both sides, and group its differences
 *   compare the marked values in both audit logs
 *   for each group: play its shortest cases again, and shrink the first in which the difference repeats
 */
import { hash } from 'node:crypto';
import { StrongroomError } from '../../../src/lib/index.ts';
import type { Area, Deliberate, Game } from './area.ts';
import { auditDifferences, marked } from './audit-marks.ts';
import { type Comparison, compareObservations, type Difference, groupKey } from './observations.ts';
import type { Server } from './servers.ts';
import { caseOf, shrink } from './shrink.ts';
import { Side } from './side.ts';

export interface Limits {
  readonly seed: number;
  readonly requests: number;
  readonly searchMs: number;
  readonly shrinkMs: number;
}

export interface Play extends Comparison {
  readonly input: unknown;
  readonly ours: Side;
  readonly vault: Side;
}

export interface Finding {
  readonly difference: Difference;
  readonly count: number;
  /** When the search first saw it. */
  readonly afterMs: number;
  /** Undefined for the audit log, which is read once for all cases. */
  readonly play?: Play;
  readonly repeats: boolean;
}

interface Group {
  count: number;
  readonly afterMs: number;
  /** The cases that reach the difference with the fewest requests. */
  samples: { readonly seed: number; readonly play: Play; readonly difference: Difference }[];
}

const CONCURRENCY = 4;
const SAMPLES_MAX = 3;

export class Search {
  cases = 0;
  requests = 0;
  readonly verdicts = new Map<string, Record<'allowed' | 'refused' | 'differing', number>>();
  readonly explained = new Map<Deliberate, number>();
  readonly #groups = new Map<string, Group>();
  readonly #area: Area;
  readonly #game: Game<unknown>;
  readonly #ours: Server;
  readonly #vault: Server;
  #plays = 0;

  constructor(area: Area, game: Game<unknown>, ours: Server, vault: Server) {
    this.#area = area;
    this.#game = game;
    this.#ours = ours;
    this.#vault = vault;
  }

  async explore({ seed, requests, searchMs }: Limits): Promise<void> {
    const startMs = Date.now();
    // The count of cases ends an area that compares no request.
    const hasMore = () =>
      Math.max(this.requests, this.cases) < requests && Date.now() - startMs < searchMs;
    await this.#concurrently(async () => {
      while (hasMore()) {
        const caseSeed = hash('sha256', `${seed} ${this.cases++}`, 'buffer').readInt32BE();
        const play = await this.play(caseOf(this.#game.cases, caseSeed));
        this.#count(play);
        for (const difference of play.differences)
          if (!this.#explain(difference, play.input))
            this.#group({ seed: caseSeed, play, difference }, Date.now() - startMs);
      }
    });
  }

  async auditFindings(): Promise<Finding[]> {
    return auditDifferences(await markedInLog(this.#ours), await markedInLog(this.#vault))
      .filter((difference) => !this.#explain(difference, {}))
      .map((difference) => ({ difference, count: 1, afterMs: 0, repeats: true }));
  }

  /** The groups share the time, and what one doesn't need goes to the later ones. */
  async shrinkAll(shrinkMs: number): Promise<Finding[]> {
    const endMs = Date.now() + shrinkMs;
    const waiting = [...this.#groups];
    const findings: Finding[] = [];
    await this.#concurrently(async () => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        const rounds = Math.ceil((waiting.length + 1) / (this.#area.concurrency ?? CONCURRENCY));
        findings.push(...(await this.#shrink(...next, (endMs - Date.now()) / rounds)));
      }
    });
    return findings.sort((a, b) => groupKey(a.difference).localeCompare(groupKey(b.difference)));
  }

  /** @throws StrongroomError `client.unreachable` if a server has stopped. */
  async play(input: unknown): Promise<Play> {
    const id = `c${++this.#plays}`;
    const startMs = Date.now();
    const [ours, vault] = await Promise.all([
      this.#playOn(this.#ours, id, input),
      this.#playOn(this.#vault, id, input),
    ]);
    const comparison = compareObservations(
      ours.observations,
      vault.observations,
      Date.now() - startMs,
    );
    return { ...comparison, input, ours, vault };
  }

  reasonFor(difference: Difference, input: unknown): Deliberate | undefined {
    return this.#area.deliberate.find((one) => one.matches({ ...difference, input }));
  }

  async #playOn(server: Server, id: string, input: unknown): Promise<Side> {
    await using side = new Side(server, id);
    try {
      await this.#game.play(structuredClone(input), side);
    } catch (error) {
      if (error instanceof StrongroomError && error.code === 'client.unreachable') throw error;
      side.fail('play failed', String(error));
    }
    return side;
  }

  async #shrink(
    key: string,
    { count, afterMs, samples }: Group,
    timeMs: number,
  ): Promise<Finding[]> {
    const find = async (input: unknown) => {
      const play = await this.play(input);
      const difference = play.differences.find(
        (one) => groupKey(one) === key && this.reasonFor(one, input) === undefined,
      );
      return difference && { play, difference };
    };
    for (const { seed } of samples) {
      const found = await shrink(this.#game.cases, seed, timeMs, find);
      if (found !== undefined) return [{ ...found, count, afterMs, repeats: true }];
    }
    return samples.slice(0, 1).map((sample) => ({ ...sample, count, afterMs, repeats: false }));
  }

  #count({ verdicts }: Play): void {
    this.requests += verdicts.length;
    for (const { label, ok } of verdicts) {
      const counts = this.verdicts.get(label) ?? { allowed: 0, refused: 0, differing: 0 };
      if (ok === undefined) counts.differing++;
      else counts[ok ? 'allowed' : 'refused']++;
      this.verdicts.set(label, counts);
    }
  }

  #explain(difference: Difference, input: unknown): boolean {
    const reason = this.reasonFor(difference, input);
    if (reason !== undefined) this.explained.set(reason, (this.explained.get(reason) ?? 0) + 1);
    return reason !== undefined;
  }

  #group(sample: Group['samples'][number], afterMs: number): void {
    const key = groupKey(sample.difference);
    const group = this.#groups.get(key) ?? { count: 0, afterMs, samples: [] };
    group.count++;
    group.samples = [...group.samples, sample]
      .sort((a, b) => a.difference.sent - b.difference.sent)
      .slice(0, SAMPLES_MAX);
    this.#groups.set(key, group);
  }

  async #concurrently(work: () => Promise<void>): Promise<void> {
    await Promise.all(Array.from({ length: this.#area.concurrency ?? CONCURRENCY }, work));
  }
}

/** Both servers log the name of a policy in clear, which proves that the log is read to its end. */
async function markedInLog(server: Server): Promise<ReadonlyMap<string, string>> {
  await new Side(server, 'audit').policy(marked('canary'), '# Allows nothing.');
  const found = await server.marks.findIn(server.auditFiles());
  if (!found.has('canary')) throw new Error(`Cannot read the audit log of ${server.address}`);
  return found;
}
