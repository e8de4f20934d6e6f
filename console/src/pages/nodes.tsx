import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Sparkline, useHistory } from '../components/sparkline.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { lengthOf, When } from '../components/when.tsx';
import { Numbers } from '../operation/numbers.tsx';
import { Regions } from '../operation/regions.tsx';
import { isRootNow, RootOnly } from '../operation/root-only.tsx';

type Member = ResponseFields<'cluster.status'>['members'][number];

const EVERY_MS = 5_000;
/** A node counts as late from this replication delay on, because people then notice that a change is missing. */
const LATE_MS = 2_000;

const UNKNOWN = 'Unknown';

const names = new Intl.ListFormat('en');

/** Every node with its delay. Those with problems come first. */
export function NodesPage() {
  return (
    <>
      <PageHead title="Nodes" />
      {isRootNow() ? <Nodes /> : <RootOnly page="nodes" />}
    </>
  );
}

function Nodes() {
  const [loaded] = useResponse(() => call('cluster.status'), [], EVERY_MS);
  const lags = useHistory(loaded, ({ members }) =>
    members.filter(({ role }) => role !== 'unreachable').map(({ node, lagMs }) => [node, lagMs]),
  );
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  // The previous report would still say that this node serves.
  if (loaded.kind === 'waiting' && loaded.problem?.code === 'seal.sealed') return null;
  if (loaded.value === undefined) return null;
  const { members, node } = loaded.value;
  // A read replica knows the leader only from the other nodes.
  const isLed = members.some(({ role }) => role === 'leader');
  const ill = members.filter(({ healthy, outage }) => !healthy || outage);
  const voters = members.filter(({ kind }) => kind === 'voter');
  const living = voters.filter(({ role }) => role !== 'unreachable').length;
  const spare = living - (Math.floor(voters.length / 2) + 1);
  const slowest = Math.max(
    0,
    ...members.map(({ lagMs, outage, stateAgeMs }) => (outage ? (stateAgeMs ?? lagMs) : lagMs)),
  );
  const isLagKnown = members.every((member) => behind(member) !== UNKNOWN);
  return (
    <>
      {!isLed && (
        <Notice kind="problem">
          This node reaches no leader, so writes fail and only stale reads are served. The vault
          needs {Math.floor(voters.length / 2) + 1} of its {voters.length} voters. Start the
          unreachable ones, or repair the network.
        </Notice>
      )}
      {isLed && ill.length > 0 && (
        <Notice kind="warning">
          {names.format(ill.map(calledBy))} {ill.length === 1 ? 'needs' : 'need'} attention.{' '}
          <a href={addressOf('doctor')}>See what to do</a>
        </Notice>
      )}
      <Numbers
        facts={[
          {
            title: 'Healthy nodes',
            value: `${members.length - ill.length} of ${members.length}`,
            note:
              ill.length === 0
                ? 'All nodes are healthy'
                : `${names.format(ill.map(calledBy))} ${ill.length === 1 ? 'is' : 'are'} unhealthy`,
          },
          {
            title: 'Failure tolerance',
            value: Math.max(0, spare),
            note:
              spare > 0
                ? 'This many voters can fail without stopping writes'
                : spare < 0
                  ? 'The majority is lost'
                  : 'Writes stop if one more voter fails',
          },
          {
            title: 'Highest replication lag',
            value: isLagKnown ? lagOrNone(slowest) : UNKNOWN,
            note:
              isLagKnown && slowest < LATE_MS
                ? 'Changes reach every node quickly'
                : 'Some reads may be stale',
          },
        ]}
      />
      {(loaded.value.regions.length > 1 || members.some(({ kind }) => kind === 'replica')) && (
        <Regions
          status={loaded.value}
          describe={(member) => <TreeEntry member={member} members={members} />}
        />
      )}
      <Table
        caption="Nodes"
        rows={[...members].sort(
          (a, b) =>
            Number(a.healthy) - Number(b.healthy) ||
            a.region.localeCompare(b.region) ||
            a.node - b.node,
        )}
        keyOf={(member) => member.node}
        columns={[
          {
            title: 'Node',
            isName: true,
            show: (member) => (
              <span class="two-lines">
                {calledBy(member)}
                <span class="soft">
                  {member.region || 'No region'}
                  {member.node === node && ', this node'}
                </span>
              </span>
            ),
          },
          { title: 'Role', show: (member) => <span class="whole">{roleOf(member)}</span> },
          { title: 'State', show: (member) => <Health member={member} /> },
          { title: 'Lag', show: (member) => <span class="whole">{behind(member)}</span> },
          {
            title: 'Lag trend',
            show: (member) => <Sparkline values={lags(member.node)} format={lag} top={LATE_MS} />,
          },
          {
            title: 'Version',
            show: ({ version }) => version && <span class="whole">{version}</span>,
          },
          {
            title: 'Certificate expires',
            show: ({ certificateEndsMs: ms }) => (ms === 0 ? 'Not reported' : <When ms={ms} />),
          },
        ]}
      />
    </>
  );
}

function TreeEntry(props: { readonly member: Member; readonly members: readonly Member[] }) {
  const { member, members } = props;
  const { role, lastContactMs } = member;
  const source = members.find(({ node }) => node === member.source);
  const contact = typeof lastContactMs === 'number' ? `${lengthOf(lastContactMs)} ago` : 'unknown';
  const facts = [
    roleOf(member),
    source && `fed by ${calledBy(source)}`,
    role === 'unreachable' ? `last contact ${contact}` : `lag: ${behind(member).toLowerCase()}`,
  ];
  return (
    <span class="two-lines">
      {calledBy(member)}
      <span class="soft">{facts.filter(Boolean).join(', ')}</span>
    </span>
  );
}

function calledBy({ name, node }: Member): string {
  return name === '' ? `node ${node}` : name;
}

const ROLES: Readonly<Record<string, string>> = {
  leader: 'Leader',
  follower: 'Voter',
  candidate: 'Voter, candidate for leader',
  replica: 'Read replica',
};

function roleOf({ role, kind }: Member): string {
  if (kind === 'learner') return 'Joining as a voter';
  return ROLES[role] ?? (kind === 'voter' ? 'Voter' : 'Read replica');
}

function Health({ member }: { readonly member: Member }) {
  const { healthy, role, sealState, reason } = member;
  if (healthy && member.outage) return <State kind="warning">Cut off or catching up</State>;
  if (healthy) return <State kind="good">Healthy</State>;
  if (role === 'unreachable') return <State kind="danger">Unreachable</State>;
  return (
    <>
      <State kind="danger">{sealState === 'unsealed' ? 'Unhealthy' : 'Sealed'}</State>{' '}
      {reason.replace(/^it is sealed(?:: )?/, '')}
    </>
  );
}

function behind({ role, lagMs, lagEntries, outage, stateAgeMs }: Member): string {
  if (role === 'unreachable') return UNKNOWN;
  if (outage) return typeof stateAgeMs === 'number' ? lengthOf(stateAgeMs) : UNKNOWN;
  if (role === 'leader' || (lagMs === 0 && lagEntries === 0)) return 'None';
  if (lagEntries === 0) return lag(lagMs);
  const changes = `${lagEntries.toLocaleString('en')} changes`;
  return lagMs === 0 ? changes : `${lag(lagMs)}, ${changes}`;
}

function lagOrNone(ms: number): string {
  return ms < 1 ? 'None' : lag(ms);
}

function lag(ms: number): string {
  if (ms >= 120_000) return lengthOf(ms);
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
