import { join } from 'node:path';
import * as z from 'zod';
import { StrongroomError } from '../../../lib/index.ts';
import { DATA_FORMAT } from '../../../vault/index.ts';
import { readWithSpare, writeWithSpare } from './spare-files.ts';

/** Up to format 4, a directory has the lowest number that fits its content. The first releases recorded none. */
const FIRST_FORMAT = 1;

const noteSchema = z.object({
  version: z.number().int().positive(),
  /** The release that wrote here last, for people to read. */
  program: z.string().max(100),
  /** The real format, while `version` only keeps older releases away from a salvaged state. */
  beforeSalvage: z.number().int().positive().optional(),
});

type Note = z.infer<typeof noteSchema>;

const file = (dataDir: string) => join(dataDir, 'format.json');

/**
 * Rejects a data directory that a later release has changed, and reads nothing else in it.
 *
 * @returns whether the directory has a version.
 * @throws StrongroomError `store.too-new`; `cluster.identity-invalid` if the version cannot be read.
 */
export async function checkFormat(dataDir: string): Promise<boolean> {
  const note = await readNote(dataDir);
  if (note === undefined) return false;
  const version = note.beforeSalvage ?? note.version;
  if (version <= DATA_FORMAT) return true;
  throw new StrongroomError(
    'store.too-new',
    `Cannot use data directory ${dataDir}: Strongroom ${note.program} has written it in format ${version}, and this release knows formats up to ${DATA_FORMAT}. Start that release or a later one; nothing was changed`,
  );
}

export async function noteFormat(
  dataDir: string,
  program: string,
  version = FIRST_FORMAT,
): Promise<void> {
  await writeNote(dataDir, { version, program });
}

/** Makes older releases refuse the directory, because they would take a salvaged state into the old history. */
export async function noteSalvage(dataDir: string, program: string): Promise<void> {
  const note = await readNote(dataDir);
  const beforeSalvage = note?.beforeSalvage ?? note?.version ?? FIRST_FORMAT;
  await writeNote(dataDir, { version: DATA_FORMAT + 1, program, beforeSalvage });
}

/** Undoes `noteSalvage`, if it was called. */
export async function forgetSalvage(dataDir: string): Promise<void> {
  const note = await readNote(dataDir);
  if (note?.beforeSalvage !== undefined)
    await noteFormat(dataDir, note.program, note.beforeSalvage);
}

async function readNote(dataDir: string): Promise<Note | undefined> {
  try {
    return parse(await readWithSpare(dataDir, 'format.json'), dataDir);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

async function writeNote(dataDir: string, note: Note): Promise<void> {
  await writeWithSpare(dataDir, 'format.json', `${JSON.stringify(note)}\n`);
}

function parse(text: string, dataDir: string): Note {
  try {
    return noteSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw new StrongroomError(
      'cluster.identity-invalid',
      `Cannot determine which release wrote data directory ${dataDir}: ${file(dataDir)} is malformed; restore the file from a copy`,
      { cause },
    );
  }
}
