/**
 * Lets a removed node join again as a new member once its pod was replaced, as when a set of pods is scaled down and
 * up and finds its old volumes. A pod in which the node has been a working member stays out, however often its container
 * restarts. Any other pod has the join key, and could join with an empty volume, too.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder, writeAtomically } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { removalNoteFile } from './removal.ts';

type Config = Pick<NodeConfig, 'dataDir' | 'join'>;

/** What belongs to one member. The audit log is not among it, so it is still forwarded and rotated. */
const OF_MEMBER =
  /^(?:tls|log|sidecar|founded|state(?:\.damaged.*|\.superseded)?|(?:identity|contacts|rebuild|recovery-notice|sole-voter)\.json)$/;

export const removedFolder = (dataDir: string): string => join(dataDir, 'removed');
const instanceFile = (dataDir: string) => join(dataDir, 'instance');

/** The id of the pod or machine. Undefined without a join key, because the node could not join by itself then. */
const instanceOf = (config: Config) =>
  config.join?.keyFile === undefined
    ? undefined
    : process.env['STRONGROOM_INSTANCE_ID'] || undefined;

/** Records that the node has been a working member on this instance. */
export async function noteInstance(config: Config): Promise<void> {
  const instance = instanceOf(config);
  if (instance !== undefined) await writeAtomically(instanceFile(config.dataDir), instance, 0o600);
}

/**
 * Moves the files of a member that was removed on an earlier instance to the folder `removed`, where they replace
 * those of the last one. The node then starts as if it had lost its disk. It gets a new id and key, so nothing that
 * the removed member promised in Raft binds it.
 */
export async function clearForRejoin(config: Config, log: Logger): Promise<void> {
  const { dataDir } = config;
  const instance = instanceOf(config);
  if (instance === undefined || !existsSync(removalNoteFile(dataDir))) return;
  const file = instanceFile(dataDir);
  if (existsSync(file) && readFileSync(file, 'utf8') === instance) return;
  const folder = removedFolder(dataDir);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const name of readdirSync(dataDir).filter((entry) => OF_MEMBER.test(entry))) {
    await rm(join(folder, name), { recursive: true, force: true });
    await rename(join(dataDir, name), join(folder, name));
  }
  // The note goes last, so that the next start continues after a crash.
  await syncFolder(dataDir);
  await rm(removalNoteFile(dataDir));
  await syncFolder(dataDir);
  log.warn({ folder }, 'Moved the data of a removed member aside, to join as a new one');
}
