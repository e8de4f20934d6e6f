/**
 * Limits the writes that still run while a disk is nearly full. They can't all be refused, because taking access away
 * may need a longer policy, and reading needs a login. So each tenant may add a little, and the guard measures the
 * transaction, whichever operation made it.
 */

import { hasCode } from '../../lib/index.ts';
import type { Store, Transaction } from '../../store/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { Caller } from '../records/caller.ts';
import type { ResolvedRequest } from './resolved-request.ts';

const WRITE_BYTES_MAX = 16 * 1024;
const BUDGET_BYTES = 1024 * 1024;
/** Existing records may always grow by this much, which is enough for a counter, a time or a mark. */
const UNCOUNTED_BYTES_MAX = 256;

type Write = ResolvedRequest & { readonly caller?: Caller | undefined };

export interface GrowthLimit {
  /** How much the write may add to the state. */
  readonly bytesMax: number;
  /** @throws StrongroomError `store.disk-full` */
  readonly admit: (transaction: Transaction) => void;
}

export class GrowthGuard {
  readonly #backend: VaultBackend;
  /** By budget, since the disk became full. The map is bounded, because no namespace can be created meanwhile. */
  readonly #addedBytes = new Map<string, number>();

  constructor(backend: VaultBackend) {
    this.#backend = backend;
  }

  /**
   * Returns the limit for a write; undefined if it has none.
   * @throws StrongroomError `store.disk-full` if the operation adds data.
   */
  limitOf(write: Write): GrowthLimit | undefined {
    try {
      this.#backend.requireDiskSpace?.();
    } catch (error) {
      const { addsData, limitsGrowth, run } = write.operation;
      if (addsData || !hasCode(error, 'store.disk-full')) throw error;
      // The operator must be able to log in, to free space.
      const isOperatorLogin = run.kind === 'login' && write.namespace.path === '';
      return limitsGrowth && !isOperatorLogin ? this.#limit(budgetOf(write), error) : undefined;
    }
    if (this.#addedBytes.size > 0) this.#addedBytes.clear();
    return undefined;
  }

  #limit(budget: string, refusal: Error): GrowthLimit {
    const addedBytes = () => this.#addedBytes.get(budget) ?? 0;
    const bytesMax = () => Math.min(WRITE_BYTES_MAX, BUDGET_BYTES - addedBytes());
    return {
      bytesMax: bytesMax(),
      admit: (transaction) => {
        const bytes = countedGrowth(this.#backend.store, transaction);
        if (bytes > bytesMax()) throw refusal;
        this.#addedBytes.set(budget, addedBytes() + bytes);
      },
    };
  }
}

/** Names the budget of a write. Root tokens have their own, and so do a tenant's logins and other open requests. */
function budgetOf({ caller, namespace }: Write): string {
  if (caller?.acl.isRoot === true) return 'root';
  const [tenant] = (caller?.namespace ?? namespace).path.split('/');
  return `${caller === undefined ? 'open' : 'token'}:${tenant}`;
}

function countedGrowth(store: Store, { writes }: Transaction): number {
  using view = store.view();
  let bytes = 0;
  let records = 0;
  for (const write of writes) {
    if (write.kind !== 'put' && write.kind !== 'delete') continue;
    const stored = view.get(write.key);
    if (stored !== undefined) {
      bytes -= write.key.length + stored.value.length;
      records--;
    }
    if (write.kind === 'put') {
      bytes += write.key.length + write.value.length;
      records++;
    }
  }
  return bytes > (records > 0 ? 0 : UNCOUNTED_BYTES_MAX) ? bytes : 0;
}
