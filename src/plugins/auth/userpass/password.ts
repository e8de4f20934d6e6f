import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import {
  addressGroupOfPeer,
  FairQueue,
  guessCosts,
  type Requester,
  StrongroomError,
} from '../../../lib/index.ts';

const SALT_BYTES = 16;
const HASH_BYTES = 32;
const MEMORY_MAX = 64 * 1024 * 1024;
/** Limit for one user's waiting logins. Passwords are hashed one at a time, as the same threads write the log. */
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
  readonly #queue: FairQueue;
  readonly #cost: number;

  /** @param cost exponent: scrypt's N is 2 to this power. */
  constructor(waitingMax = WAITING_MAX, cost = guessCosts.password) {
    this.#cost = cost;
    this.#queue = new FairQueue({
      runningMax: 1,
      tenantRunningMax: 1,
      waitingMax: [TENANT_WAITING_MAX, ADDRESS_SHARE * waitingMax, waitingMax],
      full: tooMany,
    });
  }

  /**
   * Hashes a new password. It has its own place in the queue, so it does not wait behind logins.
   * @throws StrongroomError `request.overloaded`
   */
  async hash(password: string, requester: Requester): Promise<HashedPassword> {
    const salt = randomBytes(SALT_BYTES);
    const attempt = { ...requester, remoteAddress: '', user: '' };
    const hash = await this.#inTurn(attempt, () => derive(password, salt, this.#cost));
    return `${salt.toString('base64url')}.${hash.toString('base64url')}`;
  }

  /** @param hashed undefined if the user does not exist. @throws StrongroomError `request.overloaded` */
  async isRight(
    password: string,
    hashed: HashedPassword | undefined,
    attempt: Attempt,
  ): Promise<boolean> {
    if (hashed !== undefined && isBcrypt(hashed))
      return await this.#inTurn(attempt, async () =>
        (await import('bcryptjs')).compare(password, hashed),
      );
    const [salt = '', hash = ''] = (hashed ?? NOBODY).split('.');
    const found = await this.#inTurn(attempt, () =>
      derive(password, Buffer.from(salt, 'base64url'), this.#cost),
    );
    return timingSafeEqual(found, Buffer.from(hash, 'base64url')) && hashed !== undefined;
  }

  #inTurn<Result>(attempt: Attempt, work: () => Promise<Result>): Promise<Result> {
    const within = [addressGroupOfPeer(attempt.remoteAddress), attempt.user];
    return this.#queue.run({ ...attempt, within }, work);
  }
}

function tooMany(): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    'Cannot check the password: too many logins are waiting, retry later',
  );
}

function derive(password: string, salt: Buffer, cost: number): Promise<Buffer> {
  const options = { N: 2 ** cost, r: 8, p: 1, maxmem: MEMORY_MAX };
  return new Promise((resolve, reject) => {
    // The same password typed on another system may come as other code points (RFC 8265 4.2).
    scrypt(password.normalize('NFKC'), salt, HASH_BYTES, options, (error, hash) => {
      if (error === null) resolve(hash);
      else reject(error);
    });
  });
}
