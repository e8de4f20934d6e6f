import { type Clock, equalBytes, SecretBytes, StrongroomError, type Timer } from '../lib/index.ts';
import type { Gauge } from '../lib/telemetry/index.ts';
import type { SealDeps } from './changes.ts';
import { decodeEnvelope, type Envelope, openEnvelope } from './envelope.ts';
import { LAYOUT_RECORD, type SealLayout, writeUnchanged } from './records.ts';
import { makeRoot, readEnvelope, readLayout, sealForKey } from './root.ts';
import type { KeyringEpochs, OpenedSealWrap, SealOptions, SealWrapState } from './seal.ts';
import {
  decodeSealWrap,
  encodeSealWrap,
  isAssigned,
  SEAL_WRAP_RECORD,
  type SealWrapEntry,
} from './seal-wrap-record.ts';
import { firstOpened } from './slot-set.ts';
import type { KekFacts, SlotKey } from './slots/slot-key.ts';

/** How long a node uses a key after the last time that an HSM opened it. */
export const SEAL_WRAP_CACHE_MS = 3_600_000;

interface OpenKey {
  readonly id: string;
  readonly secret: SecretBytes;
  /** Deletes the key when it fires. */
  readonly timer: Timer;
}

/** A slot that needs no people, and its current key. */
interface HsmSlot {
  readonly name: string;
  readonly kek: KekFacts;
}

/**
 * The keys that seal values of seal-wrapped mounts in addition to the keyring's. They are stored only under the keys in
 * the HSMs, so the root key cannot open them. In each round of the seal, a node has an HSM open them again. It forgets
 * a key that no HSM has opened for an hour. So no request waits for an HSM, however many there are.
 */
export class SealWrap implements Disposable {
  readonly #deps: SealDeps;
  readonly #clock: Clock;
  readonly #closed: Gauge;
  readonly #isUnused: SealOptions['isSealWrapUnused'];
  #open: readonly OpenKey[] = [];
  /** The key of each epoch, the latest first; undefined until it is read from the present record. */
  #assigned: readonly Pick<SealWrapEntry, 'id' | 'fromEpoch'>[] | undefined;
  #seen: Uint8Array | undefined;
  /** Counts how often the node was sealed, so that a key that an HSM returns after a sealing is discarded. */
  #forgotten = 0;

