import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import type { ResponseFields } from '../components/messages.ts';
import { State } from '../components/state.tsx';
import { type Column, Table } from '../components/table.tsx';
import { environmentName } from './environment-name.ts';
import { MarkDialog } from './mark-dialog.tsx';

type Compared = ResponseFields<'kv.diff'>;
type Secret = Compared['secrets'][number];
type Row = Secret['fields'][number] & { readonly secret: Secret };

/** How many rows are rendered at a time. A large folder has tens of thousands. */
const PAGE_ROWS = 200;
const RESULTS: Readonly<Record<string, readonly [Parameters<typeof State>[0]['kind'], string]>> = {
  missing: ['danger', 'Missing'],
  different: ['warning', 'Different'],
  same: ['good', 'Same'],
  own: ['plain', 'Per environment'],
};
const CELLS: Readonly<Record<string, string>> = {
  missing: 'Missing',
  broken: 'Broken link',
  deleted: 'Deleted',
  present: 'Present',
  denied: 'No access',
};

/** A row for each field, and a column for each environment. */
export function ComparisonTable(props: {
  readonly folder: string;
  readonly compared: Compared;
  readonly hidesSame: boolean;
  readonly mayMark: boolean;
  readonly onChange: () => void;
}) {
  const { folder, compared, hidesSame, onChange } = props;
  const { paths, secrets } = compared;
  const [limit, setLimit] = useState(PAGE_ROWS);
  const [marked, setMarked] = useState<Row | undefined>();
  const rows = secrets.flatMap(rowsOf).filter(({ result }) => !hidesSame || result !== 'same');
  const columns: readonly Column<Row>[] = [
    {
      title: 'Field',
      isName: true,
      show: (row) => <FieldName secret={row.secret.name} field={row.name} />,
    },
    ...paths.map((path, at) => ({
      title: environmentName(folder, path),
      show: (row: Row) => <Cell row={row} at={at} path={path} />,
    })),
    { title: 'Result', show: ({ result }) => <Result result={result} /> },
    {
      title: '',
      isRight: true,
      show: (row) =>
        props.mayMark &&
        isMarkable(row) && (
          <button
            type="button"
            aria-label={`Keep separate: ${row.secret.name} ${row.name}`}
            onClick={() => setMarked(row)}
          >
            Keep separate
          </button>
        ),
    },
  ];
  return (
    <>
      <Table
        caption={`Fields in ${folder} by environment`}
        columns={columns}
        rows={rows.slice(0, limit)}
        keyOf={({ secret, name }) => `${secret.name}\n${name}`}
        empty={compared.complete ? 'No differences.' : 'Nothing to show.'}
      />
      {rows.length > limit && (
        <p class="more-rows">
          <button type="button" onClick={() => setLimit(limit + PAGE_ROWS)}>
            Show more
          </button>
          {limit} of {rows.length} fields
        </p>
      )}
      {marked !== undefined && (
        <MarkDialog
          field={marked.name}
          paths={paths
            .filter((_, at) => hasValue(marked, at))
            .map((path) => path + marked.secret.name)}
          onClose={() => setMarked(undefined)}
          onDone={onChange}
        />
      )}
    </>
  );
}

export function FieldName({ secret, field }: { readonly secret: string; readonly field: string }) {
  return (
    <>
      {secret !== '' && <span class="within">{secret} </span>}
      {field}
    </>
  );
}

/** A secret without visible fields still gets a row. */
function rowsOf(secret: Secret): readonly Row[] {
  const { fields, result, states } = secret;
  const shown = fields.length > 0 ? fields : [{ name: '', result, cells: states }];
  return shown.map((field) => ({ ...field, secret }));
}

function hasValue({ cells }: Row, at: number): boolean {
  return cells[at] !== 'missing' && cells[at] !== 'denied';
}

/** The list of marks has no way to write a comma, a final "*" or surrounding blanks as part of a name. */
function isMarkable({ name, result }: Row): boolean {
  return result === 'different' && name !== '' && !/,|^\s|[\s*]$/.test(name);
}

function Cell({
  row,
  at,
  path,
}: {
  readonly row: Row;
  readonly at: number;
  readonly path: string;
}) {
  const state = row.secret.states[at];
  const cell = state === 'deleted' ? state : (row.cells[at] ?? '');
  const kind = cell in CELLS ? cell : `letter ${row.result === 'different' ? cell : ''}`;
  const text = CELLS[cell] ?? cell;
  if (state === 'missing' || state === 'denied')
    return <span class={`compared ${kind}`}>{text}</span>;
  const secret = path + row.secret.name;
  return (
    <a class={`compared ${kind}`} href={addressOf('secret', secret)} title={`Open ${secret}`}>
      {text}
    </a>
  );
}

function Result({ result }: { readonly result: string }) {
  const [kind, text] = RESULTS[result] ?? ['plain', 'Unknown'];
  return <State kind={kind}>{text}</State>;
}
