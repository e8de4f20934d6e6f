import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Sparkline, useHistory } from '../components/sparkline.tsx';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { Numbers } from '../operation/numbers.tsx';
import { isRootNow, RootOnly } from '../operation/root-only.tsx';

type Member = ResponseFields<'cluster.status'>['members'][number];

const EVERY_MS = 5_000;
/** A node counts as late from this replication delay on, because people then notice that a change is missing. */
const LATE_MS = 2_000;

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
  if (loaded.value === undefined) return null;
  const { members, node } = loaded.value;
  // A read replica knows the leader only from the other nodes.
  const isLed = members.some(({ role }) => role === 'leader');
  const ill = members.filter(({ healthy }) => !healthy);
  const voters = members.filter(({ kind }) => kind === 'voter');
  const living = voters.filter(({ role }) => role !== 'unreachable').length;
  const spare = living - (Math.floor(voters.length / 2) + 1);
  const slowest = Math.max(0, ...members.map(({ lagMs }) => lagMs));
  return (
    <>
      {!isLed && (
        <Notice kind="problem">
          The cluster has no leader, so writes fail and only stale reads are served. The vault needs{' '}
          {Math.floor(voters.length / 2) + 1} of its {voters.length} voters. Start the unreachable
          ones.
        </Notice>
      )}
      {isLed && ill.length > 0 && (
        <Notice kind="warning">
          {names.format(ill.map(calledBy))} {ill.length === 1 ? 'needs' : 'need'} attention.{' '}
          <code>strongroom doctor</code> says what to do.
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
                : 'Writes stop if one more voter fails',
          },
          {
            title: 'Highest replication lag',
            value: slowest < 1 ? 'None' : lag(slowest),
            note:
              slowest < LATE_MS ? 'Changes reach every node quickly' : 'Some reads may be stale',
          },
        ]}
      />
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
          { title: 'Lag', show: behind },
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
  if (healthy) return <State kind="good">Healthy</State>;
  const isAway = role === 'unreachable';
  if (isAway)
    return (
      <>
        <State kind="danger">Unreachable</State> {reason}
      </>
    );
  return (
    <>
      <State kind="danger">{sealState === 'unsealed' ? 'Unhealthy' : 'Sealed'}</State> {reason}
    </>
  );
}

function behind({ role, lagMs, lagEntries }: Member): string {
  if (role === 'unreachable') return 'Unknown';
  if (role === 'leader' || (lagMs === 0 && lagEntries === 0)) return 'None';
  if (lagEntries === 0) return lag(lagMs);
  const changes = `${lagEntries.toLocaleString('en')} changes`;
  return lagMs === 0 ? changes : `${lag(lagMs)}, ${changes}`;
}

function lag(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
