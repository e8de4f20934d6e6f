import type { StrongroomClient } from '../../../src/client/index.ts';
import { hasCode, StrongroomError } from '../../../src/lib/index.ts';
import type { VaultClient } from '../environment.ts';
import { callOnly } from '../instruments.ts';
import { clientOf, verifyTarget } from './live-client.ts';
import { KubernetesPlatform } from './platforms/kubernetes.ts';
import type { Platform } from './platforms/platform.ts';
import { systemdPlatform } from './platforms/systemd.ts';
import type { Target } from './target.ts';

/** Access to a cluster whose identity and members match its target file. */
export interface Connection extends AsyncDisposable {
  /** The target, with addresses that the runner can reach. */
  readonly target: Target;
  readonly platform: Platform | undefined;
  readonly admin: StrongroomClient;
  /** The address at which the runner reaches each node, by name. */
  readonly addresses: ReadonlyMap<string, string>;
  /** The same, by the address that the node advertises. */
  readonly routes: ReadonlyMap<string, string>;
  /** The peer address of each node, by name. */
  readonly peers: ReadonlyMap<string, string>;
  /** Returns a function that calls one node, without retries. */
  readonly callAt: (node: string) => VaultClient['call'];
}

/** Changes nothing. @throws StrongroomError `cli.usage` if the cluster differs from the file; errors of the cluster. */
export async function connectTo(written: Target): Promise<Connection> {
  const platform = platformOf(written);
  let admin: StrongroomClient | undefined;
  const close = async () => {
    await admin?.close();
    platform?.[Symbol.dispose]();
  };
  try {
    const tunnels = await platform?.tunnels?.();
    const target =
      tunnels === undefined ? written : { ...written, addresses: [...tunnels.values()] };
    admin = await clientOf(target);
    const members = await verifyTarget(target, admin);
    const route = (one: (typeof members)[number]) => tunnels?.get(one.name) ?? one.apiAddress;
    const calls = new Map<string, VaultClient['call']>();
    const client = Promise.resolve(admin);
    for (const one of members)
      calls.set(
        one.name,
        callOnly(() => client, route(one)),
      );
    return {
      target,
      platform,
      admin,
      addresses: new Map(members.map((one) => [one.name, route(one)])),
      routes: new Map(members.map((one) => [one.apiAddress, route(one)])),
      peers: new Map(members.map((one) => [one.name, one.peerAddress])),
      callAt: (node) =>
        calls.get(node) ?? (() => Promise.reject(new Error(`${node} is not a member`))),
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    await close();
    if (platform === undefined || !hasCode(error, 'auth.permission-denied', 'auth.bad-token'))
      throw error;
    throw new StrongroomError(
      'cli.usage',
      `Nothing was done: the cluster refuses the token in ${written.tokenFile}. Run "strongroom chaos target" again for a new one`,
      { cause: error },
    );
  }
}

function platformOf(target: Target): Platform | undefined {
  const { systemd, kubernetes } = target;
  if (kubernetes !== undefined) return new KubernetesPlatform(target, kubernetes);
  return systemd && systemdPlatform(target, systemd);
}
