import type { PinGuard } from '../hsm/index.ts';
import { hasCode, KeyedMutex, SecretBytes, StrongroomError, utf8Bytes } from '../lib/index.ts';
import type { Counter, Gauge } from '../lib/telemetry/index.ts';
import { Agreement } from './agreement.ts';
import { BreakGlass } from './break-glass.ts';
import { initializeSeal, NO_SHARES, requireSlot, type SealDeps } from './changes.ts';
import { openEnvelope } from './envelope.ts';
import { followedRoot } from './followed-root.ts';
import { hashOfProof, proofOfRoot } from './member-writes.ts';
import { OpenKeys } from './open-keys.ts';
import {
  decodeLayout,
  isLoginOfHsm,
  LAYOUT_RECORD,
  loginOfHsm,
  MANUAL_RECORD,
  pinRecord,
  type SealLayout,
  type SealRecords,
  writeUnchanged,
} from './records.ts';
import { type Root, readLayout } from './root.ts';
import { rootByShares } from './root-by-shares.ts';
import { RootKeyHolder } from './root-key-holder.ts';
import type {
  AlongWithRoot,
  KeyringEpochs,
  OpenedSealWrap,
  PreparedShares,
  RootRotation,
  Seal,
  SealOptions,
  SealState,
  SealStatus,
  SealWrapState,
  SnapshotTrial,
  UnsealOutcome,
} from './seal.ts';
import { SealWrap } from './seal-wrap.ts';
import { usableEnvelopes } from './shamir-slots.ts';
import { ShareCheck } from './share-check.ts';
import { checkedShare, ShareCollector } from './share-collector.ts';
import { ShareEvents } from './share-events.ts';
import type { CheckedShare, ShareCounts } from './shares.ts';
import type { SlotConfig } from './slot-config.ts';
import { SlotSet } from './slot-set.ts';
import { shareSetOf } from './slots/shamir-slot.ts';
import type { ExpectedKek } from './slots/slot-key.ts';
import { objectionTo } from './slots/voter-trial.ts';
import { trySnapshot } from './snapshot-trial.ts';
import { describeSeal } from './status.ts';
import { UnsealLoop } from './unseal-loop.ts';

/** A slot counts as silent after this time. A healthy HSM is faster, and a timeout takes half a minute. */
const SILENT_MS = 3_000;

/** A seal over this node's slots and the cluster's records. */
export function createSeal(options: SealOptions): Seal {
  return new NodeSeal(options);
}

class NodeSeal implements Seal {
  readonly #options: SealOptions;
  readonly #deps: SealDeps;
  readonly #slots: SlotSet;
  /** The configured slots, which `initialize` creates. */
  readonly #configured: SlotConfig[];
  readonly #shares: ShareCollector;
  readonly #shareCheck: ShareCheck;
  readonly #unsealLoop: UnsealLoop;
  readonly #glass: BreakGlass;
  readonly #mutex = new KeyedMutex();
  readonly #held: RootKeyHolder;
  readonly #keys: OpenKeys;
  readonly #sealWrap: SealWrap;
  readonly #readyGauge: Gauge;
  readonly #outcomes: Counter;
  readonly #stopWatching: () => void;
  readonly #shareEvents: ShareEvents;
  #seen: Uint8Array | undefined;
  #isByHand: boolean;
  #stopped = false;

