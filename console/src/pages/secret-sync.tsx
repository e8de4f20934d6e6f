import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Logo } from '../components/logo.tsx';
import type { ResponseFields } from '../components/messages.ts';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import { DestinationPage } from '../secret-sync/destination.tsx';
import { storeTitle } from '../secret-sync/store-title.ts';
import { SyncState } from '../secret-sync/sync-state.tsx';
import { readList } from '../settings/described.ts';
import { Presets } from '../settings/list-view.tsx';
import { SettingsPage } from './settings.tsx';

type Destination = ResponseFields<'sync.listStates'>['destinations'][number];

const DESTINATIONS = 'sys/sync/destinations/';
const EVERY_MS = 15_000;

/** Copies of secrets in other stores. Its address goes on with "add/FORM", or with the type and name of a store. */
export function SecretSyncPage({ path }: PageProps) {
  const [type = '', name = ''] = path.split('/');
  if (type === 'add')
    return (
      <SettingsPage path={DESTINATIONS} query={new URLSearchParams({ do: 'new', type: name })} />
    );
  if (name !== '') return <DestinationPage type={type} name={name} />;
  return <Overview />;
}

function Overview() {
  const [loaded] = useResponse(() => call('sync.listStates', {}), [], EVERY_MS);
  const [described] = useResponse(() => readList(DESTINATIONS), []);
  const list = described.kind === 'here' ? described.value : undefined;
  const mayAdd = list?.mayWrite === true;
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
          <Presets list={list} />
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
