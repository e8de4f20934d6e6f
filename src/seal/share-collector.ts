import type { Clock, SecretBytes, Timer } from '../lib/index.ts';
import { checkShare, combineShares, decodeShare, type Share, type ShareSet } from './shares.ts';

/** Incomplete shares are forgotten after this long. */
const FORGET_AFTER_MS = 15 * 60_000;

/**
 * Decodes a share and checks that it belongs to one of these sets. The caller disposes it.
 * @throws StrongroomError `seal.share-invalid`, `seal.share-foreign`, `seal.share-wrong`
 */
export function checkedShare(
  text: string,
  sets: readonly ShareSet[],
): { readonly share: Share; readonly set: ShareSet | undefined } {
  const share = decodeShare(text);
  const set = sets.find((candidate) => candidate.id === share.setId) ?? sets[0];
  try {
    if (set !== undefined) checkShare(share, set);
  } catch (error) {
    share.value[Symbol.dispose]();
    throw error;
  }
  return { share, set };
}

/** The shares entered so far, in memory only. Each is checked when it is entered. */
export class ShareCollector implements Disposable {
  readonly #clock: Clock;
  readonly #forgetAfterMs: number;
  readonly #shares = new Map<number, Share>();
  #set = '';
  #timer: Timer | undefined;

  constructor(clock: Clock, forgetAfterMs = FORGET_AFTER_MS) {
    this.#forgetAfterMs = forgetAfterMs;
    this.#clock = clock;
  }

  /** The id of the set of the shares that were entered last. */
  get set(): string {
    return this.#set;
  }

  /** The numbers of the shares entered so far. */
  get indexes(): readonly number[] {
    return [...this.#shares.keys()];
  }

  get given(): number {
    return this.#shares.size;
  }

  /**
   * Adds a share. Returns the secret once there are enough, and then forgets them.
   *
   * @param restart forgets the shares entered before, if this one is right.
   * @throws StrongroomError `seal.share-invalid`, `seal.share-foreign`, `seal.share-wrong`; the shares entered before
   *   stay.
   */
  async submit(
    text: string,
    sets: readonly ShareSet[],
    { restart = false } = {},
  ): Promise<SecretBytes | undefined> {
    const { share, set } = checkedShare(text, sets);
    if (set === undefined) return undefined;
    if (restart || this.#set !== set.id) this.reset();
    this.#set = set.id;
    // The same share entered twice counts once.
    this.#shares.get(share.index)?.value[Symbol.dispose]();
    this.#shares.set(share.index, share);
    this.#timer?.cancel();
    this.#timer = this.#clock.after(this.#forgetAfterMs, () => this.reset());
    if (this.#shares.size < set.threshold) return undefined;
    try {
      return await combineShares([...this.#shares.values()]);
    } finally {
      this.reset();
    }
  }

  reset(): void {
    this.#timer?.cancel();
    for (const share of this.#shares.values()) share.value[Symbol.dispose]();
    this.#shares.clear();
  }

  [Symbol.dispose](): void {
    this.reset();
  }
}
