import { backoffMs } from '../../lib/index.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { type LeaseLocation, putLease } from './lease-store.ts';

/** Pause between attempts to reach a server. */
const PAUSE = { minMs: 5_000, maxMs: 60_000 };
/** A waiting lease is retried after this time even if its server never returned, so that none is forgotten. */
const RECHECK_MS = 86_400_000;
const NOTHING = encodeRecord({});

/** A server that didn't respond when something had to be revoked there. */
export interface UnreachableServer {
  readonly sinceMs: number;
  readonly why: string;
  /** Number of failed attempts in a row. */
  readonly tries: number;
  readonly triedAtMs: number;
  /** The lease used for the last attempt. Each attempt uses another one, because the problem may be a single lease. */
  readonly triedBy?: readonly string[];
}

type Mount = Pick<LeaseLocation['mount'], 'area'>;

export function readUnreachable(
  storage: Pick<StorageView, 'get'>,
  mount: Mount,
  server: string,
): UnreachableServer | undefined {
  const bytes = storage.get(mount.area(mountedKind.awayServer), [server]);
  return bytes === undefined ? undefined : decodeRecord<UnreachableServer>(bytes);
}

export function putUnreachable(
  storage: StorageTransaction,
  mount: Mount,
  server: string,
  away: UnreachableServer,
): void {
  // After a success, the remaining leases are due immediately.
  const dueAtMs = away.tries === 0 ? 1 : away.triedAtMs + backoffMs(PAUSE, away.tries);
  storage.put(mount.area(mountedKind.awayServer), [server], encodeRecord(away), {
    expiresAtMs: dueAtMs,
  });
}

/** Lets a lease wait until its server is back. This writes the lease only once, however long it takes. */
export function waitForServer(
  storage: StorageTransaction,
  at: LeaseLocation,
  record: LeaseRecord,
  waiting: { readonly server: string; readonly nowMs: number },
): void {
  const { server, nowMs } = waiting;
  const ending: LeaseRecord = { ...record, state: 'ending', waitsFor: server };
  putLease(storage, at, ending, nowMs + RECHECK_MS);
  storage.put(at.mount.area(mountedKind.waitingLease), [server, ...at.path], NOTHING);
}

/** Returns a lease to normal retries, because its server responds but refuses. */
export function stopWaiting(
  storage: StorageTransaction,
  { mount, path }: LeaseLocation,
  { waitsFor, ...record }: LeaseRecord,
): LeaseRecord {
  if (waitsFor !== undefined)
    storage.delete(mount.area(mountedKind.waitingLease), [waitsFor, ...path]);
  return record;
}
