import { backoffMs, hasCode, KeyedMutex, type Random, StrongroomError } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import {
  isSameSecret,
  type MountRef,
  newPassword,
  requireNotHeld,
  type StorageTransaction,
} from '../../vault/index.ts';
import { isUnchangedAfter, type Login, type PasswordServer } from './account-server.ts';
import { changePassword } from './change-password.ts';
import {
  begun,
  failed,
  published,
  type RotatingAccount,
  wakeAtMs,
  wakeOf,
} from './rotating-account.ts';

/** The timeout for each request to the server. A slower server counts as unreachable. */
const STEP_MS = 15_000;
const PAUSE = { minMs: 10_000, maxMs: 3_600_000 };
/** How often a rotation that waits for others checks them. They normally wake it, but they may have been deleted. */
const HELD_UP_MS = 60_000;
/** The longest time that a reader waits for a password change in progress. */
const WAIT_MS = 10_000;

/** The parts of a context that a rotation needs, which both requests and background jobs provide. */
export interface RotationContext {
  /** The mount of the account, which may be on hold after an import. */
  readonly mount?: Pick<MountRef, 'area'>;
  readonly nowMs: number;
  readonly log: Logger;
  transact<T>(run: (storage: StorageTransaction) => T | Promise<T>): Promise<T>;
}

/** Describes an account whose password is rotated: its server, its record and its schedule. */
export interface RotationOf {
  /** Identifies the account. Rotations with the same id never run at the same time. */
  readonly id: string;
  readonly server: PasswordServer;
  read(storage: StorageTransaction): RotatingAccount | undefined;
  /** Stores the account. @param wakeAtMs when `rotateWhenDue` must be called. 0: never. */
  write(storage: StorageTransaction, account: RotatingAccount, wakeAtMs: number): void;
  /** The next credentials to set: a new password, for the same account or for the other one of two that alternate. */
  fresh(storage: StorageTransaction, account: RotatingAccount): Login;
  /** Returns when the next rotation is due after one at `nowMs`; 0: only on request. */
  plan(nowMs: number): number | Promise<number>;
  /** How late a planned change may begin. After that, it waits for the next planned time. Missing or 0: any time. */
  readonly windowMs?: number;
  /** How long the previous password stays valid, if the server supports it. */
  readonly graceMs: number;
  /** Whether a due change has to wait for other rotations that come first. */
  isHeldUp?(storage: StorageTransaction, nowMs: number): boolean;
  /** Called once all readers get the new password, which is after a canary trial if there is one. */
  changed?(storage: StorageTransaction, nowMs: number): void;
}

/** The result of an attempted rotation. */
export type RotationResult = 'done' | 'failed';

/**
 * Changes passwords without locking out any application: the new password is stored, set, tested with a login, and only
 * then returned to readers. Each step may be repeated, and the leader may fail after any of them.
 */
export class PasswordRotator {
  readonly #locks = new KeyedMutex();
  readonly #count: (result: RotationResult) => void;

  /** @param count called for each rotation that succeeded or failed, for metrics. */
  constructor(count: (result: RotationResult) => void = () => {}) {
    this.#count = count;
  }

  /**
   * Changes the password now, whatever the plan says.
   * @throws StrongroomError `account.refused`, `account.server-unreachable`: readers still get the previous password.
   */
  async rotate(c: RotationContext, account: RotationOf): Promise<RotatingAccount | undefined> {
    const { mount } = c;
    if (mount !== undefined) await c.transact((storage) => requireNotHeld(storage, mount));
    return await this.#locks.run(account.id, () => this.#rotate(c, account));
  }

