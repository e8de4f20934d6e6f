import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  ANY_CODE,
  type Cancellation,
  type Clock,
  LinkedCancel,
  type Payload,
  rethrowUnless,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import { runGuarded } from '../../lib/jobs/index.ts';
import type { Logger, Metrics } from '../../lib/telemetry/index.ts';
import type { Store } from '../../store/index.ts';
import type { PeerRequest } from '../cluster/peers/peer-request.ts';
import {
  BACKUP_RECORD,
  type BackupOutcome,
  decodeBackupState,
  isDue,
} from '../cluster/records/backup-record.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import type { NodeConfig } from '../config/index.ts';
import type { Root } from '../keys/keyring-keeper.ts';
import { backupMetrics } from './backup-metrics.ts';
import { damageName, proofName } from './backup-name.ts';
import { TURN_LOST_MS } from './backup-turns.ts';
import { isExtraDue } from './extra-backups.ts';
import type { ProofResponse, TakenBackup } from './proof.ts';
import { proveInProcess } from './proof-process.ts';
import { type BackupStorage, once } from './storage/backup-storage.ts';
import {
  openBackupStorage,
  storageConfigOf,
  variablesForStores,
} from './storage/open-backup-storage.ts';
import { prune, pruneFailedExtras } from './stored-backups.ts';
import { takeBackup } from './take-backup.ts';

const BEAT_MS = 5_000;
/** How long a backup continues without confirmation: less than the leader's timeout, so two nodes never overlap. */
const GIVE_UP_MS = TURN_LOST_MS / 2;
/** How often a node checks whether the one that is making a backup is gone. */
const RETRY_MS = 10_000;
const CATCH_UP_POLL_MS = 20;
const REASON_CHARS_MAX = 500;
const REPORT_TRIES_MAX = 10;
const REPORT_RETRY_MS = 1_000;

export interface BackupJobOptions {
  readonly config: NonNullable<NodeConfig['backups']>;
  readonly dataDir: string;
  readonly clusterId: string;
  readonly version: string;
  readonly recordsPerSecondMax: number;
  readonly store: Store;
  readonly records: Pick<SystemRecords, 'get' | 'revision'>;
  /** Returns the root key; undefined while this node is sealed or behind. Other nodes make the backups then. */
  readonly root: () => Root | undefined;
  /** Whether a working HSM opens the seal-wrapped mounts on this node. */
  readonly opensSealWrapped: () => boolean;
  readonly callLeader: (request: PeerRequest) => Promise<Payload>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Makes the cluster's backups when one is due and it is this node's turn, and proves each by restoring it. */
export class BackupJob {
  readonly #options: BackupJobOptions;
  readonly #metrics: ReturnType<typeof backupMetrics>;
  readonly #folder: string;
  #retryAtMs = 0;
  #isTidy = false;

  constructor(options: BackupJobOptions) {
    this.#options = options;
    this.#metrics = backupMetrics(options.metrics);
    this.#folder = join(options.config.proofDir ?? options.dataDir, 'backup-proof');
  }

  /** Makes a backup if one is due. */
  async check(signal: Cancellation): Promise<void> {
    const { config, records, clock, callLeader } = this.#options;
    if (!this.#isTidy) {
      // A process that was killed during a proof leaves this folder behind.
      await rm(this.#folder, { recursive: true, force: true });
      this.#isTidy = true;
    }
    const state = decodeBackupState(records.get(BACKUP_RECORD)?.value);
    this.#metrics.update(state, config);
    if (this.#options.root() === undefined) return;
    const mayBegin =
      state.turn === undefined
        ? isDue(state, config.everyMs, clock.wallMs()) || isExtraDue(records, state, clock.wallMs())
        : clock.monotonicMs() >= this.#retryAtMs;
    if (!mayBegin) return;
    this.#retryAtMs = clock.monotonicMs() + RETRY_MS;
    const response = await callLeader({ kind: 'backup-begin', everyMs: config.everyMs });
    const turn = Number(response['turn']);
    if (turn > 0) await this.#take({ turn, isExtra: response['isExtra'] === true }, signal);
  }

  async #take(
    { turn, isExtra }: { readonly turn: number; readonly isExtra: boolean },
    signal: Cancellation,
  ): Promise<void> {
    const { clock } = this.#options;
    const startedAtMs = clock.monotonicMs();
    using own = new LinkedCancel(signal);
    const beats = this.#beat(turn, own);
    try {
      const outcome = await this.#makeOne(turn, isExtra, own).catch((error: unknown) => {
        if (own.aborted) throw own.reason;
        return failed(error);
      });
      this.#logged(outcome, clock.monotonicMs() - startedAtMs);
      await this.#reportOutcome(turn, outcome, own);
    } finally {
      beats[Symbol.dispose]();
    }
  }

