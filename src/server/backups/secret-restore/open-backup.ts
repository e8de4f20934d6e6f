import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { systemKey } from '../../../barrier/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import type { OpenBackup } from '../../../plugins/features/index.ts';
import { ALLOWED_FORMAT_RECORD, EarlierReleases } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { requireRestorable } from '../../cluster/upgrades/formats-in-use.ts';
import type { ForeignSeals } from '../snapshots/foreign-seal.ts';
import { unarchived } from '../snapshots/snapshot-archive.ts';
import { stageSnapshot } from '../snapshots/staged-state.ts';

type Parts = Needs<'records' | 'space'> & { readonly foreignSeals: ForeignSeals };

/** Stages, authenticates and unseals the backups of partial restores. */
export function backupOpener({
  config,
  identity,
  clock,
  records,
  space,
  foreignSeals,
}: Parts): OpenBackup {
  return async (file, opening) => {
    const staged = await stageSnapshot(whileSpace(unarchived(file), space), {
      directory: join(config.dataDir, 'partial-restores', randomUUID()),
      clock,
      clusterId: identity.clusterId,
      foreign: opening.foreign,
      authenticate: (header, store) => foreignSeals.authenticate(header, store, opening),
    });
    const { store, header, warnings } = staged;
    const view = store.view();
    let keys: Disposable | undefined;
    const dispose = async () => {
      keys?.[Symbol.dispose]();
      view[Symbol.dispose]();
      await staged[Symbol.asyncDispose]();
    };
    try {
      requireRestorable(
        view.get(systemKey(ALLOWED_FORMAT_RECORD)),
        records.get(ALLOWED_FORMAT_RECORD),
      );
      const opened = await foreignSeals.open(store, header.clusterId, opening.shares);
      keys = opened;
      const earlierReleases = new EarlierReleases(store);
      return {
        ...header,
        view,
        barrier: opened.barrier,
        earlierReleases,
        warnings,
        [Symbol.asyncDispose]: dispose,
      };
    } catch (error) {
      await dispose();
      throw error;
    }
  };
}

/** The file's size is not known before it has arrived, and it must not fill the disk. */
async function* whileSpace(
  chunks: AsyncIterable<Uint8Array>,
  space: Parts['space'],
): AsyncGenerator<Uint8Array> {
  let leftBytes = space.roomBytes;
  for await (const chunk of chunks) {
    leftBytes = Math.min(leftBytes, space.roomBytes) - chunk.length;
    if (leftBytes < 0)
      throw new StrongroomError(
        'store.disk-full',
        "Cannot restore: the backup does not fit on the leader's disk. Nothing was changed; enlarge the volume",
      );
    yield chunk;
  }
}
