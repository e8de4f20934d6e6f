import { useState } from 'preact/hooks';
import {
  csvOf,
  cycloneDxOf,
  type KeyRegister,
  readKeyRegister,
  registerRows,
} from '../../../src/formats/reports/index.ts';
import { call } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { saveFile } from '../components/save-file.ts';
import { State } from '../components/state.tsx';
import { type Column, Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';

type Key = KeyRegister['keys'][number];

const ROWS_STEP = 200;

/** Shows every key and CA that the user may read, those that need attention first. */
export function KeyRegisterPage() {
  const [loaded] = useResponse(
    () => readKeyRegister((after) => call('inventory.listKeys', { after })),
    [],
  );
  const register = loaded.kind === 'failed' ? undefined : loaded.value;
  return (
    <>
      <PageHead title="Key register">
        {register !== undefined && (
          <>
            <button
              type="button"
              onClick={() => saveFile('keys.csv', csvOf(registerRows(register)))}
            >
              Export as CSV
            </button>
            <button
              type="button"
              onClick={() => saveFile('keys.cdx.json', cycloneDxOf(register, Date.now()))}
            >
              Export as CycloneDX
            </button>
          </>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {register !== undefined && <Register {...register} />}
    </>
  );
}

function Register({ keys, unseen }: KeyRegister) {
  const [count, setCount] = useState(ROWS_STEP);
  const sorted = [...keys].sort((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)));
  return (
    <>
      <Table
        caption="Keys"
        rows={sorted.slice(0, count)}
        keyOf={({ path, version }) => `${path} ${version}`}
        columns={columns}
      />
      {keys.length > count && (
        <p class="more-rows">
          <button type="button" onClick={() => setCount(count + ROWS_STEP)}>
            Show more
          </button>
        </p>
      )}
      <section>
        <h2>Not seen</h2>
        <ul>
          {unseen.map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      </section>
    </>
  );
}

const needsAttention = ({ flags, state }: Key) => state === 'active' && flags.length > 0;
const timeOr = (ms: number, otherwise: string) => (ms > 0 ? <When ms={ms} /> : otherwise);
const twoLines = (first: string, second: string) => (
  <div>
    {first}
    <br />
    <small>{second}</small>
  </div>
);

const columns: readonly Column<Key>[] = [
  {
    title: 'Key',
    isName: true,
    show: ({ path, version, purpose }) =>
      twoLines(version === '' ? path : `${path} (${version.slice(0, 8)})`, purpose),
  },
  {
    title: 'Algorithm',
    show: ({ algorithm, strengthBits }) =>
      twoLines(algorithm, strengthBits > 0 ? `${strengthBits}-bit strength` : 'Unknown strength'),
  },
  { title: 'Place', show: ({ place }) => place },
  { title: 'Introduced', show: ({ createdAtMs }) => timeOr(createdAtMs, 'Unknown') },
  { title: 'Next rotation', show: ({ rotatesAtMs }) => timeOr(rotatesAtMs, 'None') },
  { title: 'Expires', show: ({ endsAtMs }) => timeOr(endsAtMs, 'Never') },
  {
    title: 'State',
    show: (key) => (
      <State kind={needsAttention(key) ? 'warning' : 'plain'}>
        {key.flags.join(', ').replaceAll('-', ' ') || key.state}
      </State>
    ),
  },
];
