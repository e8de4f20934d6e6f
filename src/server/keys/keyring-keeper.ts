import {
  addEpoch,
  addNamespaceKey,
  addWrappingKey,
  type Barrier,
  createBarrier,
  dropEpoch,
  hasAuthenticationKey,
  hasCustodians,
  type Keyring,
  NAMESPACE_KEY_RECORDS,
  newKeyring,
  openKeyring,
  type ReadKeyRecord,
  replaceLeakedKeys,
  restoredKeyring,
  type SealWrapKey,
  sealKeyring,
  URGENT_EPOCHS_MAX,
  type Uuid,
  withAuthenticationKey,
  withCustodians,
} from '../../barrier/index.ts';
import {
  type Clock,
  invariant,
  KeyedMutex,
  lengthPrefixed,
  type Random,
  rethrowUnless,
  type SecretBytes,
  StrongroomError,
  systemClock,
  utf8Bytes,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { decodeLayout, type KeyringEpochs, LAYOUT_RECORD } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import { type Census, KEYRING_RECORD } from '../../vault/index.ts';
import { opens } from '../cluster/records/ca-key.ts';
import { RESTORED_RECORD, type SystemRecords } from '../cluster/records/system-records.ts';
import { readCompromise, safeEpoch, safeEpochNote } from './compromise-records.ts';
import { epochNote } from './epoch-times.ts';
import { NamespaceKeys } from './namespace-keys.ts';
import { sealedRecords } from './sealed-records.ts';

const CONFLICTS_MAX = 20;
const WRITE_MS = 30_000;
/**
 * An epoch is dropped this long after it was replaced, at the earliest. Writes in progress may still be sealed under
 * it, and so may answers to retries and events for watchers that come back.
 */
const EPOCH_REST_MS = 3_600_000;
/** The rest of the epoch before the present one, so that watchers who are away for hours survive a single rotation. */
const PREVIOUS_EPOCH_REST_MS = 24 * 3_600_000;

/** The root key of an unsealed node. The seal owns the bytes. */
export interface Root {
  readonly key: SecretBytes;
  readonly id: string;
}

export interface SnapshotKeyring {
  /** The root key that the keyring is sealed under; the present one if undefined. */
  readonly root?: Root;
  readonly clusterId: string;
  readonly blob: Uint8Array;
}

/**
 * Keeps the barrier of an unsealed node in step with the replicated keyring. The barrier opens when the root key
 * arrives, opens again when any node changes the keyring, and is gone while the node is sealed.
 */
export class KeyringKeeper implements Disposable {
  readonly namespaceKeys: NamespaceKeys;
  readonly #records: SystemRecords;
  readonly #clusterId: string;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #keyRandom: Random;
  readonly #sealWrapKey: SealWrapKey | undefined;
  readonly #log: Logger;
  readonly #stops: readonly (() => void)[];
  readonly #changes = new KeyedMutex();
  readonly #listeners = new Set<(barrier: Barrier | undefined) => void>();
  readonly #secretsListeners = new Set<(barrier: Barrier | undefined) => void>();
  #root: Root | undefined;
  #barrier: Barrier | undefined;
  #epochs: readonly number[] = [];
  /** The record that the epochs were read from. */
  #record: Uint8Array | undefined;
  /** The revision of that record. */
  #revision = 0;
  /** When this process first sealed under each epoch, by its own clock. */
  readonly #usedSinceMs = new Map<number, number>();
  /** The epoch under which a whole sweep found all records sealed; 0 before the first such sweep. */
  #cleanSince = 0;

  constructor(options: {
    readonly records: SystemRecords;
    readonly clusterId: string;
    readonly clock?: Clock;
    readonly random: Random;
    /** The random source for keys, which last longer than other random values. Default: `random`. */
    readonly keyRandom?: Random;
    readonly sealWrapKey?: SealWrapKey;
    readonly log: Logger;
  }) {
    this.#records = options.records;
    this.#clusterId = options.clusterId;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random;
    this.#keyRandom = options.keyRandom ?? options.random;
    this.#sealWrapKey = options.sealWrapKey;
    this.#log = options.log;
    this.namespaceKeys = new NamespaceKeys({
      records: this.#records,
      read: () => this.#read().keyring,
      seal: (keyring) => this.#seal(this.#requireRoot(), keyring),
      exclusively: (task) => this.exclusively(task),
      keyRandom: this.#keyRandom,
      log: this.#log,
    });
    this.#stops = [
      this.#records.onChange(KEYRING_RECORD, () => this.#reopen()),
      this.#records.onChange(NAMESPACE_KEY_RECORDS, (names) => this.#forgetDestroyed(names)),
    ];
  }

  barrier(): Barrier | undefined {
    return this.#barrier;
  }

  /** How many records are under each epoch, as this node counted while it led; empty before the first count. */
  census: Census = new Map();

  /** All epochs in the keyring, the present one last; none while sealed. */
  get epochs(): readonly number[] {
    return this.#epochs;
  }

  /** The keyring's epochs, and the record that contains them. */
  get stored(): KeyringEpochs {
    return { epochs: this.#epochs, records: new Map([[KEYRING_RECORD, this.#record]]) };
  }

  /** The numbers of the keys that encrypt namespaces' keys, the present one last. */
  wrappingKeyNumbers(): readonly number[] {
    using keyring = this.#read().keyring;
    return [...keyring.reveal().wrappingKeys.keys()];
  }

  get root(): Root | undefined {
    return this.#root;
  }

  /** Registers a listener for each new barrier. It gets `undefined` when the node is sealed. */
  onBarrier(listener: (barrier: Barrier | undefined) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Like `onBarrier`, but also when derived secrets are replaced. It gets `undefined` while this node's have leaked. */
  onSecrets(listener: (barrier: Barrier | undefined) => void): void {
    this.#listeners.add(listener);
    this.#secretsListeners.add(listener);
  }

  /** Whether this node still holds a root key that the cluster has replaced after a compromise. */
  isRootLeaked(): boolean {
    if (this.#root === undefined || !this.#isOfNextRoot(this.#root)) return false;
    return (this.#epochs.at(-1) ?? 0) < safeEpoch(this.#records);
  }

  /** Called when the node was unsealed. Before initialisation there is neither a keyring nor a barrier. */
  open(root: Root): void {
    this.#root = root;
    this.#reopen();
  }

  /** Called when the node was sealed. Overwrites every key. */
  close(): void {
    this.#root = undefined;
    this.#barrier?.[Symbol.dispose]();
    this.#use(undefined);
  }

  /** The first keyring, for `init`, which writes it together with the seal's own records. */
  firstKeyring(root: Root, namespace: Uuid): Uint8Array {
    using empty = newKeyring(this.#keyRandom);
    using named = addNamespaceKey(empty, namespace, this.#keyRandom);
    using keyring = withAuthenticationKey(named);
    return this.#seal(root, keyring);
  }

  /** The present keyring, sealed under another root, for a rotation of the root. Call it inside `exclusively`. */
  resealed(root: Root, custodians = this.custodians()): Uint8Array {
    using keyring = this.#read().keyring;
    return this.#sealRenewed(root, keyring, custodians);
  }

  /** The keyring in use, sealed under the key of a replaced state. */
  sealedForCopy(root: Root): Uint8Array {
    using keyring = this.#lastOpened();
    return this.#sealRenewed(root, keyring, keyring.custodians);
  }

  /** Like `resealed`, but with a new epoch and authentication key. @returns records for the write of the root key. */
  resealedAfterLeak(root: Root, custodians = this.custodians()): ReadonlyMap<string, Uint8Array> {
    using leaked = this.#read().keyring;
    using keyring = replaceLeakedKeys(leaked, this.#keyRandom);
    invariant(keyring.epoch > leaked.epoch, 'New values never use a leaked epoch');
    return new Map([
      [KEYRING_RECORD, this.#sealRenewed(root, keyring, custodians)],
      safeEpochNote(keyring.epoch),
      epochNote(keyring.epoch, this.#clock.wallMs()),
    ]);
  }

  /**
   * Converts a keyring of an earlier release. It gets a new epoch, so that no later value can be passed off as part of
   * a snapshot with the earlier keyring. @returns that epoch; undefined if the keyring was converted already.
   */
  upgrade(): Promise<number | undefined> {
    return this.exclusively(async () => {
      if (hasAuthenticationKey(this.#records.get(KEYRING_RECORD)?.value)) return undefined;
      return await this.#changeAlone((keyring) => {
        using converted = withAuthenticationKey(keyring);
        return addEpoch(converted, this.#keyRandom, URGENT_EPOCHS_MAX);
      });
    });
  }

  /** The custodians in the stored keyring; undefined without dual control. @throws StrongroomError `seal.sealed` */
  custodians(): Uint8Array | undefined {
    if (!hasCustodians(this.#records.get(KEYRING_RECORD)?.value)) return undefined;
    if (this.#isOfNextRoot(this.#requireRoot())) throw cannotRead();
    using keyring = this.#read().keyring;
    return keyring.custodians;
  }

  /** Turns dual control on or off. Present custodians are never replaced here, because that would need no permit. */
  async switchCustodians(custodians: Uint8Array | undefined): Promise<void> {
    await this.#change((keyring) =>
      withCustodians(keyring, custodians && (keyring.custodians ?? custodians)),
    );
  }

  /** The present keyring with other custodians, to be written with their shares. Call it inside `exclusively`. */
  sealedWith(custodians: Uint8Array): Uint8Array {
    using keyring = this.#read().keyring;
    using changed = withCustodians(keyring, custodians);
    return this.#seal(this.#requireRoot(), changed);
  }

  /**
   * Prepares the use of a snapshot's keyring, and writes nothing.
   *
   * @returns by record name: that keyring under this cluster's root (see `restoredKeyring`), and this cluster's own
   * sealed records under it.
   * @throws StrongroomError `seal.sealed`, `barrier.wrong-key`
   */
  prepareTakeOver(foreign: SnapshotKeyring): ReadonlyMap<string, Uint8Array> {
    const [own, present] = [this.#root, this.#barrier];
    if (own === undefined || present === undefined) throw sealed();
    if (this.#isOfNextRoot(own)) {
      throw new StrongroomError(
        'seal.sealed',
        'Cannot restore: the root key was rotated, and this node does not have the new one yet; retry',
      );
    }
    using saved = this.#openSnapshotKeyring(foreign);
    using replaced = this.#lastOpened();
    using keyring = restoredKeyring(saved, replaced, this.#keyRandom);
    using barrier = this.#barrierOver(keyring);
    // The custodians stay, like the seal, so that no snapshot turns dual control off.
    const taken = new Map([[KEYRING_RECORD, this.#sealRenewed(own, keyring, replaced.custodians)]]);
    taken.set(...epochNote(keyring.epoch, this.#clock.wallMs()));
    for (const { name, place } of sealedRecords) {
      const record = this.#records.get(name);
      // A lost record stays lost, but does not prevent the restore.
      if (record === undefined || !opens(present, place, record.value)) continue;
      const plaintext = present.openValue(place, record.value);
      taken.set(name, barrier.sealValue(place, plaintext));
      plaintext.fill(0);
    }
    return taken;
  }

  /**
   * A barrier for the content of a snapshot, which the caller disposes. See `prepareTakeOver`.
   * @param sealWrapKey the snapshot's key, because this cluster may have another one for the same epoch.
   */
  openSnapshotBarrier(
    foreign: SnapshotKeyring,
    sealWrapKey: SealWrapKey | undefined,
    readKeyRecord: ReadKeyRecord,
  ): Barrier {
    using keyring = this.#openSnapshotKeyring(foreign);
    return createBarrier({ keyring, readKeyRecord, random: this.#random, sealWrapKey });
  }

  /** Closes the barrier and opens it again, because a restore may have replaced the keyring. */
  renew(): void {
    this.#barrier?.[Symbol.dispose]();
    this.#use(undefined);
    this.#reopen();
  }

  /** Runs `task` while this node makes no other change to the keyring. The node must be the leader. */
  exclusively<T>(task: () => Promise<T>): Promise<T> {
    return this.#changes.run(KEYRING_RECORD, task);
  }

  /** @returns the new epoch. */
  async rotate(): Promise<number> {
    return this.#change((keyring) => addEpoch(keyring, this.#keyRandom));
  }

  /** Whether stored records may be under an old epoch, or an unused epoch may be dropped. */
  needsSweep(): boolean {
    const isOld = this.#epochs.length > 1 && this.#barrier?.epoch !== this.#cleanSince;
    return isOld || this.retiredEpochs().length > 0;
  }

  /**
   * Epochs that have been out of use for long enough. Read them before a sweep, and drop those under which it found
   * nothing.
   */
  retiredEpochs(): readonly number[] {
    const previous = this.#epochs.at(-2);
    if (previous === undefined) return [];
    const firstSafe = readCompromise(this.#records)?.epoch ?? 0;
    const nowMs = this.#clock.monotonicMs();
    return this.#epochs.filter((epoch) => {
      // A leaked epoch gets no rest, because a value that is planted under it would be accepted.
      if (epoch < firstSafe && epoch <= previous) return true;
      const since = [...this.#usedSinceMs].filter(([later]) => later > epoch).map(([, ms]) => ms);
      const restMs = epoch === previous ? PREVIOUS_EPOCH_REST_MS : EPOCH_REST_MS;
      return Math.min(...since) + restMs <= nowMs;
    });
  }

  /** Records that a whole sweep found nothing under epochs before this one. */
  foundClean(epoch: number): void {
    this.#cleanSince = epoch;
  }

  /** Removes epochs from the keyring. Everything that is still sealed under them is lost: see `retiredEpochs`. */
  async dropEpochs(epochs: readonly number[]): Promise<void> {
    if (epochs.length === 0) return;
    for (const epoch of epochs) await this.#change((keyring) => dropEpoch(keyring, epoch));
    this.#log.info({ epochs }, 'Dropped epochs that no longer encrypt any record');
  }

  #change(make: (keyring: Keyring) => Keyring): Promise<number> {
    return this.exclusively(() => this.#changeAlone(make));
  }

  async #changeAlone(make: (keyring: Keyring) => Keyring): Promise<number> {
    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const root = this.#root;
      if (root === undefined) break;
      const { keyring, revision } = this.#read();
      using before = keyring;
      using after = make(before);
      const blob = this.#seal(root, after);
      const written = await this.#records.write(
        new Map([[KEYRING_RECORD, blob]]),
        new Map([[KEYRING_RECORD, revision]]),
        AbortSignal.timeout(WRITE_MS),
      );
      if (written) return after.epoch;
    }
    throw new StrongroomError(
      'store.conflict',
      'Cannot change the keyring: it kept being changed concurrently, or the node was sealed meanwhile; retry',
    );
  }

  #read(): { readonly keyring: Keyring; readonly revision: Revision } {
    const root = this.#requireRoot();
    const record = this.#records.get(KEYRING_RECORD);
    if (record === undefined) throw cannotRead();
    return {
      keyring: openKeyring(root.key, record.value, this.#context(root)),
      revision: record.revision,
    };
  }

  /** The stored keyring, or else the last one that opened, so that a restore can replace a damaged record. */
  #lastOpened(): Keyring {
    const root = this.#requireRoot();
    const stored = this.#records.get(KEYRING_RECORD)?.value;
    const blob = opensKeyring(this.#clusterId, root, stored) ? stored : this.#record;
    if (blob === undefined) throw cannotRead();
    return openKeyring(root.key, blob, this.#context(root));
  }

  #requireRoot(): Root {
    if (this.#root === undefined) throw cannotRead();
    return this.#root;
  }

  /** Runs as soon as a deletion is applied, so no later request of this process can use the key. */
  #forgetDestroyed(names: readonly string[]): void {
    if (this.#barrier === undefined) return;
    if (names.length === 0 || names.some((name) => this.#records.get(name) === undefined)) {
      this.#barrier.forgetNamespaceKeys();
    }
  }

  #readKeyRecord(name: string): Uint8Array | undefined {
    const record = this.#records.get(name);
    const isNewer = (found: typeof record) =>
      found !== undefined && found.revision > this.#revision;
    // The record may be under a wrapping key that this node does not have yet, which is no damage.
    if (isNewer(record) && isNewer(this.#records.get(KEYRING_RECORD))) {
      throw new StrongroomError(
        'seal.sealed',
        'Cannot decrypt the key of this namespace: the root key was rotated, and this node does not have the new one yet; retry, or use another node',
      );
    }
    return record?.value;
  }

  #reopen(): void {
    const record = this.#records.get(KEYRING_RECORD);
    if (this.#root === undefined || record === undefined) return;
    try {
      using keyring = openKeyring(this.#root.key, record.value, this.#context(this.#root));
      const present = this.#barrier;
      if (present === undefined) this.#use(this.#barrierOver(keyring));
      else present.useKeyring(keyring);
      if (present !== undefined && keyring.replacedAt > (this.#epochs.at(-1) ?? 0))
        for (const listener of this.#secretsListeners) listener(present);
      this.#epochs = keyring.epochs;
      this.#record = record.value;
      this.#revision = record.revision;
      if (!this.#usedSinceMs.has(keyring.epoch)) {
        this.#usedSinceMs.set(keyring.epoch, this.#clock.monotonicMs());
      }
      this.#log.info({ epoch: keyring.epoch }, 'The keyring is open');
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      // A restore may bring an older keyring, which `renew` opens next.
      const isRestored = this.#records.get(RESTORED_RECORD)?.revision === record.revision;
      if (isRestored && error.code === 'barrier.keyring-stale') return;
      if (this.isRootLeaked()) {
        this.#barrier?.markLeaked();
        for (const listener of this.#secretsListeners) listener(undefined);
      }
      if (this.#isOfNextRoot(this.#root)) {
        this.#log.info(
          {},
          'The root key was rotated: the keyring can be decrypted as soon as the seal has the new one',
        );
      } else {
        this.#log.warn(
          { code: error.code },
          'The keyring cannot be decrypted with the root key that this node has',
        );
      }
    }
  }

  /** Whether a keyring is under a root that this node has not opened yet. Both are replaced in one write. */
  #isOfNextRoot(held: Root): boolean {
    const layout = this.#records.get(LAYOUT_RECORD);
    return layout !== undefined && decodeLayout(layout.value).rootId !== held.id;
  }

  #use(barrier: Barrier | undefined): void {
    this.#barrier = barrier;
    // After a restore, completely different records may be stored.
    this.#cleanSince = 0;
    this.#epochs = [];
    this.#record = undefined;
    this.#usedSinceMs.clear();
    for (const listener of this.#listeners) listener(barrier);
  }

  #barrierOver(keyring: Keyring): Barrier {
    return createBarrier({
      keyring,
      readKeyRecord: (name) => this.#readKeyRecord(name),
      random: this.#random,
      sealWrapKey: this.#sealWrapKey,
      isKeyringOld: () => this.#records.get(KEYRING_RECORD)?.revision !== this.#revision,
    });
  }

  /** Seals a keyring that was under another root, with a new wrapping key, so that root opens no later namespace. */
  #sealRenewed(root: Root, source: Keyring, custodians: Uint8Array | undefined): Uint8Array {
    using changed =
      source.custodians === custodians ? undefined : withCustodians(source, custodians);
    const keyring = changed ?? source;
    if (!keyring.hasKeyRecords) return this.#seal(root, keyring);
    using renewed = addWrappingKey(keyring, this.#keyRandom);
    return this.#seal(root, renewed);
  }

  #seal(root: Root, keyring: Keyring): Uint8Array {
    return sealKeyring(root.key, keyring, this.#context(root), this.#random);
  }

  #openSnapshotKeyring({ root = this.#root, clusterId, blob }: SnapshotKeyring): Keyring {
    if (root === undefined) throw sealed();
    return openKeyring(root.key, blob, contextOf(clusterId, root));
  }

  #context(root: Root): Uint8Array {
    return contextOf(this.#clusterId, root);
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
    this.#listeners.clear();
    this.close();
  }
}

function cannotRead(): StrongroomError {
  return new StrongroomError('seal.sealed', 'Cannot read the keyring: this node is sealed');
}

function sealed(): StrongroomError {
  return new StrongroomError('seal.sealed', 'Cannot decrypt another keyring: this node is sealed');
}

export function contextOf(clusterId: string, root: Pick<Root, 'id'>): Uint8Array {
  return lengthPrefixed(utf8Bytes(clusterId), utf8Bytes(root.id));
}

/** Whether a root key decrypts a cluster's stored keyring. */
export function opensKeyring(clusterId: string, root: Root, blob: Uint8Array | undefined): boolean {
  if (blob === undefined) return false;
  try {
    using _keyring = openKeyring(root.key, blob, contextOf(clusterId, root));
    return true;
  } catch (error) {
    rethrowUnless(error, ['barrier.wrong-key', 'barrier.tampered']);
    return false;
  }
}
