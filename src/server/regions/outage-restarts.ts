import { BackgroundJob } from '../../lib/jobs/index.ts';
import { isValidAt } from '../cluster/certificates/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { Closers } from '../machine/process/closers.ts';
import { AgeRecord } from './age-record.ts';

const AGE_LOOK_MS = 500;

export interface OutageRestarts extends Pick<AgeRecord, 'completeAtMs'> {
  /** Why the node would serve nothing after a restart in the present outage, apart from its seal. */
  readonly obstacle: () => string | undefined;
}

/**
 * Records the age of the state while the node has no vote, so that it can restart in an outage.
 * @param outageMs the greatest outage limit; undefined while the node is sealed.
 */
export function openOutageRestarts(
  parts: Needs<'store' | 'participation' | 'peers'>,
  keyring: KeyringKeeper,
  outageMs: () => number | undefined,
  closers: Closers,
): OutageRestarts {
  const { participation, peers, clock } = parts;
  const record = new AgeRecord(parts);
  keyring.onBarrier((barrier) => {
    if (barrier !== undefined && participation.isNonVoter()) record.load(barrier);
  });
  const job = new BackgroundJob(parts, {
    name: 'state-age',
    everyMs: AGE_LOOK_MS,
    async run() {
      const barrier = keyring.barrier();
      const limitMs = participation.isNonVoter() ? outageMs() : 0;
      if (barrier !== undefined && limitMs !== undefined) await record.update(barrier, limitMs);
    },
  });
  closers.own('age record', job);
  return {
    completeAtMs: () => record.completeAtMs(),
    obstacle() {
      const barrier = keyring.barrier();
      if (barrier === undefined || !participation.stateAge().inOutage || !outageMs())
        return undefined;
      if (!isValidAt(peers.tls().certificatePem, clock.machineMs()))
        return "its certificate is not valid by the machine's clock";
      if (participation.isNonVoter()) return record.obstacle(barrier);
      return participation.leader() === 0 ? 'a voter needs a majority first' : undefined;
    },
  };
}
