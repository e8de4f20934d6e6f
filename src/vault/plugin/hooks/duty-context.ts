import type { Uuid } from '../../../barrier/index.ts';
import type { Cancellation } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import type { ProcedureContext } from '../operations/contexts.ts';
import type { RecordsDeliveries } from './outlet.ts';

/** The context of work without a request. It runs on the leader. */
export interface DutyContext {
  readonly namespace: Uuid;
  readonly mount: MountRef;
  readonly nowMs: number;
  readonly signal: Cancellation;
  readonly log: Logger;
  /** Runs one transaction, again if there is a conflict. */
  readonly transact: <T>(run: (storage: StorageTransaction) => T | Promise<T>) => Promise<T>;
}

/** The context in which a plug-in handles a record whose deadline has passed. */
export interface EndedContext extends DutyContext, RecordsDeliveries {
  /** The earliest time that it may be. Use it instead of `nowMs` to delete other records by their age. */
  readonly earliestMs: number;
  /**
   * Like `transact`, but only if the record hasn't changed. If an earlier attempt or a request has changed it,
   * nothing runs and the result is undefined. Use it for things that must happen only once.
   */
  readonly settle: <T>(
    run: (storage: StorageTransaction) => T | Promise<T>,
  ) => Promise<T | undefined>;
}

/** The context of a request in the form of a duty's, for code that is used by both. */
export function asDuty<Mount>(
  c: ProcedureContext,
  mount: Mount,
): Omit<DutyContext, 'mount'> & RecordsDeliveries & { readonly mount: Mount } {
  return {
    namespace: c.namespace.uuid,
    mount,
    nowMs: c.nowMs,
    signal: c.signal,
    log: c.log,
    recordDelivery: c.recordDelivery,
    transact: async (run) => (await c.transact(run)).result,
  };
}
