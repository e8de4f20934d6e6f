import { backoffMs, hasCode, hex, StrongroomError } from '../../lib/index.ts';
import type { LeaseDeferral } from '../../replication/regions/index.ts';
import type { EgressSource } from '../egress/egress.ts';
import type { LeaseContext, LeaseKind } from '../plugin/hooks/lease-kind.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { isClusterHeld, isForeignLease, isHeld, requireNotHeld } from '../records/hold.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import { encodeRecord } from '../records/record-areas.ts';
import { DAMAGED } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import {
  dropLease,
  idOf,
  type LeaseLocation,
  putLease,
  readLease,
  readSoundLease,
} from './lease-store.ts';
import { dropLost, noteLost } from './lost-leases.ts';
import { putUnreachable, readUnreachable, stopWaiting, waitForServer } from './waiting-leases.ts';

const PAUSE = { minMs: 10_000, maxMs: 3_600_000 };
/** A lease is reported as stuck after this many attempts, or as soon as its server refuses. It is still retried. */
const STUCK_AFTER = 6;

/** The outcome of ending a lease. With `waits`, it ends when its server responds again. */
export type Ended = 'ended' | 'not-due' | 'failed' | 'lost' | 'waits';

/**
 * How to end a lease. `when-due` respects a renewal in the meantime. The others end the lease now, whatever its
 * deadline. `by-force` drops leases that can't be revoked or read, and `with-engine` only those that can't be read.
 */
export type How = 'when-due' | 'now' | 'by-force' | 'with-engine';

/**
 * Lets engines revoke what they issued, and then deletes the lease. Failed attempts are repeated after increasing
 * pauses. The number of attempts is stored with the lease, so that it survives a failover. If a server doesn't respond,
 * its leases wait for it without attempts of their own.
 */
export class LeaseEnder {
  readonly #plugins: readonly Plugin[];
  readonly #deferral: LeaseDeferral;
  readonly #egress: EgressSource;
  /** Revocations in progress, so that a request and the worker don't both call the engine. */
  readonly #running = new Map<string, Promise<Ended>>();

  constructor(plugins: readonly Plugin[], deferral: LeaseDeferral, egress: EgressSource) {
    this.#egress = egress;
    this.#deferral = deferral;
    this.#plugins = plugins;
  }

