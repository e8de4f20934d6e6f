import { OutageGuard } from '../../replication/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { PeerCalls } from '../cluster/peers/peer-exchange.ts';
import { CONSISTENCY } from '../cluster/upgrades/formats-in-use.ts';
import type { Closers } from '../machine/process/closers.ts';
import { UnconfirmedRegions } from './unconfirmed-regions.ts';

interface LocalReadDeps {
  readonly calls: Pick<PeerCalls, 'confirm'>;
  readonly keyring: { barrier(): unknown };
  readonly vault: () => RunningVault | undefined;
}

/** Starts what the consistency setting needs outside the vault. All of it is idle until the setting is used. */
export function openLocalReads(
  parts: Needs<'store' | 'records' | 'members' | 'participation'>,
  deps: LocalReadDeps,
  closers: Closers,
) {
  const { participation, records, members, identity } = parts;
  const guard = new OutageGuard(parts, deps.vault);
  // Every write asks, so the record isn't read each time.
  let isUsed = false;
  const look = () => {
    isUsed = records.get(CONSISTENCY.record) !== undefined;
  };
  records.onChange(CONSISTENCY.record, look);
  look();
  const regions = new UnconfirmedRegions({
    ...parts,
    isResponsible: () => isUsed && participation.isLeader(),
    isServing: () => participation.isLeader() && deps.keyring.barrier() !== undefined,
    hasRule: () => guard.hasRule,
    others: () => members.all().filter(({ node }) => node !== identity.node),
    appliedAt: (node, signal) => deps.calls.confirm(node, signal),
  });
  return { regions: closers.own('unconfirmed regions', regions) };
}
