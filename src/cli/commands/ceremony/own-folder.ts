import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode, rethrowUnless, StrongroomError } from '../../../lib/index.ts';
import {
  CeremonyFolder,
  type CeremonyRecord,
  endOf,
  parseScript,
  type Script,
} from '../../../seal/ceremony/index.ts';

/** Maximum number of ceremony folders that are searched in one directory. */
const FOLDERS_MAX = 1_000;

/** Returns the folder of an unfinished ceremony, or else the first free one of `ceremony`, `ceremony-2` and so on. */
export function folderForCeremony(within = ''): CeremonyFolder {
  return firstOf(within, 'ceremony', (records) => !isOver(records));
}

/** Returns the folder for a rehearsal. A new rehearsal replaces the previous one of its kind. */
export function folderForRehearsal({ kind }: Pick<Script, 'kind'>, within = ''): CeremonyFolder {
  return firstOf(within, 'rehearsal', (records) => {
    const text = rehearsedScript(records);
    return text !== undefined && kindOf(text) === kind;
  });
}

/** Finds the rehearsal of exactly this script among the numbered folders. */
export function rehearsalOf(script: string, within = ''): readonly CeremonyRecord[] | undefined {
  const folder = firstOf(within, 'rehearsal', (records) => rehearsedScript(records) === script);
  return existsSync(folder.transcript) ? folder.records() : undefined;
}

/** Returns the first numbered folder that is free, or whose ceremony matches. */
function firstOf(
  within: string,
  name: string,
  isWanted: (records: readonly CeremonyRecord[]) => boolean,
): CeremonyFolder {
  for (let count = 1; count <= FOLDERS_MAX; count++) {
    const folder = new CeremonyFolder(join(within, count === 1 ? name : `${name}-${count}`));
    if (!existsSync(folder.transcript) || isWanted(recordsIn(folder))) return folder;
  }
  throw new StrongroomError(
    'cli.file-exists',
    `There are already ${FOLDERS_MAX} folders named "${name}" here: choose another with --folder`,
  );
}

/** Reads a folder's transcript. An unreadable one counts as empty, and its folder is left unchanged. */
function recordsIn(folder: CeremonyFolder): readonly CeremonyRecord[] {
  try {
    return folder.records();
  } catch (error) {
    rethrowUnless(error, ['cli.file-unreadable', 'ceremony.transcript-invalid']);
    return [];
  }
}

function isOver(records: readonly CeremonyRecord[]): boolean {
  const last = records.at(-1);
  // A ceremony in which nobody has signed yet is not continued.
  if (last !== undefined && !records.some(({ kind }) => kind === 'signed')) return true;
  const isClosed = last?.kind === 'signed' && last.purpose === 'closed';
  return isClosed || endOf(records) !== undefined;
}

function rehearsedScript([first]: readonly CeremonyRecord[]): string | undefined {
  return first?.kind === 'opened' && first.rehearsal ? first.script : undefined;
}

function kindOf(script: string): Script['kind'] | undefined {
  try {
    return parseScript(script, 'of a rehearsal').kind;
  } catch (error) {
    // An invalid script is ignored, because another version of this program may have written it.
    if (hasCode(error, 'ceremony.script-invalid')) return undefined;
    throw error;
  }
}
