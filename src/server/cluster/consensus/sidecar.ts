import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError } from '../../../lib/index.ts';
import { type Disk, nodeDisk } from '../../../raft/index.ts';
import { makeNamedFolder, type NodeConfig } from '../../config/index.ts';

/**
 * Rejects a sidecar directory with notes of a previous node if the data directory is empty. The new node could join,
 * but not start with those notes, and the cluster would have a voter that never votes.
 *
 * @throws StrongroomError `config.invalid`
 */
export async function requireEmptySidecar({
  dataDir,
  sidecarDir,
}: Pick<NodeConfig, 'dataDir' | 'sidecarDir'>): Promise<void> {
  if (sidecarDir === undefined) return;
  const entries = await readdir(sidecarDir, { withFileTypes: true }).catch(() => []);
  if (!entries.some((entry) => entry.isFile())) return;
  throw new StrongroomError(
    'config.invalid',
    `Cannot join or bootstrap a cluster: ${dataDir} is empty, but ${sidecarDir} has files of the previous node: empty it, too`,
  );
}

/**
 * Opens the folder for a node's own record of its promises in Raft. If the folder is on another volume than the log,
 * the node notices when the log's volume was set back.
 *
 * @throws StrongroomError `config.invalid` for a folder that cannot be used.
 */
export async function openSidecar(
  config: Pick<NodeConfig, 'dataDir' | 'sidecarDir'>,
): Promise<Disk> {
  const folder = sidecarFolder(config);
  await makeNamedFolder(folder, 'sidecar directory');
  return nodeDisk(folder);
}

export function sidecarFolder(config: Pick<NodeConfig, 'dataDir' | 'sidecarDir'>): string {
  return config.sidecarDir ?? join(config.dataDir, 'sidecar');
}
