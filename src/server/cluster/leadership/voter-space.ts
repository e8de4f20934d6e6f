import type { Cancellation, Clock } from '../../../lib/index.ts';
import type { OtherVolumes } from '../../machine/data-directory/space-watch.ts';
import type { NodeReport } from '../peers/peer-request.ts';

/** A voter's report is used for this long, so that one slow answer does not matter. */
const KNOWN_MS = 10_000;

interface SpaceReport {
  /** Why the voter accepts no more data; empty while it does. */
  readonly lack: string;
  /** How many bytes can be added until the node refuses data; undefined if it does not report that. */
  readonly bytes: number | undefined;
  readonly atMs: number;
}

export interface VoterSpaceOptions {
  readonly self: number;
  /** Returns the voters; undefined while this node is not the leader. */
  readonly voters: () => readonly number[] | undefined;
  readonly query: (node: number, signal: Cancellation) => Promise<Pick<NodeReport, 'details'>>;
  readonly clock: Clock;
}

/**
 * The leader's knowledge of the other voters' disks. An entry is committed when a majority has it on disk. If most
 * disks fill up, the whole cluster stops, and then nothing can be deleted either.
 */
export class VoterSpace implements OtherVolumes {
  readonly #options: VoterSpaceOptions;
  readonly #reports = new Map<number, SpaceReport>();
  /** Why no data can be added although this node has space; undefined while a majority has space. */
  lack: string | undefined;

  constructor(options: VoterSpaceOptions) {
    this.#options = options;
  }

  /** Requests new reports. Call it repeatedly. */
  async check(signal: Cancellation): Promise<void> {
    const { clock, query } = this.#options;
    const queries = this.#others().map(async (node) => {
      const { details } = await query(node, signal);
      const atMs = clock.monotonicMs();
      this.#reports.set(node, { lack: details.lacksRoom ?? '', bytes: details.roomBytes, atMs });
    });
    // Nodes that do not answer are ignored.
    await Promise.allSettled(queries);
    // Computed here, because `lack` is read for each write.
    this.lack = this.#judge();
  }

  #judge(): string | undefined {
    const { voters } = this.#options;
    const known = this.#known();
    const full = known.filter(([, { lack }]) => lack !== '');
    const [first] = full;
    const withSpace = 1 + known.length - full.length;
    if (first === undefined || withSpace > (voters()?.length ?? 0) / 2) return undefined;
    const others = full.length === 1 ? '' : ` and ${full.length - 1} more`;
    return `too few voters have space on their disks: of node ${first[0]}${others}, ${first[1].lack}`;
  }

  /** The voter with the least space, if it has less than `bytes`. */
  without(bytes: number): { readonly node: number; readonly bytes: number } | undefined {
    return this.#known()
      .map(([node, space]) => ({ node, bytes: space.bytes ?? Number.POSITIVE_INFINITY }))
      .filter((voter) => voter.bytes < bytes)
      .sort((a, b) => a.bytes - b.bytes)[0];
  }

  #others(): readonly number[] {
    const { voters, self } = this.#options;
    return (voters() ?? []).filter((node) => node !== self);
  }

  #known(): readonly (readonly [number, SpaceReport])[] {
    const sinceMs = this.#options.clock.monotonicMs() - KNOWN_MS;
    return this.#others().flatMap((node) => {
      const space = this.#reports.get(node);
      return space === undefined || space.atMs < sinceMs ? [] : [[node, space] as const];
    });
  }
}
