import {
  ANY_CODE,
  backoffMs,
  type Clock,
  KeyedMutex,
  rethrowUnless,
  StrongroomError,
} from '../../lib/index.ts';
import { requireNotHeld, type StorageTransaction } from '../../vault/index.ts';
import { isRefusal, serverRefused, serverUnreachable } from './account-server.ts';
import { type IssuedKey, waitForKey } from './new-key.ts';
import type { RotationContext } from './password-rotator.ts';

/** The keys of an account at a server that creates them itself. Each method but `create` may be called twice. */
export interface KeyServer {
  /** How many keys the account can have at a time. */
  readonly keysMax: number;
  /** Lists the ids of the account's keys. */
  list(signal: AbortSignal): Promise<readonly string[]>;
  create(signal: AbortSignal): Promise<IssuedKey>;
  isAccepted(key: IssuedKey, signal: AbortSignal): Promise<boolean>;
  /** Deletes a key, and succeeds if it doesn't exist. @param current the key that is valid now, if it is known. */
  remove(id: string, signal: AbortSignal, current?: IssuedKey): Promise<void>;
}

/** An account whose key the vault replaces. */
export interface RotatingKey {
  /** The key that readers get. Undefined until the server has accepted the first one. */
  readonly key?: IssuedKey | undefined;
  /** When the vault created the current key; 0 if somebody else did. */
  readonly createdAtMs: number;
  /** When the next key rotation is planned; 0: only on request. */
  readonly dueAtMs: number;
  /** The ids of the keys that existed before a rotation began. Only set while a key is being created. */
  readonly before?: readonly string[];
  /** A new key that the server has not accepted yet. */
  readonly next?: IssuedKey;
  /** The id of the previous key, until it is deleted. */
  readonly former?: string;
  /** The number of consecutive failed rotations, and the reason for the last failure. */
  readonly failures?: number;
  readonly why?: string;
}

/** Describes an account whose key is rotated: its server, its record and its schedule. */
export interface KeyRotation {
  readonly id: string;
  /** Names the account in error messages, such as 'the IAM user "ana"'. */
  readonly what: string;
  readonly server: KeyServer;
  read(storage: StorageTransaction): RotatingKey | undefined;
  /** Stores the account. @param wakeAtMs when `rotateWhenDue` must be called. 0: never. */
  write(storage: StorageTransaction, account: RotatingKey, wakeAtMs: number): void;
  /** Returns when the next rotation is due after one at `nowMs`; 0: only on request. */
  plan(nowMs: number): number | Promise<number>;
  /** Whether the previous key stays valid until the next change, for programs that still use it. */
  readonly keepsFormer: boolean;
}

const STEPS_MS_MAX = 24_000;
const PAUSE = { minMs: 10_000, maxMs: 3_600_000 };

/**
 * Replaces keys without locking out any program: readers get a new key once the server accepts it, and only then the
 * previous one is deleted. The leader may fail after any step.
 */
export class KeyRotator {
  readonly #locks = new KeyedMutex();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Replaces the account's key now, regardless of its schedule.
   * @throws StrongroomError `account.refused`, `account.server-unreachable`: the previous key is still valid.
   */
  async rotate(c: RotationContext, account: KeyRotation): Promise<RotatingKey | undefined> {
    const { mount } = c;
    if (mount !== undefined) await c.transact((storage) => requireNotHeld(storage, mount));
    return await this.#locks.run(account.id, () => this.#rotate(c, account));
  }

