import { existsSync, readFileSync } from 'node:fs';
import { snapshotAt } from '../commands/operator/snapshot.ts';
import { usageError } from '../errors/usage.ts';
import { readSecretText } from '../input/secret-text.ts';
import type { CliIo } from '../io.ts';
import {
  clientOf,
  type LocalCluster,
  rootTokenFile,
  sharesFile,
  writeSecret,
} from '../local-cluster/index.ts';
import { safeForTerminal } from '../output/table.ts';

/**
 * Restores a snapshot into a new local cluster, with shares of the slot that encrypts it. So the secrets can be read on
 * a machine without access to the HSM.
 *
 * @throws StrongroomError `seal.foreign-closed` with too few shares
 */
export async function openBackup(
  io: CliIo,
  cluster: LocalCluster,
  from: string,
  {
    sharesFrom = [],
    rehearsal = false,
  }: { readonly sharesFrom?: readonly string[]; readonly rehearsal?: boolean },
): Promise<void> {
  const shares: string[] = [];
  for (const file of sharesFrom) shares.push(await readSecretText(io, file, 'share'));
  await using client = await clientOf(cluster);
  const onWarning = (warning: string) => io.err(`Warning: ${safeForTerminal(warning)}\n`);
  const options = { foreign: true, rehearsal, shares, onWarning, signal: io.signal };
  await client.restoreSnapshot(snapshotAt(io, from), options);
  await makeRootToken(cluster);
}

/** Creates a new root token, because only the tokens of the snapshot are valid now, and the user may not have any. */
async function makeRootToken(cluster: LocalCluster): Promise<void> {
  const [founder] = cluster.nodes;
  if (founder === undefined) throw usageError('There is no node');
  const { holdRoot } = await import('../../server/index.ts');
  await using client = await clientOf(cluster);
  const { clusterId, records } = await client.call('recovery.begin', {});
  using holder = await holdRoot(
    { clusterId, records },
    {
      configFile: founder.configFile,
      askPin: () => Promise.resolve(undefined),
      shares: ownShares(cluster.options.data),
    },
  );
  const { challenge } = await client.call('recovery.begin', {});
  const proof = holder.prove(challenge);
  const { rootToken } = await client.call('recovery.generateRoot', { challenge, proof });
  writeSecret(rootTokenFile(cluster.options.data), rootToken);
}

/** Reads the key shares of a local cluster that is sealed with them. */
async function* ownShares(data: string): AsyncIterable<string> {
  const file = sharesFile(data);
  if (existsSync(file)) yield* readFileSync(file, 'utf8').trim().split(/\s+/);
  await Promise.resolve();
}
