import { useState } from 'preact/hooks';
import { allowedOf, call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { Empty } from '../components/empty.tsx';
import { TextField } from '../components/field.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import { type Column, Table } from '../components/table.tsx';
import { showToast, showWarnings } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';

type Item = ResponseFields<'deleted.list'>['items'][number];

const SHOWN_MAX = 200;

const columns: readonly Column<Item>[] = [
  { title: 'Path', isName: true, show: ({ path }) => <code>{path}</code> },
  { title: 'Type', show: ({ description }) => description },
  { title: 'Deleted', show: ({ deletedAtMs }) => <When ms={deletedAtMs} /> },
  {
    title: 'Purge',
    show: (item) => (item.needsConsent ? 'Only with consent' : <When ms={item.purgeAtMs} />),
  },
];

/** Lists the namespace's deleted items, and brings them back. */
export function DeletedPage() {
  const [loaded, reload] = useResponse(load, []);
  const [chosen, choose] = useState<Item>();
  const { items, mayUndelete } = (loaded.kind === 'failed' ? undefined : loaded.value) ?? {};
  const button = (item: Item) =>
    mayUndelete === true &&
    item.type !== 'state' && (
      <button type="button" aria-label={`Undelete ${item.path}`} onClick={() => choose(item)}>
        Undelete
      </button>
    );
  return (
    <>
      <PageHead title="Deleted items" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {items?.length === 0 && (
        <Empty title="No deleted items">
          If the cluster has a waiting time, deleted items stay here until it has passed.
        </Empty>
      )}
      {items !== undefined && items.length > SHOWN_MAX && (
        <Notice kind="warning">
          These are the latest {SHOWN_MAX} items. To see all, run{' '}
          <code>strongroom deleted list</code>
        </Notice>
      )}
      {items !== undefined && items.length > 0 && (
        <Table
          caption="Deleted items"
          columns={[...columns, { title: '', isRight: true, show: button }]}
          rows={items.slice(0, SHOWN_MAX)}
          keyOf={({ id }) => id}
        />
      )}
      {chosen !== undefined && (
        <FormDialog
          title={`Undelete ${chosen.path}?`}
          button="Undelete"
          onSubmit={(typed) => undelete(chosen, typed('as'))}
          onClose={() => choose(undefined)}
          onDone={reload}
        >
          {chosen.type !== 'key' && <p>Its data comes back. Tokens and leases stay revoked.</p>}
          {chosen.type !== 'setting' && (
            <TextField name="as" label="New name" hint="Only needed if the old one is taken." />
          )}
        </FormDialog>
      )}
    </>
  );
}

async function load() {
  const items: Item[] = [];
  let from = '';
  do {
    const page = await call('deleted.list', { from, settings: true });
    items.push(...page.items);
    from = page.next;
  } while (from !== '');
  const mayUndelete = (await allowedOf(['deleted.undelete'])).length > 0;
  return { items: items.sort((a, b) => b.deletedAtMs - a.deletedAtMs), mayUndelete };
}

async function undelete({ id }: Item, name: string): Promise<void> {
  const { path, warnings } = await call('deleted.undelete', { item: id, as: name });
  showToast(`Undeleted ${path}`);
  showWarnings(warnings);
}
