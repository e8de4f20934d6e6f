import {
  type Barrier,
  isSealWrapped,
  ownerOfKey,
  SEALED_SPACE,
  sealedRange,
} from '../../barrier/index.ts';
import { type Cancellation, concatBytes, StrongroomError } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { Revision, View } from '../../store/index.ts';
import { DAMAGED, unlessDamaged } from '../../vault/index.ts';
import type { ClusterParts } from '../cluster/needs.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import type { FormatDeps } from '../cluster/upgrades/formats-in-use.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

const CATCH_UP_MS = 15_000;
const PAGE = { limit: 256, bytesMax: 1024 * 1024 };

/**
 * On the leader: checks that the seal-wrap key of an epoch is not just closed on this node, or for the moment.
 * @throws StrongroomError `cluster.change-refused`
 */
export async function requireSealWrapLost(
  {
    seal,
    reports,
  }: Pick<FormatDeps, 'reports'> & {
    readonly seal: Pick<Seal, 'isSealWrapLost' | 'sealWrapState'>;
  },
  epoch: number,
  signal: Cancellation,
): Promise<void> {
  const refused = (why: string) =>
    new StrongroomError(
      'cluster.change-refused',
      `Cannot delete the records of the seal-wrapped mount: ${why}`,
    );
  // Without a record of the keys, no node opens the mount, although none reports it as closed.
  if (seal.sealWrapState() !== 'unused') {
    for (const [node, report] of await reports(signal)) {
      if (report === undefined)
        throw refused(
          `node ${node} is unreachable, and may still have their key. Start or remove it`,
        );
      if (report.details.isSealWrapClosed !== true)
        throw refused(
          `node ${node} can still decrypt them. Let it lead, or repair the leader's HSM`,
        );
    }
  }
  if (!seal.isSealWrapLost(epoch))
    throw refused('an HSM may still open their key. Check "strongroom status", and retry');
}

/**
 * Whether no seal-wrapped value is stored under one of these epochs. It is true only if this node has applied all
 * that earlier leaders wrote, has led ever since, and has seen a whole state that no restore has replaced.
 */
export async function isSealWrapUnused(
  { store, records, participation }: Pick<ClusterParts, 'store' | 'records' | 'participation'>,
  keyring: Pick<KeyringKeeper, 'barrier'>,
  isEpoch: (epoch: number) => boolean,
): Promise<boolean> {
  const barrier = keyring.barrier();
  if (barrier === undefined || !participation.isLeader()) return false;
  let isCertain = records.get(RESTORING_RECORD) === undefined;
  const invalidate = () => {
    isCertain = false;
  };
  const stops = [
    participation.onLeading(invalidate),
    records.onChange(RESTORING_RECORD, invalidate),
  ];
  try {
    const limit = AbortSignal.timeout(CATCH_UP_MS);
    await store.whenApplied((await participation.readIndex(limit)) as Revision, limit);
    using view = store.view();
    return !(await hasWrappedValue(view, barrier, isEpoch)) && isCertain;
  } finally {
    for (const stop of stops) stop();
  }
}

/** Reads the values of seal-wrapped mounts, and skips each other mount with one seek. */
async function hasWrappedValue(
  view: View,
  barrier: Barrier,
  isEpoch: (epoch: number) => boolean,
): Promise<boolean> {
  const end = Uint8Array.of(SEALED_SPACE + 1);
  for (let start: Uint8Array = Uint8Array.of(SEALED_SPACE); ; ) {
    const [first] = await view.range({ start, end, limit: 1, keysOnly: true });
    if (first === undefined) return false;
    const { namespace, mount } = ownerOfKey(first.key);
    start = sealedRange(namespace, mount).end;
    if (!isSealWrapped(mount)) continue;
    for (const { key, value } of await view.range({ start: first.key, end: start, ...PAGE })) {
      const epoch = unlessDamaged(() => barrier.epochOf(value));
      if (epoch !== DAMAGED && isEpoch(epoch)) return true;
      start = concatBytes(key, Uint8Array.of(0));
    }
  }
}
