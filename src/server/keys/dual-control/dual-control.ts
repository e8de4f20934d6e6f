import { hasCustodians } from '../../../barrier/index.ts';
import { fromHex, hex, type Random, StrongroomError, sha256 } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  checkedShare,
  decodeShareSet,
  type NewShares,
  type Seal,
  type SealRecords,
  type ShareSet,
  shamirEnvelopes,
  shareSetsOf,
} from '../../../seal/index.ts';
import {
  type Custodians,
  decodeRecord,
  encodeRecord,
  KEYRING_RECORD,
} from '../../../vault/index.ts';
import { firstRevisionOf, readRecoveries } from '../../cluster/lost-majority/recoveries.ts';
import { RESTORED_RECORD, type SystemRecords } from '../../cluster/records/system-records.ts';
import type { KeyringKeeper } from '../keyring-keeper.ts';

/** The custodians as the keyring stores them. It has the shares' digests, so a damaged envelope stops no consent. */
interface Pinned {
  readonly slot: string;
  /** The encoded set of shares, in hex. */
  readonly set: string;
  /** Drawn when dual control is turned on, so that turning it off and on revives no consent, and auditors notice it. */
  readonly nonce: string;
}

/** Custodians who have entered their shares for a root token have consented to it. */
export const ROOT_BY_SHARES = { effects: ['root-token'] } as const;

type SlotShares = Pick<NewShares, 'slot' | 'set'>;

interface DualControlDeps {
  readonly clusterId: string;
  readonly records: SystemRecords;
  readonly seal: Pick<Seal, 'checkShare'>;
  readonly sealRecords: SealRecords;
  readonly keyring: KeyringKeeper;
  readonly random: Random;
  readonly log: Logger;
}

/** Whether dual control is on, and whose shares count. `guard.ts` enforces it. */
export class DualControl implements Custodians, Disposable {
  readonly clusterId: string;
  readonly #deps: DualControlDeps;
  readonly #unsubscribe: () => void;
  /** Cached, because each new token asks. */
  #isOn: boolean | undefined;

  constructor(deps: DualControlDeps) {
    this.#deps = deps;
    this.clusterId = deps.clusterId;
    this.#unsubscribe = deps.records.onChange(KEYRING_RECORD, () => {
      this.#isOn = undefined;
    });
  }

  isDualControlOn(): boolean {
    this.#isOn ??= hasCustodians(this.#deps.records.get(KEYRING_RECORD)?.value);
    return this.#isOn;
  }

  /** @throws StrongroomError `seal.sealed` */
  quorum() {
    const pinned = this.#pinned();
    if (pinned === undefined) return undefined;
    const { id, threshold } = decodeShareSet(fromHex(pinned.set));
    return { slot: pinned.slot, shareSet: id, threshold };
  }

  status() {
    const isSealed = this.#deps.keyring.root === undefined;
    if (this.isDualControlOn()) {
      if (isSealed) return { enabled: true };
      // A hash, because the nonce also keeps the ids of consents from being guessed.
      const activationId = hex(sha256(this.#pinned()?.nonce ?? '')).slice(0, 32);
      return { enabled: true, ...this.quorum(), activationId };
    }
    const sets = [...shareSetsOf(this.#deps.sealRecords)];
    return {
      enabled: false,
      singleShareSlots: sets.filter(([, set]) => set?.threshold === 1).map(([slot]) => slot),
    };
  }

  basis(): string {
    const { records } = this.#deps;
    const history = [
      records.get(RESTORED_RECORD)?.revision,
      firstRevisionOf(readRecoveries(records)),
    ];
    return hex(sha256(encodeRecord([this.clusterId, this.#pinned(), history])));
  }

  /** Whether the holders of an encoded set of shares may agree to anything. */
  counts(set: Uint8Array): boolean {
    const pinned = this.#pinned();
    return pinned === undefined || pinned.set === hex(set);
  }

  async checkShare(text: string) {
    const pinned = this.#pinned();
    if (pinned === undefined) return await this.#deps.seal.checkShare(text);
    // These digests come from the keyring, which the root key authenticates.
    const set = decodeShareSet(fromHex(pinned.set));
    const { share } = checkedShare(text, [set]);
    share.value[Symbol.dispose]();
    return { shareSet: set.id, threshold: set.threshold, index: share.index };
  }

  shamirSlots(): readonly (SlotShares & ShareSet)[] {
    return shamirEnvelopes(this.#deps.sealRecords, this.clusterId).map(({ context }) => ({
      slot: context.slot,
      set: context.parameters,
      ...decodeShareSet(context.parameters),
    }));
  }

  /** The slot whose holders would become the custodians. @param name empty: the only one with shares. */
  candidate(name: string): SlotShares & ShareSet {
    const [found, another] = this.shamirSlots().filter(({ slot }) => name === '' || slot === name);
    if (found !== undefined && another === undefined) return found;
    throw notAllowed(
      'turn dual control on',
      found === undefined
        ? `there is no shamir slot${name === '' ? '' : ' of this name'}; add one with "strongroom operator slot add"`
        : "several slots have shares; name the custodians' with --slot",
    );
  }

  /** The keyring's entry for these shares. */
  pin({ slot, set }: SlotShares): Uint8Array {
    return encodeRecord({
      slot,
      set: hex(set),
      nonce: this.#pinned()?.nonce ?? hex(this.#deps.random.bytes(16)),
    } satisfies Pinned);
  }

  /** If these replace the custodians' shares: the keyring that names them. Call it inside `keyring.exclusively`. */
  recordsFor(made: SlotShares): ReadonlyMap<string, Uint8Array> {
    if (this.#pinned()?.slot !== made.slot) return new Map();
    return new Map([[KEYRING_RECORD, this.#deps.keyring.sealedWith(this.pin(made))]]);
  }

  /** Runs a change of shares that may have to rewrite the keyring. */
  changingShares<T>(change: () => Promise<T>): Promise<T> {
    return this.isDualControlOn() ? this.#deps.keyring.exclusively(change) : change();
  }

  /** Turns dual control on or off, which needs a permit. */
  async set({
    enabled,
    slot,
  }: {
    readonly enabled: boolean;
    readonly slot: string;
  }): Promise<void> {
    if (enabled === this.isDualControlOn()) return;
    const { keyring, log } = this.#deps;
    const pinned = enabled ? this.pin(this.candidate(slot)) : undefined;
    await keyring.switchCustodians(pinned);
    log.warn({}, `Dual control was turned ${enabled ? 'on' : 'off'}`);
  }

  #pinned(): Pinned | undefined {
    const bytes = this.#deps.keyring.custodians();
    return bytes && decodeRecord<Pinned>(bytes);
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }
}

/** The error for a request that no consent can allow. */
export function notAllowed(action: string, why: string): StrongroomError {
  return new StrongroomError('seal.dual-control', `Cannot ${action}: ${why}`);
}