  /** Reports a backup's result. Retries during an election, because an unrecorded backup would be made again. */
  async #reportOutcome(turn: number, outcome: BackupOutcome, signal: Cancellation): Promise<void> {
    const { callLeader, clock } = this.#options;
    for (let tries = 1; ; tries++) {
      try {
        await callLeader({ kind: 'backup-end', turn, outcome });
        return;
      } catch (error) {
        signal.throwIfAborted();
        // The last attempt reports the failure, whatever it is.
        rethrowUnless(error, ANY_CODE);
        if (tries >= REPORT_TRIES_MAX) throw error;
        await new Promise<void>((resolve) => clock.after(REPORT_RETRY_MS, resolve));
      }
    }
  }

  #logged(outcome: BackupOutcome, durationMs: number): void {
    const { log } = this.#options;
    this.#metrics.duration.set(durationMs / 1000);
    // The field is renamed, because "name" is the node's own name in every log line.
    const { name: backup, ...rest } = outcome;
    const facts = { backup, ...rest, durationMs };
    if (outcome.unreadable !== undefined)
      log.warn(facts, 'Took a backup, but some of its records cannot be decrypted');
    else if (outcome.result === 'proved')
      log.info(facts, 'Took a backup, and verified it with a test restore');
    else log.error(facts, 'The backup is not proved');
  }

  /** Waits until this node has applied the beginning of its turn, and with it every write before the backup's request. */
  async #catchUp(turn: number, signal: Cancellation): Promise<void> {
    const { records, clock } = this.#options;
    const endMs = clock.monotonicMs() + GIVE_UP_MS;
    while (decodeBackupState(records.get(BACKUP_RECORD)?.value).turns < turn) {
      signal.throwIfAborted();
      if (clock.monotonicMs() >= endMs)
        throw new StrongroomError('replication.stale', 'Its node is behind the leader');
      await sleep(clock, CATCH_UP_POLL_MS, signal);
    }
  }

  async #makeOne(turn: number, isExtra: boolean, signal: Cancellation): Promise<BackupOutcome> {
    await this.#catchUp(turn, signal);
    const { store, clusterId, recordsPerSecondMax, clock, config, root, log } = this.#options;
    const storage = await openBackupStorage(await storageConfigOf(config));
    const { incremental } = config;
    const pruning = { clusterId, keep: { ...config.keep, everyMs: config.everyMs }, clock, log };
    if (isExtra) await pruneFailedExtras(storage, pruning, signal);
    const taken = await takeBackup(
      { store, clusterId, storage, incremental, isExtra, recordsPerSecondMax, root, clock, log },
      signal,
    );
    this.#metrics.sent.set(taken.sentBytes);
    const response = await this.#prove(taken, signal);
    signal.throwIfAborted();
    const { name, takenAtMs, revision, records, bytes } = taken;
    const made = { name, takenAtMs, revision, records, bytes };
    if (response.kind === 'rotated') {
      throw new StrongroomError('seal.changed-meanwhile', 'The root key was rotated meanwhile');
    }
    if (response.kind !== 'failed') await this.#note(storage, taken, response, signal);
    if (response.kind !== 'proved') {
      const result = response.kind === 'damaged' ? 'failed' : 'unproved';
      return { ...made, result, reason: response.reason.slice(0, REASON_CHARS_MAX) };
    }
    const hasDamage = response.undecryptable !== undefined;
    await prune(storage, { ...pruning, hasDamage }, signal);
    return {
      ...made,
      result: 'proved',
      ...notDecrypted(response, this.#options.opensSealWrapped()),
    };
  }

  async #prove(
    { name, ...expected }: TakenBackup & { readonly name: string },
    signal: Cancellation,
  ): Promise<ProofResponse> {
    const { clusterId, config } = this.#options;
    const root = this.#options.root();
    if (root === undefined) return { kind: 'failed', reason: 'this node was sealed meanwhile' };
    const order = {
      depot: await storageConfigOf(config),
      environment: variablesForStores(process.env),
      name,
      folder: this.#folder,
      expected,
      clusterId,
      rootId: root.id,
      root: Uint8Array.from(root.key.reveal()),
    };
    try {
      return await proveInProcess(order, signal);
    } finally {
      order.root.fill(0);
    }
  }

  /** Writes the result next to the backup, for people who have lost everything but the backup storage. */
  async #note(
    storage: BackupStorage,
    { name, ...taken }: TakenBackup & { readonly name: string },
    response: ProofResponse,
    signal: Cancellation,
  ): Promise<void> {
    const { clock, clusterId, version } = this.#options;
    const note = {
      backup: name,
      clusterId,
      version,
      triedAtMs: clock.wallMs(),
      ...taken,
      ...response,
    };
    const noteName = response.kind === 'proved' ? proofName(name) : damageName(name);
    await storage.write(noteName, once(`${JSON.stringify(note, undefined, 2)}\n`), signal);
  }

  /** Sends heartbeats during a backup. Without the leader's confirmation, this node stops before another begins. */
  #beat(turn: number, own: LinkedCancel): Disposable {
    const options = this.#options;
    const { clock, callLeader, log } = options;
    let heardAtMs = clock.monotonicMs();
    let isOver = false;
    const lost = () => {
      // A response may come after the backup has ended.
      if (isOver) return;
      log.warn({ turn }, 'Aborted a backup: another node may be taking it');
      own.abort(
        new StrongroomError(
          'request.cancelled',
          'This node is no longer assigned to take the backup',
        ),
      );
    };
    const beat = async () => {
      const sentAtMs = clock.monotonicMs();
      const response = await callLeader({ kind: 'backup-beat', turn });
      if (response['goOn'] !== true) return lost();
      heardAtMs = sentAtMs;
    };
    let timer = clock.after(BEAT_MS, tick);
    function tick(): void {
      if (own.aborted) return;
      if (clock.monotonicMs() - heardAtMs >= GIVE_UP_MS) return lost();
      timer = clock.after(BEAT_MS, tick);
      // The next beat does not wait for the response to this one.
      void runGuarded(options, 'backup-beat', beat, own);
    }
    return {
      [Symbol.dispose]() {
        isOver = true;
        timer.cancel();
      },
    };
  }
}

/** Says what a proof did not decrypt. It has no names, because it is stored unencrypted. */
function notDecrypted(
  { undecryptable = 0, sealWrapped = 0 }: Extract<ProofResponse, { kind: 'proved' }>,
  hasHsm: boolean,
): Pick<BackupOutcome, 'reason' | 'unreadable'> {
  const parts: string[] = [];
  if (undecryptable > 0) parts.push(`records that no key decrypts: ${undecryptable}`);
  const why = hasHsm ? 'were compared but not decrypted' : 'no HSM opens on the node';
  if (sealWrapped > 0) parts.push(`seal-wrapped records that ${why}: ${sealWrapped}`);
  const unreadable = undecryptable + (hasHsm ? 0 : sealWrapped);
  return { reason: parts.join('; '), ...(unreadable > 0 && { unreadable }) };
}

function failed(error: unknown): BackupOutcome {
  const isOurs = error instanceof StrongroomError;
  // Messages of other errors may contain paths and addresses.
  const reason = isOurs ? error.message : "it failed unexpectedly; see the node's log";
  const empty = { name: '', takenAtMs: 0, revision: 0, records: 0, bytes: 0 };
  return { result: 'failed', reason: reason.slice(0, REASON_CHARS_MAX), ...empty };
}
