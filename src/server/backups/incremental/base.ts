import { type Cancellation, DAY_MS, hasCode } from '../../../lib/index.ts';
import { parsePackName } from '../backup-name.ts';
import type { BackupStorage, StoredFile } from '../storage/backup-storage.ts';
import { backupsAmong } from '../stored-backups.ts';
import { KnownPieces } from './known-pieces.ts';
import { type Pack, type PieceList, readList } from './piece-list.ts';

/** Pieces in older packs are sent again even if they did not change. This limits the harm of one damaged pack. */
const PACK_AGE_MAX_MS = 7 * DAY_MS;
/** Limit for the packs of one backup, because a restore reads all of them at the same time. */
const PACKS_MAX = 15;
/** If less than this share of a pack is in use, the pack takes more space than it saves. */
const USED_MIN = 0.5;
const TRIES_MAX = 3;

/** The parts of earlier backups that a new one may share. */
export interface Base {
  readonly packs: readonly Pick<Pack, 'name' | 'bytes'>[];
  readonly pieces: KnownPieces | undefined;
}

const NOTHING: Base = { packs: [], pieces: undefined };

/**
 * The pieces of the last proved backup whose packs still exist and are worth sharing. After a damaged backup nothing is
 * shared, because the damage may be in any pack.
 */
export async function baseAmong(
  storage: BackupStorage,
  files: readonly StoredFile[],
  nowMs: number,
  signal: Cancellation,
): Promise<Base> {
  const backups = backupsAmong(files, nowMs);
  if (backups.at(-1)?.state === 'damaged') return NOTHING;
  const proved = backups.filter(({ state }) => state === 'proved').reverse();
  for (const { name } of proved.slice(0, TRIES_MAX)) {
    const list = await readList(storage.read(name, signal)).catch((error: unknown) => {
      if (hasCode(error, 'store.snapshot-invalid', 'store.too-new')) return undefined;
      throw error;
    });
    if (list !== undefined) return sharedOf(list, files, nowMs);
  }
  return NOTHING;
}

function sharedOf(list: PieceList, files: readonly StoredFile[], nowMs: number): Base {
  const sizes = new Map(files.map(({ name, bytes }) => [name, bytes]));
  const isWorthIt = ({ name, bytes, used }: Pack) =>
    sizes.get(name) === bytes &&
    used >= bytes * USED_MIN &&
    Math.abs(nowMs - (parsePackName(name)?.takenAtMs ?? 0)) < PACK_AGE_MAX_MS;
  const shared = [...list.packs.entries()]
    .filter(([, pack]) => isWorthIt(pack))
    .sort(([, a], [, b]) => b.used - a.used)
    .slice(0, PACKS_MAX);
  const numbers = new Map(shared.map(([before], number) => [before, number]));
  return { packs: shared.map(([, pack]) => pack), pieces: new KnownPieces(list, numbers) };
}
