import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { availableParallelism } from 'node:os';
import {
  addressGroupOfPeer,
  CryptoThreads,
  FairQueue,
  guessCosts,
  memoryBudget,
  type Requester,
  Semaphore,
  StrongroomError,
} from '../../../lib/index.ts';

const SALT_BYTES = 16;
const HASH_BYTES = 32;
const MEMORY_MAX = 64 * 1024 * 1024;
/** Each concurrent hash takes a core and 32 MiB. A node gets one for this much of its memory limit. */
const LIMIT_BYTES_PER_HASH = 256 * 1024 * 1024;
const RUNNING_MAX = 8;
const THREAD_NICENESS = 10;
/** Limit for one user's waiting logins. */
const WAITING_MAX = 32;
/** An address may have this many times the waiting logins of one user. */
const ADDRESS_SHARE = 4;
const TENANT_WAITING_MAX = 4_096;

/** "salt.hash", both as base64url; or a hash of bcrypt that an administrator has provided. */
export type HashedPassword = string;

/** The costs that Vault accepts. With a higher one, each login would occupy the node for seconds. */
const BCRYPT = /^\$2[aby]\$(?:0[5-9]|1[0-2])\$[./A-Za-z0-9]{53}$/;

export function isBcrypt(hashed: HashedPassword): boolean {
  return BCRYPT.test(hashed);
}

/** A hash that matches no password, so an unknown user takes as long to check as a known one. */
const NOBODY = `${'A'.repeat(22)}.${'A'.repeat(43)}`;

/** The login attempt for which a password is checked. */
interface Attempt extends Requester {
  readonly user: string;
  readonly remoteAddress: string;
}

/**
 * Makes and checks hashes of passwords (RFC 7914), off the event loop. Tenants take turns, and so do the addresses of
 * each tenant, and the users of each address. Somebody who floods the vault with logins only delays themselves.
 */
export class Passwords {
  readonly #waitingMax: number;
  readonly #cost: number;
  readonly #runningMax: () => number;
  readonly #threads = new CryptoThreads(RUNNING_MAX, THREAD_NICENESS);
  /** bcrypt runs on the event loop, where concurrent hashes would only make its turns longer. */
  readonly #bcrypt = new Semaphore(1);
  /** Created on first use, when the node's memory limit is known. */
  #queue: FairQueue | undefined;
  #usesPool = false;

  /** @param cost exponent: scrypt's N is 2 to this power. */
  constructor(waitingMax = WAITING_MAX, cost = guessCosts.password, runningMax = affordableHashes) {
    this.#waitingMax = waitingMax;
    this.#cost = cost;
    this.#runningMax = runningMax;
  }

  /**
   * Hashes a new password. It has its own place in the queue, so it does not wait behind logins.
   * @throws StrongroomError `request.overloaded`
   */
  async hash(password: string, requester: Requester): Promise<HashedPassword> {
    const salt = randomBytes(SALT_BYTES);
    const attempt = { ...requester, remoteAddress: '', user: '' };
    const hash = await this.#inTurn(attempt, () => this.#derive(password, salt));
    return `${salt.toString('base64url')}.${hash.toString('base64url')}`;
  }

  /** @param hashed undefined if the user does not exist. @throws StrongroomError `request.overloaded` */
  async isRight(
    password: string,
    hashed: HashedPassword | undefined,
    attempt: Attempt,
  ): Promise<boolean> {
    if (hashed !== undefined && isBcrypt(hashed))
      return await this.#inTurn(attempt, () =>
        this.#bcrypt.use(attempt.signal, async () =>
          (await import('bcryptjs')).compare(password, hashed),
        ),
      );
    const [salt = '', hash = ''] = (hashed ?? NOBODY).split('.');
    const found = await this.#inTurn(attempt, () =>
      this.#derive(password, Buffer.from(salt, 'base64url')),
    );
    return timingSafeEqual(found, Buffer.from(hash, 'base64url')) && hashed !== undefined;
  }

  #inTurn<Result>(attempt: Attempt, work: () => Promise<Result>): Promise<Result> {
    const within = [addressGroupOfPeer(attempt.remoteAddress), attempt.user];
    this.#queue ??= new FairQueue({
      runningMax: this.#runningMax(),
      tenantRunningMax: RUNNING_MAX,
      waitingMax: [TENANT_WAITING_MAX, ADDRESS_SHARE * this.#waitingMax, this.#waitingMax],
      full: tooMany,
    });
    return this.#queue.run({ ...attempt, within }, work);
  }

  /**
   * Node's thread pool needs no start, but also writes the log. So it gets one hash, and further ones get threads of a
   * low priority.
   */
  async #derive(typed: string, salt: Buffer): Promise<Buffer> {
    const options = { N: 2 ** this.#cost, r: 8, p: 1, maxmem: MEMORY_MAX };
    // The same password typed on another system may come as other code points (RFC 8265 4.2).
    const password = typed.normalize('NFKC');
    if (this.#usesPool)
      return Buffer.from(await this.#threads.scrypt(password, salt, HASH_BYTES, options));
    this.#usesPool = true;
    try {
      return await new Promise((resolve, reject) => {
        scrypt(password, salt, HASH_BYTES, options, (error, hash) =>
          error === null ? resolve(hash) : reject(error),
        );
      });
    } finally {
      this.#usesPool = false;
    }
  }
}

function affordableHashes(): number {
  const byMemory = Math.floor(memoryBudget.limitBytes / LIMIT_BYTES_PER_HASH);
  return Math.max(1, Math.min(RUNNING_MAX, availableParallelism(), byMemory));
}

function tooMany(): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    'Cannot check the password: too many logins are waiting, retry later',
  );
}
