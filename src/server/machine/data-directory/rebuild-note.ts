import { readdirSync } from 'node:fs';
import { readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { type Clock, hasCode, type StrongroomError, writeAtomically } from '../../../lib/index.ts';
import { readAppliedIndex } from '../../../store/index.ts';

/** If this many rebuilds within an hour did not help, the machine is at fault. */
const REBUILDS_MAX = 5;
const REBUILDS_WINDOW_MS = 3_600_000;

const noteSchema = z.strictObject({
  /** `wanted`: the state must not be used again. `under-way`: a new one is being built. */
  phase: z.enum(['wanted', 'under-way', 'done']),
  because: z.string(),
  /** When the last rebuilds were requested. */
  atMs: z.array(z.number()).max(REBUILDS_MAX),
});

/** A node's note about its state, stored outside of it, so that a bad state is not used again after a crash. */
export type RebuildNote = z.infer<typeof noteSchema>;

const noteFile = (dataDir: string) => join(dataDir, 'rebuild.json');
const stateFolder = (dataDir: string) => join(dataDir, 'state');
/** The folder of the damaged state. It stays until its successor has caught up and needs a rebuild itself. */
const damagedFolder = (dataDir: string) => join(dataDir, 'state.damaged');
/** The name of a rebuilt state that was found damaged before it had caught up. Further ones end in a number. */
const UNFINISHED = 'state.damaged.unfinished';
/** The folder of a state that is not needed any more, and is about to be removed. */
const supersededFolder = (dataDir: string) => join(dataDir, 'state.superseded');

/**
 * Reads the rebuild note. Undefined if no rebuild was ever requested, or if the note is malformed.
 * @throws if the note cannot be read, because the state must not be used before its condition is known.
 */
export async function readRebuildNote(dataDir: string): Promise<RebuildNote | undefined> {
  let text: string;
  try {
    text = await readFile(noteFile(dataDir), 'utf8');
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
  try {
    return noteSchema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

/**
 * Records that the state must be rebuilt.
 *
 * @returns false if `because` is not a failure of the state, or if too many rebuilds did not help. The node must stop
 * then.
 */
export async function wantRebuild(
  dataDir: string,
  because: unknown,
  clock: Clock,
): Promise<boolean> {
  if (!isStateFailure(because)) return false;
  const previous = await readRebuildNote(dataDir);
  const nowMs = clock.wallMs();
  const lately = (previous?.atMs ?? []).filter(
    (atMs) => Math.abs(nowMs - atMs) < REBUILDS_WINDOW_MS,
  );
  if (previous?.phase === 'done') {
    await rm(supersededFolder(dataDir), { recursive: true, force: true });
    for (const name of unfinishedStates(dataDir))
      await rm(join(dataDir, name), { recursive: true, force: true });
    await moveIfThere(damagedFolder(dataDir), supersededFolder(dataDir));
  }
  const mayHelp = lately.length < REBUILDS_MAX;
  // A node that gives up writes the note, too, or its next start would serve from the bad state.
  const atMs = mayHelp ? [...lately, nowMs] : lately;
  await note(dataDir, { phase: 'wanted', because: because.message, atMs });
  return mayHelp;
}

/** Whether a new state, built from the log or by another node, solves this error. */
export function isStateFailure(error: unknown): error is StrongroomError {
  return hasCode(error, 'store.corrupt', 'store.diverged');
}

/**
 * Moves the state aside. From here on a new one is being built. A state that was moved aside earlier stays until its
 * successor has caught up, because it may be all that is left of the data.
 */
export async function quarantineState(dataDir: string, wanted: RebuildNote): Promise<void> {
  await rm(supersededFolder(dataDir), { recursive: true, force: true });
  // After a crash, the state may have been moved already.
  if (!(await isThere(damagedFolder(dataDir))))
    await moveIfThere(stateFolder(dataDir), damagedFolder(dataDir));
  else if (await isThere(stateFolder(dataDir))) await setUnfinishedAside(dataDir);
  await note(dataDir, { ...wanted, phase: 'under-way' });
}

/** The names of the unfinished states, the latest first. */
export function unfinishedStates(dataDir: string): readonly string[] {
  return readdirSync(dataDir)
    .filter((name) => name.startsWith(UNFINISHED))
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }));
}

/** An unfinished state may be complete, and the newest. So it is deleted only if another provably got as far. */
async function setUnfinishedAside(dataDir: string): Promise<void> {
  const state = stateFolder(dataDir);
  const [latest] = unfinishedStates(dataDir);
  if (latest === undefined) return await rename(state, join(dataDir, UNFINISHED));
  const previous = join(dataDir, latest);
  const index = await readAppliedIndex(state);
  const previousIndex = await readAppliedIndex(previous);
  if (index === undefined || previousIndex === undefined) {
    const number = Number(/\d+$/.exec(latest)?.[0] ?? 1) + 1;
    return await rename(state, join(dataDir, `${UNFINISHED}.${number}`));
  }
  await rm(index < previousIndex ? state : previous, { recursive: true, force: true });
  await moveIfThere(state, previous);
}

/** Records that the new state has caught up with the cluster. */
export async function rebuildDone(dataDir: string): Promise<void> {
  const previous = await readRebuildNote(dataDir);
  if (previous !== undefined) await note(dataDir, { ...previous, phase: 'done' });
}

async function note(dataDir: string, content: RebuildNote): Promise<void> {
  await writeAtomically(noteFile(dataDir), `${JSON.stringify(content)}\n`, 0o600);
}

async function moveIfThere(from: string, to: string): Promise<void> {
  await rename(from, to).catch((error: unknown) => {
    if (!isMissing(error)) throw error;
  });
}

async function isThere(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    (error: unknown) => {
      if (isMissing(error)) return false;
      throw error;
    },
  );
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOENT';
}
