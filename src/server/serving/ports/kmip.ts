import { splitAddress } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import { loadKmipPort } from '../../../plugins/engines/index.ts';
import { FEATURES, type Vault, type VaultCore } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import type { Closers } from '../../machine/process/closers.ts';
import { portGate } from '../../machine/process/port-gate.ts';

const PREPARE_MS = 2_000;

type PortState = () => { readonly state: string; readonly fault: string };
/** Functions that check each port, in the order of the configuration. */
export type KmipStates = readonly PortState[];

/** Opens the KMIP ports in the node's configuration, if any. @throws StrongroomError `node.address-unavailable` */
export async function listenForKmip(
  parts: Needs<'gates' | 'records'>,
  {
    vault,
    core,
    keyring,
  }: { readonly vault: Vault; readonly core: VaultCore; readonly keyring: KeyringKeeper },
  closers: Closers,
): Promise<KmipStates> {
  const { config, clock, random } = parts;
  if (config.kmip === undefined) return [];
  const { KmipPort } = await loadKmipPort();
  const gate = portGate('kmip', config.limits, parts);
  const deps = { vault, core, gate, clock, random, log: parts.log.child({ part: 'kmip' }) };
  const states: PortState[] = [];
  for (const settings of [config.kmip, ...config.kmip.alsoListen]) {
    const hosts = [settings, config.api]
      .map(({ advertise, listen }) => splitAddress(advertise ?? listen).host)
      .filter((host) => !/^[0.:]+$/.test(host));
    const port = closers.own('KMIP port', new KmipPort({ ...settings, hosts }, deps));
    const job = { name: 'kmip-certificate', everyMs: PREPARE_MS, run: () => port.prepare() };
    const preparing = closers.own('KMIP certificate', new BackgroundJob(parts, job));
    keyring.onBarrier((barrier) => (barrier === undefined ? port.forget() : preparing.wake()));
    await port.listen();
    states.push(() => {
      const fault = port.fault();
      if (fault === '') return { state: 'serving', fault };
      const wasUsed = parts.records.get(FEATURES.kmip.record) !== undefined;
      return { state: wasUsed ? 'broken' : 'unused', fault };
    });
  }
  return states;
}
