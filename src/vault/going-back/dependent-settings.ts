/**
 * Static roles and libraries name accounts of one server, and another server may have accounts of the same names. So
 * deleted roles are removed before their server is replaced, and narrowed ones in the same transaction. Otherwise an
 * interruption would leave them pointing at the new server.
 *
 * A role that was used after the restore may hold the only working password. It is not removed, and the server is not
 * replaced.
 */

import { StrongroomError } from '../../lib/index.ts';
import type { MountState } from '../plugin/records/in-restore.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { CarryTarget, Obstacle } from './difference.ts';

/** A setting of the target that the source lacks, or has narrowed. */
export interface Dependent {
  /** Its path in policies. */
  readonly path: string;
  readonly isDeleted: boolean;
  readonly serverIn: (state: MountState) => string | undefined;
  /** Undefined if it has to stay. */
  readonly carry: ((storage: StorageTransaction) => Promise<void>) | undefined;
}

/** Refuses a write that would give a static role or library another server, or lose one of its passwords. */
export class HeldBack extends StrongroomError {
  readonly obstacle: Obstacle;

  constructor(obstacle: Obstacle) {
    super(
      'store.conflict',
      'Cannot carry a change forward: a static role or library is in the way',
    );
    this.obstacle = obstacle;
  }
}

/** The dependent settings of one mount whose servers differ between the two states. */
export class DependentSettings {
  readonly #source: MountState;
  readonly #target: MountState;
  /** The dependents, grouped by their servers in both states, so that a write is checked once for each server. */
  readonly #groups = new Map<string, { server: string | undefined; dependents: Dependent[] }>();

  constructor(source: MountState, target: MountState) {
    this.#source = source;
    this.#target = target;
  }

  add(one: Dependent): void {
    const servers = [one.serverIn(this.#source), one.serverIn(this.#target)];
    if (servers[0] === servers[1]) return;
    const group = this.#groups.get(JSON.stringify(servers)) ?? {
      server: servers[1],
      dependents: [],
    };
    group.dependents.push(one);
    this.#groups.set(JSON.stringify(servers), group);
  }

  /**
   * Wraps a target, so that a write which replaces a server carries its dependents. Deleted ones are carried first,
   * because there may be too many for one transaction. Narrowed ones are carried with the write, because they may name
   * the new server's accounts.
   */
  guard(into: CarryTarget): CarryTarget {
    const transact: CarryTarget['transact'] = async (write) => {
      const moved = await this.#movedBy(write, into);
      const dependents = moved.flatMap((key) => this.#groups.get(key)?.dependents ?? []);
      const paths = dependents.flatMap(({ carry, path }) => (carry ? [] : path));
      if (paths.length > 0) throw new HeldBack({ reason: 'used', paths });
      for (const { isDeleted, carry } of dependents)
        if (isDeleted && carry) await into.transact(carry);
      const result = await into.transact(async (storage) => {
        const written = await write(storage);
        for (const one of dependents) if (!one.isDeleted) await one.carry?.(storage);
        return written;
      });
      for (const key of moved) this.#groups.delete(key);
      return result;
    };
    return this.#groups.size === 0 ? into : { ...into, transact };
  }

  /** The groups whose server a write would replace. It is tried in a transaction that is then aborted. */
  async #movedBy(write: (storage: StorageTransaction) => unknown, into: CarryTarget) {
    const moved: string[] = [];
    const aborted = new Error('The write was only tried');
    try {
      await into.transact(async (storage) => {
        await write(storage);
        for (const [key, { server, dependents }] of this.#groups)
          if (dependents[0]?.serverIn({ ...this.#target, storage }) !== server) moved.push(key);
        throw aborted;
      });
    } catch (error) {
      if (error !== aborted) throw error;
    }
    return moved;
  }
}
