import {
  afterUnknownOutcome,
  hex,
  mayBeApplied,
  RecentCache,
  StrongroomError,
  uncertainCode,
} from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';

const REQUESTS_MAX = 20_000;

/**
 * Keeps the refusal of a retried write from hiding an earlier attempt, because client libraries report only their last
 * error. A retry is recognised by its age, which also works at another node and after a restart, or by an id that has
 * failed here. Successful requests cost nothing.
 */
export class EarlierAttempts {
  /** By request id. `refused`: this node has refused the first attempt, and all others that it has received. */
  readonly #outcomes = new RecentCache<string, 'refused' | 'unknown'>({ sizeMax: REQUESTS_MAX });

  /** Records a failure. @returns the error for the caller. */
  failed({ repeat, run }: Operation, request: VaultRequest, error: unknown): unknown {
    const { requestId, requestAgeMs = 0, signal } = request;
    if (requestId === undefined || repeat === 'always' || run.kind === 'login') return error;
    if (!(error instanceof StrongroomError)) return error;
    const id = hex(requestId);
    if (mayBeApplied(error) || signal.aborted) {
      this.#outcomes.set(id, 'unknown');
      return error;
    }
    if (error.traits.retry === 'never') return error;
    const outcome = this.#outcomes.get(id) ?? (requestAgeMs > 0 ? 'unknown' : 'refused');
    this.#outcomes.set(id, outcome);
    if (outcome === 'unknown') return afterUnknownOutcome(error, uncertainCode(error));
    // An attempt in between may have gone to another node.
    return requestAgeMs > 0 ? afterUnknownOutcome(error) : error;
  }
}
