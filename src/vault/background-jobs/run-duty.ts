import { namespaceOfKey } from '../../barrier/index.ts';
import {
  type Cancellation,
  type Clock,
  earliestMs,
  equalBytes,
  hasCode,
  hex,
  LinkedCancel,
  StrongroomError,
} from '../../lib/index.ts';
import type { Logger, Metrics } from '../../lib/telemetry/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { EgressSource } from '../egress/egress.ts';
import { findLeftMount } from '../mounts/left-mounts.ts';
import { type FoundKind, isOfMounts } from '../mounts/record-kinds.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { EndedContext } from '../plugin/hooks/duty-context.ts';
import type { RecordsDeliveries } from '../plugin/hooks/outlet.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { waitingItem } from '../records/deleted-item.ts';
import { isHeld, postpone } from '../records/hold.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import { timeOfDuty } from './due-records.ts';
import type { Outcome } from './lane.ts';
import { HANDOVER_CODES, type Transact } from './transact.ts';

/** A record that takes longer counts as failed, so that the next one can start. */
const RECORD_MS = 60_000;

export interface DutyDeps extends RecordsDeliveries {
  readonly backend: VaultBackend;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly plugins: readonly Plugin[];
  readonly namespaces: Pick<NamespaceRegistry, 'byUuid'>;
  readonly egress: EgressSource;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Lets the plug-in that stores an expired record end it. */
export async function runDuty(
  { backend, clock, log, storage, namespaces, egress, plugins, recordDelivery }: DutyDeps,
  key: Uint8Array,
  { mount: found, kind, name }: FoundKind,
  {
    stopping,
    transact,
    dueAtMs,
  }: { readonly stopping: Cancellation; readonly transact: Transact; readonly dueAtMs: number },
): Promise<Outcome> {
  const mount = egress.open(found);
  using signal = new LinkedCancel(stopping);
  const limit = clock.after(RECORD_MS, () =>
    signal.abort(new StrongroomError('request.deadline-exceeded', 'Timed out')),
  );
  try {
    if (!backend.isLeader() || stopping.aborted || isPaused(namespaces, key)) return 'done';
    const { namespace, path } = storage.locationOf(key);
    const area = mount.area(kind.number);
    const value = unlessDamaged(() => stored(storage, area, path));
    if (value === undefined) return 'done';
    const settle: EndedContext['settle'] = (run) =>
      transact((tx) => (isStill(tx.get(area, path), value) ? run(tx) : undefined));
    const times = { nowMs: timeOfDuty(clock, dueAtMs), earliestMs: earliestMs(clock) };
    const context = { namespace, mount, ...times, signal, log, transact, settle, recordDelivery };
    if (value === DAMAGED) {
      await orAborted(kind.endedDamaged?.(context, path), signal);
      // Throws if the record still exists and can't be read. A record that replaced it has its own deadline.
      stored(storage, area, path);
      return 'done';
    }
    const changesOutside = isChangeOutside(storage, kind, value);
    if (changesOutside || isOfDeletedMount(storage, area)) {
      const isOver = await settle((tx) => {
        const waits = (changesOutside && isHeld(tx, mount)) || rests(tx, plugins, area);
        if (!waits) return true;
        postpone(tx, mount, { kind: kind.number, path }, value);
        return false;
      });
      if (isOver !== true) return 'done';
    }
    await orAborted(kind.ended?.(context, path, value), signal);
    if (!isStored(storage, area, path)) return 'done';
    // A record that replaced it has its own deadline.
    return isStill(stored(storage, area, path), value) ? 'again' : 'done';
  } catch (error) {
    // No retry if this node stops or has lost its leadership, or if the namespace was deleted with its records.
    if (stopping.aborted || hasCode(error, ...HANDOVER_CODES, 'barrier.no-namespace-key'))
      return 'done';
    log.warn({ error: String(error), kind: name }, 'Could not process an expired record yet');
    return 'again';
  } finally {
    limit.cancel();
  }
}

/**
 * Whether a record's namespace is leaving for another cluster, or is arriving and not served yet. Only one of the two
 * clusters may revoke and rotate at other servers.
 */
export function isPaused(namespaces: DutyDeps['namespaces'], key: Uint8Array): boolean {
  const uuid = namespaceOfKey(key);
  if (uuid === undefined) return false;
  const namespace = namespaces.byUuid(uuid);
  return namespace === undefined || namespace.isLeaving === true;
}

function isChangeOutside(
  storage: StorageAccess,
  kind: FoundKind['kind'],
  value: Uint8Array,
): boolean {
  if (kind.changesOutside === undefined) return false;
  using view = storage.view();
  return kind.changesOutside(value, view);
}

/** Whether these are a plug-in's own records in a deleted mount. */
function isOfDeletedMount(storage: StorageAccess, { namespace, mount, kind }: RecordArea): boolean {
  if (mount === SYSTEM_MOUNT || isOfMounts(kind)) return false;
  using view = storage.view();
  return waitingItem(view, namespace, 'mount', hex(mount)) !== undefined;
}

/** The jobs of a deleted mount rest until its undelete, except for those that its remaining leases need. */
function rests(
  storage: StorageView,
  plugins: readonly Plugin[],
  { namespace, mount, kind }: RecordArea,
): boolean {
  if (isOfMounts(kind) || !waitingItem(storage, namespace, 'mount', hex(mount))) return false;
  const left = findLeftMount(storage, namespace, mount);
  const leases = left && plugins.find(({ type }) => type === left.type)?.leases;
  return !Object.values(leases ?? {}).some(({ needs }) => needs?.includes(kind));
}

function isStill(left: Uint8Array | undefined, value: Uint8Array | typeof DAMAGED): boolean {
  return left !== undefined && value !== DAMAGED && equalBytes(left, value);
}

/** The record is nearly always gone, and this check is cheaper than a read. */
function isStored(storage: StorageAccess, area: RecordArea, path: readonly string[]): boolean {
  using view = storage.view();
  return view.has(area, path);
}

function stored(
  storage: StorageAccess,
  area: RecordArea,
  path: readonly string[],
): Uint8Array | undefined {
  using view = storage.view();
  return view.get(area, path);
}

/** Rejects on abort, even if the plug-in ignores the signal and continues. */
function orAborted(work: Promise<void> | undefined, signal: Cancellation): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    Promise.resolve(work).then(resolve, reject);
  });
}