  /** Rotates a due password, or completes an interrupted rotation. Failures are recorded, not thrown. */
  async rotateWhenDue(c: RotationContext, account: RotationOf): Promise<void> {
    await this.#locks.run(account.id, async () => {
      const stored = await c.transact((storage) => account.read(storage));
      if (stored === undefined) return;
      if (stored.isInDoubt) return await this.#tryCandidates(c, account, stored);
      const isDue = stored.dueAtMs > 0 && stored.dueAtMs <= c.nowMs;
      const { windowMs = 0 } = account;
      const isMissed = isDue && windowMs > 0 && stored.dueAtMs + windowMs < c.nowMs;
      const isBegun = stored.next !== undefined;
      const isHeldUp = !isBegun && isDue && (await this.#isHeldUp(c, account));
      if (!isBegun && isMissed && !isHeldUp) await this.#putOff(c, account);
      else if (isBegun || (isDue && !isHeldUp)) {
        try {
          await this.#rotate(c, account);
        } catch (error) {
          if (!isRecordedFailure(error)) throw error;
        }
      }
      await this.#dropPrevious(c, account);
      if (isHeldUp) await this.#checkLater(c, account);
    });
  }

  /** Runs other work on an account's passwords, while no rotation of that account runs. */
  async alone(id: string, work: () => Promise<void>): Promise<void> {
    await this.#locks.run(id, work);
  }

  /** Resolves when no change of the account is in progress on this node, or after some seconds. */
  async settled(id: string): Promise<void> {
    const idle = this.#locks.run(id, () => Promise.resolve());
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, WAIT_MS);
    });
    await Promise.race([idle, timeout]);
    clearTimeout(timer);
  }

  /** Lets the server decide between the passwords of two states. @throws StrongroomError if it is unreachable. */
  async #tryCandidates(
    c: RotationContext,
    account: RotationOf,
    { login, candidates = [] }: RotatingAccount,
  ): Promise<void> {
    let valid: Login | undefined;
    for (const one of [login, ...candidates])
      if (valid === undefined && (await account.server.tryLogin(one, limit())) === 'accepted')
        valid = one;
    await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined || !isSameSecret(stored.login.password, login.password)) return;
      const { isInDoubt: _, ...rest } = stored;
      const others = [login, ...candidates].filter((one) => one !== valid);
      const decided =
        valid === undefined || valid === login
          ? rest
          : { ...rest, login: valid, candidates: others, rotatedAtMs: c.nowMs };
      account.write(storage, decided, wakeOf(decided));
    });
  }

  async #isHeldUp(c: RotationContext, account: RotationOf): Promise<boolean> {
    return await c.transact((storage) => account.isHeldUp?.(storage, c.nowMs) ?? false);
  }

  async #checkLater(c: RotationContext, account: RotationOf): Promise<void> {
    await c.transact((storage) => {
      const stored = account.read(storage);
      // The rotations that this one waited for may have finished just now.
      if (
        stored === undefined ||
        stored.next !== undefined ||
        !account.isHeldUp?.(storage, c.nowMs)
      )
        return;
      const atMs = c.nowMs + HELD_UP_MS;
      account.write(storage, stored, Math.min(atMs, stored.former?.untilMs ?? atMs));
    });
  }

  /** Skips a change whose time window has passed without a leader, or while the server was unreachable. */
  async #putOff(c: RotationContext, account: RotationOf): Promise<void> {
    const dueAtMs = await account.plan(c.nowMs);
    await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined || stored.next !== undefined) return;
      const planned = { ...stored, dueAtMs };
      account.write(storage, planned, wakeAtMs(planned));
    });
  }

  async #rotate(c: RotationContext, account: RotationOf): Promise<RotatingAccount | undefined> {
    const { server } = account;
    let isResumed = false;
    const pending = await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined) return undefined;
      isResumed = stored.next !== undefined;
      const next = begun(stored, () => account.fresh(storage, stored));
      // The record is due immediately, so that the next leader continues the rotation if this node fails.
      account.write(storage, next, 1);
      return next;
    });
    if (pending === undefined) return undefined;
    const isCurrent = () =>
      c.transact((storage) =>
        isSameSecret(account.read(storage)?.next?.password ?? '', pending.next.password),
      );
    try {
      await changePassword(server, { account: pending, isResumed, isCurrent });
    } catch (error) {
      await this.#recordFailure(c, account, pending, error);
      throw error;
    }
    return await this.#publish(c, account, pending);
  }

  async #publish(
    c: RotationContext,
    account: RotationOf,
    { next, login }: RotatingAccount & { readonly next: Login },
  ): Promise<RotatingAccount | undefined> {
    const dueAtMs = await account.plan(c.nowMs);
    const isOther = login.username !== next.username;
    const keepsFormer = account.server.dropPassword !== undefined && !isOther;
    const formerUntilMs = keepsFormer ? c.nowMs + account.graceMs : 0;
    let isPublished = false;
    const done = await c.transact((storage) => {
      isPublished = false;
      const stored = account.read(storage);
      // Nothing is published if another node has taken over the rotation, or if the vault no longer manages the
      // account.
      if (stored === undefined || !isSameSecret(stored.next?.password ?? '', next.password))
        return stored;
      const changed = published({ ...stored, next }, { nowMs: c.nowMs, dueAtMs, formerUntilMs });
      account.write(storage, changed, wakeAtMs(changed));
      account.changed?.(storage, c.nowMs);
      isPublished = true;
      return changed;
    });
    if (isPublished) this.#count('done');
    // Without a grace period, the previous password ends now. If that fails, the background job tries again.
    await this.#dropPrevious(c, account).catch((error: unknown) => {
      if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
    });
    return done;
  }

  async #recordFailure(
    c: RotationContext,
    account: RotationOf,
    { next }: RotatingAccount & { readonly next: Login },
    error: unknown,
  ): Promise<void> {
    const why = error instanceof StrongroomError ? error.message : 'the change failed';
    const tries = await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined || !isSameSecret(stored.next?.password ?? '', next.password))
        return 0;
      // A refused password is not tried again, because another one may satisfy the server's rules.
      const after = failed(stored, why, isUnchangedAfter(error) ? undefined : next);
      // Failed rotations on request must not postpone the next automatic retry.
      const isPause = (stored.failures ?? 0) > 0 && stored.dueAtMs > c.nowMs;
      const left = isPause ? { ...after, failures: stored.failures ?? 1 } : after;
      const againAtMs = c.nowMs + backoffMs(PAUSE, left.failures ?? 1);
      const isPlanned = left.next !== undefined || left.dueAtMs > 0;
      const planned = { ...left, dueAtMs: isPlanned ? againAtMs : 0 };
      account.write(storage, planned, wakeAtMs(planned));
      return left.failures ?? 0;
    });
    if (tries > 0) this.#count('failed');
    c.log.warn({ why, tries }, 'Cannot rotate a password yet');
  }

  /** Removes the previous password once its grace period is over. @throws StrongroomError if the server fails to. */
  async #dropPrevious(c: RotationContext, account: RotationOf): Promise<void> {
    const { former, login } = (await c.transact((storage) => account.read(storage))) ?? {};
    if (former === undefined || login === undefined || former.untilMs > c.nowMs) return;
    await account.server.dropPassword?.(former, login, limit());
    await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined || !isSameSecret(stored.former?.password ?? '', former.password))
        return;
      const { former: _, ...rest } = stored;
      account.write(storage, rest, wakeAtMs(rest));
    });
  }
}

/** Generates passwords for an account that keeps its name. @param defaultPolicy applies if `policy` is "". */
export function newLogins(
  { namespace, random }: { readonly namespace: Uint8Array; readonly random: Random },
  policy: string,
  defaultPolicy: string,
): RotationOf['fresh'] {
  return (storage, { login: { username } }) => {
    const from = { storage, namespace: { uuid: namespace }, random };
    return { username, password: newPassword(from, policy, defaultPolicy) };
  };
}

function isRecordedFailure(error: unknown): boolean {
  return hasCode(error, 'account.refused', 'request.invalid', 'account.server-unreachable');
}

function limit(): AbortSignal {
  return AbortSignal.timeout(STEP_MS);
}
