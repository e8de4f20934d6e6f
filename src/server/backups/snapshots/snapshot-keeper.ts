import type { RestoreOptions } from '../../../api/index.ts';
import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import { bringsForeignRights, isForRetries } from '../../../vault/index.ts';
import { RestoreAttempt } from '../restore/restore-attempt.ts';
import { markerOf, type RestoreDeps, type RestoreRequest } from '../restore/restore-request.ts';
import { stageFile, stageReplaced } from '../restore/restore-source.ts';
import { interruptedRestore } from '../restore/state-replacement.ts';
import { authenticatedHeader } from './authenticated-file.ts';
import { toFile } from './snapshot-file.ts';
import { snapshotHeader } from './snapshot-header.ts';

/**
 * Saves and restores snapshots for operators. A restore goes through the log like any write, in batches. Its marker
 * keeps every node from serving half of it, and closes the `RestoreFence`. If it is interrupted, it is run again.
 */
export class SnapshotKeeper {
  readonly #options: RestoreDeps;
  #busy = false;

  constructor(options: RestoreDeps) {
    this.#options = options;
  }

  /**
   * Whether this token may finish an interrupted restore. The one that began it may, with no more rights. So may the
   * control key, because that token may be lost, and no other one can be checked or created.
   */
  mayContinue(token: string | undefined, options: RestoreOptions): boolean {
    const { store, isControlKey } = this.#options;
    const interrupted = interruptedRestore(store);
    if (interrupted === undefined || token === undefined) return false;
    const { marker, revivesTokens } = interrupted;
    // With a snapshot of their own, whoever can read this node's disk would get a root token.
    if (isControlKey?.(token) === true)
      return !bringsForeignRights({
        ...options,
        replacedState: '',
        reviveTokens: options.reviveTokens && !revivesTokens,
      });
    const begun = [markerOf(token, 'any')];
    if (!bringsForeignRights(options)) begun.push(markerOf(token, 'plain'));
    return begun.some((one) => equalBytes(marker, one));
  }

  /** Yields a snapshot file, after empty parts that show the progress until its header is known. */
  async *save(): AsyncGenerator<Uint8Array> {
    const { store, clusterId, clock, keyring } = this.#options;
    await using source = await store.openSnapshot(isForRetries);
    const header = snapshotHeader(clusterId, clock.wallMs(), source.meta);
    const access = { ...this.#options, root: () => keyring.root };
    const authenticated = yield* authenticatedHeader(header, () => source.chunks(), access);
    yield* toFile(authenticated, source.chunks());
  }

  /**
   * Replaces everything except the cluster's own records. The whole file is verified first.
   *
   * @returns the new revision.
   * @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed` with nothing changed.
   */
  async restore(bytes: AsyncIterable<Uint8Array>, options: RestoreRequest): Promise<number> {
    if (this.#busy) {
      throw new StrongroomError('cluster.restoring', 'Cannot restore: another restore is running');
    }
    this.#busy = true;
    try {
      const { replacedState = '' } = options;
      await using source = await (replacedState === ''
        ? stageFile(this.#options, bytes, options)
        : stageReplaced(this.#options, replacedState));
      return await RestoreAttempt.run(this.#options, source, options);
    } finally {
      this.#busy = false;
    }
  }
}
