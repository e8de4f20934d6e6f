import { backoffMs, hasCode, type Random, StrongroomError } from '../../../../lib/index.ts';
import {
  type RecordKind,
  requireNotHeld,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { kinds } from '../secret.ts';
import { goBack, promote, watchCanary } from './canary.ts';
import { dataNow } from './changing-secret.ts';
import { rotatedInRestore } from './in-restore.ts';
import type { RotationDeps, SecretRotationContext } from './rotation-context.ts';
import { plannedAfter } from './rotation-fields.ts';
import {
  type Rotation,
  type RotationState,
  rotations,
  states,
  valuesOf,
} from './rotation-records.ts';
import { SecretAccount } from './secret-account.ts';

/** The error codes of a failed rotation: a refusal, and an unknown outcome. */
const FAILURES = ['account.refused', 'account.server-unreachable'] as const;
const PAUSE = { minMs: 10_000, maxMs: 3_600_000 };

/** Rotates secrets that are due, and completes changes that a previous leader began. */
export function rotationStateRecords(deps: RotationDeps): RecordKind {
  return {
    number: kinds.rotationState,
    inRestore: rotatedInRestore(deps),
    // Many secrets are rotated at the same time, so that a slow hook doesn't hold up the others.
    atOnce: { all: 32, inFolder: 32 },
    changesOutside: () => true,
    ended: (c, path) => rotateWhenDue(deps, c, path.join('/')),
  };
}

/** Does what is due for one secret. Failures are stored in its state and retried with increasing pauses. */
async function rotateWhenDue(
  deps: RotationDeps,
  c: SecretRotationContext,
  path: string,
): Promise<void> {
  const found = await readRotation(c, path);
  if (found === undefined) return;
  const { rotation, state } = found;
  if (state.canary !== undefined && state.canary.why === undefined) {
    const came = await watchCanary(c, path, rotation, {
      gate: deps.hooks.gateOf(c.mount.egress, rotation),
      random: deps.random,
      order: deps.order,
    });
    if (came === 'promoted') deps.count('done');
    if (came !== 'back') return;
  }
  const account = new SecretAccount(deps, c, path, rotation);
  const isReady = await c.transact((storage) =>
    prepare(storage, c, path, { rotation, account, random: deps.random }),
  );
  if (isReady) await worked(deps, c, path, state, () => goOn(deps, c, account));
}

/** Continues a secret's rotation. It retires the previous value first, because the next change would lose it. */
async function goOn(
  deps: RotationDeps,
  c: SecretRotationContext,
  account: SecretAccount,
): Promise<void> {
  await account.retirePrevious();
  await deps.rotator.rotateWhenDue(c, account);
}

/**
 * Rotates a secret regardless of its schedule. If a change has already begun, it completes that one instead.
 * @param isLeaked everybody gets the new value at once, and the old one is retired right after.
 * @throws StrongroomError `account.refused`, `account.server-unreachable`: everybody still has the previous value.
 */
export async function rotateNow(
  deps: RotationDeps,
  c: SecretRotationContext,
  path: string,
  isLeaked = false,
): Promise<void> {
  const found = await readRotation(c, path);
  if (found === undefined) return;
  const { state } = found;
  await c.transact((storage) => {
    requireNotHeld(storage, c.mount);
    const { canary } = state;
    if (canary !== undefined && (!isLeaked || canary.why !== undefined)) throw isTried();
    if (isLeaked) recordLeak(storage, deps, c, path);
  });
  const { rotation } = (await readRotation(c, path)) ?? found;
  const account = new SecretAccount(deps, c, path, rotation);
  const rereadState = async () => (await readRotation(c, path))?.state ?? state;
  await c.transact((storage) => retireSoon(storage, c, path));
  await worked(deps, c, path, state, () => goOn(deps, c, account));
  const after = await rereadState();
  if (isRotated(state, after)) return;
  if (state.next !== undefined) throw notYet(after);
  await worked(deps, c, path, after, async () => {
    try {
      await deps.rotator.rotate(c, account);
    } catch (error) {
      if (!hasCode(error, ...FAILURES)) throw error;
      throw notYet(await rereadState());
    }
  });
}

/**
 * Ends a trial, and gives the previous value to everybody.
 * @throws StrongroomError `kv.rotation-under-way` if there is no trial.
 */
export async function takeBack(
  deps: RotationDeps,
  c: SecretRotationContext,
  path: string,
): Promise<void> {
  await c.transact((storage) => {
    requireNotHeld(storage, c.mount);
    const { canary } = states.read({ storage, mount: c.mount }, path) ?? {};
    if (canary === undefined)
      throw new StrongroomError(
        'kv.rotation-under-way',
        'Cannot withdraw the new value: no canary trial is in progress; rotate the secret to get another value',
      );
    if (canary.why === undefined) goBack(storage, c, path, 'somebody stopped it', deps.random);
  });
  await rotateWhenDue(deps, c, path);
}

function isTried(): StrongroomError {
  return new StrongroomError(
    'kv.rotation-under-way',
    'Cannot rotate the secret yet: a canary trial is running; wait for it to finish, or withdraw the new value',
  );
}

/** Creates the error for a rotation that has not succeeded, with the reason from the hook. */
function notYet({ next, why = 'Cannot rotate the secret' }: RotationState): StrongroomError {
  return new StrongroomError(FAILURES[next === undefined ? 0 : 1], why);
}

function readRotation(c: SecretRotationContext, path: string) {
  return c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const [rotation, state] = [rotations.read(at, path), states.read(at, path)];
    const inForce = rotation && state?.isLeaked === true ? { ...rotation, ...atOnce } : rotation;
    return inForce && state && { rotation: inForce, state };
  });
}

