import { OutageGuard } from '../../replication/index.ts';
import { FEATURES, type RunningVault } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { PeerCalls } from '../cluster/peers/peer-exchange.ts';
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
    isUsed = records.get(FEATURES.consistency.record) !== undefined;
  };
  records.onChange(FEATURES.consistency.record, look);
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
