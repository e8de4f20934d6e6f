import { Cli } from '../../cli.ts';
import { flag } from '../../input/flag.ts';
import { readLines } from '../../input/secret-text.ts';
import type { ApiClient, Target } from '../../io.ts';
import { resolveTarget } from '../../requests/target.ts';

export const ownNodeFlags = {
  '-c, --config <file>': flag.text('configuration of the node on this machine', {
    isRequired: true,
  }),
};

/** Connects to this machine's node, with the key that proves access to its data directory. */
export async function withOwnNode<T>(
  cli: Cli,
  use: (node: ApiClient, controlKey: string) => Promise<T>,
): Promise<T> {
  const file = String(cli.options.text('config'));
  const controlKey = await (await localNodeOf(file)).controlKey();
  await using client = await cli.io.connect(await ownNodeTarget(cli, file));
  return await use(client, controlKey);
}

/** Runs `use` with the command's usual client. With `--config`, it gets one for this machine's node, whose token is the control key. */
export async function withControlKey<T>(cli: Cli, use: (cli: Cli) => Promise<T>): Promise<T> {
  const file = cli.options.text('config');
  if (file === undefined) return await use(cli);
  const token = await (await localNodeOf(file)).controlKey();
  const target = { ...(await ownNodeTarget(cli, file)), token };
  const io = { ...cli.io, connect: () => cli.io.connect(target) };
  await using own = await Cli.open({ io, options: cli.options }, {});
  return await use(own);
}

export async function ownNodeTarget({ io, options }: Cli, configFile: string): Promise<Target> {
  const own = await localNodeOf(configFile);
  const target = resolveTarget(io, options);
  // Only `--address` overrides the node's configuration, because the environment may name any node of the cluster.
  const isNamed = options.has('address');
  return {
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
  };
}

const localNodeOf = async (file: string) =>
  (await import('../../../server/index.ts')).localNode(file);
