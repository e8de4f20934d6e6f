import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { SameAction } from '../components/same-action.tsx';
import { saveFile } from '../components/save-file.ts';
import { State } from '../components/state.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { AuditChart } from '../operation/audit-chart.tsx';
import {
  type AuditFilter,
  type AuditFound,
  asCsv,
  asJson,
  daysIn,
  displayPath,
  type Found,
  KINDS,
  searchAudit,
  searchFurther,
  searchToEnd,
  TIMES,
} from '../operation/audit-search.ts';
import { MissingRecords } from '../operation/missing-records.tsx';
import { actionOf } from '../secret/actions.ts';

const SHOWN = 50;

/** Shows who read and changed what, and what was refused. */
export function AuditPage({ query }: PageProps) {
  return (
    <>
      <PageHead title="Audit log" />
      <Search query={query} />
    </>
  );
}

function Search({ query }: Pick<PageProps, 'query'>) {
  const [filter, setFilter] = useState<AuditFilter>({
    path: query.get('path') ?? '',
    who: query.get('who') ?? '',
    // Without a filter for a secret or person, most records would be routine requests of programs.
    only: query.get('only') ?? (query.has('path') || query.has('who') ? '' : 'changes'),
    days: query.get('days') ?? '7',
  });
  const [typed, setTyped] = useState(filter);
  const change = (next: Partial<AuditFilter>) => setTyped({ ...typed, ...next });
  const search = async (next: AuditFilter) => {
    const wanted = { ...next, path: next.path.trim(), who: next.who.trim() };
    setFilter(wanted);
    // People also paste tokens here to find their use, so the person stays out of the address.
    const { who: _, ...others } = wanted;
    go(addressOf('audit', '', others), 'instead');
  };
  const choose = (next: Partial<AuditFilter>) => {
    change(next);
    void search({ ...typed, ...next });
  };
  return (
    <>
      <Form class="inline" button="Search" onSubmit={() => search(typed)}>
        <TextField
          label="Path"
          value={typed.path}
          onValue={(path) => change({ path })}
          placeholder="secret/team/"
          autocapitalize="none"
        />
        <TextField
          label="Who"
          value={typed.who}
          onValue={(who) => change({ who })}
          placeholder="ana"
          autocapitalize="none"
        />
        {(
          [
            ['What', 'only', KINDS],
            ['When', 'days', TIMES],
          ] as const
        ).map(([label, field, options]) => (
          <SelectField
            key={field}
            label={label}
            value={typed[field]}
            options={options}
            onValue={(value) => choose({ [field]: value })}
          />
        ))}
      </Form>
      <Records key={JSON.stringify(filter)} filter={filter} />
    </>
  );
}

function Records({ filter }: { readonly filter: AuditFilter }) {
  const [loaded] = useResponse(() => searchAudit(filter), []);
  const [further, setFurther] = useState<Found | undefined>();
  const [count, setCount] = useState(SHOWN);
  const { isDoing, error, run } = useAction();
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return <p class="soft">Searching</p>;
  const found = further ?? loaded.value;
  const { records, mayHaveMore, isPartial, missingBeforeMs, knowsNames } = found;
  const more = () =>
    run(async () => {
      if (count >= records.length) setFurther(await searchFurther(filter, found));
      setCount(count + SHOWN);
    });
  const save = (ending: string, textOf: (all: readonly AuditFound[]) => string) =>
    run(async () => {
      const all = await searchToEnd(filter, found);
      setFurther(all);
      saveFile(`audit-${new Date().toISOString().slice(0, 10)}.${ending}`, textOf(all.records));
      const { length } = all.records;
      const saved =
        length === 1 ? '1 record exported' : `${length.toLocaleString('en')} records exported`;
      showToast(
        all.mayHaveMore ? `Only the newest ${saved}. Narrow the search to export the rest` : saved,
      );
    });
  return (
    <>
      {isPartial && (
        <p class="soft">
          Records may be missing, because some nodes did not respond or returned partial results.
        </p>
      )}
      <MissingRecords beforeMs={missingBeforeMs} />
      <AuditChart found={found} />
      {!knowsNames && (
        <p class="soft">
          A node has not indexed the names of all secrets, so names and the contents of folders may
          be missing.
        </p>
      )}
      <div class="secret-table">
        <Table
          caption="Audit log"
          rows={records.slice(0, count)}
          keyOf={({ sequence, correlationId }) => `${sequence} ${correlationId}`}
          empty={
            filter.path === ''
              ? 'No records found.'
              : 'No records found. In a folder, only secrets that still exist and that you may list are found.'
          }
          columns={[
            { title: 'Who', isName: true, show: Who },
            {
              title: 'What',
              show: (record) => (
                <span class="unbroken">
                  <Action one={record} />
                </span>
              ),
            },
            { title: 'Where', show: displayPath },
            { title: 'When', show: ({ timeMs }) => <When ms={timeMs} /> },
            {
              title: 'From',
              show: ({ remoteAddress }) => (
                <span class="unbroken">{remoteAddress.replace(/:\d+$/, '')}</span>
              ),
            },
          ]}
        />
      </div>
      <Problem error={error} />
      {records.length > 0 && (
        <div class="answers">
          {(mayHaveMore || count < records.length) && (
            <button type="button" aria-disabled={isDoing} onClick={more}>
              Show more
            </button>
          )}
          <button
            type="button"
            class="quiet"
            aria-disabled={isDoing}
            onClick={() => save('csv', asCsv)}
          >
            Export as CSV
          </button>
          <button
            type="button"
            class="quiet"
            aria-disabled={isDoing}
            onClick={() => save('jsonl', asJson)}
          >
            Export full records
          </button>
        </div>
      )}
      <SameAction
        words={[
          'audit',
          'search',
          ...(filter.path === '' ? [] : [filter.path]),
          ...(filter.who === '' ? [] : ['--who', filter.who]),
          ...(filter.only === '' ? [] : ['--only', filter.only]),
          ...(filter.days === '' ? [] : ['--since', `${filter.days}d`]),
        ]}
        api={{
          method: 'GET',
          path: 'sys/audit/search',
          query: {
            path: filter.path,
            below: filter.path === '' ? '' : 'true',
            who: filter.who,
            only: filter.only,
            from: filter.days === '' ? '' : `${Math.floor(daysIn(filter) / 1000)}`,
            everywhere: 'true',
          },
        }}
      />
    </>
  );
}

function Who({ name, displayName, record }: AuditFound) {
  const unnamed = JSON.parse(record).auth?.isFromAbove ? 'From a namespace above' : 'Not logged in';
  return <span class="unbroken">{name || displayName || unnamed}</span>;
}

const OUTCOMES: Readonly<Record<string, readonly ['warning' | 'danger', string]>> = {
  'auth.approval-needed': ['warning', 'Needs approval'],
  'auth.permission-denied': ['danger', 'Denied'],
};

function Action({ one }: { readonly one: AuditFound }) {
  const { operation, error } = one;
  if (JSON.parse(one.record).response?.mfaRequestId) return <>Asked for a second factor</>;
  if (error === '') return <>{actionOf(operation)}</>;
  const [kind, text] = OUTCOMES[error] ?? ['danger', 'Failed'];
  return (
    <>
      <State kind={kind}>{text}</State> {actionOf(operation)}
    </>
  );
}