  async end(c: LeaseContext, path: readonly string[], how: How = 'when-due'): Promise<Ended> {
    const id = `${hex(c.mount.uuid)}/${path.join('/')}`;
    for (let other = this.#running.get(id); other !== undefined; other = this.#running.get(id)) {
      if ((await other) === 'ended') return 'ended';
      if (how === 'when-due') return 'failed';
    }
    const ending = this.#end(c, { mount: c.mount, path }, how).finally(() =>
      this.#running.delete(id),
    );
    this.#running.set(id, ending);
    return await ending;
  }

  /** The engine's declaration of a kind of lease. @throws StrongroomError `node.internal` */
  kindOf(type: string, kind: string): LeaseKind {
    const found = this.#find(type, kind);
    if (found !== undefined) return found;
    throw new StrongroomError('node.internal', `No engine here knows leases of "${type}.${kind}"`);
  }

  /** The kinds of records that an engine needs to revoke its leases. */
  needsOf(type: string): readonly number[] {
    const engine = this.#plugins.find(
      (plugin) => plugin.kind === 'secrets' && plugin.type === type,
    );
    return [...new Set(Object.values(engine?.leases ?? {}).flatMap(({ needs = [] }) => needs))];
  }

  #find(type: string, kind: string): LeaseKind | undefined {
    const engine = this.#plugins.find(
      (plugin) => plugin.kind === 'secrets' && plugin.type === type,
    );
    return engine?.leases?.[kind];
  }

  async #end(c: LeaseContext, at: LeaseLocation, how: How): Promise<Ended> {
    const { record, outcome, isOfOldVault } = await c.transact((storage) =>
      this.#inspect(storage, c, at, how),
    );
    if (outcome !== undefined) return outcome;
    if (record === DAMAGED) return await this.#setAside(c, at, how);
    const lease = { id: idOf(at), data: record.data, endsAtMs: record.endsAtMs };
    const kind = this.kindOf(c.mount.type, record.kind);
    const egress = this.#egress.of(c.mount.area(0).namespace).toRevoke(record);
    try {
      if (isOfOldVault !== true) await kind.revoke({ ...c, mount: { ...c.mount, egress } }, lease);
    } catch (error) {
      if (how !== 'by-force') return await this.#again(c, at, record, error);
      c.log.warn(
        { why: reasonOf(error) },
        'Dropped a lease by force: its credentials may still exist',
      );
    }
    await c.transact(async (storage) => {
      const stored = readLease(storage, at);
      if (stored === undefined) return;
      dropLease(storage, at, stored);
      await kind.forgotten?.(storage, c.mount, lease);
    });
    return 'ended';
  }

  /** Returns the lease to revoke, or the outcome if there is nothing to do. */
  #inspect(storage: StorageTransaction, c: LeaseContext, at: LeaseLocation, how: How): Inspection {
    const record = readSoundLease(storage, at);
    if (record === undefined) return { outcome: 'ended' };
    if (record !== DAMAGED && isForeignLease(storage, record) && isHeld(storage, at.mount)) {
      // The old vault still has the lease, so it can be dropped here, but not revoked.
      // A restored cluster's original may be gone, so only force drops its leases.
      if (how === 'by-force' || (how === 'with-engine' && !isClusterHeld(storage)))
        return { record, isOfOldVault: true };
      requireNotHeld(storage, at.mount);
    }
    if (record === DAMAGED || how !== 'when-due') return { record };
    if (record.state === 'live' && record.endsAtMs > c.nowMs) return { outcome: 'not-due' };
    const kind = this.#find(c.mount.type, record.kind);
    const deferredUntilMs =
      kind?.expiresByItself === undefined
        ? this.#deferral.nextCheckMs(at.mount, record, c.nowMs)
        : undefined;
    if (deferredUntilMs !== undefined) {
      putLease(storage, at, { ...record, deferredUntilMs }, deferredUntilMs);
      return { outcome: 'not-due' };
    }
    const server = kind?.server?.(record.data);
    if (server === undefined || readUnreachable(storage, at.mount, server) === undefined)
      return { record };
    waitForServer(storage, at, record, { server, nowMs: c.nowMs });
    return { outcome: 'waits' };
  }

  /** Handles an unreadable lease, for which the engine can't know what to revoke. */
  async #setAside(c: LeaseContext, at: LeaseLocation, how: How): Promise<Ended> {
    const isForgotten = how === 'by-force' || how === 'with-engine';
    await c.transact((storage) => {
      if (isForgotten) dropLost(storage, at.mount, at.path);
      if (how === 'by-force') return;
      const removedFrom = how === 'with-engine' ? at.mount.path : undefined;
      noteLost(storage, at.mount.area(mountedKind.lease), at.path, removedFrom);
    });
    c.log.warn(
      { mount: at.mount.path, isForgotten },
      'Cannot read the record of a lease: its credentials may still exist',
    );
    return isForgotten ? 'ended' : 'lost';
  }

  async #again(
    c: LeaseContext,
    at: LeaseLocation,
    record: LeaseRecord,
    error: unknown,
  ): Promise<Ended> {
    // This node no longer leads, so the next leader tries again.
    if (hasCode(error, 'raft.not-leader', 'raft.outcome-unknown', 'seal.sealed')) throw error;
    const why = reasonOf(error);
    if (hasCode(error, 'account.server-unreachable')) {
      const { server: one } = error.details;
      const server =
        typeof one === 'string'
          ? one
          : this.#find(c.mount.type, record.kind)?.server?.(record.data);
      if (server !== undefined) return await this.#wait(c, at, { server, why });
    }
    const { failures = 0 } = record;
    const tries = failures + 1;
    c.log.warn({ why, tries, mount: at.mount.path }, 'Could not revoke a lease yet');
    await c.transact((storage) => {
      const stored = readLease(storage, at);
      if (stored === undefined) return;
      const left: LeaseRecord = {
        ...stopWaiting(storage, at, stored),
        state: 'ending',
        failures: tries,
        why,
      };
      putLease(storage, at, left, c.nowMs + backoffMs(PAUSE, tries));
      if (tries >= STUCK_AFTER || hasCode(error, 'account.refused', 'request.invalid'))
        storage.put(at.mount.area(mountedKind.stuckLease), at.path, encodeRecord({ why }));
    });
    return 'failed';
  }

  async #wait(
    c: LeaseContext,
    at: LeaseLocation,
    { server, why }: { readonly server: string; readonly why: string },
  ): Promise<Ended> {
    const isNew = await c.transact((storage) => {
      const stored = readLease(storage, at);
      if (stored === undefined) return false;
      if (stored.waitsFor !== server)
        waitForServer(storage, at, stopWaiting(storage, at, stored), { server, nowMs: c.nowMs });
      const away = readUnreachable(storage, at.mount, server);
      if (away !== undefined) return false;
      const { nowMs } = c;
      putUnreachable(storage, at.mount, server, {
        sinceMs: nowMs,
        why,
        tries: 1,
        triedAtMs: nowMs,
      });
      return true;
    });
    if (isNew)
      c.log.warn(
        { why, mount: at.mount.path },
        'A server is unreachable: its leases are revoked when it is back',
      );
    return 'waits';
  }
}

type Inspection = { readonly isOfOldVault?: true } & (
  | { readonly record: LeaseRecord | typeof DAMAGED; readonly outcome?: undefined }
  | { readonly record?: undefined; readonly outcome: Ended }
);

/**
 * The reason for a failed revocation. It includes only messages that an engine wrote on purpose, because the errors of
 * database drivers may contain whole statements.
 */
function reasonOf(error: unknown): string {
  if (error instanceof StrongroomError) return error.message;
  const { name = 'Error', code } = (error ?? {}) as {
    readonly name?: string;
    readonly code?: unknown;
  };
  return typeof code === 'string' || typeof code === 'number' ? `${name} ${code}` : name;
}