  constructor(deps: SealDeps, { clock, metrics, isSealWrapUnused }: SealOptions) {
    this.#isUnused = isSealWrapUnused;
    this.#deps = deps;
    this.#clock = clock;
    this.#closed = metrics.gauge({
      name: 'strongroom_seal_wrap_closed',
      help: '1 while this node cannot decrypt its seal-wrapped mounts, because no HSM is available.',
    });
  }

  /**
   * The one key that the cluster's record names for this epoch, because a value sealed under another one could never be
   * opened. Valid only until the caller's next `await`.
   * @throws StrongroomError `seal.wrap-unavailable`, also if only other keys are open on this node
   */
  keyFor(epoch: number): Uint8Array {
    this.#assigned ??= this.#readAssigned();
    const id = this.#assigned.find(({ fromEpoch }) => fromEpoch <= epoch)?.id;
    for (const key of this.#open) if (key.id === id) return key.secret.reveal();
    throw new StrongroomError(
      'seal.wrap-unavailable',
      'Cannot decrypt a seal-wrapped mount on this node: no HSM has unwrapped its current key here, or none has in the last hour. Repair the HSM ("strongroom status" shows the problem); all other mounts keep working. If it is lost for good, add a new HSM, then disable the old seal-wrapped mounts and purge them ("strongroom deleted purge") before you enable new ones',
    );
  }

  /** Whether this node can open seal-wrapped mounts; `unused` if there cannot be any. */
  get state(): SealWrapState {
    this.#assigned ??= this.#readAssigned();
    if (this.#assigned.length === 0) return 'unused';
    const isOpen = this.#assigned
      .filter(isAssigned)
      .every(({ id }) => this.#open.some((key) => key.id === id));
    return isOpen ? 'open' : 'closed';
  }

  /**
   * Opens the keys that a snapshot names, which may be from another cluster: with this node's HSMs, or from the keys
   * that are already open here.
   */
  async openSnapshot(record: Uint8Array | undefined): Promise<OpenedSealWrap> {
    const entries = record === undefined ? [] : decodeSealWrap(record);
    const opened: { readonly fromEpoch: number; readonly secret: SecretBytes | undefined }[] = [];
    for (const entry of entries.toSorted((a, b) => b.fromEpoch - a.fromEpoch)) {
      const known = this.#open.find(({ id }) => id === entry.id)?.secret;
      const secret = known ? SecretBytes.copy(known.reveal()) : await this.#unwrap(entry);
      // A key that does not open is included, too, so that its epochs do not fall back to the previous key.
      opened.push({ fromEpoch: entry.fromEpoch, secret });
    }
    return {
      isWhole: opened.every(({ secret }) => secret !== undefined),
      keyFor(epoch) {
        const key = opened.find(({ fromEpoch }) => fromEpoch <= epoch)?.secret;
        if (key !== undefined) return key.reveal();
        throw new StrongroomError(
          'seal.wrap-unavailable',
          'Cannot decrypt a seal-wrapped mount of the snapshot: no HSM that this node reaches can unwrap its key. Add the HSM that was in use then to seal.slots, and send the node a SIGHUP',
        );
      },
      [Symbol.dispose]() {
        for (const { secret } of opened) secret?.[Symbol.dispose]();
      },
    };
  }

  /** Drops the cached assignment of keys to epochs. Call it when the cluster's records may have changed. */
  recordsChanged(): void {
    this.#assigned = undefined;
  }

  /** Whether the cluster's keys have changed since this node last read them. */
  get hasChanged(): boolean {
    const record = this.#deps.records.read(SEAL_WRAP_RECORD);
    if (record === undefined || this.#seen === undefined) return record !== this.#seen;
    return !equalBytes(record, this.#seen);
  }

  /** Has the HSMs open every key again. A key that none of them opens stays until it expires. */
  async renew(): Promise<void> {
    const record = this.#deps.records.read(SEAL_WRAP_RECORD);
    const stored = record === undefined ? [] : decodeSealWrap(record);
    // A key that a replaced state needs, too, has two entries.
    const entries = [...new Map(stored.map((entry) => [entry.id, entry])).values()];
    const renewed = new Map<string, SecretBytes>();
    const forgotten = this.#forgotten;
    for (const entry of entries) {
      const secret = await this.#unwrap(entry);
      if (secret !== undefined) renewed.set(entry.id, secret);
    }
    if (forgotten !== this.#forgotten) {
      for (const secret of renewed.values()) secret[Symbol.dispose]();
      return;
    }
    const previous = this.#open;
    this.#open = entries.flatMap(({ id }) => {
      const secret = renewed.get(id);
      if (secret !== undefined) return [this.#cache({ id, secret })];
      return previous.filter((key) => key.id === id);
    });
    for (const key of previous) if (!this.#open.includes(key)) overwrite(key);
    this.#seen = record;
    this.#updateMetric(entries.length);
  }

  /**
   * Creates the first keys, before the first seal-wrapped mount exists, and opens them here.
   * @param epoch the keyring's present one.
   * @throws StrongroomError `seal.slot-unfit` without an HSM, `seal.wrap-unavailable`
   */
  async prepare(layout: SealLayout, epoch: number): Promise<void> {
    const before = this.#records();
    if (before.get(SEAL_WRAP_RECORD) === undefined) {
      if (this.#hsmSlots(layout).length === 0) throw noHsm();
      const first = await this.#make(layout, 0);
      const next = first && (await this.#make(layout, epoch + 1));
      if (first !== undefined) {
        await this.#write(next === undefined ? [first] : [first, next], before);
        this.#deps.log.info(
          {},
          'Created the keys that seal-wrapped mounts need in addition to the keyring',
        );
      }
    }
    if (this.hasChanged || this.#open.length === 0) await this.renew();
    await this.#replaceLost();
    this.keyFor(epoch);
  }

  /**
   * Called on the leader after a rotation of the keyring. The new epoch uses the key that the previous rotation
   * created, which every node has by now. This creates the next key, opens it here, and drops keys that no epoch uses
   * any more.
   */
  async rotate(layout: SealLayout, { epochs, records }: KeyringEpochs): Promise<void> {
    // After another rotation, values are already sealed under the next epoch, and it must keep its key.
    const before = new Map([...this.#records(), ...records]);
    const record = before.get(SEAL_WRAP_RECORD);
    const [oldest = 0, latest = 0] = [epochs[0], epochs.at(-1)];
    if (record === undefined) return;
    const entries = decodeSealWrap(record).toSorted((a, b) => a.fromEpoch - b.fromEpoch);
    const first = entries.findLastIndex(({ fromEpoch }) => fromEpoch <= oldest);
    // The first key also covers all older epochs, because a snapshot may restore an older keyring.
    const stored = entries
      .slice(Math.max(first, 0))
      .map((entry, at) => (at === 0 ? { ...entry, fromEpoch: 0 } : entry))
      .concat(entries.filter((entry) => !isAssigned(entry)));
    const isNextMade = stored.some(({ fromEpoch }) => fromEpoch > latest);
    const next = isNextMade ? undefined : await this.#make(layout, latest + 1);
    await this.#write(next === undefined ? stored : [...stored, next], before);
    await this.renew();
  }

  /** Wraps each seal-wrap key with every slot key that does not protect it yet. Called on the leader. */
  async spread(): Promise<void> {
    await this.#replaceLost();
    const before = this.#records();
    const record = before.get(SEAL_WRAP_RECORD);
    if (record === undefined) return;
    const layout = readLayout(this.#deps.records, this.#deps.clusterId);
    const hsms = this.#hsmSlots(layout);
    const isComplete = hsms.length === layout.slots.filter(({ kind }) => kind !== 'shamir').length;
    let isChanged = false;
    const after: SealWrapEntry[] = [];
    for (const entry of decodeSealWrap(record)) {
      const open = this.#open.find(({ id }) => id === entry.id);
      const missing = hsms.filter((slot) => !this.#protects(slot, entry));
      const created = open === undefined ? [] : await this.#wrap(missing, open);
      const isWhole = isComplete && hsms.length > 0 && created.length === missing.length;
      // Envelopes of previous keys and slots stay until every present slot can open it.
      const stored = isWhole
        ? entry.envelopes.filter((envelope) => hsms.some((slot) => this.#isOf(slot, envelope)))
        : entry.envelopes;
      isChanged ||= created.length > 0 || stored.length < entry.envelopes.length;
      after.push({ ...entry, envelopes: [...stored, ...created] });
    }
    if (isChanged) await this.#write(after, before);
  }

  /**
   * Replaces the keys that no working HSM opens, once no stored value needs them. Snapshots have their own record.
   *
   * No value can come under such a key meanwhile: this node lacks it and cannot open it during this call, and
   * `isSealWrapUnused` rules out other leaders and restores. Neither the clock nor a local file takes part.
   */
  async #replaceLost(): Promise<void> {
    const layout = readLayout(this.#deps.records, this.#deps.clusterId);
    const before = this.#records();
    const working = this.#workingSlots(layout);
    // A key counts as lost only after this node has tried to open it.
    if (this.#isUnused === undefined || working.length === 0 || this.hasChanged) return;
    const entries = this.#readAssigned();
    const lost = entries.filter((entry) => isAssigned(entry) && !this.#isAvailable(entry, working));
    const isLost = (epoch: number) => {
      const entry = entries.find(({ fromEpoch }) => fromEpoch <= epoch);
      return entry === undefined || lost.includes(entry);
    };
    if (lost.length === 0 || !(await this.#isUnused(isLost))) return;
    const after: Omit<SealWrapEntry, 'id'>[] = [];
    for (const entry of entries.toReversed()) {
      const next = lost.includes(entry) ? await this.#make(layout, entry.fromEpoch) : entry;
      if (next === undefined) return;
      after.push(next);
    }
    // The check is repeated right before the write, because an HSM may take long.
    if (!(await this.#isUnused(isLost))) return;
    await this.#write(after, before);
    this.#deps.log.warn({}, 'Replaced seal-wrap keys that no HSM opens and no stored value needs');
    await this.renew();
  }

  /** Whether this node has tried in vain to open the key of an epoch, and no working slot protects it. */
  isLost(layout: SealLayout, epoch: number): boolean {
    if (this.hasChanged) return false;
    const entry = this.#readAssigned().find(({ fromEpoch }) => fromEpoch <= epoch);
    return entry === undefined || !this.#isAvailable(entry, this.#workingSlots(layout));
  }

  #isAvailable(entry: SealWrapEntry, working: readonly HsmSlot[]): boolean {
    return (
      this.#open.some(({ id }) => id === entry.id) ||
      working.some((slot) => this.#protects(slot, entry))
    );
  }

  /** Whether the present key of a slot protects all keys that it should. */
  isSpreadTo(layout: SealLayout, name: string): boolean {
    const record = this.#deps.records.read(SEAL_WRAP_RECORD);
    const slot = this.#hsmSlots(layout).find((hsmSlot) => hsmSlot.name === name);
    if (record === undefined || slot === undefined) return true;
    try {
      return decodeSealWrap(record).every((entry) => this.#protects(slot, entry));
    } catch {
      // A damaged record is not logged here, because `OpenKeys.prove` does that.
      return false;
    }
  }

  /** Checks that each seal-wrap key opens without this slot. @throws StrongroomError `seal.last-slot` */
  requireWithout(layout: SealLayout, name: string): void {
    const record = this.#deps.records.read(SEAL_WRAP_RECORD);
    if (record === undefined) return;
    if (layout.slots.some((slot) => slot.name === name && slot.kind === 'shamir')) return;
    const others = this.#workingSlots(layout).filter((slot) => slot.name !== name);
    const mayOpen = ({ context }: Envelope) =>
      context.slot === name || context.clusterId !== this.#deps.clusterId;
    const isLast = decodeSealWrap(record).some(
      (entry) =>
        entry.envelopes.some(mayOpen) && !others.some((slot) => this.#protects(slot, entry)),
    );
    if (!isLast) return;
    const advice =
      others.length === 0
        ? 'first add or repair a slot in another HSM'
        : 'repair its HSM, or if that is lost for good, first disable and purge these mounts ("strongroom operator damaged list" names them)';
    throw new StrongroomError(
      'seal.last-slot',
      `Cannot remove slot "${name}": no other HSM can decrypt the seal-wrapped mounts, and neither can key shares; ${advice}`,
      { details: { slot: name } },
    );
  }

  /** Overwrites every key, because the node was sealed. */
  forget(): void {
    for (const key of this.#open) overwrite(key);
    this.#open = [];
    this.#seen = undefined;
    this.#forgotten++;
  }

  [Symbol.dispose](): void {
    this.forget();
  }

  #readAssigned(): readonly SealWrapEntry[] {
    const record = this.#deps.records.read(SEAL_WRAP_RECORD);
    if (record === undefined) return [];
    try {
      return decodeSealWrap(record).toSorted((a, b) => b.fromEpoch - a.fromEpoch);
    } catch {
      // A damaged record is not logged here, because `OpenKeys.prove` does that.
      return [];
    }
  }

  #cache(key: Omit<OpenKey, 'timer'>): OpenKey {
    const timer = this.#clock.after(SEAL_WRAP_CACHE_MS, () => {
      this.#open = this.#open.filter((openKey) => openKey !== stored);
      overwrite(stored);
      this.#updateMetric(Number.POSITIVE_INFINITY);
      this.#deps.log.error(
        {},
        'Closed the seal-wrapped mounts on this node: no HSM has unwrapped their key for an hour',
      );
    });
    const stored = { ...key, timer };
    return stored;
  }

  #updateMetric(keys: number): void {
    this.#closed.set(this.#open.length < keys ? 1 : 0);
  }

  /** Unwraps a key with the fastest slot, so that a dead device does not delay a working one. */
  #unwrap({ envelopes }: SealWrapEntry): Promise<SecretBytes | undefined> {
    const tries = envelopes.flatMap((envelope) =>
      this.#keysFor(envelope).map(async (key) => {
        using secret = await key.unwrap(envelope);
        return openEnvelope(envelope, secret);
      }),
    );
    return firstOpened(tries, (late) => late[Symbol.dispose]());
  }

  /** The slot keys to try for an envelope: all for another cluster's snapshot, whose HSM may have any name here. */
  #keysFor({ context: { clusterId, slot } }: Envelope): readonly SlotKey[] {
    const { slots } = this.#deps;
    if (clusterId !== this.#deps.clusterId) return slots.keys;
    const key = slots.key(slot);
    return key === undefined ? [] : [key];
  }

  /** Creates a seal-wrap key. @returns undefined if no HSM responds. */
  async #make(
    layout: SealLayout,
    fromEpoch: number,
  ): Promise<Omit<SealWrapEntry, 'id'> | undefined> {
    const { random, slots } = this.#deps;
    const { secret, id } = await makeRoot(random, slots.reachable(layout), 0, 'skip');
    using _secret = secret;
    const envelopes = await this.#wrap(this.#hsmSlots(layout), { id, secret });
    return envelopes.length === 0 ? undefined : { fromEpoch, envelopes };
  }

  /**
   * Encrypts a seal-wrapping key with each of these HSM slots. A slot that does not respond gets no envelope, and is
   * tried again in the next round.
   */
  async #wrap(
    hsms: readonly HsmSlot[],
    { id, secret }: Pick<OpenKey, 'id' | 'secret'>,
  ): Promise<readonly Envelope[]> {
    const { clusterId, slots, random, log } = this.#deps;
    const created: Envelope[] = [];
    for (const { name, kek: named } of hsms) {
      const key = slots.key(name);
      if (key === undefined || slots.finding(name).health !== 'ok') continue;
      const kek = slots.provenKek(name);
      if (kek === undefined || !equalBytes(kek.kekFingerprint, named.kekFingerprint)) continue;
      const root = { secret, id, generation: 0 };
      try {
        const bytes = await sealForKey(clusterId, key, kek, root, random, 'seal-wrap');
        created.push(decodeEnvelope(bytes, name));
      } catch (error) {
        log.warn(
          { slot: name, error: String(error) },
          'This slot does not protect the seal-wrapped mounts yet',
        );
      }
    }
    return created;
  }

  /** The slots with HSMs. A slot with a damaged envelope is left out, because its key is unknown. */
  #hsmSlots(layout: SealLayout): readonly HsmSlot[] {
    return layout.slots.flatMap(({ name, kind }) => {
      if (kind === 'shamir') return [];
      try {
        return [{ name, kek: readEnvelope(this.#deps.records, layout, name, kind).context }];
      } catch {
        return [];
      }
    });
  }

  #workingSlots(layout: SealLayout): readonly HsmSlot[] {
    return this.#hsmSlots(layout).filter(
      ({ name }) => this.#deps.slots.finding(name).health === 'ok',
    );
  }

  #protects(slot: HsmSlot, { envelopes }: SealWrapEntry): boolean {
    return envelopes.some((envelope) => this.#isOf(slot, envelope));
  }

  #isOf({ name, kek }: HsmSlot, { context }: Envelope): boolean {
    return (
      context.clusterId === this.#deps.clusterId &&
      context.slot === name &&
      equalBytes(context.kekFingerprint, kek.kekFingerprint)
    );
  }

  /** The records that a change is based on. They must be unchanged when it is written. */
  #records(): ReadonlyMap<string, Uint8Array | undefined> {
    const { records } = this.#deps;
    return new Map([LAYOUT_RECORD, SEAL_WRAP_RECORD].map((name) => [name, records.read(name)]));
  }

  async #write(
    entries: readonly Omit<SealWrapEntry, 'id'>[],
    before: ReadonlyMap<string, Uint8Array | undefined>,
  ): Promise<void> {
    const changes = new Map([[SEAL_WRAP_RECORD, encodeSealWrap(entries)]]);
    await writeUnchanged(this.#deps.records, changes, before);
  }
}

function overwrite({ secret, timer }: OpenKey): void {
  timer.cancel();
  secret[Symbol.dispose]();
}

function noHsm(): StrongroomError {
  return new StrongroomError(
    'seal.slot-unfit',
    'Cannot create a seal-wrapped mount: it requires an HSM, and this seal only has key shares; add an HSM first (strongroom operator slot add)',
  );
}
