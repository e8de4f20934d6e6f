import { hex, StrongroomError } from '../../../lib/index.ts';
import { type StorageTransaction, type StorageView, waitingItem } from '../../../vault/index.ts';
import type { RotationOf } from '../password-rotator.ts';
import type { RotatingAccount } from '../rotating-account.ts';
import { keyOf, type OrderNeighbours, readNeighbours, writeNeighbours } from './order-records.ts';
import type { OrderedRotation, OrderedRotations, RotationRef } from './ordered-rotations.ts';

const FOLLOWERS_MAX = 64;
/** The most rotations that may precede one, directly or indirectly. */
const BEFORE_MAX = 256;

const ORDINALS = ['first', 'second', 'third'];

const RECHECK_MS = { waiting: 60_000, unplanned: 3_600_000 };

/** A rotation that blocks the ones after it. */
export interface Obstacle {
  readonly ref: RotationRef;
  readonly found: OrderedRotation;
  readonly kind: 'trying' | 'failed' | 'changing' | 'due';
}

/**
 * Stores which rotations follow which others, across the engines and mounts of a namespace. Each change of the order,
 * and each turn that is passed on, is a part of the transaction that causes it, so the next leader always finds a
 * complete state.
 */
export class RotationOrder {
  readonly #engines: ReadonlyMap<string, OrderedRotations>;

  constructor(engines: readonly OrderedRotations[]) {
    this.#engines = new Map(engines.map((engine) => [engine.engine, engine]));
  }

  engineOf(type: string): OrderedRotations | undefined {
    return this.#engines.get(type);
  }

  /** Reads a rotation's state; undefined if the rotation doesn't exist. */
  stateOf(storage: StorageView, { mount, name }: RotationRef): OrderedRotation | undefined {
    if (waitingItem(storage, mount.area(0).namespace, 'mount', hex(mount.uuid))) return undefined;
    return this.#stored(storage, { mount, name });
  }

