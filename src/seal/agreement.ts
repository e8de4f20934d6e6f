import { type Clock, type SecretBytes, StrongroomError } from '../lib/index.ts';
import type { Envelope } from './envelope.ts';
import { ShareCollector } from './share-collector.ts';
import type { ShareSet } from './shares.ts';
import { shareSetOf } from './slots/shamir-slot.ts';

export interface Agreed {
  readonly needed: number;
  readonly given: number;
  /** Whether enough people have entered their shares. */
  readonly isReached: boolean;
}

/** Throws unless the secret that enough shares combine to is the right one. */
type Verify = (envelope: Envelope, secret: SecretBytes) => void;

/** Collects the consent of enough share holders, who each enter their share separately. It does not unseal anything. */
export class Agreement implements Disposable {
  readonly #envelopes: () => readonly Envelope[];
  readonly #verify: Verify;
  readonly #collector: ShareCollector;

  /** @param envelopes of the shamir slots whose shares count. */
  constructor(envelopes: () => readonly Envelope[], verify: Verify, clock: Clock) {
    this.#envelopes = envelopes;
    this.#verify = verify;
    this.#collector = new ShareCollector(clock);
  }

  /** The progress so far. @throws StrongroomError `seal.slot-unknown` */
  state(): Agreed {
    const sets = this.#sets();
    const set = sets.find(({ id }) => id === this.#collector.set) ?? sets[0];
    return { needed: set?.threshold ?? 0, given: this.#collector.given, isReached: false };
  }

  /**
   * Adds one holder's share to the agreement.
   * @throws StrongroomError `seal.slot-unknown`, `seal.share-invalid`, `seal.share-foreign`, `seal.share-wrong`,
   *   `seal.root-mismatch`
   */
  async submit(share: string): Promise<Agreed> {
    const envelopes = this.#envelopes();
    const sets = this.#sets(envelopes);
    using secret = await this.#collector.submit(share, sets);
    if (secret === undefined) return this.state();
    const at = Math.max(
      0,
      sets.findIndex(({ id }) => id === this.#collector.set),
    );
    const envelope = envelopes[at];
    if (envelope !== undefined) this.#verify(envelope, secret);
    const needed = sets[at]?.threshold ?? 0;
    return { needed, given: needed, isReached: envelope !== undefined };
  }

  /** Forgets the shares entered so far. */
  reset(): void {
    this.#collector.reset();
  }

  [Symbol.dispose](): void {
    this.#collector[Symbol.dispose]();
  }

  #sets(envelopes = this.#envelopes()): readonly ShareSet[] {
    if (envelopes.length > 0) return envelopes.map(shareSetOf);
    throw noShamirSlot();
  }
}

export function noShamirSlot(): StrongroomError {
  return new StrongroomError(
    'seal.slot-unknown',
    'This cluster has no shamir slot, so it accepts no shares',
  );
}
