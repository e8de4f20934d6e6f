import type { StrongroomClient } from '../../client/index.ts';
import { writeSecret } from './write-files.ts';

const CALL_MS = 30_000;
/** The time for a node to join. It is long, because the node may still have to be started on a busy machine. */
const JOIN_TTL_MS = 10 * 60_000;

/** The number of key shares of a local cluster. */
export const SHARES = { shares: 3, threshold: 2 };

/** Secrets that are returned only once. */
export interface Founded {
  readonly rootToken: string;
  /** The key shares; empty if no slot uses any. */
  readonly shares: readonly string[];
}

interface PlannedNode {
  readonly name: string;
  readonly region: string;
  readonly kind: 'voter' | 'replica';
}

/** Initialises a cluster that only has its founder. */
export async function initialise(
  client: StrongroomClient,
  { byShares }: { readonly byShares: boolean },
): Promise<Founded> {
  // An HSM may generate an RSA key, which takes long on a busy machine.
  const options = { timeoutMs: 4 * CALL_MS };
  const { rootToken, shares } = await client.call('seal.init', byShares ? SHARES : {}, options);
  return { rootToken, shares };
}

/** Creates a join token for this node, and writes it to a file. */
export async function inviteNode(
  client: StrongroomClient,
  { name, region, kind, tokenFile }: PlannedNode & { readonly tokenFile: string },
): Promise<void> {
  const request = { kind, region, name, ttlMs: JOIN_TTL_MS };
  const { joinToken } = await client.call('cluster.createJoinToken', request);
  writeSecret(tokenFile, joinToken);
}

/** Removes the member with this name from the cluster, if there is one. */
export async function removeMember(client: StrongroomClient, name: string): Promise<void> {
  const { members } = await client.call('cluster.status', {}, { timeoutMs: CALL_MS });
  const member = members.find((candidate) => candidate.name === name);
  if (member !== undefined) await client.call('cluster.remove', { node: member.node });
}