  constructor(options: SealOptions) {
    this.#options = options;
    const { clusterId, records, random, log, metrics, clock } = options;
    this.#slots = new SlotSet(options);
    this.#configured = [...options.slots];
    this.#deps = { clusterId, records, random, clock, log, slots: this.#slots };
    this.#shares = new ShareCollector(clock);
    this.#glass = new BreakGlass(metrics, log);
    this.#unsealLoop = new UnsealLoop(clock, random, log, () => this.#round());
    this.#held = new RootKeyHolder(metrics, log, this.#glass);
    this.#shareCheck = new ShareCheck(options, this.#held);
    this.#sealWrap = new SealWrap(this.#deps, options);
    this.#keys = new OpenKeys(this.#deps, this.#held, {
      sealWrap: this.#sealWrap,
      layout: () => this.#layout(),
      askVoters: options.askVoters,
      adopt: (root) => this.#adoptIfWanted(root),
    });
    this.#readyGauge = metrics.gauge({
      name: 'strongroom_seal_restart_ready_ratio',
      help: '1 if this node has recently proved that it could unseal after a restart, else 0.',
    });
    this.#outcomes = metrics.counter({
      name: 'strongroom_seal_unseal_tries_total',
      help: 'Attempts to unseal, by result.',
      labels: ['outcome'],
    });
    this.#seen = records.read(LAYOUT_RECORD);
    this.#shareEvents = new ShareEvents(
      metrics,
      log,
      clock,
      this.#seen && readableLayout(this.#seen),
    );
    this.#isByHand = records.read(MANUAL_RECORD) !== undefined;
    this.#stopWatching = records.onChange(() => this.#recordsChanged());
    options.regionalPins?.onChecked(() => this.#showReadiness());
  }

  state(): SealState {
    // The state is read for every request, so the unsealed case is cheap.
    return this.#held.root === undefined ? this.status().state : 'unsealed';
  }

  status(): SealStatus {
    return describeSeal({
      options: this.#options,
      slots: this.#slots,
      sealWrap: this.#sealWrap,
      unsealed: this.#held.root !== undefined,
      sharesGiven: this.#shares.given,
      waiting: this.#unsealLoop.waiting(),
      isGlassBroken: this.#glass.isBroken,
    });
  }

  start(): void {
    this.#unsealLoop.start();
  }

  async initialize(
    counts: ShareCounts,
    along: AlongWithRoot = () => new Map(),
    serials: ReadonlyMap<string, string> = new Map(),
  ): Promise<{ readonly root: SecretBytes; readonly shares: readonly string[] }> {
    return this.#exclusively(async () => {
      if (this.#options.records.read(LAYOUT_RECORD) !== undefined) throw alreadyInitialized();
      const expected = this.#configured.map(({ name }) =>
        this.#slots.expect(name, { serial: serials.get(name) }),
      );
      try {
        const initialized = await initializeSeal(this.#deps, this.#configured, counts, along);
        // The caller's copy is made first, because another node may seal by hand at any moment.
        const root = SecretBytes.copy(initialized.root.secret.reveal());
        await this.#slots.prove(this.#layout(), initialized.root);
        this.#adoptIfWanted(initialized.root);
        return { root, shares: initialized.shares };
      } catch (error) {
        throw hasCode(error, 'seal.changed-meanwhile') ? alreadyInitialized() : error;
      } finally {
        for (const resource of expected) resource?.[Symbol.dispose]();
      }
    });
  }

  async unseal(): Promise<UnsealOutcome> {
    return this.#exclusively(async () => {
      if (this.#held.root !== undefined) return { kind: 'unsealed', rootId: this.#held.root.id };
      const outcome = await this.#unsealAlone();
      this.#outcomes.add(1, { outcome: outcome.kind });
      return outcome;
    });
  }

  async submitShare(
    share: string,
    options: { readonly restart?: boolean } = {},
  ): Promise<UnsealOutcome> {
    // Does not wait for the attempts of the other slots, because people enter shares when a device fails.
    return this.#mutex.run('shares', async () => {
      const layout = this.#layout();
      const envelopes = usableEnvelopes(this.#options.records, layout);
      if (envelopes.length === 0) {
        throw new StrongroomError(
          'seal.slot-unknown',
          'This cluster has no shamir slot, so no share unseals it',
        );
      }
      const sets = envelopes.map(shareSetOf);
      if (this.#held.root !== undefined) {
        // The share is checked although none is needed, so that the holder of a void one learns it now and not in an
        // emergency.
        checkedShare(share, sets).share.value[Symbol.dispose]();
        return { kind: 'unsealed', rootId: this.#held.root.id };
      }
      using secret = await this.#shares.submit(share, sets, options);
      if (secret === undefined) return this.#sharesNeeded();
      const root = await rootByShares(this.#options, layout, envelopes, secret);
      return this.#unsealByShares(root, layout);
    });
  }

  resetShares(): void {
    this.#shares.reset();
  }

  async sealByHand(): Promise<void> {
    const { clock, nodeId: node, records } = this.#options;
    const root = this.#held.root;
    // Another request has already sealed the cluster. Its order is left alone, because this node can no longer compute
    // the proof.
    if (root === undefined && records.read(MANUAL_RECORD) !== undefined) return;
    const proofHash = root === undefined ? undefined : hashOfProof(proofOfRoot(root.secret));
    const order = utf8Bytes(JSON.stringify({ atMs: clock.wallMs(), node, proofHash }));
    this.#layout();
    await records.write(new Map([[MANUAL_RECORD, order]]));
    this.#recordsChanged();
  }

  async lift(proof?: Uint8Array): Promise<void> {
    await this.#options.records.write(new Map([[MANUAL_RECORD, undefined]]), undefined, proof);
    this.#unsealLoop.kick();
  }

  async liftBySlot(): Promise<void> {
    return this.#exclusively(async () => {
      const { records } = this.#options;
      // A later order, given while the device works, must not be lifted.
      const order = new Map([[MANUAL_RECORD, records.read(MANUAL_RECORD)]]);
      const root = await this.#slots.openFirst(this.#layout());
      if (root === undefined)
        throw new StrongroomError(
          'seal.sealed-by-hand',
          'Cannot lift the seal: no HSM or key service of this node opens the root key; see its log',
        );
      using secret = root.secret;
      await writeUnchanged(
        records,
        new Map([[MANUAL_RECORD, undefined]]),
        order,
        proofOfRoot(secret),
      );
      this.#unsealLoop.kick();
    });
  }

  learn(slot: SlotConfig): void {
    if (this.#configured.some(({ name }) => name === slot.name)) return;
    this.#configured.push(slot);
    this.#slots.add(slot);
    this.#unsealLoop.kick();
  }

  configOf(slot: string): SlotConfig | undefined {
    return this.#configured.find(({ name }) => name === slot);
  }

  async addSlot(
    config: SlotConfig,
    counts: ShareCounts = NO_SHARES,
    next: ExpectedKek = {},
  ): Promise<{ readonly shares: readonly string[] }> {
    return this.#exclusively(() => this.#keys.addSlot(config, counts, next));
  }

  async markGone(node: number): Promise<void> {
    return this.#exclusively(() => this.#keys.markGone(node));
  }

  async removeSlot(name: string): Promise<void> {
    return this.#exclusively(() => this.#keys.removeSlot(name));
  }

  async rotateRoot(
    options: RootRotation,
  ): Promise<{ readonly rootId: string; readonly dropped: readonly string[] }> {
    return this.#exclusively(() => this.#keys.rotateRoot(options));
  }

  async rotateKek(
    slot: string,
    counts: ShareCounts = NO_SHARES,
    next: ExpectedKek = {},
  ): Promise<{ readonly fingerprint: string; readonly shares: readonly string[] }> {
    return this.#exclusively(() => this.#keys.rotateKek(slot, counts, next));
  }

  async prepareShares(slot: string, counts: ShareCounts): Promise<PreparedShares> {
    const prepared = await this.#exclusively(() => this.#keys.prepareKek(slot, counts));
    return {
      shares: prepared.shares,
      // This envelope has never left the memory, so it is enough that the shares open it.
      agreement: new Agreement(
        () => [prepared.envelope],
        (envelope, secret) => openEnvelope(envelope, secret)[Symbol.dispose](),
        this.#options.clock,
      ),
      adopt: () => this.#exclusively(() => prepared.adopt(this.#layout())),
    };
  }

  newAgreement(counts?: (set: Uint8Array) => boolean): Agreement {
    return this.#shareCheck.newAgreement(counts);
  }

  unauthenticatedShares(records: Pick<SealRecords, 'read'>): readonly string[] {
    return this.#shareCheck.unauthenticated(records);
  }

  checkShare(share: string): Promise<CheckedShare> {
    return this.#mutex.run('share check', () => this.#shareCheck.check(share));
  }

  async prove(): Promise<void> {
    return this.#exclusively(async () => {
      await this.#keys.prove();
      this.#showReadiness();
    });
  }

  sealWrapKey(epoch: number): Uint8Array {
    return this.#sealWrap.keyFor(epoch);
  }

  async openSnapshotSealWrap(record: Uint8Array | undefined): Promise<OpenedSealWrap> {
    return this.#exclusively(() => this.#sealWrap.openSnapshot(record));
  }

  async trySnapshot(snapshot: SealOptions['records']): Promise<SnapshotTrial> {
    return this.#exclusively(() => trySnapshot(this.#deps, snapshot));
  }

  sealWrapState(): SealWrapState {
    return this.#sealWrap.state;
  }

  isSealWrapLost(epoch: number): boolean {
    return this.#sealWrap.isLost(this.#layout(), epoch);
  }

  async prepareSealWrap(epoch: number): Promise<void> {
    return this.#exclusively(() => this.#keys.prepareSealWrap(epoch));
  }

  async rotateSealWrap(keyring: KeyringEpochs): Promise<void> {
    return this.#exclusively(() => this.#keys.rotateSealWrap(keyring));
  }

  async spreadSealWrap(): Promise<void> {
    return this.#exclusively(() => this.#keys.spreadSealWrap());
  }

  async forgetRejectedPins(slot: string): Promise<void> {
    if (!isLoginOfHsm(slot)) requireSlot(this.#layout(), slot);
    await this.#options.records.write(new Map([[pinRecord(slot), undefined]]));
    this.#unsealLoop.kick();
  }

  objectionTo(slot: string, envelope: Uint8Array): Promise<string> {
    return objectionTo(this.#slots.key(slot), this.#options.records, envelope);
  }

  pinGuardOfHsm(hsm: string): PinGuard {
    return this.#slots.pinGuardFor(loginOfHsm(hsm));
  }

  onUnsealed(callback: Parameters<Seal['onUnsealed']>[0]): () => void {
    return this.#held.onUnsealed(callback);
  }

  onSealed(callback: Parameters<Seal['onSealed']>[0]): () => void {
    return this.#held.onSealed(callback);
  }

  retainRoot(): void {
    if (this.#held.root !== undefined) this.#options.retainedRoot?.retain(this.#held.root);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped = true;
    this.#stopWatching();
    this.#shares[Symbol.dispose]();
    this.#close('the node is stopping');
    // The HSM processes are stopped first, because that ends calls that the unseal loop may be waiting for.
    await this.#slots[Symbol.asyncDispose]();
    await this.#unsealLoop[Symbol.asyncDispose]();
  }

  /** One round of the unseal loop. @returns whether there is nothing left to try soon. */
  async #round(): Promise<'settled' | 'try-again'> {
    if (this.#held.root !== undefined) {
      await this.#follow();
      if (this.state() !== 'unsealed') return 'try-again';
      await this.prove();
      return 'settled';
    }
    const { clock } = this.#options;
    const waits = (reason: string) => this.#options.log.info({ reason }, 'Waiting to unseal');
    const silent = clock.after(SILENT_MS, () => {
      if (this.#held.root === undefined && !this.#stopped)
        waits(`no response for ${SILENT_MS / 1000} s`);
    });
    const outcome = await this.unseal().finally(() => silent.cancel());
    if (outcome.kind === 'waiting') waits(outcome.reason);
    return outcome.kind === 'waiting' ? 'try-again' : 'settled';
  }

  async #unsealAlone(): Promise<UnsealOutcome> {
    const { records } = this.#options;
    if (records.read(LAYOUT_RECORD) === undefined) return { kind: 'uninitialized' };
    const { retainedRoot } = this.#options;
    if (records.read(MANUAL_RECORD) !== undefined) {
      retainedRoot?.[Symbol.dispose]();
      return { kind: 'sealed-by-hand' };
    }
    const layout = this.#layout();
    const previous = retainedRoot?.take(records, layout);
    if (previous !== undefined) {
      this.#adopt(previous);
      return { kind: 'unsealed', rootId: previous.id };
    }
    if (this.#slots.reachable(layout).length === 0) return this.#sharesNeeded();
    const root = await this.#slots.openFirst(layout);
    const since = this.#held.root;
    if (since !== undefined) {
      root?.secret[Symbol.dispose]();
      return { kind: 'unsealed', rootId: since.id };
    }
    // The root and the layout may both have changed while the device was working.
    const isCurrent = root !== undefined && root.id === this.#layout().rootId;
    if (isCurrent && this.#adoptIfWanted(root)) return { kind: 'unsealed', rootId: root.id };
    root?.secret[Symbol.dispose]();
    return { kind: 'waiting', reason: this.status().reason };
  }

  #unsealByShares(root: Root, layout: SealLayout): UnsealOutcome {
    const held = this.#held.root;
    // A slot may have unsealed the node meanwhile, and shares must not replace that root key with another.
    if (held !== undefined && held.id !== root.id) {
      root.secret[Symbol.dispose]();
      return { kind: 'unsealed', rootId: held.id };
    }
    if (!this.#adoptIfWanted(root)) return { kind: 'sealed-by-hand' };
    this.#glass.opened(root.id, layout);
    return { kind: 'unsealed', rootId: root.id };
  }

  #recordsChanged(): void {
    const { records, log } = this.#options;
    this.#sealWrap.recordsChanged();
    if (this.#stopped) return;
    const wasByHand = this.#isByHand;
    this.#isByHand = records.read(MANUAL_RECORD) !== undefined;
    if (this.#held.root !== undefined && this.#isByHand) {
      log.warn({}, 'Sealed by hand');
      this.#close('it was sealed by hand');
      this.#slots.rest();
      return;
    }
    // The order was lifted, here or on another node, so every node unseals itself now.
    if (wasByHand && !this.#isByHand) this.#unsealLoop.kick();
    if (this.#held.root !== undefined && this.#sealWrap.hasChanged) this.#unsealLoop.kick();
    const layout = records.read(LAYOUT_RECORD);
    const changed = layout !== undefined && !sameBytes(layout, this.#seen);
    this.#seen = layout;
    if (!changed) return;
    const readable = readableLayout(layout);
    if (readable !== undefined) this.#shareEvents.observe(readable);
    this.#unsealLoop.kick();
  }

  /** Switches to the root that another node rotated to. */
  async #follow(): Promise<void> {
    await this.#exclusively(async () => {
      const { root } = this.#held;
      if (root === undefined) return;
      const next = await followedRoot(this.#deps, this.#layout(), root, this.#options.opensKeyring);
      if (next !== undefined) this.#adoptIfWanted(next);
      else if (this.#options.isRootLeaked?.() === true) this.#close('its root key has leaked');
    });
  }

  /**
   * Adopts a root that took time to open, unless the cluster was sealed by hand meanwhile or this node stopped.
   * @returns false in that case, and the root is overwritten.
   */
  #adoptIfWanted(root: Root): boolean {
    if (this.#options.records.read(MANUAL_RECORD) !== undefined || this.#stopped) {
      root.secret[Symbol.dispose]();
      return false;
    }
    this.#adopt(root);
    return true;
  }

  #adopt(root: Root): void {
    this.#shares.reset();
    this.#seen = this.#options.records.read(LAYOUT_RECORD);
    this.#slots.holds(root);
    this.#held.take(root);
    this.#unsealLoop.settled();
    // Seal-wrap keys are opened right after the root, because the node should be unsealed first.
    if (this.#sealWrap.hasChanged) this.#unsealLoop.kick();
  }

  #showReadiness(): void {
    if (this.#held.root === undefined) return;
    const layout = this.#seen && readableLayout(this.#seen);
    this.#readyGauge.set(layout !== undefined && this.#slots.isRestartReady(layout) ? 1 : 0);
  }

  #close(reason: string): void {
    this.#held.drop(reason);
    this.#shareCheck.forget();
    this.#sealWrap.forget();
    this.#readyGauge.set(0);
  }

  #layout(): SealLayout {
    return readLayout(this.#options.records, this.#options.clusterId);
  }

  #sharesNeeded(): UnsealOutcome {
    const { sharesNeeded: needed, sharesGiven: input, reason } = this.status();
    return needed === 0
      ? { kind: 'waiting', reason }
      : { kind: 'shares-needed', needed, given: input };
  }

  /** Runs one change or attempt at a time on this node; between nodes, the records decide. */
  #exclusively<T>(task: () => Promise<T>): Promise<T> {
    return this.#mutex.run('seal', async () => {
      try {
        return await task();
      } finally {
        // If the cluster was sealed by hand meanwhile, new logins are logged out, too.
        if (this.#isByHand) this.#slots.rest();
      }
    });
  }
}

/** Decodes the layout; undefined if it is damaged, which the status reports. */
function readableLayout(bytes: Uint8Array): SealLayout | undefined {
  try {
    return decodeLayout(bytes);
  } catch {
    return undefined;
  }
}

function alreadyInitialized(): StrongroomError {
  return new StrongroomError(
    'seal.already-initialized',
    'The cluster is already initialised: unseal it instead',
  );
}

function sameBytes(a: Uint8Array, b: Uint8Array | undefined): boolean {
  return b !== undefined && Buffer.compare(a, b) === 0;
}
