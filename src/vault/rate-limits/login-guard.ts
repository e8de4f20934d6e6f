import { addressGroupOfPeer, type Clock, StrongroomError } from '../../lib/index.ts';

/** Token bucket for failed logins from one address: the refill rate, and below it the burst size. */
const FAILURES_PER_SECOND = 5;
const FAILURES_SAVED_MAX = 100;
const ADDRESSES_MAX = 10_000;

interface Address {
  left: number;
  atMs: number;
  inFlight: number;
  readonly waiting: (() => void)[];
}

/**
 * Limits how fast a client can guess credentials. Each login takes one unit from the allowance of its address, and
 * returns it on success. If none is left, the login waits for those that are running. So a correct login is never
 * rejected, however many arrive at once, unless others at the same address are guessing.
 */
export class LoginGuard {
  readonly #clock: Clock;
  readonly #addresses = new Map<string, Address>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Admits a login from an address.
   * @returns a function to call with the login's outcome.
   * @throws StrongroomError `request.rate-limited`
   */
  async enter(remoteAddress: string): Promise<(isLetIn: boolean) => void> {
    const address = this.#addressOf(remoteAddress);
    this.#refill(address);
    while (address.left < 1) {
      if (address.inFlight === 0) throw tooMany(address.left);
      await new Promise<void>((resolve) => address.waiting.push(resolve));
      this.#refill(address);
    }
    address.left--;
    address.inFlight++;
    return (isLetIn) => {
      address.inFlight--;
      if (isLetIn) address.left++;
      // After the last running login, all others are woken, because nothing else would do it.
      const woken = address.inFlight === 0 ? address.waiting.length : Number(isLetIn);
      for (const wake of address.waiting.splice(0, woken)) wake();
    };
  }

  #addressOf(remoteAddress: string): Address {
    const name = addressGroupOfPeer(remoteAddress);
    let address = this.#addresses.get(name);
    if (address === undefined) {
      // Somebody with more addresses than this can guess from each as if it were new.
      if (this.#addresses.size >= ADDRESSES_MAX) this.#addresses.clear();
      const atMs = this.#clock.monotonicMs();
      address = { left: FAILURES_SAVED_MAX, atMs, inFlight: 0, waiting: [] };
      this.#addresses.set(name, address);
    }
    return address;
  }

  #refill(address: Address): void {
    const nowMs = this.#clock.monotonicMs();
    const earned = ((nowMs - address.atMs) / 1000) * FAILURES_PER_SECOND;
    address.left = Math.min(FAILURES_SAVED_MAX, address.left + earned);
    address.atMs = nowMs;
  }
}

function tooMany(left: number): StrongroomError {
  const retryAfterMs = Math.ceil(((1 - left) / FAILURES_PER_SECOND) * 1000);
  return new StrongroomError(
    'request.rate-limited',
    `Too many logins from this address have failed; retry after ${retryAfterMs} ms`,
    { details: { retryAfterMs } },
  );
}
