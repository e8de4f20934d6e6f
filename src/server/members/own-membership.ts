import { BackgroundJob } from '../../lib/jobs/index.ts';
import { changeKindTo } from '../cluster/consensus/kind-change.ts';
import { keyOfCa } from '../cluster/lost-majority/sign-notices.ts';
import { writeContacts } from '../cluster/records/contacts.ts';
import { encodeMember, memberRecord } from '../cluster/records/members.ts';
import type { Foundation } from '../node/foundation.ts';
import type { Service } from '../node/service.ts';
import type { NodeAddresses } from './joining/open-identity.ts';
import { noteInstance } from './removal/rejoin.ts';
import { retireIfRemoved, retireIfWrittenOff, seemsRemoved } from './removal/removal-watch.ts';

const ADVERTISE_MS = 5_000;
const REMOVAL_LOOK_MS = 1_000;
const WRITTEN_OFF_LOOK_MS = 10_000;
const RECOVERY_NOTICE_MS = 2_000;
const FOUNDING_MS = 500;
const WRITE_MS = 10_000;

/** Saves the members that this node knows to its disk. */
export function saveContacts({ config, members, log }: Foundation): Disposable {
  let writing = Promise.resolve();
  const write = () => {
    const known = members.all();
    writing = writing
      .then(() => writeContacts(config.dataDir, known))
      .catch((error: unknown) => {
        log.warn({ error: String(error) }, 'Could not save the list of members to the disk');
      });
  };
  write();
  return { [Symbol.dispose]: members.onChange(write) };
}

/** The founder records itself as the first member once it leads. */
export function enterFounder(foundation: Foundation): BackgroundJob {
  const { identity, members, participation, records } = foundation;
  const [self] = identity.contacts;
  return new BackgroundJob(foundation, {
    name: 'founding',
    everyMs: FOUNDING_MS,
    async run() {
      if (!identity.founder || self === undefined) return 'done';
      if (records.get(memberRecord(identity.node)) !== undefined) return 'done';
      if (!participation.isLeader()) return 'again';
      await records.write(
        new Map([[memberRecord(identity.node), encodeMember(self)]]),
        new Map([[memberRecord(identity.node), 0 as never]]),
        AbortSignal.timeout(WRITE_MS),
      );
      await members.reload();
      return 'done';
    },
  });
}

/** Reports to the leader when this node has moved or has a new version. */
export function advertise(
  foundation: Foundation,
  { exchange }: Service,
  addresses: NodeAddresses,
): BackgroundJob {
  const { identity, members, version, participation } = foundation;
  return new BackgroundJob(foundation, {
    name: 'address-reports',
    everyMs: ADVERTISE_MS,
    async run() {
      const known = members.get(identity.node);
      if (known === undefined || participation.position().applied === 0) return 'again';
      const now = {
        apiAddress: addresses.api,
        peerAddress: addresses.peer,
        metricsAddress: addresses.metrics,
        version,
      };
      const isKnown = Object.entries(now).every(
        ([name, value]) => known[name as keyof typeof now] === value,
      );
      if (!isKnown) await exchange.callLeader({ kind: 'advertise', ...now });
      return isKnown ? 'done' : 'again';
    },
  });
}

/** A promoted read replica restarts as a voter, with its present state. It goes back if a recovery lost the promotion. */
export function followKind(foundation: Foundation): BackgroundJob {
  const { config, identity, members, recoveries, participation, end } = foundation;
  const job = new BackgroundJob(foundation, {
    name: 'member-kind',
    everyMs: FOUNDING_MS,
    async run() {
      const isReplica = (members.get(identity.node)?.kind ?? 'replica') === 'replica';
      if (identity.kind === 'voter' && !(isReplica && recoveries.isPending)) return 'done';
      // A promotion counts only in a state that a leader has confirmed, because it may be among the lost writes.
      const isConfirmed = Number.isFinite(participation.position().completeAgoMs);
      if (identity.kind === 'replica' && (isReplica || !isConfirmed)) return 'again';
      end(await changeKindTo(isReplica ? 'replica' : 'voter', config.dataDir, identity));
      return 'done';
    },
  });
  recoveries.onNotice(() => job.wake());
  return job;
}

/** Lets the survivors of a lost majority find the recovered cluster: see `NoticeExchange`. */
export function exchangeRecoveryNotices(
  foundation: Foundation,
  { keyring }: Service,
): BackgroundJob {
  const { identity, participation, records, notices } = foundation;
  notices.caKey = () => {
    const barrier = keyring.barrier();
    return barrier && keyOfCa(records, barrier);
  };
  return new BackgroundJob(foundation, {
    name: 'recovery-notices',
    everyMs: RECOVERY_NOTICE_MS,
    first: FOUNDING_MS,
    async run() {
      if (participation.isLeader()) await notices.announce();
      const { completeAgoMs, isCatchingUp = false } = participation.position();
      if (identity.kind === 'replica' && !isCatchingUp) await notices.query(completeAgoMs);
    },
  });
}

/** Checks whether this node was removed. It has to ask, because the others no longer contact it then. */
export function watchOwnRemoval(foundation: Foundation, { exchange }: Service): BackgroundJob {
  const { clock } = foundation;
  let checkAtMs = 0;
  let isNoted = false;
  return new BackgroundJob(foundation, {
    name: 'removal-check',
    everyMs: REMOVAL_LOOK_MS,
    async run(signal) {
      let because: Error | undefined;
      // Runs at once after a start, before this node can be part of a majority of nodes that were all written off.
      if (clock.monotonicMs() >= checkAtMs) {
        checkAtMs = clock.monotonicMs() + WRITTEN_OFF_LOOK_MS;
        because = await retireIfWrittenOff(foundation, exchange, signal);
      }
      if (because === undefined && seemsRemoved(foundation)) {
        because = await retireIfRemoved(foundation, exchange, signal);
      }
      if (because !== undefined) foundation.end(because);
      else if (
        !isNoted &&
        foundation.participation.position().healthy &&
        !seemsRemoved(foundation)
      ) {
        await noteInstance(foundation.config);
        isNoted = true;
      }
      return because === undefined ? 'again' : 'done';
    },
  });
}
