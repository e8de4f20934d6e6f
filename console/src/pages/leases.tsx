import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Empty } from '../components/empty.tsx';
import { TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { showToast, showWarnings } from '../components/toast.tsx';
import { useAction, useResponse } from '../components/use-response.ts';
import { lengthOf, When } from '../components/when.tsx';

/** Each lease of a page is looked up with a request of its own. */
const PAGE_MAX = 25;

type Row = Awaited<ReturnType<typeof load>>['rows'][number];

/** The leases below a prefix. A lease's id never goes into the address, because it is enough to renew the lease. */
export function LeasesPage({ path }: PageProps) {
  const prefix = path.replace(/[^/]$/, '$&/');
  const [wanted, setWanted] = useState({ after: '', id: '' });
  const [loaded, again] = useResponse(() => load(prefix, wanted), [wanted]);
  const [revoking, setRevoking] = useState('');
  const { error, run } = useAction();
  const {
    rows = [],
    next,
    mayList,
    mayRevokeAll,
  } = (loaded.kind !== 'failed' && loaded.value) || {};
  const find = async (id: string) =>
    id.endsWith('/') ? go(addressOf('leases', id)) : setWanted({ after: '', id });
  const name = ({ id, key }: Row) =>
    id.endsWith('/') ? <a href={addressOf('leases', id)}>{key}</a> : <code>{key}</code>;
  const buttons = ({ id, mayRenew, mayRevoke }: Row) => (
    <span class="buttons">
      {mayRenew && (
        <button
          type="button"
          aria-label={`Renew ${id}`}
          onClick={() => run(() => renew(id).then(again))}
        >
          Renew
        </button>
      )}
      {mayRevoke && (
        <button type="button" aria-label={`Revoke ${id}`} onClick={() => setRevoking(id)}>
          Revoke
        </button>
      )}
    </span>
  );
  return (
    <>
      <PageHead title={prefix === '' ? 'Leases' : `Leases of ${prefix}`}>
        {prefix !== '' && (
          <a class="button" href={addressOf('leases', prefix.replace(/[^/]*\/$/, ''))} data-escape>
            Up one level
          </a>
        )}
        {mayRevokeAll && (
          <button type="button" class="danger" onClick={() => setRevoking(prefix)}>
            Revoke all
          </button>
        )}
      </PageHead>
      <Form class="inline" button="Look up" onSubmit={(typed) => find(typed('id'))}>
        <TextField name="id" label="Lease ID or prefix" placeholder="database/creds/" />
      </Form>
      <Problem error={loaded.kind === 'failed' ? loaded.error : error} />
      {loaded.kind === 'here' && rows.length === 0 && (
        <Empty title={mayList ? 'No leases here' : 'Look up a lease by its ID'}>
          {mayList
            ? 'A lease appears when somebody logs in, or requests credentials from an engine.'
            : `Browsing requires list and sudo on sys/leases/lookup/${prefix}`}
        </Empty>
      )}
      {rows.length > 0 && (
        <Table
          caption="Leases"
          rows={rows}
          keyOf={({ id }) => id}
          columns={[
            { title: 'Name', isName: true, show: name },
            { title: 'Issued', show: ({ lease }) => lease && <When ms={lease.issuedAtMs} /> },
            { title: 'Expires', show: expiryOf },
            { title: '', isRight: true, show: buttons },
          ]}
        />
      )}
      {next && (
        <button type="button" class="go-to" onClick={() => setWanted({ after: next, id: '' })}>
          Next page
        </button>
      )}
      {revoking !== '' && (
        <FormDialog
          title={
            revoking === prefix
              ? 'Revoke all leases and tokens below this prefix?'
              : 'Revoke this lease?'
          }
          button="Revoke"
          isDangerous
          onSubmit={() => revoke(revoking)}
          onClose={() => setRevoking('')}
          onDone={() => setWanted({ after: '', id: '' })}
        >
          <p>
            The credentials of <code>{revoking}</code> stop working. This cannot be undone.
          </p>
        </FormDialog>
      )}
    </>
  );
}

function expiryOf({ lease }: Row) {
  if (lease?.why) return `Could not be revoked: ${lease.why}`;
  return lease && (lease.expiresAtMs === 0 ? 'Never' : <When ms={lease.expiresAtMs} />);
}

async function load(prefix: string, wanted: { readonly after: string; readonly id: string }) {
  const can = await rightsBelow(wanted.id.replace(/[^/]*$/, '') || prefix);
  const request = { prefix, after: wanted.after, limit: PAGE_MAX };
  const page = can.list && wanted.id === '' ? await call('lease.list', request) : undefined;
  const rows = (page?.keys ?? [wanted.id].filter(Boolean)).map(async (key) => {
    const id = wanted.id || prefix + key;
    if (id.endsWith('/')) return { id, key };
    const found = can.lookUp ? call('lease.lookup', { leaseId: id }) : undefined;
    // A listed lease may have expired since.
    const lease = await (page ? found?.catch(() => undefined) : found);
    // The lease of a login is renewed through its token.
    const mayRenew = can.renew && lease?.renewable !== false && !id.startsWith('auth/');
    return { id, key, lease, mayRenew, mayRevoke: can.revoke };
  });
  const next = page?.more ? page.keys.at(-1) : undefined;
  const mayRevokeAll = can.revokeAll && prefix !== '' && wanted.id === '';
  return { rows: await Promise.all(rows), next, mayList: can.list, mayRevokeAll };
}

async function rightsBelow(prefix: string) {
  const list = `sys/leases/lookup/${prefix}`;
  const pathsOf = (verb: string) =>
    [`sys/leases/${verb}`, `sys/${verb}`].flatMap((path) => [path, `${path}/${prefix}`]);
  const rights = await capabilitiesAt(
    ['lookup', 'renew', 'revoke', 'revoke-prefix'].flatMap(pathsOf),
  );
  const can = (verb: string, capability = 'update') =>
    pathsOf(verb).some((path) => may(rights, path, capability));
  return {
    list: may(rights, list, 'list') && may(rights, list, 'sudo'),
    lookUp: may(rights, 'sys/leases/lookup', 'update'),
    renew: can('renew'),
    revoke: can('revoke'),
    revokeAll: can('revoke-prefix') && can('revoke-prefix', 'sudo'),
  };
}

async function renew(leaseId: string): Promise<void> {
  const { leaseTtlMs, warnings } = await call('lease.renew', { leaseId });
  showToast(`The lease now expires in ${lengthOf(leaseTtlMs)}`);
  showWarnings(warnings);
}

async function revoke(id: string): Promise<void> {
  const { warnings } = await (id.endsWith('/')
    ? call('lease.revokePrefix', { prefix: id })
    : call('lease.revoke', { leaseId: id }));
  if (warnings.length === 0) showToast('Revoked');
  showWarnings(warnings);
}
