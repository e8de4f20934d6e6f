import { RecentCache, StrongroomError } from '../../../lib/index.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { GroupedCommits } from './grouped-commits.ts';
import {
  countWrong,
  findGuessed,
  foldedLogin,
  forgetGuessed,
  type Guessed,
  type GuessedName,
} from './guessed-names.ts';
import type { LockoutRule } from './lockout-rule.ts';

/** Maximum number of names with a single failure, which isn't stored yet. */
const ONCE_MAX = 20_000;

/** An attempt to log in. Dispose of it when it is over, whatever its result. */
export interface Guess extends Disposable {
  /** Records a right password, in the transaction that completes the login. @throws StrongroomError */
  right(storage: StorageTransaction): void;
  /** Records a wrong password, which is counted once this resolves. @throws StrongroomError `auth.permission-denied` */
  wrong(): Promise<void>;
}

interface AttemptQueue {
  underWay: number;
  /** In the order of their arrival. */
  readonly waiting: { readonly arrival: number; readonly wake: () => void }[];
}

/**
 * Limits the wrong passwords for a name, whichever nodes receive them and whichever node leads. Only as many attempts
 * run at once as may still fail, and the others wait. So programs that all start at the same time can log in, but
 * guessing in parallel has no advantage.
 *
 * The stored number decides, so that the next leader continues to count. The first failure of a name is only in the
 * memory of this node, because people mistype, and so that trying one password with many names writes nothing.
 */
export class Lockout {
  readonly #storage: StorageAccess;
  readonly #commits: GroupedCommits;
  /** For each name with a single failure, when that failure is forgotten. */
  readonly #once = new RecentCache<string, number>({ sizeMax: ONCE_MAX });
  readonly #queues = new Map<string, AttemptQueue>();
  #arrivals = 0;

  constructor(storage: StorageAccess, runner: TransactionRunner) {
    this.#storage = storage;
    this.#commits = new GroupedCommits(runner);
  }

  async enter(
    guessed: Guessed,
    { rule, nowMs }: { readonly rule: LockoutRule; readonly nowMs: number },
  ): Promise<Guess> {
    const who = { mount: guessed.mount, name: foldedLogin(guessed.name) };
    const key = keyOf(who);
    const arrival = this.#arrivals++;
    for (;;) {
      const known = this.#find(who, nowMs);
      requireNotLocked(known, nowMs);
      const failed = known?.failed ?? this.#failedOnce(key, nowMs);
      const queue = this.#queues.get(key) ?? { underWay: 0, waiting: [] };
      this.#queues.set(key, queue);
      // A name that isn't locked always gets an attempt, even if the rule now allows fewer failures than were counted.
      if (queue.underWay === 0 || failed + queue.underWay < rule.failuresMax) {
        queue.underWay++;
        return {
          right: (storage) => this.#right(storage, who, nowMs),
          wrong: () => this.#wrong(who, rule, nowMs),
          [Symbol.dispose]: () => this.#leave(key, queue, rule),
        };
      }
      // An attempt that was woken in vain returns to its position.
      const position = queue.waiting.findIndex((other) => other.arrival > arrival);
      await new Promise<void>((wake) =>
        queue.waiting.splice(position < 0 ? queue.waiting.length : position, 0, { arrival, wake }),
      );
    }
  }

  /** Forgets all failures of a name. */
  async unlock(guessed: Guessed, nowMs: number): Promise<void> {
    const who = { mount: guessed.mount, name: foldedLogin(guessed.name) };
    await this.#commits.run((storage) => forgetGuessed(storage, who, nowMs));
    this.#once.set(keyOf(who), 0);
  }

  #right(storage: StorageTransaction, who: Guessed, nowMs: number): void {
    // The lock is checked again, because other attempts may have failed while another node led.
    requireNotLocked(findGuessed(storage, who, nowMs), nowMs);
    forgetGuessed(storage, who, nowMs);
    this.#once.set(keyOf(who), 0);
  }

  async #wrong(who: Guessed, rule: LockoutRule, nowMs: number): Promise<void> {
    const key = keyOf(who);
    const before = this.#failedOnce(key, nowMs);
    const isFirst = before === 0 && this.#find(who, nowMs) === undefined;
    if (isFirst && rule.failuresMax > 1) {
      this.#once.set(key, nowMs + rule.forgottenMs);
      return;
    }
    const lockedBefore = await this.#commits.run((storage) => {
      const known = findGuessed(storage, who, nowMs);
      // A record below a mount that was removed meanwhile would never be deleted.
      if (known?.isLocked !== true && isMounted(storage, who.mount))
        countWrong(storage, who, { rule, nowMs, before });
      return known;
    });
    this.#once.set(key, 0);
    requireNotLocked(lockedBefore, nowMs);
  }

  #find(who: Guessed, nowMs: number): GuessedName | undefined {
    using view = this.#storage.view();
    return findGuessed(view, who, nowMs);
  }

  #failedOnce(key: string, nowMs: number): number {
    return nowMs < (this.#once.get(key) ?? 0) ? 1 : 0;
  }

  /** Wakes enough requests to use up the remaining attempts. Once no attempt is running, all of them check again. */
  #leave(key: string, queue: AttemptQueue, rule: LockoutRule): void {
    queue.underWay--;
    const woken = queue.underWay === 0 ? queue.waiting.length : rule.failuresMax;
    const waiting = queue.waiting.splice(0, woken);
    if (queue.underWay === 0) this.#queues.delete(key);
    for (const { wake } of waiting) wake();
  }
}

function isMounted(storage: StorageTransaction, mount: MountRef): boolean {
  const { namespace } = mount.area(mountedKind.guessedNames);
  return storage.has(systemArea(namespace, systemKind.mount), mount.path.split('/'));
}

function keyOf({ mount, name }: Guessed): string {
  return `${Buffer.from(mount.uuid).toString('latin1')}${name}`;
}

/** Rejects a locked name. This doesn't reveal which names exist, because unknown names are locked, too. */
function requireNotLocked(known: GuessedName | undefined, nowMs: number): void {
  if (known?.isLocked !== true) return;
  const leftMs = known.untilMs - nowMs;
  const minutes = Math.ceil(leftMs / 60_000);
  throw new StrongroomError(
    'auth.permission-denied',
    `Cannot log in: too many logins failed for this user. Retry in ${minutes} min, or once an administrator has unlocked the user`,
    { details: { because: 'locked-out', retryAfterMs: leftMs } },
  );
}
