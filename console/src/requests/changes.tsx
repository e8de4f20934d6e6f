import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { State } from '../components/state.tsx';
import { type Column, Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';

type Change = ResponseFields<'approval.getChanges'>['changes'][number];

const KINDS: Readonly<Record<string, 'good' | 'danger'>> = {
  add: 'good',
  remove: 'danger',
  unlink: 'danger',
};

const COLUMNS: readonly Column<Change & { readonly isFirst: boolean }>[] = [
  {
    title: 'Secret',
    isName: true,
    show: ({ path, isFirst }) => <span class={isFirst ? '' : 'unseen'}>{path}</span>,
  },
  { title: 'Field', show: ({ field }) => field },
  { title: 'Action', show: (change) => <Action change={change} /> },
];
const VALUES: readonly Column<Change>[] = [
  {
    title: 'Before',
    show: ({ field, action, before }) =>
      field !== '' && !/^add$|link$/.test(action) && <Value json={before} />,
  },
  {
    title: 'After',
    show: ({ field, action, after }) =>
      field !== '' && KINDS[action] !== 'danger' && <Value json={after} />,
  },
];

/** The table of changes of a request. Values load on demand, because the audit log records that as a read. */
export function Changes({ accessor }: { readonly accessor: string }) {
  const [values, setValues] = useState(false);
  const [loaded] = useResponse(
    async () => ({ ...(await call('approval.getChanges', { accessor, values })), values }),
    [values],
  );
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined || loaded.value.changes.length === 0) return null;
  const { changes, truncated } = loaded.value;
  return (
    <section class="panel">
      <div class="section-head">
        <h2>What changes</h2>
        <button type="button" onClick={() => setValues(!values)}>
          {values ? 'Hide values' : 'Show values'}
        </button>
      </div>
      {truncated && <Notice kind="warning">The request has more changes than can be shown.</Notice>}
      <Table
        caption="What the request changes"
        columns={values && loaded.value.values ? [...COLUMNS, ...VALUES] : COLUMNS}
        rows={changes.map((one, at) => ({ ...one, isFirst: one.path !== changes[at - 1]?.path }))}
        keyOf={({ path, field, action }) => `${path}\n${field}\n${action}`}
      />
    </section>
  );
}

function Action({ change: { field, action } }: { readonly change: Change }) {
  const text = action.charAt(0).toUpperCase() + action.slice(1);
  return field === '' ? (
    <span>{text}</span>
  ) : (
    <State kind={KINDS[action] ?? 'warning'}>{text}</State>
  );
}

function Value({ json }: { readonly json: string }) {
  return json === '' ? <span class="soft">Hidden</span> : <code class="value">{json}</code>;
}
