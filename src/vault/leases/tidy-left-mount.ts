import { fromHex, StrongroomError } from '../../lib/index.ts';
import { findLeftMount, putLeftMount, readLeftMount } from '../mounts/left-mounts.ts';
import { hasLeases } from '../mounts/unmount.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import { waitingItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import { markAll } from './end-many.ts';
import type { LeaseDeps } from './lease-deps.ts';

const RECHECK_MS = 60_000;

/** Deletes the remaining records of a removed engine once its last lease has ended, unless they wait for a purge. */
export async function tidyLeftMount(
  { storage, clock }: Pick<LeaseDeps, 'storage' | 'clock'>,
  c: DutyContext,
  uuid: string,
): Promise<void> {
  const { namespace } = c;
  const left = await c.transact((tx) => readLeftMount(tx, namespace, uuid));
  const mount = await c.transact((tx) => findLeftMount(tx, namespace, fromHex(uuid)));
  if (left === undefined || mount === undefined) return;
  // An undelete drops the note. The leases and records of the mount are then no longer left over.
  const transact: DutyContext['transact'] = (run) =>
    c.transact((tx) => {
      if (readLeftMount(tx, namespace, uuid) !== undefined) return run(tx);
      throw new StrongroomError(
        'store.conflict',
        'The removed engine has changed meanwhile, retry',
      );
    });
  // Everything that the engine issued must end now, whatever its deadline.
  if (left.seenAtMs === 0)
    await markAll({ ...c, transact }, storage, {
      area: mount.area(mountedKind.lease),
      folder: [],
      mount,
    });
  await c.transact(async (tx) => {
    if (readLeftMount(tx, namespace, uuid) === undefined) return;
    if (await hasLeases(tx, mount)) {
      const seenAtMs = Math.max(clock.wallMs(), left.seenAtMs + 1);
      putLeftMount(tx, namespace, { ...left, seenAtMs }, seenAtMs + RECHECK_MS);
      return;
    }
    if (waitingItem(tx, namespace, 'mount', uuid) === undefined)
      tx.deleteAll({ namespace, mount: mount.uuid });
    tx.delete(systemArea(namespace, systemKind.leftMount), [uuid]);
  });
}
