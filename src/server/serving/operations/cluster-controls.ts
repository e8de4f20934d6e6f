import {
  type Cancellation,
  CancelSource,
  invalidRequest,
  StrongroomError,
  utf8Bytes,
  withTimeout,
} from '../../../lib/index.ts';
import type { NodeId, RaftNode } from '../../../raft/index.ts';
import { type ClusterControls, permits } from '../../../vault/index.ts';
import { bestOf, isFit, whyUnfit } from '../../cluster/leadership/fitness.ts';
import {
  HOLD_DOWN,
  PREFERENCE_RECORD,
  preferredNodes,
  readPreference,
} from '../../cluster/leadership/preferred-region.ts';
import { type LastContacts, lastReportedLeader } from '../../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../../cluster/peers/peer-request.ts';
import type { Member } from '../../cluster/records/member.ts';
import {
  encodeMember,
  grantedHostsRecord,
  type Members,
  memberRecord,
} from '../../cluster/records/members.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { allowedFormat, finishUpgrade } from '../../cluster/upgrades/formats-in-use.ts';
import type { HostGrants } from '../../members/addresses/host-grants.ts';
import type { CertificateIssuer } from '../../members/certificate-issuer.ts';
import type { Admission } from '../../members/joining/admission.ts';
import { moreHosts, promotion } from '../../members/member-actions.ts';
import type { MembershipKeeper } from '../../members/membership-keeper.ts';
import { describeMember, describeRegions } from './describe-members.ts';
import { inRounds } from './in-rounds.ts';

const CHANGE_MS = 20_000;
const WRITE_MS = 15_000;
const RETURNS =
  'Leadership returns to the preferred region after its hold-down time; "strongroom operator prefer-region --clear" prevents that';

export interface ClusterControlsDeps {
  readonly self: { readonly clusterId: string; readonly node: number };
  readonly nodeItself: ClusterControls['nodeItself'];
  readonly otherNodes: ClusterControls['otherNodes'];
  readonly scrub: ClusterControls['scrub'];
  readonly verify: ClusterControls['verify'];
  readonly issuer: Pick<CertificateIssuer, 'trusted'>;
  readonly hostGrants: Pick<HostGrants, 'allow'>;
  /** Where other nodes reach this one. */
  readonly peerAddress: string;
  /** This node's Raft instance. Only voters have one. */
  readonly raft: RaftNode | undefined;
  readonly keeper: () => MembershipKeeper | undefined;
  readonly members: Members;
  readonly records: SystemRecords;
  readonly admission: Admission;
  readonly contacts: Pick<LastContacts, 'of'>;
  readonly leader: () => number;
  readonly report: () => NodeReport;
  /** The report of every node; undefined for one that does not answer. */
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
}

/** Implements the `cluster.*` operations. */
export function createClusterControls(deps: ClusterControlsDeps): ClusterControls {
  return {
    nodeItself: deps.nodeItself,
    otherNodes: deps.otherNodes,
    scrub: deps.scrub,
    verify: deps.verify,
    status: inRounds(async () => {
      const reports = await deps.reports(new CancelSource());
      const own = deps.report();
      const leader = deps.leader();
      const commit = Math.max(
        ...[...reports.values()].map((report) => report?.commit ?? 0),
        own.commit,
      );
      const members = deps.members
        .all()
        .map((member) =>
          describeMember(member, reports.get(member.node), commit, deps.contacts.of(member.node)),
        );
      const preference = readPreference(deps.records);
      return {
        revision: own.applied,
        clusterId: deps.self.clusterId,
        leader,
        term: own.term,
        commit,
        node: deps.self.node,
        members,
        regions: describeRegions(members, reports),
        preferredRegion: preference?.region ?? '',
        holdDownMs: preference?.holdDownMs ?? 0,
      };
    }),
    actions: {
      promote: (node) => promotion(requireMember(deps, node)),
      allowHosts: ({ node, hosts }) => moreHosts(deps.records, requireMember(deps, node), hosts),
    },
    async address() {
      const { apiAddress = '', apiPlaintext } = await deps.nodeItself.configuration();
      // The oldest member, because the leader changes.
      const [first] = deps.members.all();
      return `${apiPlaintext === true ? 'http' : 'https'}://${first?.apiAddress ?? apiAddress}`;
    },
    async discover({ signal }) {
      const own = deps.report();
      const isConnectedReplica = deps.raft === undefined && own.details.inOutage !== true;
      const leader = isConnectedReplica ? await reportedLeader(deps, signal) : own.leader;
      const nodes = deps.members.all().map(({ node, name, apiAddress, region, kind }) => {
        const isSelf = node === deps.self.node;
        return { name, apiAddress, region, kind, isLeader: node === leader, isSelf };
      });
      return { revision: own.applied, nodes };
    },
    locate() {
      const { clusterId, node } = deps.self;
      return { node, clusterId, peerAddress: deps.peerAddress };
    },
    ...joinControls(deps),
    ...changeControls(deps),
  };
}

