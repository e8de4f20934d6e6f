/**
 * Limits the writes that still run while a disk is nearly full. They can't all be refused, because taking access away
 * may need a longer policy, and reading needs a login. So each tenant may add a little, and the guard judges the
 * size of the transaction, whichever operation made it.
 *
 * Rewriting a record adds nothing to the state, but fills the Raft log, so written bytes have a budget, too. Small routine
 * writes, such as logins and renewals, would use up any budget in time, so they count only once space is critical.
 */

import { hasCode, rethrowUnless } from '../../../lib/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { type Caller, countedNamespace } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { tenantOf } from '../../records/namespace-record.ts';
import { type Growth, isMark } from '../../tenants/transaction-size.ts';
import type { ResolvedRequest } from '../resolved-request.ts';

const WRITE_BYTES_MAX = 16 * 1024;
const ADDED_BYTES_MAX = 1024 * 1024;
const WRITTEN_BYTES_MAX = 4 * 1024 * 1024;

type Write = ResolvedRequest & {
  readonly caller?: Caller | undefined;
  readonly mount?: MountRef | undefined;
};

interface Usage {
  addedBytes: number;
  writtenBytes: number;
}

export interface GrowthLimit {
  /** How much the write may add to the state. */
  readonly bytesMax?: number;
  /** Charges a transaction, and returns a function that refunds it. @throws StrongroomError `store.disk-full` */
  readonly admit: (growth: Growth) => (() => void) | undefined;
}

export class GrowthGuard {
  readonly #backend: VaultBackend;
  /** By budget, since the disk became full. The map is bounded, because no namespace can be created meanwhile. */
  readonly #usage = new Map<string, Usage>();

  constructor(backend: VaultBackend) {
    this.#backend = backend;
  }

  /**
   * Returns the limit for a write; undefined if it has none.
   * @throws StrongroomError `store.disk-full` if the operation adds data, or is a procedure that has used up its budget.
   */
  limitOf(write: Write): GrowthLimit | undefined {
    try {
      this.#backend.requireDiskSpace?.();
    } catch (error) {
      const { addsData, limitsGrowth, run, capability } = write.operation;
      if (addsData || !hasCode(error, 'store.disk-full')) throw error;
      // The operator must be able to log in, to free space.
      if (run.kind === 'login' && write.namespace.path === '') return undefined;
      if (limitsGrowth) return this.#limit(write, error);
      const isOfPlugin = run.kind === 'procedure' && write.mount !== undefined;
      if (!isOfPlugin || capability === 'delete' || isByRoot(write)) return undefined;
      return this.#procedureLimit(write, error);
    }
    if (this.#usage.size > 0) this.#usage.clear();
    return undefined;
  }

  readonly isDiskFull = (): boolean => {
    try {
      this.#backend.requireDiskSpace?.();
      return false;
    } catch (error) {
      rethrowUnless(error, ['store.disk-full']);
      return true;
    }
  };

  #limit(write: Write, refusal: Error): GrowthLimit {
    const isLogin = write.operation.run.kind === 'login';
    const callers = write.caller === undefined ? 'open' : 'token';
    const usage = this.#usageOf(write, isLogin ? 'login' : callers);
    const bytesMax = () =>
      Math.max(0, Math.min(WRITE_BYTES_MAX, ADDED_BYTES_MAX - usage.addedBytes));
    return {
      bytesMax: bytesMax(),
      admit: ({ state, writtenBytes }) => {
        const isRoutine = writtenBytes <= WRITE_BYTES_MAX && !this.#isCritical();
        if (isLogin && !this.#isCritical() && state.bytes <= WRITE_BYTES_MAX) return undefined;
        if (state.bytes > bytesMax() && !isMark(state)) throw refusal;
        const countedBytes = isRoutine || isByRoot(write) ? 0 : writtenBytes;
        if (usage.writtenBytes + countedBytes > WRITTEN_BYTES_MAX) throw refusal;
        return charge(usage, Math.max(0, state.bytes), countedBytes);
      },
    };
  }

  /**
   * A procedure may change another server before it stores the result, so it is refused only before it starts. Each has
   * its own budget, so that no other request can stop revocations and rotations.
   */
  #procedureLimit(write: Write, refusal: Error): GrowthLimit {
    const usage = this.#usageOf(write, write.operation.name);
    if (usage.addedBytes > ADDED_BYTES_MAX || usage.writtenBytes > WRITTEN_BYTES_MAX) throw refusal;
    return {
      admit: ({ state: { bytes: addedBytes }, writtenBytes }) => {
        if (addedBytes < 0) return charge(usage, addedBytes, 0);
        if (this.#isCritical()) return charge(usage, addedBytes, writtenBytes);
        return addedBytes > WRITE_BYTES_MAX ? charge(usage, addedBytes, 0) : undefined;
      },
    };
  }

  #isCritical(): boolean {
    return this.#backend.isDiskCritical?.() ?? true;
  }

  /** Each top-level namespace has one budget of each kind. Root tokens have their own. */
  #usageOf(write: Write, kind: string): Usage {
    const { caller, namespace } = write;
    const tenant = tenantOf(caller ? countedNamespace(caller, namespace) : namespace);
    const budget = isByRoot(write) ? 'root' : `${kind}:${tenant}`;
    const usage = this.#usage.get(budget) ?? { addedBytes: 0, writtenBytes: 0 };
    this.#usage.set(budget, usage);
    return usage;
  }
}

function isByRoot({ caller }: Write): boolean {
  return caller?.acl.isRoot === true;
}

function charge(usage: Usage, addedBytes: number, writtenBytes: number): () => void {
  usage.addedBytes += addedBytes;
  usage.writtenBytes += writtenBytes;
  return () => void charge(usage, -addedBytes, -writtenBytes);
}
