import type { RunningVault } from '../../vault/index.ts';
import { CONSISTENCY } from '../cluster/formats-in-use.ts';
import { UnconfirmedRegions } from '../cluster/unconfirmed-regions.ts';
import { OutageGuard } from '../forwarding/outage-guard.ts';
import type { PeerCalls } from '../forwarding/peer-exchange.ts';
import type { Closers } from './closers.ts';
import type { Foundation } from './foundation.ts';

interface LocalReadDeps {
  readonly calls: Pick<PeerCalls, 'confirm'>;
  readonly keyring: { barrier(): unknown };
  readonly vault: () => RunningVault | undefined;
}

/** Starts what the consistency setting needs outside the vault. All of it is idle until the setting is used. */
export function openLocalReads(foundation: Foundation, deps: LocalReadDeps, closers: Closers) {
  const { participation, records, members, identity } = foundation;
  const guard = new OutageGuard(foundation, deps.vault);
  // Every write asks, so the record isn't read each time.
  let isUsed = false;
  const look = () => {
    isUsed = records.get(CONSISTENCY.record) !== undefined;
  };
  records.onChange(CONSISTENCY.record, look);
  look();
  const regions = new UnconfirmedRegions({
    ...foundation,
    isResponsible: () => isUsed && participation.isLeader(),
    isServing: () => participation.isLeader() && deps.keyring.barrier() !== undefined,
    hasRule: () => guard.hasRule,
    others: () => members.all().filter(({ node }) => node !== identity.node),
    appliedAt: (node, signal) => deps.calls.confirm(node, signal),
  });
  return { regions: closers.own('unconfirmed regions', regions) };
}
