import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Cancellation,
  FairQueue,
  invalidRequest,
  StrongroomError,
} from '../../../lib/index.ts';
import type { MessageOf, ResponseFields } from '../../plugin/messages/message.ts';
import { tenantOf } from '../../records/namespace-record.ts';
import type * as messages from './audit-messages.ts';
import type { TenantView } from './tenant-view.ts';

/** Limit on the searches of a top-level namespace, with all below it, that wait at one node. */
export const SEARCHES_WAITING_MAX = 8;

type SearchRequest = MessageOf<typeof messages.auditSearchRequest>;
type Found = ResponseFields<typeof messages.auditSearchResponse>;

/** Runs the searches of tenants one at a time and in turn. Together they get half of the node's time at most. */
export class TenantSearches {
  readonly #queue = new FairQueue({
    runningMax: 1,
    tenantRunningMax: 1,
    waitingMax: [SEARCHES_WAITING_MAX],
    full: () =>
      new StrongroomError(
        'request.overloaded',
        `Cannot search the audit log: ${SEARCHES_WAITING_MAX} searches of this tenant are waiting already. Retry later`,
      ),
  });
  #restsUntilMs = 0;

  /**
   * @param search gets paths from the root and positions in the log, and returns the log's own hashes and positions.
   * @throws StrongroomError `request.overloaded`, `request.invalid`
   */
  async run(
    view: TenantView,
    request: SearchRequest,
    signal: Cancellation,
    search: (request: SearchRequest) => Promise<Found>,
  ): Promise<Found> {
    if (request.hashes.length > 0)
      throw invalidRequest('Cannot search for hashes in a namespace: search in the root namespace');
    const { namespace } = view;
    const path = request.path && `${namespace.path}/${request.path.replace(/^\/+/, '')}`;
    const before = view.sequenceOf(request.before);
    return await this.#queue.run({ tenant: tenantOf(namespace), signal }, async () => {
      await sleep(Math.max(0, this.#restsUntilMs - performance.now()));
      const startedMs = performance.now();
      try {
        return forTenant(view, await search({ ...request, path, before }));
      } finally {
        this.#restsUntilMs = 2 * performance.now() - startedMs;
      }
    });
  }
}

/** Gaps in the log are left out, because they are events of the node. */
function forTenant(view: TenantView, { records = [], before = 0, knowsNames }: Found): Found {
  return {
    before: view.hiddenPosition(before),
    knowsNames,
    records: records.map((found) => {
      const sequence = view.hiddenPosition(found.sequence ?? 0);
      const record = JSON.stringify({ ...JSON.parse(found.record ?? '{}'), sequence });
      return {
        ...found,
        sequence,
        path: view.rehashed(found.path ?? ''),
        record: view.rehashed(record),
        secretsRead: found.secretsRead?.map((secret) => ({
          ...secret,
          path: view.rehashed(secret.path ?? ''),
        })),
      };
    }),
  };
}
