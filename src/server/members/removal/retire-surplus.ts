import type { Cancellation } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { RaftNode } from '../../../raft/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { LastContacts } from '../../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../../cluster/peers/peer-request.ts';
import type { Member } from '../../cluster/records/member.ts';
import { RESTORING_RECORD } from '../../cluster/records/system-records.ts';
import { isMajority, supportsMajority, surplusOf } from '../wanted-members.ts';

const LOOK_MS = 3_000;
/** A node that has just been admitted answers within this time. It may be newer than the leader's file. */
const SILENT_MS = 30_000;

type Reports = ReadonlyMap<number, NodeReport | undefined>;

interface RetirementDeps extends Needs<'members' | 'records'> {
  readonly raft: RaftNode;
  readonly contacts: Pick<LastContacts, 'of'>;
  readonly reports: (signal: Cancellation) => Promise<Reports>;
  readonly demote: (member: Member, signal: Cancellation) => Promise<void>;
  readonly remove: (node: number, signal: Cancellation) => Promise<void>;
}

/** On the leader: removes the members that the orchestrator's file no longer lists and that it has stopped, one by one. */
export function retireSurplus(deps: RetirementDeps, file: string): BackgroundJob {
  const { raft, members, records, contacts, clock, log } = deps;
  /** When each surplus member was noticed, for those that have never answered this node. */
  let noticed = new Map<number, number>();
  let logged = '';
  const isStopped = ({ node }: Member) => {
    const last = contacts.of(node);
    const silentMs = last?.agoMs ?? clock.monotonicMs() - (noticed.get(node) ?? 0);
    return last?.report.details.stopPhase !== undefined || silentMs >= SILENT_MS;
  };
  return new BackgroundJob(deps, {
    name: 'surplus-members',
    everyMs: LOOK_MS,
    async run(signal) {
      const isActive = raft.status().role === 'leader' && !records.get(RESTORING_RECORD);
      const surplus = isActive ? await surplusOf(members.all(), file) : [];
      noticed = new Map(
        surplus.map(({ node }) => [node, noticed.get(node) ?? clock.monotonicMs()]),
      );
      if (surplus.length === 0) return 'again';
      const reports = await deps.reports(signal);
      const { node: self, membership } = raft.status();
      const stopped = surplus.filter((member) => member.node !== self && isStopped(member));
      const wanted = members.all().filter(({ node }) => !noticed.has(node));
      const due = stopped.filter(({ node }) => mayRetire(node, membership.voters, wanted, reports));
      // All lose their votes first, because a member believes its removal only if most voters that it knows confirm it.
      const voter = due.find(({ kind }) => kind === 'voter');
      const next = voter ?? due[0];
      const blocked = next === undefined ? stopped.map(({ name }) => name).join(', ') : '';
      if (blocked !== '' && blocked !== logged)
        log.warn(
          { members: blocked },
          'Keeping voters that are no longer wanted, because too few of the others work',
        );
      logged = blocked;
      if (next === undefined) return 'again';
      if (voter !== undefined) await deps.demote(voter, signal);
      else {
        await deps.remove(next.node, signal);
        log.warn({ member: next.name, file }, 'Removed a member that is no longer wanted');
      }
      return 0;
    },
  });
}

/** Whether a majority works both after this removal and after the last one. */
export function mayRetire(
  node: number,
  voters: readonly number[],
  wanted: readonly Pick<Member, 'node' | 'kind'>[],
  reports: Reports,
): boolean {
  const works = (voter: number) => voters.includes(voter) && supportsMajority(reports.get(voter));
  const next = voters.filter((voter) => voter !== node);
  const last = wanted.filter(({ kind }) => kind === 'voter').map((member) => member.node);
  return !voters.includes(node) || [next, last].every((all) => isMajority(all.filter(works), all));
}
