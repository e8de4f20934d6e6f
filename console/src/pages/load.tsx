import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { SelectField } from '../components/field.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { Sparkline, useHistory } from '../components/sparkline.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { lengthOf, When } from '../components/when.tsx';
import { useNodeNames } from '../operation/node-names.ts';
import { isRootNow, RootOnly } from '../operation/root-only.tsx';

/** Shows the clients with the most requests, their limits, and locked-out users. */
export function LoadPage() {
  if (!isRootNow())
    return (
      <>
        <PageHead title="Load and limits" />
        <RootOnly page="load" />
      </>
    );
  return (
    <>
      <PageHead title="Load and limits" />
      <Traffic />
      <Quotas />
      <Locked />
    </>
  );
}

type Row = ResponseFields<'cluster.top'>['rows'][number];

const GROUPS = [
  ['identity', 'Person or program'],
  ['address', 'Address'],
  ['mount', 'Engine'],
  ['operation', 'Operation'],
] as const;
const EVERY_MS = 3_000;
const ROWS = 15;

function Traffic() {
  const [by, setBy] = useState<string>('identity');
  const nameOf = useNodeNames();
  const load = () =>
    call('cluster.top', {
      by,
      limit: ROWS,
    });
  const [loaded] = useResponse(load, [by], EVERY_MS);
  const rates = useHistory(loaded, ({ rows }) =>
    rows.map((row) => [keyOf(row), Number(row.requestsPerSecond)]),
  );
  const title = GROUPS.find(([one]) => one === by)?.[1] ?? '';
  return (
    <section>
      <h2>Busiest clients now</h2>
      {loaded.kind === 'failed' ? (
        <Problem error={loaded.error} />
      ) : (
        <>
          <div class="filters">
            <SelectField label="Group by" value={by} options={GROUPS} onValue={setBy} />
          </div>
          {loaded.value !== undefined && (
            <>
              {loaded.value.silentNodes.length > 0 && (
                <Notice kind="warning">
                  These nodes did not respond and are not included:{' '}
                  {loaded.value.silentNodes.map(nameOf).join(', ')}
                </Notice>
              )}
              <Table
                caption="Busiest clients now"
                rows={loaded.value.rows}
                keyOf={keyOf}
                empty="There were no requests in the last few seconds."
                columns={[
                  { title, isName: true, show: (row) => groupOf(row, by) },
                  {
                    title: 'Trend',
                    show: (row) => (
                      <Sparkline
                        values={rates(keyOf(row))}
                        format={(rate) => `${rate} per second`}
                      />
                    ),
                  },
                  {
                    title: 'Requests per second',
                    isRight: true,
                    show: (row) => row.requestsPerSecond,
                  },
                  {
                    title: 'Denied or failed',
                    isRight: true,
                    show: (row) => row.failuresPerSecond,
                  },
                ]}
              />
            </>
          )}
        </>
      )}
    </section>
  );
}

function keyOf({ entityId, accessor, address, namespace, mount, operation }: Row): string {
  return JSON.stringify([entityId, accessor, address, namespace, mount, operation]);
}

function groupOf(row: Row, by: string): string {
  const many = (text: string) => (text === '*' ? 'Too many to list' : text);
  const inside = row.namespace === '' ? '' : `${row.namespace}: `;
  switch (by) {
    case 'address':
      return many(row.address) || 'Unknown';
    case 'mount':
      return `${inside}${row.mount || 'The vault itself'}`;
    case 'operation':
      return row.operation;
    default:
      return `${inside}${row.name || many(row.entityId) || row.accessor || 'Unauthenticated'}`;
  }
}

const QUOTAS_MAX = 50;

function Quotas() {
  const load = async () => {
    const { names } = await call('cluster.listRateQuotas', {
      limit: QUOTAS_MAX,
    });
    return await Promise.all(names.map((name) => call('cluster.getRateQuota', { name })));
  };
  const [loaded] = useResponse(load, []);
  return (
    <section>
      <div class="section-head">
        <h2>Rate limits</h2>
        <a href={addressOf('settings', 'sys/quotas/rate-limit/')}>Manage rate limits</a>
      </div>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {loaded.kind !== 'failed' && loaded.value !== undefined && (
        <Table
          caption="Rate limits"
          rows={loaded.value}
          keyOf={({ name }) => name}
          empty={
            <>
              No rate limits are set, so one program can overload the vault.{' '}
              <a href={addressOf('settings', 'sys/quotas/rate-limit/')}>Add a rate limit</a>
            </>
          }
          columns={[
            { title: 'Name', isName: true, show: ({ name }) => name },
            {
              title: 'Applies to',
              show: ({ path, role, address }) =>
                [path || 'Everything', role && `role ${role}`, address && `from ${address}`]
                  .filter((one) => one !== '')
                  .join(', '),
            },
            {
              title: 'Limit',
              show: ({ rate, intervalMs }) =>
                `${rate} in ${intervalMs === 0 || intervalMs === 1000 ? 'a second' : lengthOf(intervalMs)}`,
            },
            {
              title: 'When exceeded',
              show: ({ blockMs }) =>
                blockMs === 0
                  ? 'Blocked until the next interval'
                  : `Blocked for ${lengthOf(blockMs)}`,
            },
          ]}
        />
      )}
    </section>
  );
}

type LockedName = ResponseFields<'cluster.lockedNames'>['names'][number];

function Locked() {
  const [loaded, again] = useResponse(() => call('cluster.lockedNames'), []);
  const { isDoing, error, run } = useAction();
  const unlock = ({ accessor, name }: LockedName) =>
    run(async () => {
      await call('cluster.unlockName', { method: accessor, name });
      showToast(`${name} can log in again`);
      again();
    });
  return (
    <section>
      <h2>Locked out</h2>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      <Problem error={error} />
      {loaded.kind !== 'failed' && loaded.value !== undefined && (
        <Table
          caption="Locked out"
          rows={loaded.value.names}
          keyOf={({ name, accessor }) => `${accessor} ${name}`}
          empty="No users are locked out. Users appear here after too many failed logins."
          columns={[
            { title: 'Name', isName: true, show: ({ name }) => name },
            { title: 'Auth method', show: ({ method }) => method },
            { title: 'Until', show: ({ untilMs }) => <When ms={untilMs} /> },
            {
              title: '',
              isRight: true,
              show: (row) => (
                <button
                  type="button"
                  class="quiet"
                  disabled={isDoing}
                  aria-label={`Unlock ${row.name}`}
                  onClick={() => unlock(row)}
                >
                  Unlock
                </button>
              ),
            },
          ]}
        />
      )}
    </section>
  );
}
