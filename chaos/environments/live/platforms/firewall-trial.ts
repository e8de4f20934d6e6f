import type { Capability } from '../../capabilities.ts';
import type { Connection } from '../connection.ts';
import { isBuiltIn } from '../live-capabilities.ts';
import { tryRules } from './firewall.ts';

/** Returns a script that tries each kind of rule that a run adds, with every address. Undefined if it adds none. */
export function firewallTrial(
  { target, platform, peers }: Connection,
  needs: ReadonlySet<Capability>,
): string | undefined {
  const uses = (...some: readonly Capability[]) =>
    some.some((one) => needs.has(one) && isBuiltIn(target, one));
  const filtersPeers =
    uses('network.cut', 'network.loss', 'network.bandwidth') ||
    (uses('process.kill', 'process.stop') && platform?.down('kill').scope === 'network');
  const addresses = [
    ...(filtersPeers ? peers.values() : []),
    ...(uses('hsm.link') ? target.hsmAddresses : []),
  ];
  if (addresses.length === 0) return undefined;
  const shape = {
    blocked: 'refuse',
    ...(uses('network.loss') ? { lossRatio: 1 } : {}),
    ...(uses('network.bandwidth') ? { bytesPerSecond: 1 } : {}),
  } as const;
  return tryRules(addresses.map((address) => ({ address, direction: 'output', shape })));
}