/** Admits nodes, and allows their hosts. */
function joinControls(deps: ClusterControlsDeps) {
  return {
    async createJoinToken(_context, request) {
      return deps.admission.createJoinToken(request);
    },
    async listJoinTokens() {
      const found = await deps.admission.tokens.list();
      const joinTokens = found.map(({ id, kind, region, name, hosts = [], expiresAtMs }) => {
        return { id, kind, region, name, hosts: [...hosts], expiresAtMs };
      });
      return { joinTokens };
    },
    async withdrawJoinToken(_context, { id }) {
      await deps.admission.tokens.withdraw(id);
      return {};
    },
    async allowHosts(_context, { node, hosts }) {
      requireMember(deps, node);
      await deps.hostGrants.allow(node, hosts);
      return {};
    },
    async join({ remoteAddress, signal }, request) {
      const input = { ...request, from: remoteAddress };
      const permit = await deps.admission.permitToJoin(input);
      const lost = await deps.admission.lostMember(input);
      if (lost !== undefined) await removeMember(deps, lost, signal);
      const { member, certificate } = await permits.run(permit, () => deps.admission.join(input));
      deps.keeper()?.nudge();
      return {
        node: member.node,
        clusterId: deps.self.clusterId,
        certificate,
        caCertificate: deps.issuer.trusted(),
        kind: member.kind,
        region: member.region,
        members: deps.members.all().map((one) => describeMember(one, undefined, 0)),
        keyProof: await deps.admission.proofFor(input, certificate),
      };
    },
  } satisfies Partial<ClusterControls>;
}

/** Changes who votes and who leads, and finishes an upgrade. */
function changeControls(deps: ClusterControlsDeps) {
  return {
    async promote(context, { node }) {
      const member = requireMember(deps, node);
      if (member.kind === 'replica') await refuseSilentReplica(deps, member, context.signal);
      await changeKind(deps, member, 'voter', context.signal);
      await until(deps, () => membership(deps).voters.includes(node as NodeId), context.signal, {
        change: `promote node ${node}`,
        stuck: 'it has not caught up yet; it will vote as soon as it has',
      });
      return {};
    },
    async demote(context, { node }) {
      const member = requireMember(deps, node);
      refuseReplica(member);
      refuseLastVoter(deps, node, 'demote');
      await takeVote(deps, member, context.signal);
      return {};
    },
    async remove({ signal }, { node }) {
      await removeMember(deps, node, signal);
      return {};
    },
    async finishUpgrade({ signal }) {
      using limit = withTimeout(signal, WRITE_MS);
      const isChanged = await finishUpgrade(deps, limit);
      return { isChanged, dataFormat: allowedFormat(deps.records) };
    },
    async preferRegion({ signal }, { region, holdDownMs }) {
      const record = region === '' ? undefined : encodePreference(deps, region, holdDownMs);
      using limit = withTimeout(signal, WRITE_MS);
      await deps.records.write(new Map([[PREFERENCE_RECORD, record]]), new Map(), limit);
      return {};
    },
    async stepDown(context, { node }) {
      const raft = requireRaft(deps);
      // A client repeats the request if the transfer took long, and the repetition then reaches the new leader.
      if (node === deps.self.node) {
        // Only a majority can confirm that this node has not been replaced.
        await raft.readIndex({ signal: context.signal });
        if (raft.status().role === 'leader') return {};
      }
      if (node !== 0) requireMember(deps, node);
      const reports = await deps.reports(context.signal);
      if (node !== 0) refuseUnfit(node, reports.get(node));
      const next = node === 0 ? fittest(deps, reports) : (node as NodeId);
      const preferred = preferredNodes(deps).filter((id) =>
        membership(deps).voters.includes(id as NodeId),
      );
      await raft.transferLeadership(next);
      return preferred.length === 0 || preferred.includes(next ?? 0) ? {} : { warnings: [RETURNS] };
    },
  } satisfies Partial<ClusterControls>;
}

