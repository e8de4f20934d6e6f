import { addressOf } from '../components/address.ts';
import { capabilitiesAt, may } from '../components/call.ts';
import { useResponse } from '../components/use-response.ts';
import { DownloadButton, ImportButton } from './file-buttons.tsx';
import type { SecretLocation } from './location.ts';
import { NewLink } from './new-secret.tsx';
import { browse } from './reachable-names.tsx';

const WHO = 'sys/who-can';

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
