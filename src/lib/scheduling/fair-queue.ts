import type { Cancellation } from './cancellation.ts';

/** Who waits for a job. */
export interface Requester {
  /** The top-level namespace, or "" for the root. Jobs without one are the node's own, and share one turn. */
  readonly tenant?: string;
  /** Who shares the tenant's turns, from the widest group to the narrowest, such as an address and a user. */
  readonly within?: readonly string[];
  readonly signal?: Cancellation | undefined;
}

interface QueueLimits {
  /** How many jobs run at the same time, in all and for one tenant. */
  readonly runningMax: number;
  readonly tenantRunningMax: number;
  /** How many jobs may wait for one tenant, and for one name at each level of `within`. */
  readonly waitingMax: readonly number[];
  full(): Error;
}

/** The jobs of all tenants, of one tenant, or of a name within it. */
class Branch {
  /** The branch that was served last is at the end. */
  readonly below = new Map<string | undefined, Branch>();
  /** Starts each waiting job. Only branches at the last level have some. */
  readonly jobs = new Set<() => void>();
  waiting = 0;
  running = 0;
  readonly name: string | undefined;
  readonly parent: Branch | undefined;

  constructor(name?: string, parent?: Branch) {
    this.name = name;
    this.parent = parent;
  }
}

/**
 * Runs slow jobs, such as generating keys and hashing passwords, for tenants in turn. A tenant that floods the queue
 * only delays itself, and fills only its own share. The node's limit on calls in flight bounds all shares together.
 */
export class FairQueue {
  readonly #limits: QueueLimits;
  readonly #root = new Branch();

  constructor(limits: QueueLimits) {
    this.#limits = limits;
  }

  /**
   * Runs `work` at the requester's turn. A job that has started runs to its end.
   * @throws the error of `full`, or the reason of the signal if it fires while the job waits.
   */
  run<Result>(requester: Requester, work: () => Promise<Result>): Promise<Result> {
    const { signal } = requester;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const branch = this.#admit(requester);
      const leave = () => {
        branch.jobs.delete(start);
        count(branch, { waiting: -1 });
        reject(signal?.reason);
      };
      const start = () => void runJob();
      const runJob = async () => {
        signal?.removeEventListener('abort', leave);
        branch.jobs.delete(start);
        count(branch, { waiting: -1, running: 1 });
        try {
          resolve(await work());
        } catch (error) {
          reject(error);
        }
        count(branch, { running: -1 });
        this.#startNext();
      };
      branch.jobs.add(start);
      signal?.addEventListener('abort', leave, { once: true });
      this.#startNext();
    });
  }

  /** Counts a waiting job. @returns the branch at the last level. */
  #admit({ tenant, within = [] }: Requester): Branch {
    const names = [tenant, ...within];
    let known: Branch | undefined = this.#root;
    for (const [level, name] of names.entries()) {
      known = known?.below.get(name);
      const waitingMax = this.#limits.waitingMax[level] ?? Number.POSITIVE_INFINITY;
      if (known !== undefined && known.waiting >= waitingMax) throw this.#limits.full();
    }
    let branch = this.#root;
    for (const name of names) {
      const next = branch.below.get(name) ?? new Branch(name, branch);
      branch.below.set(name, next);
      next.waiting++;
      branch = next;
    }
    return branch;
  }

  #startNext(): void {
    const { runningMax, tenantRunningMax } = this.#limits;
    if (this.#root.running >= runningMax) return;
    let branch = firstWaiting(this.#root, tenantRunningMax);
    while (branch?.jobs.size === 0) branch = firstWaiting(branch, tenantRunningMax);
    const [start] = branch?.jobs ?? [];
    start?.();
  }
}

function firstWaiting({ below }: Branch, runningMax: number): Branch | undefined {
  for (const branch of below.values())
    if (branch.waiting > 0 && branch.running < runningMax) return branch;
  return undefined;
}

/** Updates a branch and those above it. One whose job starts or ends moves behind its siblings. */
function count(branch: Branch, change: { readonly waiting?: number; readonly running?: number }) {
  const { waiting = 0, running = 0 } = change;
  const { name, parent } = branch;
  branch.running += running;
  if (parent === undefined) return;
  branch.waiting += waiting;
  const isEmpty = branch.waiting + branch.running === 0;
  if (isEmpty || running !== 0) parent.below.delete(name);
  if (!isEmpty) parent.below.set(name, branch);
  count(parent, change);
}
