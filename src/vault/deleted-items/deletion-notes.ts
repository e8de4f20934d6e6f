/**
 * A note says who has deleted a secret or purged a key, which leave no history. It has no value, and expires after the waiting
 * time. It is stored like a history, so it moves and is purged with its mount, and earlier releases ignore it.
 */
import { hash } from 'node:crypto';
import { waitingTimeMs } from '../going-back/waiting-time.ts';
import type { WriteContext } from '../plugin/operations/contexts.ts';
import { MountRecords } from '../plugin/records/mount-records.ts';
import { type Author, authorOf } from '../records/author.ts';
import { mountedKind } from '../records/lease-record.ts';

export interface DeletionNote {
  /** Versions are `deleted` or `destroyed`, a whole secret is `erased`, and a key is `purged`. */
  readonly action: 'deleted' | 'destroyed' | 'erased' | 'purged';
  /** The path below the mount. */
  readonly path: string;
  readonly writtenAtMs: number;
  readonly author: Author;
}

const notes = new MountRecords<DeletionNote>(mountedKind.settingHistory);

/** @param version the newest of the deleted versions, so that the deletion of another doesn't replace this note. */
export function noteDeletion(
  c: Pick<WriteContext, 'storage' | 'mount' | 'nowMs' | 'caller'>,
  path: string,
  action: DeletionNote['action'],
  version = 0,
): void {
  const waitingMs = waitingTimeMs(c.storage, false);
  if (waitingMs === 0 || c.storage.isDiskFull?.()) return;
  const note = { action, path, writtenAtMs: c.nowMs, author: authorOf(c.caller) };
  const name = `${action}.${version}.${hash('sha256', path, 'base64url')}`;
  notes.write(c, [name], note, c.nowMs + waitingMs);
}
