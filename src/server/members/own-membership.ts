import type { Barrier } from '../../barrier/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { changeKindTo } from '../cluster/consensus/kind-change.ts';
import { keyOfCa } from '../cluster/lost-majority/sign-notices.ts';
import type { Needs } from '../cluster/needs.ts';
import { writeContacts } from '../cluster/records/contacts.ts';
import { encodeMember, memberRecord } from '../cluster/records/members.ts';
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
export function saveContacts({ config, members, log }: Needs<'members'>): Disposable {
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
export function enterFounder(parts: Needs<'records' | 'members' | 'participation'>): BackgroundJob {
  const { identity, members, participation, records } = parts;
  const [self] = identity.contacts;
  return new BackgroundJob(parts, {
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
  parts: Needs<'version' | 'members' | 'participation' | 'exchange'>,
  addresses: NodeAddresses,
): BackgroundJob {
  const { identity, members, version, participation } = parts;
  return new BackgroundJob(parts, {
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
      if (!isKnown) await parts.exchange.callLeader({ kind: 'advertise', ...now });
      return isKnown ? 'done' : 'again';
    },
  });
}

/** A promoted read replica restarts as a voter, with its present state. It goes back if a recovery lost the promotion. */
export function followKind(
  parts: Needs<'members' | 'recoveries' | 'participation' | 'end'>,
): BackgroundJob {
  const { config, identity, members, recoveries, participation, end } = parts;
  const job = new BackgroundJob(parts, {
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
  parts: Needs<'records' | 'notices' | 'participation'>,
  keyring: { barrier(): Barrier | undefined },
): BackgroundJob {
  const { identity, participation, records, notices } = parts;
  notices.caKey = () => {
    const barrier = keyring.barrier();
    return barrier && keyOfCa(records, barrier);
  };
  return new BackgroundJob(parts, {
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
export function watchOwnRemoval(
  parts: Needs<'records' | 'members' | 'participation' | 'peers' | 'exchange' | 'end'>,
): BackgroundJob {
  const { clock } = parts;
  let checkAtMs = 0;
  let isNoted = false;
  return new BackgroundJob(parts, {
    name: 'removal-check',
    everyMs: REMOVAL_LOOK_MS,
    async run(signal) {
      let because: Error | undefined;
      // Runs at once after a start, before this node can be part of a majority of nodes that were all written off.
      if (clock.monotonicMs() >= checkAtMs) {
        checkAtMs = clock.monotonicMs() + WRITTEN_OFF_LOOK_MS;
        because = await retireIfWrittenOff(parts, signal);
      }
      if (because === undefined && seemsRemoved(parts)) {
        because = await retireIfRemoved(parts, signal);
      }
      if (because !== undefined) parts.end(because);
      else if (!isNoted && parts.participation.position().healthy && !seemsRemoved(parts)) {
        await noteInstance(parts.config);
        isNoted = true;
      }
      return because === undefined ? 'again' : 'done';
    },
  });
}
