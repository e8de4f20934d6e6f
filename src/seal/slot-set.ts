import { defaultDeadlines, type PinGuard } from '../hsm/index.ts';
import { errorMessage, hasCode, StrongroomError } from '../lib/index.ts';
import type { Gauge } from '../lib/telemetry/index.ts';
import { ClusterPinGuard } from './cluster-pin-guard.ts';
import { LAYOUT_RECORD, type SealLayout, slotRecord, writeUnchanged } from './records.ts';
import { openSlot, type Root, readEnvelope, readLayout, sealForKey } from './root.ts';
import type { SealOptions } from './seal.ts';
import type { SlotConfig } from './slot-config.ts';
import { healthOf, isRepairable, mayPass, type SlotFinding } from './slot-health.ts';
import { DevSlot } from './slots/dev-slot.ts';
import { KmsSlot } from './slots/kms-slot.ts';
import { Pkcs11Slot } from './slots/pkcs11-slot.ts';
import type { ExpectedKek, KekFacts, SlotKey } from './slots/slot-key.ts';

/**
 * The first successful result of several attempts at the same thing; undefined if all fail.
 * @param forget overwrites later results, which are duplicates.
 */
export async function firstOpened<T>(
  tries: readonly Promise<T>[],
  forget: (late: T) => void,
): Promise<T | undefined> {
  try {
    const first = await Promise.any(tries);
    for (const late of tries) {
      late.then(
        (opened) => opened === first || forget(opened),
        () => undefined,
      );
    }
    return first;
  } catch {
    return undefined;
  }
}

export const PROVE_EVERY_MS = 30_000;
/** A proof is valid for four rounds, so that missing one or two does no harm. */
const PROOF_VALID_MS = 4 * PROVE_EVERY_MS;

interface Proof {
  readonly atMs: number;
  readonly wallMs: number;
  /** The slot's key when it last opened, and the root key that this led to. */
  readonly kek: KekFacts;
  readonly rootId: string;
}

/** The slots that this node can reach, and the last known state of each. */
export class SlotSet implements AsyncDisposable {
  readonly #options: SealOptions;
  readonly #keys = new Map<string, SlotKey>();
  readonly #findings = new Map<string, SlotFinding>();
  readonly #proofs = new Map<string, Proof>();
  readonly #provenKeks = new Map<string, KekFacts>();
  readonly #pinGuards = new Map<string, ClusterPinGuard>();
  readonly #slotOk: Gauge;
  readonly #stopping = new AbortController();
  #heldRootId: string | undefined;

