import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Command } from '../components/command.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { exactly, When } from '../components/when.tsx';
import { MissingRecords } from '../operation/missing-records.tsx';
import { SyncState } from '../secret-sync/sync-state.tsx';
import { actionOf } from './actions.ts';
import type { OpenSecret } from './kv.ts';
import { about } from './versions.tsx';

/** The latest requests for the secret, from the audit logs of all nodes. */
export function LastRequests({ path }: { readonly path: string }) {
  const [loaded] = useResponse(
    () =>
      call('audit.search', {
        path,
        limit: 30,
        everywhere: true,
      }),
    [path],
  );
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { records, isPartial, missingBeforeMs } = loaded.value;
  return (
    <>
      {isPartial && (
        <p class="soft">
          Some nodes did not search all of their records, so requests may be missing. To see all of
          them, run <Command words={['audit', 'search', path]} />
        </p>
      )}
      <MissingRecords beforeMs={missingBeforeMs} />
      <Table
        caption="Recent requests"
        rows={records}
        keyOf={({ sequence, correlationId }) => `${sequence} ${correlationId}`}
        empty="No requests found in the audit log."
        columns={[
          { title: 'When', show: ({ timeMs }) => <When ms={timeMs} /> },
          { title: 'Who', isName: true, show: ({ name }) => name || 'Unknown' },
          {
            title: 'What',
            show: ({ operation, error }) =>
              `${actionOf(operation)}${error === '' ? '' : `: failed (${error})`}`,
          },
          { title: 'From', show: ({ remoteAddress }) => remoteAddress.replace(/:\d+$/, '') },
        ]}
      />
      <p>
        <a href={addressOf('audit', '', { path })}>Search the audit log</a>
      </p>
    </>
  );
}

/**
 * Lists which programs have which version. Some may not have the newest one yet.
 * @param props.hasSyncs also lists the copies in other stores, for people who may not see more of them.
 */
export function Programs(props: { readonly path: string; readonly hasSyncs: boolean }) {
  const { path, hasSyncs } = props;
  const [loaded] = useResponse(() => call('drift.get', { path }), [path]);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  const { holdings, copies } = loaded.value;
  return (
    <>
      <Table
        caption="Programs that use it"
        rows={holdings}
        keyOf={({ consumer, holder }) => `${consumer} ${holder}`}
        empty="No program has read it yet."
        columns={[
          { title: 'Who', isName: true, show: ({ consumer }) => consumer },
          {
            title: 'Version',
            show: ({ version, lagging }) => `${version}${lagging ? ', outdated' : ''}`,
          },
          { title: 'Last read', show: ({ seenAtMs }) => <When ms={seenAtMs} /> },
        ]}
      />
      {hasSyncs && copies.length > 0 && (
        <Table
          caption="Sync destinations"
          rows={copies}
          keyOf={({ destination }) => destination}
          empty=""
          columns={[
            { title: 'Destination', isName: true, show: ({ destination }) => destination },
            { title: 'Version', show: ({ version }) => version },
            {
              title: 'State',
              show: ({ lagging, syncStatus }) => (
                <SyncState
                  status={lagging && syncStatus === 'SYNCED' ? 'PENDING' : syncStatus}
                  reason=""
                />
              ),
            },
          ]}
        />
      )}
    </>
  );
}

/** Shows how the secret is rotated. */
export function Rotation({ location, rights }: OpenSecret) {
  const form = addressOf('settings', `${location.mount.path}/rotation/`, { do: 'new' });
  const [loaded, again] = useResponse(
    () => call('kv.getRotationState', about(location)),
    [location],
  );
  const [isAsking, setAsking] = useState(false);
  if (loaded.kind === 'failed')
    return loaded.error.code.endsWith('not-found') ? (
      <p class="empty">
        This secret is not rotated automatically.{' '}
        {rights.writeRotation && <a href={form}>Set up rotation</a>}
      </p>
    ) : (
      <Problem error={loaded.error} />
    );
  if (loaded.value === undefined) return null;
  const { lastRotationAtMs, nextRotationAtMs, phase, why, waitsFor, remedy } = loaded.value;
  return (
    <>
      <dl>
        <dt>Last rotated</dt>
        <dd>{lastRotationAtMs === 0 ? 'Not yet' : exactly(lastRotationAtMs)}</dd>
        <dt>Next rotation</dt>
        <dd>{nextRotationAtMs === 0 ? 'Not scheduled' : exactly(nextRotationAtMs)}</dd>
        {(phase !== 'resting' || why !== '') && (
          <>
            <dt>State</dt>
            <dd>{why === '' ? phase : `${phase}: ${why}`}</dd>
          </>
        )}
        {waitsFor !== '' && (
          <>
            <dt>Waiting for</dt>
            <dd>{waitsFor}</dd>
          </>
        )}
        {remedy && (
          <>
            <dt>How to fix</dt>
            <dd>{remedy}</dd>
          </>
        )}
      </dl>
      {rights.rotate && (
        <button type="button" onClick={() => setAsking(true)}>
          Rotate now
        </button>
      )}
      {isAsking && (
        <FormDialog
          title="Rotate the secret now?"
          button="Rotate"
          onClose={() => setAsking(false)}
          onDone={() => {
            showToast('The secret has a new value');
            again();
          }}
          onSubmit={() => call('kv.runRotation', about(location))}
        >
          <p>Programs that do not pick up the new value in time will fail.</p>
        </FormDialog>
      )}
    </>
  );
}
