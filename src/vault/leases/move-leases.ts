import { hex } from '../../lib/index.ts';
import { putLeftMount, readLeftMount } from '../mounts/left-mounts.ts';
import type { LeftTo } from '../mounts/unmount.ts';
import type { LeaseContext } from '../plugin/hooks/lease-kind.ts';
import { mountedKind } from '../records/lease-record.ts';
import {
  type MountRecord,
  type MountRef,
  mountRef,
  storedMounts,
} from '../records/mount-record.ts';
import { DAMAGED } from '../storage/damaged.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import type { LeaseDeps } from './lease-deps.ts';
import { dropLease, putLease, readSoundLease } from './lease-store.ts';
import { noteLost } from './lost-leases.ts';

const AT_ONCE = 128;
/** The generous time allowed for moving leases. If this node fails meanwhile, the deletion is retried. */
const MOVE_MS = 3_600_000;

/**
 * Moves leases from a namespace whose key will be destroyed to the one above, with the records that their engine needs
 * to revoke them. If the move is interrupted, each lease is in one of the two namespaces.
 * @returns false if there were no leases.
 */
export async function moveLeases(
  c: Omit<LeaseContext, 'mount'>,
  deps: Pick<LeaseDeps, 'storage' | 'ender' | 'egress'>,
  from: MountRef,
  above: LeftTo,
): Promise<boolean> {
  const leases = from.area(mountedKind.lease);
  const [first] = await someOf(deps, leases, undefined, 1);
  if (first === undefined) return false;
  const left = await c.transact((storage) => ({
    ...recordOf(storage, c.namespace, from),
    path: `${above.name}/${from.path}`,
    removedAtMs: c.nowMs,
    seenAtMs: 0,
  }));
  const movedUnder = deps.egress.of(c.namespace).networks ?? [];
  const to = mountRef(above.namespace, left.path, left);
  await c.transact((tx) => putLeftMount(tx, above.namespace, left, c.nowMs + MOVE_MS));
  for (const kind of deps.ender.needsOf(from.type))
    for await (const some of pages(deps, from.area(kind)))
      await c.transact((tx) => {
        for (const { path } of some) {
          const value = tx.get(from.area(kind), path);
          if (value !== undefined) tx.put(to.area(kind), path, value);
        }
      });
  for await (const some of pages(deps, leases))
    await c.transact((tx) => {
      for (const { path } of some) {
        const record = readSoundLease(tx, { mount: from, path });
        if (record === undefined) continue;
        if (record === DAMAGED) {
          tx.delete(leases, path);
          noteLost(tx, to.area(mountedKind.lease), path, left.path);
          continue;
        }
        dropLease(tx, { mount: from, path }, record);
        // The lease no longer depends on its token. Whether its server responds is checked again.
        const { token: _, waitsFor: __, ...rest } = record;
        putLease(tx, { mount: to, path }, { ...rest, state: 'ending', movedUnder }, 1);
      }
    });
  await c.transact((tx) => putLeftMount(tx, above.namespace, left, 1));
  return true;
}

/** The record of an existing mount, or of one that was removed earlier. */
function recordOf(
  storage: Pick<StorageView, 'get'>,
  namespace: Uint8Array,
  mount: MountRef,
): MountRecord {
  const left = readLeftMount(storage, namespace, hex(mount.uuid));
  if (left !== undefined) return left;
  const record = storedMounts.read(storage, namespace, mount.path.split('/'));
  const { type, options } = mount;
  return record ?? { uuid: hex(mount.uuid), type, description: '', options, createdAtMs: 0 };
}

type Some = readonly { readonly path: readonly string[] }[];

async function* pages(deps: Pick<LeaseDeps, 'storage'>, area: RecordArea): AsyncIterable<Some> {
  let after: readonly string[] | undefined;
  for (;;) {
    const some = await someOf(deps, area, after, AT_ONCE);
    after = some.at(-1)?.path;
    if (after === undefined) return;
    yield some;
  }
}

async function someOf(
  { storage }: Pick<LeaseDeps, 'storage'>,
  area: RecordArea,
  after: readonly string[] | undefined,
  count: number,
): Promise<Some> {
  const found: { readonly path: readonly string[] }[] = [];
  using view = storage.view();
  for await (const { path } of view.walkPast(area, [], after)) {
    found.push({ path });
    if (found.length === count) break;
  }
  return found;
}
