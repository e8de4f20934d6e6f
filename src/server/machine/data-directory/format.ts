import { join } from 'node:path';
import * as z from 'zod';
import { StrongroomError } from '../../../lib/index.ts';
import { readWithSpare, writeWithSpare } from './spare-files.ts';

/**
 * The newest format of a data directory. Raise it with any change that an older release would misread, and store such
 * data only after `prepareFormat`. Up to format 4, a directory has the lowest number that fits its content. The first
 * releases with version 1 recorded no version.
 */
export const DATA_FORMAT = 6;
/** The format whose snapshots must have a MAC. An older release would write them without one. */
export const SNAPSHOT_MAC_FORMAT = 6;
/** The newest format that a cluster uses before its operator has finished an upgrade. Never raise it. */
export const AUTOMATIC_FORMAT_MAX = 4;
/** The format without later additions. */
const FIRST_FORMAT = 1;
/** The format with seal-wrapped values. An older release would report damage, and write new ones without an HSM. */
export const SEAL_WRAPPED_FORMAT = 2;
/** The format with links between secrets. An older release could not read them, and would lose their permissions. */
export const LINKED_FORMAT = 3;
/** The format with a record for each namespace's key. An older release could not decrypt the keyring. */
export const KEY_RECORDS_FORMAT = 4;
/** The format with ML-DSA keys. An older release would take one for a symmetric key, and damage it by a rotation. */
export const NEW_KEYS_FORMAT = 4;
/** The format with the ACME engine. An older release would let its certificates expire without a warning. */
export const ACME_FORMAT = 4;
/**
 * The format with namespaces that move between clusters. An older release would write to one that is leaving, and refuse
 * the tokens of one that has arrived. What arrives may use any format that the receiving cluster allows.
 */
export const TRANSFER_FORMAT = 4;
/** The format with external plug-ins. An older release could not revoke their leases, or remove their data. */
export const PLUGINS_FORMAT = 4;
/** The format with data from another vault's snapshot. An older release would ignore its hold, and refuse its credentials. */
export const IMPORTED_FORMAT = 4;
/** The format with MongoDB. An older release could not revoke its logins, which never expire by themselves. */
export const MONGODB_FORMAT = 4;
/** The format with the consistency setting. An older release would skip the checks of tokens from an outage. */
export const CONSISTENCY_FORMAT = 5;
export const CONSISTENCY_RECORD = 'format/consistency';
/** The format with imported plug-ins and accessors. An older release would compute other accessors, and allow closed logins. */
export const FOREIGN_MOUNTS_FORMAT = 5;
/** The format with dual control. An older release would not ask the custodians. */
export const DUAL_CONTROL_FORMAT = 5;
/** The format with replaced states, which an older release would neither seal again nor purge. */
export const REPLACED_STATES_FORMAT = 6;
/** The format with the KMIP engine. An older leader would serve no keys, and its restore would undo revocations. */
export const KMIP_FORMAT = 5;
/** The format with a replaceable key for batch tokens and proofs. An older release could not decrypt the keyring. */
export const AUTHENTICATION_KEY_FORMAT = 6;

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
