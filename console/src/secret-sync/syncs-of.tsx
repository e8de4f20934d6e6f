import { addressOf } from '../components/address.ts';
import { call } from '../components/call.ts';
import { Problem } from '../components/notice.tsx';
import { Table } from '../components/table.tsx';
import { useResponse } from '../components/use-response.ts';
import type { SecretLocation } from '../secret/location.ts';
import { storeTitle } from './store-title.ts';
import { SyncState } from './sync-state.tsx';
import { type SyncedSecret, syncedSecrets } from './synced-secret.ts';

/** The stores that have a copy of a secret. */
export function SyncsOf({ location: { mount, inside } }: { readonly location: SecretLocation }) {
  const [loaded] = useResponse(() => syncsAt(mount.path, inside), []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  if (loaded.value === undefined) return null;
  return (
    <Table
      caption="Sync destinations"
      rows={loaded.value}
      keyOf={({ storeType, storeName }) => `${storeType}/${storeName}`}
      empty={
        <>
          This secret is not synced. To sync it, open a{' '}
          <a href={addressOf('copies')}>destination</a>.
        </>
      }
      columns={[
        { title: 'Destination', isName: true, show: StoreLink },
        { title: 'Synced as', show: NamesThere },
        { title: 'Synced version', show: ({ versionThere }) => versionThere || 'None' },
        {
          title: 'State',
          show: ({ status, reason, troubled }) => (
            <SyncState status={status} reason={reason} names={troubled} />
          ),
        },
      ]}
    />
  );
}

export async function hasSyncs({ mount, inside }: SecretLocation): Promise<boolean> {
  return (await syncsAt(mount.path, inside)).length > 0;
}

async function syncsAt(mount: string, secretName: string): Promise<readonly SyncedSecret[]> {
  return syncedSecrets(
    (await call('sync.getSecret', { mount, secretName })).associatedDestinations,
  );
}

function StoreLink({ storeType, storeName }: SyncedSecret) {
  return (
    <span class="two-lines">
      <a href={addressOf('copies', `${storeType}/${storeName}`)}>{storeName}</a>
      <span class="soft">{storeTitle(storeType)}</span>
    </span>
  );
}

const NAMES_MAX = 5;

export function NamesThere({ names }: Pick<SyncedSecret, 'names'>) {
  const more = names.length - NAMES_MAX;
  return (
    <>
      {names.slice(0, NAMES_MAX).join(', ')}
      {more > 0 && ` and ${more} more`}
    </>
  );
}
