import { type Cancellation, type Clock, type StateAge } from '../../lib/index.ts';
import { SharedRound } from '../../replication/index.ts';
import type { Revision, Store } from '../../store/index.ts';
import type { ReadLink } from './read-link.ts';

/** A worker that is further behind doesn't know its age, so it needs a proof or passes the request on. */
const FOLLOW_MS = 1_000;

/**
 * The age of a worker's state. A copy that has reached the main process's revision is no older than that process's
 * state, and has every write that the node has acknowledged. So a worker needs no proof, record or clock check of its own.
 */
export class MainState {
  readonly #round: SharedRound<void>;
  readonly #clock: Clock;
  #state: StateAge = { ageMs: Number.POSITIVE_INFINITY, inOutage: false };
  #atMs = 0;

  constructor(
    link: Pick<ReadLink, 'state'>,
    store: Pick<Store, 'revision' | 'whenApplied'>,
    clock: Clock,
  ) {
    this.#clock = clock;
    this.#round = new SharedRound(async () => {
      const atMs = clock.monotonicMs();
      const { revision, ...state } = await link.state();
      if (store.revision < revision)
        await store
          .whenApplied(revision as Revision, AbortSignal.timeout(FOLLOW_MS))
          .catch(() => undefined);
      this.#state =
        store.revision < revision ? { ...state, ageMs: Number.POSITIVE_INFINITY } : state;
      this.#atMs = atMs;
    });
  }

  readonly followMain = (signal: Cancellation): Promise<void> => this.#round.join(signal);

  readonly stateAge = (): StateAge => ({
    ...this.#state,
    ageMs: this.#state.ageMs + this.#clock.monotonicMs() - this.#atMs,
  });
}
