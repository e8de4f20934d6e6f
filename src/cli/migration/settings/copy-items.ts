import type { Payload } from '../../../lib/index.ts';
import { eachAtOnce } from '../each-at-once.ts';
import type { Tally } from '../findings.ts';
import { isItemFailure } from '../item-failure.ts';
import { fullPath, type Move } from '../move.ts';
import type { Note, Notes } from './notes.ts';
import { differingFields, sameFields, textOfSettings } from './same-settings.ts';
import type { ItemSet, SettingsItem } from './settings-item.ts';

export interface SettingsMove extends Move {
  readonly notes: Notes;
}

/** Copies each item, unless it was changed in the target. */
export async function copyItems(move: SettingsMove, set: ItemSet): Promise<void> {
  const name = fullPath(move, set.name);
  const tally = move.findings.tally(name);
  let byHand = 0;
  await eachAtOnce(set.items(), move.atOnceMax, async (item) => {
    tally.found++;
    const path = fullPath(move, item.path);
    try {
      const became = await copyItem(move, item, path);
      if (became === 'gone') tally.found--;
      else tally[became === 'new' ? 'brought' : became]++;
      if (became === 'new' && item.isByHand === true) byHand++;
    } catch (error) {
      if (!isItemFailure(error)) throw error;
      tally.left++;
      move.findings.remark({ path, why: error.message, isFault: true });
    }
  });
  if (set.byHand === undefined || byHand === 0) return;
  const { why, next } = set.byHand;
  move.findings.remark({ path: name, why: byHand === 1 ? why : `${byHand} of them: ${why}`, next });
}

const NOTHING = textOfSettings({});

type CopyOutcome = 'gone' | 'new' | Exclude<keyof Tally, 'what' | 'found'>;

async function copyItem(
  move: SettingsMove,
  item: SettingsItem,
  path: string,
): Promise<CopyOutcome> {
  const { notes, findings } = move;
  const there = await item.readSource();
  if (there === undefined) return 'gone';
  if (item.postponed !== undefined) findings.remark({ path, ...item.postponed });
  const [note, here] = [await notes.read(path), await item.readTarget()];
  const isSame = here !== undefined && differingFields(there, here).length === 0;
  const isKnown = note !== undefined && note.there === notes.digest(there);
  if (isSame) {
    if (!isKnown && !move.isPlan)
      await notes.write(path, there, sameFields(there, here), { isMade: note?.isMade === true });
    return 'same';
  }
  // An item that neither side has changed since its import counts as the same, even if the two differ.
  if (isKnown && here !== undefined && note.here === notes.digest(sameFields(there, here)))
    return 'same';
  if (item.obstacle !== undefined) {
    findings.remark({ path, ...item.obstacle, isFault: true });
    return 'left';
  }
  const { partOf } = item;
  const cameWith =
    note === undefined && partOf !== undefined
      ? await notes.read(fullPath(move, partOf))
      : undefined;
  const isOurs = cameWith?.isMade === true || !wasChanged(notes, note, there, here);
  if (!isOurs && !move.overwrites) {
    findings.remark({
      path,
      why:
        here === undefined
          ? 'it was deleted here after the import'
          : `it is different here (${differingFields(there, here).join(', ')})`,
      next: "--overwrite replaces it with the old vault's value",
      isFault: true,
    });
    return 'left';
  }
  if (!move.isPlan) {
    const unknown = await item.write(there, here === undefined);
    const written = (await item.readTarget()) ?? {};
    const isMade = here === undefined || note?.isMade === true;
    const differing = differingFields(there, written);
    const implied = differing.filter(
      (name) => unknown && !unknown.includes(name) && !(name in written),
    );
    await notes.write(path, there, sameFields(there, written), { isMade, implied });
    reportDiffering(
      move,
      path,
      differing.filter((name) => !implied.includes(name)),
    );
  }
  return here === undefined ? 'new' : 'brought';
}

/** Whether an item was changed in the target after its import, or was created there independently. */
function wasChanged(
  notes: Notes,
  note: Note | undefined,
  there: Payload,
  here: Payload | undefined,
): boolean {
  if (here === undefined) return note !== undefined;
  // An item without any settings in the target can be replaced, because nothing is lost.
  if (note === undefined && textOfSettings(sameFields(there, here)) === NOTHING) return false;
  return note?.here !== notes.digest(sameFields(there, here));
}

function reportDiffering({ findings }: Move, path: string, differing: readonly string[]): void {
  if (differing.length === 0) return;
  const why = `it was imported, but these settings differ: ${differing.join(', ')}`;
  findings.remark({ path, why, isFault: true });
}