export async function removeMember(
  deps: ClusterControlsDeps,
  node: number,
  signal: Cancellation,
  otherChanges: ReadonlyMap<string, Uint8Array | undefined> = new Map(),
): Promise<void> {
  // A client that gave up waiting may repeat the request, and must not get the error that there is no such member.
  const isGoing = deps.members.get(node) === undefined && wasMember(deps, node);
  if (!isGoing) {
    const member = requireMember(deps, node);
    if (member.kind !== 'replica') refuseLastVoter(deps, node, 'remove');
    // The node loses its vote first, which may still be needed, because without a record it cannot talk to others.
    if (member.kind === 'voter') await takeVote(deps, member, signal);
    const forgotten = [memberRecord(node), grantedHostsRecord(node)];
    const changes = new Map(otherChanges);
    for (const name of forgotten) changes.set(name, undefined);
    await write(deps, changes, signal);
  }
  deps.keeper()?.nudge();
  const gone = () => {
    const { voters, learners } = membership(deps);
    return !voters.includes(node as NodeId) && !learners.includes(node as NodeId);
  };
  await until(deps, gone, signal, {
    change: `remove node ${node}`,
    stuck: 'the change is recorded and will be applied when a majority can be reached',
  });
}

function encodePreference(
  deps: ClusterControlsDeps,
  region: string,
  requestedMs: number,
): Uint8Array {
  const holdDownMs =
    requestedMs || (readPreference(deps.records)?.holdDownMs ?? HOLD_DOWN.defaultMs);
  if (holdDownMs < HOLD_DOWN.minMs || holdDownMs > HOLD_DOWN.maxMs)
    throw invalidRequest('Cannot prefer the region: the hold-down time must be from 1s to 1h');
  const voters = deps.members.all().filter(({ kind }) => kind === 'voter');
  const regions = new Set(voters.map((voter) => voter.region));
  if (!regions.has(region))
    throw invalidRequest(
      `Cannot prefer region "${region}": it has no voter. Voters are in ${[...regions].join(', ')}; "strongroom operator members promote" adds one`,
    );
  return utf8Bytes(JSON.stringify({ region, holdDownMs }));
}

/** The leader that a replica names. 0: none. */
async function reportedLeader(deps: ClusterControlsDeps, signal: Cancellation): Promise<number> {
  const newest = () => lastReportedLeader(deps.contacts, deps.members.all());
  // A replica that has just started has no reports yet.
  if (newest() === undefined) await deps.reports(signal);
  return newest() ?? 0;
}

function requireMember(deps: ClusterControlsDeps, node: number): Member {
  const member = deps.members.get(node);
  if (member !== undefined) return member;
  throw new StrongroomError(
    'cluster.unknown-member',
    `Cannot change node ${node}: it is not a member; strongroom operator members list shows them`,
  );
}

function requireRaft(deps: ClusterControlsDeps): RaftNode {
  if (deps.raft !== undefined) return deps.raft;
  throw new StrongroomError('raft.not-leader', 'Cannot do this on a read replica: it never leads');
}

function membership(deps: ClusterControlsDeps) {
  return requireRaft(deps).status().membership;
}

/** Whether Raft still has a node that is not a member any more, or has removed it. */
function wasMember(deps: ClusterControlsDeps, node: number): boolean {
  const { voters, learners, removed } = membership(deps);
  return [...voters, ...learners, ...removed].includes(node as NodeId);
}

