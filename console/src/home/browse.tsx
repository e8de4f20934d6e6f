import { addressOf } from '../components/address.ts';
import { allowedOf, call } from '../components/call.ts';
import { Empty } from '../components/empty.tsx';
import { Icon } from '../components/icon.tsx';
import { Problem } from '../components/notice.tsx';
import { useResponse } from '../components/use-response.ts';
import { NameTiles } from '../secret/name-tiles.tsx';
import { type StartFolder, startFolders } from '../secret/reachable-names.tsx';
import { pageOf } from '../secret/search-box.tsx';

/** With more places to start from, their contents would push everything else off the page. */
const OPENED_MAX = 3;
const NAMES_SHOWN = 12;

/** The engines or folders in which the user begins. If there are few, it also shows what is in them. */
export function Browse() {
  const [loaded] = useResponse(startFolders, []);
  if (loaded.kind === 'failed') return <Problem error={loaded.error} />;
  const starts = loaded.value;
  if (starts === undefined) return null;
  if (starts.length === 0) return <NoEngines />;
  if (starts.length > OPENED_MAX)
    return <NameTiles paths={starts.map(({ path }) => path)} below="" />;
  return (
    <>
      {starts.map((start) => (
        <Opened key={start.path} {...start} />
      ))}
    </>
  );
}

function Opened({ path, description }: StartFolder) {
  const [loaded] = useResponse(
    () => call('inventory.list', { below: path, order: 'path', direct: true, limit: NAMES_SHOWN }),
    [],
  );
  // If this fails, the link still opens the folder, whose page reports the reason.
  const { secrets = [], next = '' } = loaded.kind === 'failed' ? {} : (loaded.value ?? {});
  return (
    <section class="start-folder">
      <header>
        <h2>
          <a class="row-name" href={pageOf(path)}>
            <Icon name={/^[^/]+\/$/.test(path) ? 'engine' : 'folder'} />
            <span class="path">{path}</span>
          </a>
        </h2>
        <span class="about">{description}</span>
        {next !== '' && (
          <a class="aside" href={pageOf(path)}>
            Show all
          </a>
        )}
      </header>
      <NameTiles paths={secrets.map((secret) => secret.path)} below={path} />
    </section>
  );
}

/** Shown in a new namespace, which has no engines yet. */
function NoEngines() {
  const [loaded] = useResponse(() => allowedOf(['namespace.mount']), []);
  if (loaded.kind !== 'here') return null;
  if (loaded.value.length === 0)
    return (
      <p class="empty">
        There are no folders here that you can list. If you know the path of a secret, type it
        above.
      </p>
    );
  const form = addressOf('settings', 'sys/mounts/', { do: 'new', type: 'kv' });
  return (
    <Empty
      title="No place for secrets yet"
      action={
        <a class="button strong" href={form}>
          Enable a secrets engine
        </a>
      }
    >
      A key-value engine stores secrets in folders, with their earlier versions.
    </Empty>
  );
}
