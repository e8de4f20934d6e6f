import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { SelectField, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import type { CallError } from '../components/post.ts';
import { Star } from '../components/star.tsx';
import { useResponse } from '../components/use-response.ts';
import { EmptyFolder } from '../secret/empty-folder.tsx';
import { FolderActions } from '../secret/folder-actions.tsx';
import {
  filterIn,
  filters,
  listFolder,
  listFolders,
  listSecrets,
} from '../secret/listed-secrets.ts';
import { holdsSecrets, locationOf, splitPath } from '../secret/location.ts';
import { ReachableNames } from '../secret/reachable-names.tsx';
import { pageOf, SearchBox } from '../secret/search-box.tsx';
import { SecretTable } from '../secret/secret-table.tsx';

/** A folder's own secrets and folders. Sorted by anything but their names, or filtered, all secrets below it. */
export function FolderPage({ path: input, query }: PageProps) {
  const path = input.endsWith('/') ? input : `${input}/`;
  const [within, name] = splitPath(path);
  const [loaded] = useResponse(() => locationOf(path), []);
  const [text, setText] = useState('');
  const [imports, setImports] = useState(0);
  const location = loaded.kind === 'failed' ? undefined : loaded.value;
  const hasSecrets = location === undefined || holdsSecrets(location.mount);
  const filter = filterIn(query);
  const order = query.get('order') ?? (filter === '' ? 'path' : 'problems');
  const show = (next: { readonly show?: string; readonly order?: string }) => {
    const all = { show: filter, order, ...next };
    const isUsual = all.order === (all.show === '' ? 'path' : 'problems');
    go(addressOf('folder', path, { ...all, order: isUsual ? '' : all.order }), 'instead');
  };
  return (
    <>
      <PageHead title={name} within={within}>
        {location !== undefined && hasSecrets && <Star path={path} />}
        {location !== undefined && hasSecrets && (
          <FolderActions
            path={path}
            location={location}
            onChange={() => setImports((count) => count + 1)}
          />
        )}
      </PageHead>
      {hasSecrets && (
        <div class="find-in">
          <SearchBox label={`Search in ${path}`} below={path} text={text} onText={setText} />
          {location?.mount.type === 'kv' && text.trim() === '' && (
            <SelectField
              label="Show"
              value={filter}
              options={Object.entries(filters).map(([one, { title }]) => [one, title] as const)}
              onValue={(next) => show({ show: next, order: next === '' ? 'path' : 'problems' })}
            />
          )}
        </div>
      )}
      {loaded.kind === 'failed' && <Closed error={loaded.error} path={path} />}
      {location !== undefined && !hasSecrets && (
        <p class="empty">The console has no page for engines of type {location.mount.type} yet.</p>
      )}
      {location !== undefined && hasSecrets && text.trim() === '' && (
        <SecretTable
          key={`${filter} ${order} ${imports}`}
          caption={path}
          below={path}
          order={order}
          onOrder={(next) => show({ order: next })}
          isDeleted={filter === 'deleted'}
          list={(after, limit) =>
            filter === '' && order === 'path'
              ? listFolder(path, location, after, limit)
              : listSecrets({ filter, below: path, order, after, limit })
          }
          listFolders={
            filter === '' && order === 'path' ? (after) => listFolders(path, after) : undefined
          }
          empty={
            filter === '' ? (
              <EmptyFolder path={path} />
            ) : (
              'No secrets in this folder match the filter.'
            )
          }
          refused={(error) => <Closed error={error} path={path} />}
        />
      )}
    </>
  );
}

/** Lets users who may read but not list a folder's secrets enter a name. */
function Closed({ error, path }: { readonly error: CallError; readonly path: string }) {
  if (error.code !== 'auth.permission-denied') return <Problem error={error} />;
  return (
    <ReachableNames path={path}>
      <section class="closed">
        <p>
          You do not have permission to list this folder. If you know a name in it, you can try to
          open it directly.
        </p>
        <Form
          class="inline"
          button="Open"
          onSubmit={async (typed) => go(pageOf(path + typed('name')))}
        >
          <TextField label={`Name in ${path}`} name="name" required />
        </Form>
      </section>
    </ReachableNames>
  );
}
