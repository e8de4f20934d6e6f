/** The files beside the live log and state that hold records, too. */
import { existsSync, readdirSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError, syncFolder } from '../../../lib/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { readRebuildNote } from '../../machine/data-directory/rebuild-note.ts';
import { copiesFolder } from '../../machine/data-directory/state-copies.ts';

/** The copies of the state that their users delete when they are done. */
export function temporaryCopies({ dataDir, backups }: NodeConfig): readonly string[] {
  return [
    join(dataDir, 'restore'),
    join(dataDir, 'partial-restores'),
    join(backups?.proofDir ?? dataDir, 'backup-proof'),
    join(copiesFolder(dataDir), 'rehearsal'),
  ];
}

export function hasFiles(folder: string): boolean {
  try {
    return readdirSync(folder).length > 0;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return false;
    throw error;
  }
}

/** Deletes the copies that a killed process has left. Call it before the node serves. */
export async function deleteTemporaryCopies(config: NodeConfig): Promise<void> {
  for (const folder of [...temporaryCopies(config), join(config.dataDir, 'backup-proof')])
    await rm(folder, { recursive: true, force: true });
}

/**
 * Deletes what was set aside: damaged logs and states, and those of a removed member.
 * @throws StrongroomError `replication.behind` while they may be all that is left of the data.
 */
export async function deleteSetAside(dataDir: string, isRecovering: boolean): Promise<void> {
  const rebuild = await readRebuildNote(dataDir);
  if (isRecovering || (rebuild !== undefined && rebuild.phase !== 'done')) {
    throw new StrongroomError(
      'replication.behind',
      'Cannot delete damaged files before the node has recovered',
    );
  }
  await deleteIn(dataDir, /^state\.(?:damaged|damaged\.unfinished(?:\.\d+)?|superseded)$/);
  await deleteIn(join(dataDir, 'log'), /^segment-\d+\.log(?:\.\d+)?\.damaged$/);
  await deleteIn(join(dataDir, 'removed'), /^(?:log|state(?:\..+)?)$/);
}

async function deleteIn(folder: string, pattern: RegExp): Promise<void> {
  if (!existsSync(folder)) return;
  for (const name of await readdir(folder))
    if (pattern.test(name)) await rm(join(folder, name), { recursive: true, force: true });
  await syncFolder(folder);
}
