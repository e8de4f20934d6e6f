import { Readable } from 'node:stream';
import { errorMessage, hasCode } from '../../src/lib/index.ts';
import { describeSnapshot } from '../../src/server/index.ts';
import { control } from '../faults/fault.ts';
import { type SearchRun, Violation, withClient } from './search-run.ts';

const STREAM_MS = 60_000;

export interface Snapshot {
  readonly name: string;
  readonly revision: number;
  readonly chunks: readonly Uint8Array[];
}

/** The snapshots that operators saved, and the backups that the cluster called verified. */
export class Snapshots {
  /** Those of earlier rounds. Their revisions are final, because no recovery can lose them any more. */
  readonly settled: Snapshot[] = [];
  readonly #run: SearchRun;
  readonly #backups = new Set<string>();
  readonly #recent: Snapshot[] = [];
  /** The revisions that may mean two states, because a recovery lost the first. */
  readonly #forks: { readonly after: number; readonly to: number }[] = [];

  constructor(run: SearchRun) {
    this.#run = run;
  }

  save(): Promise<void> {
    return withClient(this.#run, async (_, client) => {
      const bytes = client.saveSnapshot?.({ signal: this.#limit() }) ?? [];
      await this.#add('a saved snapshot', await Readable.from(bytes).toArray());
    });
  }

  /** Ends a round at a revision that all nodes have. @param fork the revisions that a recovery has made ambiguous. */
  async settle(
    revision: number,
    fork?: { readonly after: number; readonly to: number },
  ): Promise<void> {
    const store = control(this.#run.cluster, 'backups');
    if (fork !== undefined) this.#forks.push(fork);
    for (const name of await store.listVerified()) {
      if (this.#backups.has(name)) continue;
      this.#backups.add(name);
      const { bytes } = await store.find(name);
      await this.#add(`the verified backup ${name}`, await Readable.from(bytes).toArray());
    }
    const isForked = (one: Snapshot) =>
      this.#forks.some(({ after, to }) => one.revision > after && one.revision <= to);
    for (const one of this.#recent.splice(0))
      if (!isForked(one)) (one.revision <= revision ? this.settled : this.#recent).push(one);
  }

  /** Takes the snapshot as it is, because the ledger expects exactly its state. @returns the revision afterwards. */
  restore(
    { name, chunks }: Snapshot,
    options: { readonly reviveTokens: boolean },
  ): Promise<number> {
    return withClient(this.#run, async (_, client) => {
      try {
        return (
          (await client.restoreSnapshot?.(Readable.from(chunks), {
            ...options,
            carryForward: false,
            signal: this.#limit(),
          })) ?? 0
        );
      } catch (error) {
        throw hasCode(error, 'store.snapshot-invalid', 'barrier.no-namespace-key')
          ? unusable(name, error)
          : error;
      }
    });
  }

  async #add(name: string, chunks: readonly Uint8Array[]): Promise<void> {
    const { header } = await describeSnapshot(Readable.from(chunks)).catch((error: unknown) => {
      throw unusable(name, error);
    });
    this.#recent.push({ name, revision: header.index, chunks });
  }

  #limit(): AbortSignal {
    return AbortSignal.any([this.#run.signal, AbortSignal.timeout(STREAM_MS)]);
  }
}

function unusable(name: string, error: unknown): Violation {
  return new Violation(`${name} cannot be restored: ${errorMessage(error)}`);
}