  /** Like `stateOf`, but also in a deleted mount, which may return. */
  #stored(storage: StorageView, { mount, name }: RotationRef): OrderedRotation | undefined {
    return this.engineOf(mount.type)?.stateOf({ storage, mount }, name);
  }

  /** The rotations that directly precede this one, including removed ones. */
  after(storage: StorageView, of: RotationRef): readonly RotationRef[] {
    const { after } = this.#neighbours(storage, of);
    if (after !== undefined) return after;
    const stored = this.stateOf(storage, of)?.after ?? [];
    return stored.map((name) => ({ mount: of.mount, name }));
  }

  /** The rotations that directly follow this one. */
  followers(storage: StorageView, of: RotationRef): readonly RotationRef[] {
    const { followers } = this.#neighbours(storage, of);
    return followers.filter((follower) => this.stateOf(storage, follower) !== undefined);
  }

  /** Stores which rotations a rotation follows. @throws StrongroomError `request.invalid` for a cycle. */
  put(storage: StorageTransaction, of: RotationRef, after: readonly RotationRef[]): void {
    for (const [at, rotation] of after.entries())
      if (this.#isBefore(storage, of, rotation))
        throw orderRefused(`${nth(at)} comes after this one`);
    const before = this.after(storage, of);
    for (const rotation of before)
      if (!isAmong(after, rotation)) this.#changeFollowers(storage, rotation, of);
    for (const rotation of after)
      if (!isAmong(before, rotation)) this.#changeFollowers(storage, rotation, undefined, of);
    this.#write(storage, of, { ...this.#neighbours(storage, of), after });
  }

  /**
   * Removes a rotation from the order. Those after it no longer wait for it, but follow it again if it is created
   * again.
   */
  forget(storage: StorageTransaction, of: RotationRef): void {
    for (const rotation of this.after(storage, of)) this.#changeFollowers(storage, rotation, of);
    const { followers } = this.#neighbours(storage, of);
    this.#write(storage, of, { after: undefined, followers });
  }

  /** Renames a rotation, and keeps its predecessors and followers. */
  move(storage: StorageTransaction, from: RotationRef, to: RotationRef): void {
    const after = this.after(storage, from);
    const { followers } = this.#neighbours(storage, from);
    for (const rotation of after) this.#changeFollowers(storage, rotation, from, to);
    for (const follower of followers) {
      const renamed = this.after(storage, follower).map((other) =>
        isSame(other, from) ? to : other,
      );
      this.#write(storage, follower, { ...this.#neighbours(storage, follower), after: renamed });
    }
    this.#write(storage, from, { after: undefined, followers: [] });
    this.#write(storage, to, { after, followers });
  }

  /** Gives the following rotations their turn, once all consumers have the new value. */
  passOn(storage: StorageTransaction, of: RotationRef, nowMs: number): void {
    for (const { mount, name } of this.#neighbours(storage, of).followers) {
      const engine = this.engineOf(mount.type);
      const found = this.stateOf(storage, { mount, name });
      if (engine === undefined || found === undefined || found.account.next !== undefined) continue;
      const dueAtMs = found.isPlanned ? found.account.dueAtMs : nowMs;
      if (dueAtMs > 0 && dueAtMs <= nowMs)
        engine.write({ storage, mount }, name, { ...found.account, dueAtMs }, dueAtMs);
    }
  }

  /** Finds the earliest unfinished rotation among all predecessors, which the later ones wait for. */
  obstacleOf(storage: StorageView, of: RotationRef, nowMs: number): Obstacle | undefined {
    let first: Obstacle | undefined;
    // The search begins with the direct predecessors, so the last match is the earliest in the chain.
    for (const [ref, found] of this.#allBefore(storage, of)) {
      const kind = found && obstacleKindOf(found, nowMs);
      if (found !== undefined && kind !== undefined) first = { ref, found, kind };
    }
    return first;
  }

  /** Estimates when a rotation without its own schedule runs next, so that programs know when to check. */
  likelyAtMs(
    storage: StorageView,
    of: RotationRef,
    { dueAtMs }: Pick<RotatingAccount, 'dueAtMs'>,
    nowMs: number,
  ): number {
    if (dueAtMs > nowMs) return dueAtMs;
    if (this.obstacleOf(storage, of, nowMs) !== undefined) return nowMs + RECHECK_MS.waiting;
    if (dueAtMs > 0) return dueAtMs;
    const times = [...this.#allBefore(storage, of)].map(([, found]) => found?.account.dueAtMs ?? 0);
    const planned = times.filter((time) => time > 0);
    return planned.length === 0 ? nowMs + RECHECK_MS.unplanned : Math.min(...planned);
  }

  /** The hooks through which the order takes part in the change of an account's password. */
  partIn(of: RotationRef): Required<Pick<RotationOf, 'isHeldUp' | 'changed'>> {
    return {
      isHeldUp: (storage, nowMs) => this.obstacleOf(storage, of, nowMs) !== undefined,
      changed: (storage, nowMs) => this.passOn(storage, of, nowMs),
    };
  }

  *#allBefore(
    storage: StorageView,
    of: RotationRef,
  ): Iterable<readonly [RotationRef, OrderedRotation | undefined]> {
    const seen = new Map(this.after(storage, of).map((rotation) => [keyOf(rotation), rotation]));
    // This is a breadth-first search: the loop also visits the entries that it adds.
    for (const rotation of seen.values()) {
      yield [rotation, this.stateOf(storage, rotation)];
      if (seen.size > BEFORE_MAX) return;
      for (const one of this.after(storage, rotation))
        if (!seen.has(keyOf(one))) seen.set(keyOf(one), one);
    }
  }

  /** Whether one rotation is another, or precedes it at any distance. @throws StrongroomError `request.invalid` */
  #isBefore(storage: StorageView, rotation: RotationRef, other: RotationRef): boolean {
    if (isSame(rotation, other)) return true;
    let count = 0;
    for (const [one] of this.#allBefore(storage, other)) {
      if (isSame(rotation, one)) return true;
      if (++count >= BEFORE_MAX)
        throw orderRefused(`more than ${BEFORE_MAX} rotations would precede it`);
    }
    return false;
  }

  #neighbours(storage: Pick<StorageView, 'get'>, of: RotationRef): OrderNeighbours {
    const engine = this.engineOf(of.mount.type);
    return engine === undefined
      ? { after: undefined, followers: [] }
      : readNeighbours(storage, engine, of);
  }

  #write(storage: StorageTransaction, of: RotationRef, neighbours: OrderNeighbours): void {
    const engine = this.engineOf(of.mount.type);
    if (engine !== undefined) writeNeighbours(storage, engine, of, neighbours);
  }

  #changeFollowers(
    storage: StorageTransaction,
    of: RotationRef,
    gone: RotationRef | undefined,
    added?: RotationRef,
  ): void {
    const { after, followers } = this.#neighbours(storage, of);
    // Followers in removed mounts are dropped, because removing a mount leaves their links behind.
    const others = followers.filter(
      (follower) =>
        keyOf(follower) !== (gone && keyOf(gone)) && this.#stored(storage, follower) !== undefined,
    );
    if (added !== undefined && others.length >= FOLLOWERS_MAX)
      throw orderRefused(`more than ${FOLLOWERS_MAX} rotations would directly follow the same one`);
    this.#write(storage, of, {
      after,
      followers: added === undefined ? others : [...others, added],
    });
  }
}

function isSame(a: RotationRef, b: RotationRef): boolean {
  return keyOf(a) === keyOf(b);
}

function isAmong(all: readonly RotationRef[], rotation: RotationRef): boolean {
  return all.some((one) => isSame(one, rotation));
}

/** Returns why a rotation blocks its followers; undefined if all consumers have the latest value and nothing is due. */
function obstacleKindOf(
  { account, trial }: OrderedRotation,
  nowMs: number,
): Obstacle['kind'] | undefined {
  if (trial !== undefined) return trial.why === undefined ? 'trying' : 'changing';
  // A new value that was taken back counts as a failure, too.
  if ((account.failures ?? 0) > 0 || account.why !== undefined) return 'failed';
  if (account.next !== undefined) return 'changing';
  return account.dueAtMs > 0 && account.dueAtMs <= nowMs ? 'due' : undefined;
}

/** Names a rotation by its position in the list, because errors are logged and must not contain names of secrets. */
export function nth(at: number): string {
  return `the ${ORDINALS[at] ?? `${at + 1}th`} entry of "after"`;
}

export function orderRefused(why: string): StrongroomError {
  return new StrongroomError('request.invalid', `Cannot set the rotation: ${why}`);
}
