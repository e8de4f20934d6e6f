import { hex, invalidRequest } from '../../../../lib/index.ts';
import {
  isSameSecret,
  type MountRef,
  newPassword,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import {
  hasCanary,
  type Login,
  nextCheckMs,
  type PasswordServer,
  type RotatingAccount,
  type RotationOf,
} from '../../../account-rotation/index.ts';
import { dataNow, markChanging, publish, valuesIn } from './changing-secret.ts';
import { HOOK_PAUSED } from './hook-outlets.ts';
import { HookServer } from './hook-server.ts';
import { retiredAfter } from './retired-values.ts';
import type { RotationDeps, SecretRotationContext } from './rotation-context.ts';
import { plannedAfter } from './rotation-fields.ts';
import {
  loginOf,
  type RotatedValues,
  type Rotation,
  type RotationState,
  states,
  valuesOf,
} from './rotation-records.ts';

/** The shortest grace period. It is not 0, so that a crash in a change leaves a record of the previous value. */
const GRACE_MS_MIN = 1_000;
const LENGTH = 32;
/** The wake-up time with which the rotator marks a change that has begun. */
const BEGUN = 1;
/** The longest time that readers wait for a rotation. After it, they get a value even if the change has not ended. */
const HOLD_MS = 30_000;
const AGAIN_MS = 60_000;

/**
 * Represents a secret as an account whose password changes. A new value is published in the same transaction that
 * records that it works.
 */
export class SecretAccount implements RotationOf {
  readonly id: string;
  readonly graceMs: number;
  readonly windowMs: number;
  readonly server: PasswordServer;
  readonly #hook: HookServer | undefined;
  readonly #deps: RotationDeps;
  readonly #c: SecretRotationContext;
  readonly #path: string;
  readonly #rotation: Rotation;
  readonly #fields: readonly string[];

  constructor(deps: RotationDeps, c: SecretRotationContext, path: string, rotation: Rotation) {
    const hook = deps.hooks.of(c.mount.egress, rotation);
    this.#hook = hook && new HookServer(c, path, rotation, { hook, random: deps.random });
    this.id = rotationId(c.mount, path);
    this.graceMs = Math.max(GRACE_MS_MIN, rotation.graceMs);
    this.windowMs = rotation.rotationWindowMs;
    this.server = this.#hook ?? nobodyElse;
    this.#deps = deps;
    this.#c = c;
    this.#path = path;
    this.#rotation = rotation;
    this.#fields = [...rotation.fields, ...rotation.hookFields];
  }

  read(storage: StorageTransaction): RotatingAccount | undefined {
    const { mount, nowMs } = this.#c;
    const state = states.read({ storage, mount }, this.#path);
    if (state === undefined || state.next !== undefined) return state;
    const data = dataNow(storage, { mount, path: this.#path }, nowMs);
    if (data === undefined) return undefined;
    // The current values are read from the secret, because somebody may have written others since the last rotation.
    const found = valuesIn(data, this.#fields);
    const isOurs = JSON.stringify(valuesOf(state.login).values) === JSON.stringify(found.values);
    return isOurs ? state : { ...state, login: loginOf(found) };
  }

  write(storage: StorageTransaction, account: RotatingAccount, wakeAtMs: number): void {
    const { mount } = this.#c;
    const before = states.read({ storage, mount }, this.#path);
    if (isPublished(before, account)) this.#publish(storage, account, before, wakeAtMs);
    else this.#recordChange(storage, account, before, wakeAtMs);
  }

  /**
   * Retires the previous value before the secret changes again, so that at most two values work.
   * @throws StrongroomError `account.refused`, `account.server-unreachable`
   */
  async retirePrevious(): Promise<void> {
    const { mount, nowMs } = this.#c;
    const found = await this.#c.transact((storage) => {
      const state = states.read({ storage, mount }, this.#path);
      // The stored state is the fallback, so that the previous value of a deleted secret is retired too.
      return state && { former: state.former, login: (this.read(storage) ?? state).login };
    });
    const { former, login } = found ?? {};
    if (former === undefined || login === undefined || former.untilMs > nowMs) return;
    await this.#hook?.dropPassword(former, login);
    await this.#c.transact((storage) => {
      const stored = states.read({ storage, mount }, this.#path);
      if (stored === undefined || !isSameSecret(stored.former?.password ?? '', former.password))
        return;
      const { former: _, ...rest } = stored;
      const wakeAtMs = rest.next === undefined ? rest.dueAtMs : BEGUN;
      states.write({ storage, mount }, this.#path, rest, wakeAtMs);
    });
  }

  fresh(storage: StorageTransaction): Login {
    if (this.#rotation.isPaused === true)
      throw invalidRequest(`Cannot rotate the secret: ${HOOK_PAUSED}`);
    const { random } = this.#deps;
    const { fields, length, passwordPolicy } = this.#rotation;
    const from = { storage, namespace: { uuid: this.#c.namespace }, random };
    const defaultPolicy = defaultPasswordPolicy(length);
    const generate = () => newPassword(from, passwordPolicy, defaultPolicy);
    const values = fields.map((field): [string, string] => [field, generate()]);
    return loginOf({ id: hex(random.bytes(12)), values: Object.fromEntries(values) });
  }

  /** Whether the rotation has to wait for its predecessors. That of a leaked secret never does. */
  isHeldUp(storage: StorageTransaction, nowMs: number): boolean {
    const at = { storage, mount: this.#c.mount };
    if (states.read(at, this.#path)?.isLeaked === true) return false;
    const ref = { mount: this.#c.mount, name: this.#path };
    return this.#deps.order.obstacleOf(storage, ref, nowMs) !== undefined;
  }

  plan(atMs: number): Promise<number> {
    return plannedAfter(this.#rotation, atMs, atMs);
  }

  /** Records that a change has begun or failed. */
  #recordChange(
    storage: StorageTransaction,
    account: RotatingAccount,
    before: RotationState | undefined,
    wakeAtMs: number,
  ): void {
    const { mount, nowMs } = this.#c;
    const at = { storage, mount };
    const state = { ...withReason(account, this.#hook?.why ?? ''), retired: before?.retired };
    if (before?.canary !== undefined) {
      // After a failed trial the record stays due, because the previous value has to be restored regardless of the
      // schedule.
      states.write(at, this.#path, state, wakeAtMs || nowMs + AGAIN_MS);
      return;
    }
    // If the old value ends with the change, readers have to wait, because it might already be refused.
    const isHeld = wakeAtMs === BEGUN && this.#hook !== undefined && this.#rotation.graceMs === 0;
    markChanging(storage, { mount, path: this.#path }, isHeld);
    const heldUntilMs = isHeld ? nowMs + HOLD_MS : 0;
    states.write(at, this.#path, { ...state, heldUntilMs }, wakeAtMs);
  }

  /** Publishes a value that is known to work. */
  #publish(
    storage: StorageTransaction,
    account: RotatingAccount,
    before: RotationState | undefined,
    wakeAtMs: number,
  ): void {
    const { mount, nowMs } = this.#c;
    const at = { storage, mount };
    const path = this.#path;
    const values = this.#valuesOf(account.login, before);
    const state = { ...account, login: loginOf(values), retired: before && retiredAfter(before) };
    const isTried = hasCanary(this.#rotation) && before?.canary === undefined;
    const versions = publish(storage, { mount, path }, values, { nowMs, isChanging: isTried });
    if (isTried) {
      // The old value is not retired while some consumers use it.
      const { former: _, ...rest } = state;
      const { login: former } = before ?? account;
      const canary = { ...versions, sinceMs: nowMs, former, bad: 0 };
      const checkAtMs = nextCheckMs(this.#rotation, canary, nowMs);
      states.write(at, path, { ...rest, canary }, checkAtMs);
    } else if (before?.canary === undefined) {
      states.write(at, path, state, wakeAtMs);
      this.#deps.order.passOn(storage, { mount, name: path }, nowMs);
    } else {
      const why = `The new value was taken back: ${before.canary.why}`;
      states.write(at, path, { ...state, failures: 1, why }, wakeAtMs);
    }
  }

  /**
   * Merges the values that the hook has returned. The order of fields matters for comparing them with the secret.
   * Fields are those of the settings when the change began, even if the settings have changed since.
   */
  #valuesOf(login: Login, before: RotationState | undefined): RotatedValues {
    const { id, values } = valuesOf(login);
    const answered = before?.answered?.id === id ? before.answered.values : {};
    const all: Readonly<Record<string, unknown>> = { ...values, ...answered };
    const inOrder = new Set([...this.#fields, ...Object.keys(all)]);
    const changed = [...inOrder].filter((field) => Object.hasOwn(all, field));
    return { id, values: Object.fromEntries(changed.map((field) => [field, all[field]])) };
  }
}

/** The id of a secret's rotation, with which readers can wait for its end. */
export function rotationId(mount: Pick<MountRef, 'uuid'>, path: string): string {
  return `${hex(mount.uuid)} ${path}`;
}

/** The server for secrets without a hook. It accepts everything, because no other system knows the value. */
const nobodyElse: PasswordServer = {
  isSure: true,
  setPassword: () => Promise.resolve(),
  tryLogin: () => Promise.resolve('accepted'),
};

function isPublished(before: RotationState | undefined, account: RotatingAccount): boolean {
  if (before?.next === undefined || account.next !== undefined) return false;
  return valuesOf(account.login).id === valuesOf(before.next).id;
}

/** Replaces the rotator's reason for a failure with the hook's, which is more specific. */
function withReason(account: RotatingAccount, why: string): RotatingAccount {
  if (account.why === undefined || why === '') return account;
  return { ...account, why: `Cannot rotate the secret: ${why}` };
}

/** Returns the default password policy for rotated secrets. @param length 0 for the default. */
export function defaultPasswordPolicy(length: number): string {
  return `
length = ${length || LENGTH}
rule "charset" { charset = "abcdefghijklmnopqrstuvwxyz" min-chars = 1 }
rule "charset" { charset = "ABCDEFGHIJKLMNOPQRSTUVWXYZ" min-chars = 1 }
rule "charset" { charset = "0123456789" min-chars = 1 }
rule "charset" { charset = "-" min-chars = 1 }
`;
}