function refuseReplica(member: Member): void {
  if (member.kind !== 'replica') return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot demote node ${member.node}: it is a read replica, and has no vote`,
  );
}

/** Refuses to promote a replica that does not answer, which would block every later change. */
async function refuseSilentReplica(
  deps: ClusterControlsDeps,
  { node }: Member,
  signal: Cancellation,
): Promise<void> {
  if ((await deps.reports(signal)).has(node)) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot promote node ${node}: it is unreachable`,
  );
}

function refuseLastVoter(deps: ClusterControlsDeps, node: number, change: string): void {
  const { voters } = membership(deps);
  if (voters.length > 1 || !voters.includes(node as NodeId)) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot ${change} node ${node}: it is the last voter, and a cluster needs at least one`,
  );
}

/** The best next leader, according to the voters' reports. If none is fit, Raft chooses. */
function fittest(
  deps: ClusterControlsDeps,
  reports: ReadonlyMap<number, NodeReport | undefined>,
): NodeId | undefined {
  const { voters } = membership(deps);
  return bestOf(reports.values(), voters, deps.self.node, preferredNodes(deps))?.node as
    | NodeId
    | undefined;
}

/** Refuses to hand leadership to an unfit node, which would hand it back. If the node does not answer, Raft decides. */
function refuseUnfit(node: number, report: NodeReport | undefined): void {
  if (report === undefined || isFit(report)) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot transfer leadership to node ${node}: ${whyUnfit(report)}`,
  );
}

/** Hands over leadership before the leader is demoted or removed. The client then repeats its request. */
async function handOverLeadership(
  deps: ClusterControlsDeps,
  node: number,
  signal: Cancellation,
): Promise<void> {
  if (node !== deps.self.node) return;
  await requireRaft(deps).transferLeadership(fittest(deps, await deps.reports(signal)));
  signal.throwIfAborted();
  throw new StrongroomError(
    'raft.not-leader',
    `Node ${node} was the leader and has transferred leadership; the new leader makes the change`,
  );
}

/** Resolves once the node has no vote any more and a majority of the others knows that. */
export async function takeVote(
  deps: ClusterControlsDeps,
  member: Member,
  signal: Cancellation,
): Promise<void> {
  const { node } = member;
  await handOverLeadership(deps, node, signal);
  await changeKind(deps, member, 'learner', signal);
  const done = () => {
    const { membership, settled } = requireRaft(deps).status();
    return settled && !membership.voters.includes(node as NodeId);
  };
  await until(deps, done, signal, {
    change: `demote node ${node}`,
    stuck: 'the change is recorded and will be applied when a majority can be reached',
  });
}

async function changeKind(
  deps: ClusterControlsDeps,
  member: Member,
  kind: Member['kind'],
  signal: Cancellation,
): Promise<void> {
  const changed = encodeMember({ ...member, kind });
  await write(deps, new Map([[memberRecord(member.node), changed]]), signal);
  deps.keeper()?.nudge();
}

async function write(
  deps: ClusterControlsDeps,
  changes: ReadonlyMap<string, Uint8Array | undefined>,
  signal: Cancellation,
): Promise<void> {
  using limit = withTimeout(signal, WRITE_MS);
  if (await deps.records.update(changes, limit)) return;
  throw new StrongroomError(
    'cluster.change-refused',
    'Cannot change the member: somebody else changed it at the same time; list the members and retry',
  );
}

/** Resolves once `holds` returns true. It is called at each change of Raft's status. */
async function until(
  deps: ClusterControlsDeps,
  holds: () => boolean,
  signal: Cancellation,
  words: { readonly change: string; readonly stuck: string },
): Promise<void> {
  if (holds()) return;
  const raft = requireRaft(deps);
  using limit = withTimeout(signal, CHANGE_MS);
  await new Promise<void>((resolve, reject) => {
    const unsubscribe = raft.onStatusChange(() => {
      if (holds()) done(resolve);
    });
    const abandon = () =>
      done(() =>
        reject(
          new StrongroomError(
            'cluster.change-refused',
            `Could not ${words.change} within ${CHANGE_MS} ms: ${words.stuck}`,
          ),
        ),
      );
    const done = (end: () => void) => {
      unsubscribe();
      limit.removeEventListener('abort', abandon);
      end();
    };
    limit.addEventListener('abort', abandon, { once: true });
    if (limit.aborted) abandon();
    else if (holds()) done(resolve);
  });
}
