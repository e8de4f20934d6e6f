import { withTimeout } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { rebuildDone } from '../../machine/data-directory/rebuild-note.ts';
import type { Participation } from '../consensus/participation.ts';

const QUERY_MS = 5_000;
const AGAIN_MS = 1_000;

/**
 * Records when a rebuilt state has everything that the cluster had committed. Until then it may turn out to have less
 * than the old state, which is not removed before.
 */
export class RebuildEnd implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;

  constructor(dataDir: string, participation: Pick<Participation, 'freshen'>, log: Logger) {
    this.#ended = this.#watch(participation)
      .then(async (caughtUp) => (caughtUp ? await rebuildDone(dataDir) : undefined))
      .catch((error: unknown) => {
        log.warn({ error: String(error) }, 'Could not record that the new state has caught up');
      });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#ended;
  }

  async #watch(participation: Pick<Participation, 'freshen'>): Promise<boolean> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      using limit = withTimeout(signal, QUERY_MS);
      try {
        await participation.freshen({ kind: 'linearizable' }, limit);
        return true;
      } catch {
        // There may be no leader yet, or much to apply. The reason does not matter here.
      }
      if (signal.aborted) return false;
      using pause = withTimeout(signal, AGAIN_MS);
      await new Promise<void>((resolve) => pause.addEventListener('abort', () => resolve()));
    }
    return false;
  }
}
