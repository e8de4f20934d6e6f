import { addressOf } from '../components/address.ts';
import { capabilitiesAt, may } from '../components/call.ts';
import { Icon } from '../components/icon.tsx';
import { useResponse } from '../components/use-response.ts';
import { DownloadButton, ImportButton } from './file-buttons.tsx';
import { holdsSecrets, reachableMounts, type SecretLocation } from './location.ts';
import { browse } from './reachable-names.tsx';

const WHO = 'sys/who-can';

/** The button for a new secret. Only shown to users who may create one in some folder. */
export function NewSecret() {
  const [loaded] = useResponse(mayCreateSecrets, []);
  if (loaded.kind === 'failed' || loaded.value !== true) return null;
  return <NewLink path="" />;
}

/** Whether the user may create secrets in some folder. */
export async function mayCreateSecrets(): Promise<boolean> {
  const mounts = (await reachableMounts()).filter(holdsSecrets);
  const found = await Promise.all(mounts.map(({ path }) => browse(`${path}/`)));
  return found.some(({ mayCreate }) => mayCreate);
}

function NewLink({ path }: { readonly path: string }) {
  return (
    <a class="button strong" href={addressOf('new', path)}>
      <Icon name="plus" />
      New secret
    </a>
  );
}

/** What the user may do with a folder. Nothing else is offered. */
export function FolderActions(props: {
  readonly path: string;
  readonly location: SecretLocation;
  readonly onChange: () => void;
}) {
  const { path, location, onChange } = props;
  const { mount, inside } = location;
  const listed = mount.type === 'kv' ? `${mount.path}/metadata/${inside}` : path;
  const [loaded] = useResponse(async () => {
    const [{ mayCreate }, rights] = await Promise.all([
      browse(path),
      capabilitiesAt([WHO, listed]),
    ]);
    return {
      mayCreate,
      mayList: may(rights, listed, 'list'),
      maySeeAccess: may(rights, WHO, 'read') && may(rights, WHO, 'sudo'),
    };
  }, [path]);
  if (loaded.kind !== 'here') return null;
  const { mayCreate, mayList, maySeeAccess } = loaded.value;
  return (
    <>
      {maySeeAccess && (
        <a class="button" href={addressOf('access', path)}>
          Who has access
        </a>
      )}
      {mayList && mount.type === 'kv' && (
        <a class="button" href={addressOf('compare', path)}>
          Compare
        </a>
      )}
      {mayList && <DownloadButton location={location} />}
      {mayCreate && <ImportButton location={location} onChange={onChange} />}
      {mayCreate && <NewLink path={path} />}
    </>
  );
}
