import { type Clock, hasCode, type Payload, sleep, throwIfAborted } from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { Caller } from '../../records/caller.ts';

/** A leadership transfer has succeeded or was abandoned after this time. */
const MOVE_MS = 1_000;
const MOVE_PAUSE_MS = 20;
/** A request that keeps moving between nodes fails after this time. */
const MOVES_MS = 3 * MOVE_MS;

/** Requests that follow the leadership to another node. */
export class MovedRequests {
  readonly #deps: { readonly backend: VaultBackend; readonly clock: Clock };
  /** When each request began to move, because it can come back here several times. */
  readonly #moving = new WeakMap<VaultRequest, number>();

  constructor(deps: { readonly backend: VaultBackend; readonly clock: Clock }) {
    this.#deps = deps;
  }

  /**
   * Forwards a write to the new leader if leadership moved before anything was written. So during a transfer, clients
   * see a pause instead of a failure.
   */
  async move(request: VaultRequest, refusal: unknown): Promise<Payload> {
    const { backend, clock } = this.#deps;
    const sinceMs = this.#moving.get(request) ?? clock.monotonicMs();
    if (clock.monotonicMs() - sinceMs >= MOVES_MS) throw refusal;
    this.#moving.set(request, sinceMs);
    // During a transfer, this node is still the leader, but accepts no writes.
    for (let waitedMs = 0; backend.isLeader() && waitedMs < MOVE_MS; waitedMs += MOVE_PAUSE_MS) {
      throwIfAborted(request.signal);
      await sleep(clock, MOVE_PAUSE_MS, request.signal);
    }
    throwIfAborted(request.signal);
    return (await backend.forward(request)).payload;
  }
}

/**
 * Whether the request can be sent to the new leader. It has to be a single transaction, because a part of several could
 * already be committed. Its token must have no limit of uses, because the new leader would count a second use.
 */
export function mayMove(error: unknown, operation: Operation, caller: Caller | undefined): boolean {
  const isUncounted = (caller?.record.usesLeft ?? 0) === 0;
  return (
    (operation.run.kind === 'write' || operation.run.kind === 'login') &&
    isUncounted &&
    hasCode(error, 'raft.not-leader')
  );
}
