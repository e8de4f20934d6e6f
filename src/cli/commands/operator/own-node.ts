import type { Cli } from '../../cli.ts';
import { flag } from '../../input/flag.ts';
import { readLines } from '../../input/secret-text.ts';
import type { ApiClient } from '../../io.ts';
import { resolveTarget } from '../../requests/target.ts';

export const ownNodeFlags = {
  '-c, --config <file>': flag.text('configuration of the node on this machine', {
    isRequired: true,
  }),
};

/** Connects to this machine's node, with the key that proves access to its data directory. */
export async function withOwnNode<T>(
  { io, options }: Cli,
  use: (node: ApiClient, controlKey: string) => Promise<T>,
): Promise<T> {
  const { localNode } = await import('../../../server/index.ts');
  const own = localNode(String(options.text('config')));
  const controlKey = await own.controlKey();
  const target = resolveTarget(io, options);
  // Only `--address` overrides the node's configuration, because the environment may name any node of the cluster.
  const isNamed = options.has('address');
  await using client = await io.connect({
    ...target,
    addresses: isNamed ? target.addresses : [own.address],
    ca: own.insecurePlaintext
      ? undefined
      : options.has('ca-cert')
        ? target.ca
        : readLines(own.caFile),
    serverName: options.has('ca-cert') ? undefined : own.serverName,
    insecurePlaintext: options.flag('insecure-plaintext') || own.insecurePlaintext,
    token: undefined,
  });
  return await use(client, controlKey);
}
