import type { VaultClient } from './environment.ts';

/** Returns the API address of each node by name, as the cluster reports it. */
export async function nodeAddresses(client: VaultClient): Promise<ReadonlyMap<string, string>> {
  const { members } = await client.call(
    'cluster.status',
    {},
    { consistency: { kind: 'eventual' } },
  );
  return new Map(members.map((member) => [member.name, member.apiAddress]));
}
