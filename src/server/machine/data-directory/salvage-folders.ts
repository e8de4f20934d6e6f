/**
 * A salvage prepares everything in `salvage.new`, and commits by renaming that to `salvage.ready`. A crash before that
 * changes nothing, and after it the next start finishes the exchange. The folder ends as `before-salvage-N`, with the
 * damaged files in it. Nothing but an operator deletes it.
 */
import { existsSync } from 'node:fs';
import { link, mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { programVersion, readAroundFaults, syncFolder } from '../../../lib/index.ts';
import { noteSalvage } from './format.ts';
import { unfinishedStates } from './rebuild-note.ts';

const stateNames = (dataDir: string): readonly string[] => [
  'state',
  ...unfinishedStates(dataDir),
  'state.damaged',
  'state.superseded',
];
const NEW_STATE = 'salvaged';

export const workFolder = (dataDir: string): string => join(dataDir, 'salvage.new');
export const newStateFolder = (dataDir: string): string => join(workFolder(dataDir), NEW_STATE);
const readyFolder = (dataDir: string): string => join(dataDir, 'salvage.ready');

/** The live state and those that were set aside, the latest first. */
export function stateFolders(dataDir: string): readonly string[] {
  return stateNames(dataDir)
    .map((name) => join(dataDir, name))
    .filter((folder) => existsSync(folder));
}

/** Where the next salvage leaves the damaged files. */
export function originalsFolder(dataDir: string): string {
  for (let number = 1; ; number++) {
    const folder = join(dataDir, `before-salvage-${number}`);
    if (!existsSync(folder)) return folder;
  }
}

/** Replaces the node's states and log by the new state, which must be closed. */
export async function commitSalvage(dataDir: string, report: string): Promise<void> {
  const work = workFolder(dataDir);
  const durably = { flush: true, mode: 0o600 };
  await mkdir(join(work, 'log'), { mode: 0o700 });
  for (const file of await logFiles(dataDir)) {
    const source = join(dataDir, file);
    const target = join(work, file);
    // A link also retains the parts that are unreadable now, but the log may have a volume of its own.
    await link(source, target).catch(async () =>
      writeFile(target, await readAroundFaults(source), durably),
    );
  }
  await writeFile(join(work, 'report.json'), report, durably);
  for (const folder of [join(work, 'log'), newStateFolder(dataDir), work]) await syncFolder(folder);
  await noteSalvage(dataDir, programVersion());
  await rename(work, readyFolder(dataDir));
  await finishSalvage(dataDir);
}

/** Completes a committed salvage, and discards any other. Call it before anything reads the state or the log. */
export async function finishSalvage(dataDir: string): Promise<void> {
  await rm(workFolder(dataDir), { recursive: true, force: true });
  const ready = readyFolder(dataDir);
  if (!existsSync(ready)) return;
  await syncFolder(dataDir);
  if (existsSync(join(ready, NEW_STATE))) {
    for (const name of [...stateNames(dataDir), 'rebuild.json', 'sole-voter.json'])
      if (existsSync(join(dataDir, name))) await rename(join(dataDir, name), join(ready, name));
    for (const file of await logFiles(dataDir)) await rm(join(dataDir, file));
    for (const folder of [join(dataDir, 'log'), ready, dataDir]) await syncFolder(folder);
    await rename(join(ready, NEW_STATE), join(dataDir, 'state'));
    await syncFolder(dataDir);
  }
  await rename(ready, originalsFolder(dataDir));
  await syncFolder(dataDir);
}

async function logFiles(dataDir: string): Promise<readonly string[]> {
  const names = await readdir(join(dataDir, 'log'));
  return names.filter((name) => name.startsWith('segment-')).map((name) => join('log', name));
}