  constructor(options: SealOptions) {
    this.#options = options;
    this.#slotOk = options.metrics.gauge({
      name: 'strongroom_seal_slot_ok_ratio',
      help: '1 if the last attempt to use the slot on this node succeeded, else 0.',
      labels: ['slot'],
    });
    for (const config of options.slots) this.add(config);
  }

  /** Adds a slot. An existing one of this name stays. */
  add(config: SlotConfig): void {
    if (config.kind === 'shamir' || this.#keys.has(config.name)) return;
    this.#keys.set(config.name, this.#makeKey(config));
  }

  key(name: string): SlotKey | undefined {
    return this.#keys.get(name);
  }

  /** All slots that this node can reach, whether they belong to the cluster or not. */
  get keys(): readonly SlotKey[] {
    return [...this.#keys.values()];
  }

  requireKey(name: string): SlotKey {
    const key = this.#keys.get(name);
    if (key !== undefined) return key;
    throw new StrongroomError(
      'seal.slot-not-configured',
      `Node ${this.#options.nodeId} does not know how to reach slot "${name}": add it to seal.slots of its configuration, or use a node that has it`,
      { details: { slot: name } },
    );
  }

  /**
   * Until disposed, the next key of this slot must be the one that people inspected.
   * @throws StrongroomError `seal.slot-not-configured`, `seal.slot-unfit` without an HSM.
   */
  expect(name: string, next: ExpectedKek): Disposable | undefined {
    if (next.fingerprint === undefined && next.serial === undefined) return undefined;
    const key = this.requireKey(name);
    if (key instanceof Pkcs11Slot) return key.expect(next);
    throw new StrongroomError(
      'seal.slot-unfit',
      `Slot "${name}" has no HSM that could have been inspected`,
      { details: { slot: name } },
    );
  }

  /** The cluster's slots that open by themselves and that this node can reach. */
  reachable(layout: SealLayout): readonly SlotKey[] {
    return layout.slots.flatMap(({ name, kind }) => {
      const key = this.#keys.get(name);
      return key?.kind === kind ? [key] : [];
    });
  }

  finding(name: string): SlotFinding {
    return this.#findings.get(name) ?? { health: 'unknown', reason: 'not tried yet' };
  }

  /** Whether a slot other than `except` has recently opened here. */
  isProven(layout: SealLayout, except?: string): boolean {
    const now = this.#options.clock.monotonicMs();
    return layout.slots.some(({ name }) => {
      const proof = this.#proofs.get(name);
      const { health } = this.finding(name);
      const opens = health === 'ok' || health === 'stale';
      return name !== except && opens && proof !== undefined && now - proof.atMs < PROOF_VALID_MS;
    });
  }

  /** Whether a slot has recently opened here, would also open with a new login, and the node would then serve. */
  isRestartReady(layout: SealLayout): boolean {
    const slots = layout.slots.filter(({ name }) => this.outageObstacle(name) === undefined);
    return this.isProven({ ...layout, slots }) && this.#options.restartObstacle?.() === undefined;
  }

  /** Why an outage prevents a new login to the slot's token. */
  outageObstacle(name: string): string | undefined {
    return this.#pinGuards.get(name)?.outageObstacle();
  }

  /** Wall time at which any slot last opened; 0 for never. */
  lastProofAtMs(): number {
    return Math.max(0, ...[...this.#proofs.values()].map((proof) => proof.wallMs));
  }

  /** Logs out of all tokens, because a sealed node must not stay logged in. */
  rest(): void {
    for (const key of this.#keys.values()) key.rest();
  }

  forget(name: string): void {
    this.#findings.delete(name);
    this.#proofs.delete(name);
    this.#provenKeks.delete(name);
  }

  /**
   * The key with which a slot last opened a root key that this node held. Secrets are encrypted to no other one, because
   * anybody who can write to the state can make an envelope name another key.
   */
  provenKek(name: string): KekFacts | undefined {
    return this.#provenKeks.get(name);
  }

  /** Called when this node adopts a root key. */
  holds(root: Root): void {
    this.#heldRootId = root.id;
    for (const [name, { kek, rootId }] of this.#proofs)
      if (rootId === root.id) this.#provenKeks.set(name, kek);
  }

  /** The key for a slot's next envelope. @throws StrongroomError if the slot does not open `root`. */
  async kekFor(layout: SealLayout, key: SlotKey, root: Root): Promise<KekFacts> {
    try {
      const held = { ...layout, rootId: root.id, rootGeneration: root.generation };
      const opened = await openSlot(this.#options.records, held, key);
      opened.root.secret[Symbol.dispose]();
      return opened.kek;
    } catch (error) {
      const proven = this.provenKek(key.name);
      if (proven === undefined || !isRepairable(error)) throw error;
      return proven;
    }
  }

  /**
   * Tries all slots at the same time, so that a dead device does not delay a working one. The first root wins.
   * Undefined if none opened: the findings say why.
   */
  async openFirst(layout: SealLayout): Promise<Root | undefined> {
    const tries = this.reachable(layout).map(async (key) => (await this.#open(layout, key)).root);
    return firstOpened(tries, (root) => root.secret[Symbol.dispose]());
  }

  /**
   * Opens each slot, compares its root, and seals it again if it is outdated or was damaged.
   *
   * The layout is read again for each slot, because another leader or a restore may have changed it while the previous
   * device worked. A repair is written only if both records are still those that were judged. No clock or local file
   * takes part in that decision.
   */
  async prove(first: SealLayout, root: Root): Promise<void> {
    const { records, clusterId } = this.#options;
    for (const key of this.reachable(first)) {
      const layout = readLayout(records, clusterId);
      if (!this.reachable(layout).includes(key)) continue;
      const names = [slotRecord(key.name), LAYOUT_RECORD];
      const expected = new Map(names.map((name) => [name, records.read(name)]));
      let kek: KekFacts | undefined;
      try {
        const opened = await this.#open(layout, key, () => key.rehearse());
        opened.root.secret[Symbol.dispose]();
        kek = (await this.#successor(layout, key)) ?? (opened.behind ? opened.kek : undefined);
      } catch (error) {
        if (isRepairable(error)) kek = this.provenKek(key.name);
        else if (hasCode(error, 'hsm.key-missing')) kek = await this.#successor(layout, key);
      }
      if (kek !== undefined && layout.rootId === root.id)
        await this.#reseal(key, kek, root, expected);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await Promise.all([...this.#keys.values()].map((key) => key[Symbol.asyncDispose]()));
    this.#keys.clear();
  }

  /** Opens one slot and records its health. It counts as healthy only if `proof` succeeds, too. */
  async #open(
    layout: SealLayout,
    key: SlotKey,
    proof: () => Promise<void> = async () => {},
  ): Promise<{ readonly root: Root; readonly behind: boolean; readonly kek: KekFacts }> {
    const { clock, records } = this.#options;
    try {
      const opened = await openSlot(records, layout, key);
      const wallMs = clock.wallMs();
      this.#proofs.set(key.name, {
        atMs: clock.monotonicMs(),
        wallMs,
        kek: opened.kek,
        rootId: opened.root.id,
      });
      if (opened.root.id === this.#heldRootId) this.#provenKeks.set(key.name, opened.kek);
      const failure = await proof().then(
        () => undefined,
        (error: unknown) => error,
      );
      if (failure !== undefined) this.#failed(key, failure);
      else this.#succeeded(key, opened.behind, wallMs);
      return opened;
    } catch (error) {
      this.#failed(key, error);
      throw error;
    }
  }

  #succeeded(key: SlotKey, behind: boolean, wallMs: number): void {
    const health = behind ? 'stale' : 'ok';
    const reason = behind ? 'it holds an older root key, and is being sealed again' : '';
    this.#findings.set(key.name, { health, reason, provenAtMs: wallMs });
    this.#slotOk.set(1, { slot: key.name });
  }

  #failed(key: SlotKey, error: unknown): void {
    const { log, onWrittenOff } = this.#options;
    if (hasCode(error, 'cluster.removed')) onWrittenOff?.();
    const health = healthOf(error);
    const reason = errorMessage(error);
    const before = this.#findings.get(key.name);
    this.#findings.set(key.name, { ...before, health, reason });
    this.#slotOk.set(0, { slot: key.name });
    // In an outage, the reason names the replica that this node waits for.
    const isNewWait = hasCode(error, 'replication.unreachable') && before?.reason !== reason;
    if (before?.health === health && !isNewWait) return;
    const line = { slot: key.name, health, reason };
    if (mayPass(error)) log.warn(line, 'A seal slot does not open');
    else log.error(line, 'A seal slot does not open, and waiting will not help');
  }

  /** The newer version of a slot's key, if there is one. A slot that opens gets a warning if that can't be checked. */
  async #successor(layout: SealLayout, key: SlotKey): Promise<KekFacts | undefined> {
    try {
      return await key.successorOf?.(
        readEnvelope(this.#options.records, layout, key.name, key.kind),
      );
    } catch (error) {
      const finding = this.finding(key.name);
      const reason = `it opens, but cannot be sealed again: ${errorMessage(error)}`;
      if (finding.health === 'ok' || finding.health === 'stale')
        this.#findings.set(key.name, { ...finding, reason });
      return undefined;
    }
  }

  /** @param expected the records from before `kek` was chosen. They must be unchanged. */
  async #reseal(
    key: SlotKey,
    kek: KekFacts,
    root: Root,
    expected: ReadonlyMap<string, Uint8Array | undefined>,
  ): Promise<void> {
    const { clusterId, records, random, log } = this.#options;
    const name = slotRecord(key.name);
    try {
      const envelope = await sealForKey(clusterId, key, kek, root, random);
      await writeUnchanged(records, new Map([[name, envelope]]), expected);
      this.#provenKeks.set(key.name, kek);
      log.warn(
        { slot: key.name, key: kek.kekLabel },
        'Repaired the envelope of a seal slot from the root key',
      );
    } catch (cause) {
      // Another node may have repaired it at the same moment; the next round checks again.
      const reason = errorMessage(cause);
      log.warn({ slot: key.name, reason }, 'Could not repair the envelope of a seal slot');
    }
  }

  #makeKey(config: Exclude<SlotConfig, { kind: 'shamir' }>): SlotKey {
    const { clock, random, log, metrics, deadlines, clusterId, nodeId, prestarted } = this.#options;
    if (config.kind === 'dev') return new DevSlot(config, random, log);
    if (config.kind !== 'pkcs11') return new KmsSlot(config, clock);
    const token = {
      clock,
      random,
      log,
      metrics,
      ...(deadlines === undefined ? {} : { deadlines }),
      ...(prestarted === undefined ? {} : { prestarted }),
    };
    // An HSM's record of removed nodes concerns only this node's own seal, not access to another cluster's.
    const self = this.#options.onWrittenOff === undefined ? undefined : nodeId;
    return new Pkcs11Slot(
      config,
      { clusterId, nodeId: self },
      token,
      this.pinGuardFor(config.name),
    );
  }

  /** The cluster-wide PIN guard of a slot, or of another login to a token (`loginOfHsm`). */
  pinGuardFor(slot: string): PinGuard {
    const { clock, random, deadlines, clusterId, nodeId, records, pinGuard, markSecrets } =
      this.#options;
    const guard = new ClusterPinGuard({
      slot,
      clusterId,
      nodeId,
      records,
      clock,
      random,
      local: pinGuard,
      regional: this.#options.regionalPins,
      markSecrets,
      loginMs: deadlines?.loginMs ?? defaultDeadlines.loginMs,
      signal: this.#stopping.signal,
    });
    this.#pinGuards.set(slot, guard);
    return guard;
  }
}
