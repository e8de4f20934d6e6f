import type { ComponentChildren } from 'preact';
import type { ResponseFields } from '../components/messages.ts';
import { State } from '../components/state.tsx';
import { lengthOf } from '../components/when.tsx';

type Status = ResponseFields<'cluster.status'>;
type Member = Status['members'][number];
type Region = Status['regions'][number];

/** What each region serves now, and which node feeds which replica. */
export function Regions(props: {
  readonly status: Status;
  readonly describe: (member: Member) => ComponentChildren;
}) {
  const { regions, members, preferredRegion } = props.status;
  const list = (region: Region, depth: number, source?: number): ComponentChildren => {
    const fed = members.filter(
      (member) =>
        region.tree.some((entry) => entry.node === member.node && entry.depth === depth) &&
        (source === undefined || member.source === source),
    );
    if (fed.length === 0) return null;
    return (
      <ul>
        {fed.map((member) => (
          <li key={member.node}>
            {props.describe(member)}
            {list(region, depth + 1, member.node)}
          </li>
        ))}
      </ul>
    );
  };
  return (
    <div class="regions">
      {regions.map((region) => (
        <section key={region.name} class="panel" aria-label={`Region ${region.name}`}>
          <h2>{region.name || 'No region'}</h2>
          <p>
            <Serves region={region} />{' '}
            {preferredRegion !== '' && region.name === preferredRegion && (
              <State kind="plain">Preferred for the leader</State>
            )}
          </p>
          {list(region, 0)}
        </section>
      ))}
    </div>
  );
}

function Serves({ region: { serves, outageLeftMs } }: { readonly region: Region }) {
  const left = `for up to ${lengthOf(outageLeftMs)}`;
  if (serves === 'all') return <State kind="good">Serves reads and writes</State>;
  if (serves === 'nothing') return <State kind="danger">Serves nothing</State>;
  if (serves === 'allowed-mounts')
    return (
      <>
        <State kind="warning">Serves allowed mounts</State> {left}, without writes.
      </>
    );
  return (
    <>
      <State kind="warning">Unknown</State>{' '}
      {outageLeftMs > 0 && `If it is cut off, it serves allowed mounts ${left}.`}
    </>
  );
}