/** The settings that replace a rotation's own for a leaked secret: no grace period and no canary. */
const atOnce = { graceMs: 0, canaryConsumers: [], canaryPercent: 0 } as const;

/**
 * Marks a secret as leaked and its rotation as due now, so that a new leader would continue it. If there is a trial,
 * everybody gets its value first.
 */
function recordLeak(
  storage: StorageTransaction,
  { order }: RotationDeps,
  c: SecretRotationContext,
  path: string,
) {
  const at = { storage, mount: c.mount };
  const tried = states.read(at, path);
  const rotation = rotations.read(at, path);
  if (tried?.canary !== undefined && rotation !== undefined)
    promote(storage, c, path, { rotation, order }, { ...tried, canary: tried.canary });
  const state = states.read(at, path);
  if (state === undefined) return;
  states.write(at, path, { ...state, isLeaked: true, dueAtMs: c.nowMs }, c.nowMs);
}

/** Runs a step of a secret's rotation, counts its result, and stores errors that the rotator doesn't store itself. */
async function worked(
  { count }: RotationDeps,
  c: SecretRotationContext,
  path: string,
  before: RotationState,
  work: () => Promise<void>,
): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!hasCode(error, ...FAILURES)) throw error;
    // This records a previous value that could not be retired. The rotator stores failed changes itself.
    await c.transact((storage) => recordStuck(storage, c, path, error.message));
    throw error;
  } finally {
    const { state: after } = (await readRotation(c, path)) ?? {};
    const isFailed = (after?.failures ?? 0) > (before.failures ?? 0);
    // A rotation with a trial is only counted when the trial has ended.
    const isDone = after !== undefined && isRotated(before, after) && after.canary === undefined;
    if (isFailed) count('failed');
    else if (isDone) count('done');
  }
}

function isRotated(before: RotationState, after: RotationState): boolean {
  const { id } = valuesOf(after.login);
  return id !== '' && id !== valuesOf(before.login).id;
}

interface Prepared {
  readonly rotation: Rotation;
  readonly account: SecretAccount;
  readonly random: Random;
}

/** Prepares a secret's state for the rotator, and returns whether the rotator has something to do. */
async function prepare(
  storage: StorageTransaction,
  c: SecretRotationContext,
  path: string,
  { rotation, account, random }: Prepared,
): Promise<boolean> {
  const { mount, nowMs } = c;
  const at = { storage, mount };
  const state = states.read(at, path);
  if (state === undefined) return false;
  if (state.canary?.why !== undefined && state.next === undefined) {
    // The return to the previous value was refused, so it is tried again.
    goBack(storage, c, path, state.canary.why, random);
    return true;
  }
  const isDue = state.dueAtMs > 0 && state.dueAtMs <= nowMs;
  if (state.next !== undefined) retireSoon(storage, c, path);
  if (state.next !== undefined || !isDue) return true;
  // The rotator postpones the change, but a previous value has to be retired anyway.
  if (account.isHeldUp(storage, nowMs)) return true;
  if (dataNow(storage, { mount, path }, nowMs) === undefined) {
    const dueAtMs = await plannedAfter(rotation, nowMs, nowMs);
    const failures = (state.failures ?? 0) + 1;
    const why = 'Cannot rotate the secret: it is deleted';
    states.write(at, path, { ...state, dueAtMs, failures, why }, dueAtMs);
    return false;
  }
  const why = faultOf(storage, account);
  if (why !== undefined) {
    const failures = (state.failures ?? 0) + 1;
    const dueAtMs = nowMs + backoffMs(PAUSE, failures);
    states.write(at, path, { ...state, dueAtMs, failures, why }, dueAtMs);
    return false;
  }
  retireSoon(storage, c, path);
  return true;
}

/** Returns the reason why no new value can be generated for a secret, such as a missing password policy. */
function faultOf(storage: StorageTransaction, account: SecretAccount): string | undefined {
  try {
    account.fresh(storage);
    return undefined;
  } catch (error) {
    const { code, message } = error as { readonly code?: unknown; readonly message: string };
    if (code !== 'request.invalid') throw error;
    return message;
  }
}

/** Retires the previous value before the secret changes again, so that at most two values work. */
function retireSoon(
  storage: StorageTransaction,
  { mount, nowMs }: SecretRotationContext,
  path: string,
) {
  const at = { storage, mount };
  const state = states.read(at, path);
  if (state?.former === undefined || state.former.untilMs <= nowMs) return;
  states.write(at, path, { ...state, former: { ...state.former, untilMs: nowMs } }, nowMs);
}

function recordStuck(
  storage: StorageTransaction,
  { mount, nowMs, log }: SecretRotationContext,
  path: string,
  why: string,
): void {
  const at = { storage, mount };
  const state = states.read(at, path);
  if (state?.former === undefined || state.former.untilMs > nowMs) return;
  const failures = (state.failures ?? 0) + 1;
  const untilMs = nowMs + backoffMs(PAUSE, failures);
  const former = { ...state.former, untilMs };
  states.write(at, path, { ...state, former, failures, why }, untilMs);
  log.warn({ why, tries: failures }, 'Could not retire the old value of a secret yet');
}
