import { addressOf } from '../components/address.ts';
import { call, capabilitiesAt, may } from '../components/call.ts';
import { DescribedRow } from '../components/described-row.tsx';
import { Logo } from '../components/logo.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { AddStore } from '../secret-sync/add-store.tsx';
import { DestinationPage } from '../secret-sync/destination.tsx';
import { STORE_FORMS, storeTitle } from '../secret-sync/store-forms.ts';
import { SyncState } from '../secret-sync/sync-state.tsx';

type Destination = ResponseFields<'sync.listStates'>['destinations'][number];

const EVERY_MS = 15_000;

/** Copies of secrets in other stores. Its address goes on with "add/FORM", or with the type and name of a store. */
export function SecretSyncPage({ path }: PageProps) {
  const [type = '', name = ''] = path.split('/');
  const form = type === 'add' ? STORE_FORMS[name] : undefined;
  if (form !== undefined) return <AddStore form={form} />;
  if (name !== '') return <DestinationPage type={type} name={name} />;
  return <Overview />;
}

function Overview() {
  const [loaded] = useResponse(() => call('sync.listStates', {}), [], EVERY_MS);
  const [rights] = useResponse(mayAddStore, []);
  const mayAdd = rights.kind === 'here' && rights.value;
  const destinations = loaded.kind === 'failed' ? undefined : loaded.value?.destinations;
  const isFirst = destinations?.length === 0;
  return (
    <>
      <PageHead title="Secret sync" />
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {destinations !== undefined && (!isFirst || !mayAdd) && (
        <Table
          caption="Destinations"
          rows={destinations}
          keyOf={({ type, name }) => `${type}/${name}`}
          empty="No destinations yet."
          columns={[
            { title: 'Destination', isName: true, show: StoreName },
            { title: 'Type', show: ({ type }) => storeTitle(type) },
            { title: 'Secrets', show: ({ secrets }) => secrets },
            { title: 'State', show: StoreState },
          ]}
        />
      )}
      {mayAdd && destinations !== undefined && (
        <section>
          <h2>{isFirst ? 'Where do your programs read secrets?' : 'Add another destination'}</h2>
          <ul class="rows described">
            {Object.entries(STORE_FORMS).map(([name, { type, title, about }]) => (
              <DescribedRow
                key={name}
                href={addressOf('copies', `add/${name}`)}
                type={type}
                title={title}
                about={about}
              />
            ))}
          </ul>
        </section>
      )}
    </>
  );
}

function StoreName({ type, name }: Destination) {
  return (
    <Logo of={type}>
      <a href={addressOf('copies', `${type}/${name}`)}>{name}</a>
    </Logo>
  );
}

function StoreState({ secrets, troubled, syncStatus, reason, ending }: Destination) {
  if (ending) return <>Being removed</>;
  if (secrets === 0) return <>Empty</>;
  const others = troubled > 1 ? `${troubled} secrets have problems` : '';
  return <SyncState status={syncStatus} reason={others || reason} />;
}

async function mayAddStore(): Promise<boolean> {
  const at = 'sys/sync/destinations/any/any';
  const rights = await capabilitiesAt([at, `${at}/test`]);
  return (
    may(rights, at, 'create') && may(rights, at, 'read') && may(rights, `${at}/test`, 'update')
  );
}
