import { createHash, type Hash, hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { RestoreOptions } from '../../../api/index.ts';
import { hasCustodians, systemKey } from '../../../barrier/index.ts';
import {
  asAbortSignal,
  type Cancellation,
  equalBytes,
  hasCode,
  StrongroomError,
} from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import { type Logger, quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import { decodeLayout, LAYOUT_RECORD, SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import { openStore, type Store } from '../../../store/index.ts';
import {
  bringsForeignRights,
  KEYRING_RECORD,
  type Permit,
  permits,
  type Survival,
} from '../../../vault/index.ts';
import {
  hasRecord,
  RESTORING_RECORD,
  type SystemCommit,
  unchanged,
} from '../../cluster/records/system-records.ts';
import {
  ALLOWED_FORMAT_RECORD,
  type Feature,
  MARKED_FEATURES,
  requireRestorable,
} from '../../cluster/upgrades/formats-in-use.ts';
import { sealedRecords } from '../../keys/sealed-records.ts';
import {
  interruptedRestore,
  type ReplacementDeps,
  StateReplacement,
  storedSpendable,
} from '../restore/state-replacement.ts';
import { authenticatedFile, type RootAccess } from './authenticated-file.ts';
import { READ_ONCE } from './read-once.ts';
import { unarchived } from './snapshot-archive.ts';
import { invalid } from './snapshot-failure.ts';
import { openSnapshotFile } from './snapshot-file.ts';
import { type SnapshotHeader, snapshotHeader } from './snapshot-header.ts';

const SNAPSHOT_BYTES_MAX = 1024 ** 4;
const WRITE_MS = 60_000;
/** The records of this cluster that `takeOver` reads. */
const TAKE_OVER_SOURCES = [
  LAYOUT_RECORD,
  SEAL_WRAP_RECORD,
  ...sealedRecords.map(({ name }) => name),
];
/** How often a restore takes over the keys, if one of these records changes before it has begun. */
const BEGIN_ATTEMPTS_MAX = 3;
const STAYS_OFF =
  'The snapshot was taken under dual control, which is off in this cluster: turn it on with "strongroom operator dual-control enable"';
const UNLISTED =
  'Cannot list the people who were disabled and the certificates that were revoked since the snapshot: they are valid again, so look for them in the audit log';

export interface SnapshotKeeperOptions extends ReplacementDeps {
  /** See `RestoreFence.admitRestore`. */
  readonly admit: () => SystemCommit;
  readonly clusterId: string;
  /** The folder in which a snapshot is staged and verified before anything changes. */
  readonly folder: string;
  /**
   * Makes a snapshot readable here, even if it was taken under the root of another cluster, or of this one before a
   * rotation.
   * @returns records by name, sealed for this cluster.
   * @throws StrongroomError `seal.foreign-closed`
   */
  readonly takeOver: (
    foreign: ForeignState,
    shares: readonly string[],
  ) => Promise<ReadonlyMap<string, Uint8Array>>;
  readonly root: RootAccess['root'];
  /** See `ForeignSeals.authenticate`. */
  readonly authenticate: (
    header: SnapshotHeader,
    staged: Store,
    options: RestoreOptions,
  ) => Promise<readonly string[]>;
  readonly survival: Pick<
    Survival,
    'keyOf' | 'survives' | 'spendable' | 'endedSince' | 'counters' | 'continueCounters'
  >;
  /** @throws StrongroomError `store.disk-full` if the voters have no space for a snapshot of this size. */
  readonly requireSpace?: (snapshotBytes: number) => void;
  /** Runs before a snapshot with a newer format is restored. @throws StrongroomError `cluster.change-refused` */
  readonly prepareFormat?: (feature: Feature, signal: Cancellation) => Promise<void>;
  /** Whether a text proves access to this node's data directory. */
  readonly isControlKey?: (text: string) => boolean;
  readonly log: Logger;
}

/** The state that was installed from a file, with the cluster id that its seal is bound to. */
export interface ForeignState {
  readonly store: Store;
  readonly clusterId: string;
  /** Whether the snapshot's keyring is sealed under the root that this cluster has now. */
  readonly isOfPresentRoot: boolean;
}

/** What custodians consent to. */
export interface RestoreFacts extends Pick<RestoreOptions, 'foreign' | 'reviveTokens'> {
  /** Of the snapshot, without an archive around it. */
  readonly sha256: string;
  readonly ofCluster: string;
  readonly takenAt: string;
}

type RestoreRequest = RestoreOptions & {
  /** Set under dual control. @throws StrongroomError `seal.consent-needed`, `seal.dual-control` */
  readonly permit?: ((facts: RestoreFacts) => Promise<Permit>) | undefined;
  readonly token: string | undefined;
  readonly signal: Cancellation;
};

/**
 * Saves and restores snapshots for operators. A restore goes through the log like any write, in batches. Its marker
 * keeps every node from serving half of it, and closes the `RestoreFence`. If it is interrupted, it is run again.
 */
export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  #busy = false;

  constructor(options: SnapshotKeeperOptions) {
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
        reviveTokens: options.reviveTokens && !revivesTokens,
      });
    const begun = [markerOf(token, 'any')];
    if (!bringsForeignRights(options)) begun.push(markerOf(token, 'plain'));
    return begun.some((one) => equalBytes(marker, one));
  }

  async *save(): AsyncGenerator<Uint8Array> {
    const { store, clusterId, clock } = this.#options;
    await using source = await store.openSnapshot();
    const header = snapshotHeader(clusterId, clock.wallMs(), source.meta);
    yield* await authenticatedFile(header, () => source.chunks(), this.#options);
  }

  /**
   * Replaces everything except the cluster's own records. The whole file is verified first.
   *
   * @returns the new revision.
   * @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed` with nothing changed.
   */
  async restore(bytes: AsyncIterable<Uint8Array>, options: RestoreRequest): Promise<number> {
    const { signal } = options;
    const { survival, log } = this.#options;
    if (this.#busy) {
      throw new StrongroomError('cluster.restoring', 'Cannot restore: another restore is running');
    }
    this.#busy = true;
    const folder = join(this.#options.folder, 'restore');
    try {
      await rm(folder, { recursive: true, force: true });
      const digest = options.permit && createHash('sha256');
      const chunks = Readable.from(bounded(unarchived(bytes), this.#options.requireSpace, digest), {
        signal: asAbortSignal(signal),
      });
      const { staged: store, clusterId, takenAtMs } = await this.#stage(chunks, folder, options);
      await using staged = store;
      const isRepeat = interruptedRestore(this.#options.store) !== undefined;
      const { foreign, reviveTokens } = options;
      const file = {
        sha256: digest?.digest('hex') ?? '',
        ofCluster: clusterId,
        takenAt: new Date(takenAtMs).toUTCString(),
      };
      const replacement = await this.#begin(staged, { ...file, foreign, reviveTokens }, options);
      if (hasDualControl(staged) && !hasDualControl(this.#options.store)) {
        log.warn({}, STAYS_OFF);
        options.onWarning?.(STAYS_OFF);
      }
      log.warn({ revision: staged.revision }, 'Restoring a snapshot');
      // These are read behind the fence, so that they miss no change.
      const undone =
        clusterId === this.#options.clusterId ? await this.#endedSince(takenAtMs, isRepeat) : [];
      // The state may be damaged, or half replaced by an interrupted restore.
      const counters = await survival.counters().catch(() => new Map<string, Uint8Array>());
      const revision = await replacement.finish();
      log.warn({ revision }, 'Restored the snapshot');
      if (replacement.unreadable > 0) {
        options.onWarning?.(
          `Tokens and other credentials that were not restored, because their present records could not be decrypted: ${replacement.unreadable}. Issue new ones, or restore again with --revive-tokens`,
        );
      }
      for (const warning of [...undone, ...(await this.#continue(counters))])
        options.onWarning?.(warning);
      return revision;
    } finally {
      this.#busy = false;
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** Checks that the snapshot can be used here, and writes the marker. */
  async #begin(
    staged: Store,
    facts: RestoreFacts,
    request: RestoreRequest,
  ): Promise<StateReplacement> {
    const clusterId = facts.ofCluster;
    const { store, survival, admit, takeOver, prepareFormat } = this.#options;
    const { token = '', shares, signal } = request;
    const commit = admit();
    const isForeign = clusterId !== this.#options.clusterId;
    const revivesTokens = isForeign || request.reviveTokens;
    const interrupted = interruptedRestore(store);
    if (interrupted?.revivesTokens === true && !revivesTokens) {
      throw new StrongroomError(
        'cluster.change-refused',
        'Cannot continue without --revive-tokens: the interrupted restore may already have erased which tokens were revoked',
      );
    }
    // A repeat has no choice of tokens, and its own may have expired meanwhile.
    if (interrupted === undefined && !revivesTokens) this.#requireLasting(staged, token);
    const marker =
      interrupted?.marker ?? markerOf(token, bringsForeignRights(request) ? 'any' : 'plain');
    const findSpendable = () =>
      hasRecord(store, RESTORING_RECORD) ? storedSpendable(store) : survival.spendable();
    for (let attempt = 1; ; attempt++) {
      const sources = TAKE_OVER_SOURCES.map((name) => unchanged(store, name));
      const isOfPresentRoot = !isForeign && rootIdOf(staged) === rootIdOf(store);
      const last = await takeOver({ store: staged, clusterId, isOfPresentRoot }, shares);
      for (const feature of MARKED_FEATURES) {
        if (hasRecord(staged, feature.record)) await prepareFormat?.(feature, signal);
      }
      const spendable = revivesTokens ? [] : await findSpendable();
      const plan = { staged, commit, marker, revivesTokens, spendable, last, sources };
      const replacement = new StateReplacement(this.#options, plan);
      // The custodians are asked last, so that they never consent to a restore that cannot work.
      const permit = await request.permit?.(facts);
      try {
        await permits.run(permit, () => replacement.begin());
        return replacement;
      } catch (error) {
        if (!hasCode(error, 'store.conflict') || attempt === BEGIN_ATTEMPTS_MAX) throw error;
      }
    }
  }

  /** @returns warnings, because the restore has succeeded even if this fails. */
  async #continue(counters: ReadonlyMap<string, Uint8Array>): Promise<readonly string[]> {
    const { survival, clock, log } = this.#options;
    try {
      // The counters are the one thing that is meant to pass from the replaced state into the restored one.
      await runTask(() =>
        survival.continueCounters(counters, clock.wallMs(), AbortSignal.timeout(WRITE_MS)),
      );
      return [];
    } catch (error) {
      log.warn({ error: String(error) }, 'Cannot continue the numbers of revocation lists');
      return [
        'The numbers of revocation lists may have gone back, so clients may ignore new lists until their own copy expires',
      ];
    }
  }

  /** Warns of changes that people can repeat. If the state is too damaged for that, a restore is needed all the more. */
  async #endedSince(ms: number, isRepeat: boolean): Promise<readonly string[]> {
    const { survival, log } = this.#options;
    try {
      const ended = await survival.endedSince(ms);
      if (ended.length > 0)
        log.warn({ ended }, 'The restore undoes revocations made since the snapshot');
      const warnings = ended.map((what) => `The restore undid this change, so repeat it: ${what}`);
      // The first attempt may have replaced the records that show them.
      return isRepeat ? [...warnings, UNLISTED] : warnings;
    } catch (error) {
      log.warn(
        { error: String(error) },
        'Cannot determine what was revoked or disabled since the snapshot',
      );
      return [UNLISTED];
    }
  }

  /** Requires a token that outlasts the restore, so that the caller can check the result. */
  #requireLasting(staged: Store, token: string): void {
    const { survival, clock } = this.#options;
    const key = survival.keyOf(token, clock.wallMs());
    using view = staged.view();
    if (
      key !== undefined &&
      survival.survives(key, undefined, clock.wallMs()) === true &&
      view.get(key) !== undefined
    ) {
      return;
    }
    throw new StrongroomError(
      'cluster.change-refused',
      'Cannot restore: your own token would be gone afterwards, because it is newer than the snapshot or has limited uses; use another, or restore with --revive-tokens, which brings back every token of the snapshot, including those revoked since',
    );
  }

  /** Installs the file into a separate store while it arrives, which detects any damage. */
  async #stage(
    file: AsyncIterable<Uint8Array>,
    directory: string,
    options: RestoreOptions,
  ): Promise<{ readonly staged: Store; readonly clusterId: string; readonly takenAtMs: number }> {
    const opened = await openSnapshotFile(file);
    const { clusterId, takenAtMs } = opened.header;
    if (clusterId !== this.#options.clusterId && !options.foreign) {
      throw invalid(
        'it is from another cluster; if its seal can be opened here, restore it with --foreign',
      );
    }
    const staged = await openStore({
      directory,
      clock: this.#options.clock,
      log: quietLogger,
      metrics: quietMetrics,
      cache: READ_ONCE,
    });
    try {
      await staged.installSnapshot(opened.meta, opened.chunks);
      using view = staged.view();
      if (view.get(systemKey(LAYOUT_RECORD)) === undefined) {
        throw invalid('it was taken before the cluster was initialised');
      }
      using present = this.#options.store.view();
      const format = systemKey(ALLOWED_FORMAT_RECORD);
      requireRestorable(view.get(format), present.get(format));
      for (const warning of await this.#options.authenticate(opened.header, staged, options))
        options.onWarning?.(warning);
      return { staged, clusterId, takenAtMs };
    } catch (error) {
      await staged[Symbol.asyncDispose]();
      throw error;
    }
  }
}

function hasDualControl(store: Store): boolean {
  using view = store.view();
  return hasCustodians(view.get(systemKey(KEYRING_RECORD))?.value);
}

/** The id of the root that this state's keyring is sealed under. */
function rootIdOf(store: Store): string | undefined {
  using view = store.view();
  const layout = view.get(systemKey(LAYOUT_RECORD));
  return layout === undefined ? undefined : decodeLayout(layout.value).rootId;
}

/** Identifies the token that began a restore, and its kind. Tokens are random, so the hash reveals nothing. */
function markerOf(token: string, kind: 'any' | 'plain'): Uint8Array {
  return hash('sha256', `strongroom/restore${kind === 'any' ? '' : '/plain'} ${token}`, 'buffer');
}

async function* bounded(
  chunks: AsyncIterable<Uint8Array>,
  requireSpace: SnapshotKeeperOptions['requireSpace'],
  digest: Hash | undefined,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    // Space is checked while the file arrives, because its size is not known before, and it must not fill the disk.
    requireSpace?.(bytes);
    if (bytes > SNAPSHOT_BYTES_MAX) {
      throw new StrongroomError('request.too-large', 'Cannot restore a snapshot of over 1 TiB');
    }
    digest?.update(chunk);
    yield chunk;
  }
}
