import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { CONSISTENCY } from '../cluster/formats-in-use.ts';
import { UnconfirmedRegions } from '../cluster/unconfirmed-regions.ts';
import { OutageGuard } from '../forwarding/outage-guard.ts';
import type { PeerCalls } from '../forwarding/peer-exchange.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { AgeRecord } from '../participation/age-record.ts';
import type { Closers } from './closers.ts';
import type { Foundation } from './foundation.ts';

const AGE_LOOK_MS = 500;

interface LocalReadDeps {
  readonly keyring: KeyringKeeper;
  readonly calls: Pick<PeerCalls, 'confirm'>;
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
  if (participation.raft === undefined) closers.own('age record', recordAge(foundation, deps));
  return { regions: closers.own('unconfirmed regions', regions) };
}

function recordAge(foundation: Foundation, { keyring, vault }: LocalReadDeps): BackgroundJob {
  const record = new AgeRecord(foundation);
  keyring.onBarrier((barrier) => barrier && record.load(barrier));
  return new BackgroundJob(foundation, {
    name: 'state-age',
    everyMs: AGE_LOOK_MS,
    async run() {
      const barrier = keyring.barrier();
      const limits = vault()?.ageLimits();
      if (barrier !== undefined && limits !== undefined)
        await record.update(barrier, limits.outageMs);
    },
  });
}