  /** Rotates a key if it is due, and completes a rotation that was interrupted. The background job calls this. */
  async rotateWhenDue(c: RotationContext, account: KeyRotation): Promise<void> {
    await this.#locks.run(account.id, async () => {
      const stored = await c.transact((storage) => account.read(storage));
      if (stored === undefined) return;
      const isDue = stored.dueAtMs > 0 && stored.dueAtMs <= c.nowMs;
      if (!isDue && !isBegun(stored))
        return await this.#dropPrevious(c, account, AbortSignal.timeout(STEPS_MS_MAX));
      try {
        await this.#rotate(c, account);
      } catch (error) {
        // Expected errors are not thrown, because the failure is already stored with the time of the next attempt.
        rethrowUnless(error, ANY_CODE);
      }
    });
  }

  /** Deletes all keys that the vault has created for an account, when it stops managing that account. */
  async removeAll(
    { id, server }: Pick<KeyRotation, 'id' | 'server'>,
    stored: RotatingKey,
  ): Promise<void> {
    await this.#locks.run(id, async () => {
      const signal = AbortSignal.timeout(STEPS_MS_MAX);
      const { before, createdAtMs, key, next, former } = stored;
      const lost = before === undefined ? [] : await server.list(signal);
      const own = [createdAtMs > 0 ? key?.id : undefined, next?.id, former];
      for (const one of [...own, ...lost.filter((other) => !before?.includes(other))])
        if (one !== undefined) await server.remove(one, signal);
    });
  }

  async #rotate(c: RotationContext, account: KeyRotation): Promise<RotatingKey | undefined> {
    const signal = AbortSignal.timeout(STEPS_MS_MAX);
    try {
      const next =
        (await c.transact((storage) => account.read(storage)?.next)) ??
        (await this.#create(c, account, signal));
      if (next === undefined) return undefined;
      const isAccepted = () => account.server.isAccepted(next, signal);
      if (!(await waitForKey(isAccepted, this.#clock, signal)))
        throw serverUnreachable(
          `Cannot use the new key of ${account.what} yet`,
          'the server does not accept it yet; the vault retries automatically',
        );
      const dueAtMs = await account.plan(c.nowMs);
      const done = await c.transact((storage) => {
        const stored = account.read(storage);
        if (stored?.next?.id !== next.id) return stored;
        const former = stored.key?.id;
        const changed = {
          key: next,
          createdAtMs: c.nowMs,
          dueAtMs,
          ...(former === undefined ? {} : { former }),
        };
        account.write(storage, changed, wakeOfKey(changed, account));
        return changed;
      });
      // If deleting the previous key fails, the background job tries again.
      if (!account.keepsFormer) await this.#dropPrevious(c, account, signal).catch(() => {});
      return done;
    } catch (error) {
      await this.#recordFailure(c, account, error);
      throw error;
    }
  }

  /**
   * Creates a key. The ids of the existing keys are stored first, so that the new key can be found and deleted if the
   * server's response is lost.
   */
  async #create(
    c: RotationContext,
    account: KeyRotation,
    signal: AbortSignal,
  ): Promise<IssuedKey | undefined> {
    const { server, what } = account;
    const stored = await c.transact((storage) => account.read(storage));
    if (stored === undefined) return undefined;
    let ids = await server.list(signal);
    const isLost = (id: string) =>
      stored.before !== undefined && !stored.before.includes(id) && id !== stored.key?.id;
    for (const id of ids.filter((candidate) => isLost(candidate) || candidate === stored.former))
      await server.remove(id, signal);
    ids = ids.filter((id) => !isLost(id) && id !== stored.former);
    if (ids.length >= server.keysMax) {
      const others = ids.filter((id) => id !== stored.key?.id);
      throw serverRefused(
        `Cannot create a key for ${what}`,
        'LimitExceeded',
        `it has ${ids.length} keys already, and the vault only deletes its own; delete ${others.join(' or ')}`,
      );
    }
    const change = (storage: StorageTransaction, changed: (from: RotatingKey) => RotatingKey) => {
      const from = account.read(storage);
      // The record is due immediately, so that the next leader continues the rotation if this node fails.
      if (from !== undefined) account.write(storage, changed(from), 1);
      return from !== undefined;
    };
    const isRecorded = await c.transact((storage) =>
      change(storage, (from) => ({ ...without(from, 'former'), before: ids })),
    );
    if (!isRecorded) return undefined;
    let next: IssuedKey;
    try {
      next = await server.create(signal);
    } catch (error) {
      // After a refusal no key was created, so the stored ids are cleared: a key that appears later is not the vault's.
      if (isRefusal(error))
        await c.transact((storage) => change(storage, (from) => without(from, 'before')));
      throw error;
    }
    const isStored = await c.transact((storage) =>
      change(storage, (from) => ({ ...without(from, 'before'), next })),
    );
    if (isStored) return next;
    await server.remove(next.id, signal);
    return undefined;
  }

  async #dropPrevious(
    c: RotationContext,
    account: KeyRotation,
    signal: AbortSignal,
  ): Promise<void> {
    const { former, key } = (await c.transact((storage) => account.read(storage))) ?? {};
    if (former === undefined || account.keepsFormer) return;
    await account.server.remove(former, signal, key);
    await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored?.former !== former) return;
      const rest = without(stored, 'former');
      account.write(storage, rest, wakeOfKey(rest, account));
    });
  }

  async #recordFailure(c: RotationContext, account: KeyRotation, error: unknown): Promise<void> {
    const why = error instanceof StrongroomError ? error.message : 'the change failed';
    await c.transact((storage) => {
      const stored = account.read(storage);
      if (stored === undefined) return;
      const failures = (stored.failures ?? 0) + 1;
      const againAtMs = c.nowMs + backoffMs(PAUSE, failures);
      const isPlanned = isBegun(stored) || stored.dueAtMs > 0;
      const failed = { ...stored, failures, why };
      account.write(storage, failed, isPlanned ? againAtMs : wakeOfKey(stored, account));
    });
    c.log.warn({ why }, 'Cannot rotate a key yet');
  }
}

function without(account: RotatingKey, name: 'before' | 'former'): RotatingKey {
  const { [name]: _, ...others } = account;
  return others;
}

function isBegun({ next, before }: RotatingKey): boolean {
  return next !== undefined || before !== undefined;
}

/** Returns warnings about keys that the vault can no longer delete, because its own key is being replaced by hand. */
export function orphanedKeyWarnings(stored: RotatingKey | undefined): readonly string[] {
  const isOpen = stored !== undefined && (isBegun(stored) || stored.former !== undefined);
  return isOpen
    ? ['The previous key was being rotated: delete the remaining keys of its account']
    : [];
}

/** When the background job must next check an account's key; 0: never. */
export function wakeOfKey(
  account: RotatingKey,
  { keepsFormer }: Pick<KeyRotation, 'keepsFormer'>,
): number {
  const isOpen = isBegun(account) || (account.former !== undefined && !keepsFormer);
  return isOpen ? 1 : account.dueAtMs;
}
