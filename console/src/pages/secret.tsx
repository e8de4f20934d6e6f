import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import type { CallError } from '../components/post.ts';
import { Star } from '../components/star.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { DeleteButton } from '../secret/delete-button.tsx';
import { DownloadButton, ImportButton } from '../secret/file-buttons.tsx';
import { dataPath, isGone, type OpenSecret, openSecret, readSecret } from '../secret/kv.ts';
import { LinkNotices, Links } from '../secret/links.tsx';
import { splitPath } from '../secret/location.ts';
import { Share } from '../secret/share.tsx';
import { Tags } from '../secret/tags.tsx';
import { useChanges } from '../secret/use-changes.ts';
import { Values } from '../secret/values.tsx';
import { Versions } from '../secret/versions.tsx';

/** A secret with all its details except its values. */
export function SecretPage({ path, query }: PageProps) {
  const version = Math.trunc(Number(query.get('version'))) || 0;
  return <VersionPage key={version} path={path} version={version} />;
}

function VersionPage({ path, version }: { readonly path: string; readonly version: number }) {
  const [loaded, again] = useResponse(() => openSecret(path, version), []);
  const [within, name] = splitPath(path);
  const secret = loaded.kind === 'failed' ? undefined : loaded.value;
  return (
    <>
      <PageHead title={name} within={within}>
        {secret !== undefined && <Star path={path} />}
        {secret?.rights.whoCan === true && (
          <a class="button" href={addressOf('access', path)}>
            Who has access
          </a>
        )}
        {secret?.rights.read === true && version === 0 && (
          <>
            <DownloadButton location={secret.location} />
            {secret.rights.write && <ImportButton location={secret.location} onChange={again} />}
          </>
        )}
        {secret !== undefined && version === 0 && <DeleteButton secret={secret} onChange={again} />}
        {(secret?.rights.write || secret?.rights.patch) && (
          <a class="button strong" href={addressOf('edit', path)}>
            Edit
          </a>
        )}
      </PageHead>
      {loaded.kind === 'failed' && <NotOpen error={loaded.error} path={path} version={version} />}
      {secret !== undefined && <Opened path={path} secret={secret} onChange={again} />}
    </>
  );
}

function Opened(props: {
  readonly path: string;
  readonly secret: OpenSecret;
  readonly onChange: () => void;
}) {
  const { path, secret, onChange } = props;
  const { location, rights, names, version, metadata, customMetadata } = secret;
  const isVersioned = location.mount.type === 'kv';
  const { writtenBy = '' } =
    metadata?.versions.find((candidate) => candidate.version === version?.version) ?? {};
  const newest = metadata?.currentVersion ?? version?.version;
  const [newestBefore] = useState(newest);
  useChanges(location, secret.revision, onChange);
  const isOld = version !== undefined && newest !== undefined && version.version !== newest;
  // The newest version is requested without its number, because the vault only then records who has it.
  const readVersion = async () => {
    const content = await readSecret(location, isOld ? version.version : 0);
    if (isVersioned && !isOld && !rights.someFields && content.version !== version?.version)
      onChange();
    return content;
  };
  return (
    <>
      {version !== undefined && (
        <p class="soft">
          Version {version.version}, written <When ms={version.createdAtMs} />
          {writtenBy !== '' && ` by ${writtenBy}`}
          {version.deletedAtMs !== 0 && !isGone(version) && (
            <>
              {' '}
              and expires <When ms={version.deletedAtMs} />
            </>
          )}
          .
        </p>
      )}
      {!isVersioned && (
        <p class="soft">
          This engine stores only one version, and cannot list fields without reading their values.
        </p>
      )}
      {newest !== undefined && newestBefore !== undefined && newest > newestBefore && (
        <Notice kind="fact">Version {newest} was saved while you had this page open.</Notice>
      )}
      {rights.someFields && (
        <Notice kind="fact">You may read only some fields. This secret may have more.</Notice>
      )}
      {isOld && (
        <Notice kind="warning">
          This is an older version. <a href={addressOf('secret', path)}>Open version {newest}</a>
        </Notice>
      )}
      <LinkNotices links={secret.links} mount={location.mount.path} />
      {version !== undefined && isGone(version) ? (
        <Notice kind="warning">
          {version.destroyed
            ? 'This version was destroyed. Its values cannot be restored.'
            : `This version is deleted. ${rights.undelete ? 'You can restore it.' : 'You lack the permission to restore it.'}`}
        </Notice>
      ) : (
        // The key makes sure that values of one version are never shown for another.
        <Values
          key={version?.version}
          names={rights.someFields ? undefined : names}
          mayRead={rights.read || rights.someFields}
          needs={dataPath(location)}
          read={readVersion}
        >
          {rights.share && <Share location={location} version={version?.version ?? 0} />}
        </Values>
      )}
      {isVersioned && (
        <Tags
          tags={customMetadata}
          location={location}
          mayWrite={rights.writeMetadata || rights.patchMetadata}
          onChange={onChange}
        />
      )}
      <Details {...props} isCurrent={!isOld && version !== undefined && !isGone(version)} />
    </>
  );
}

const nothing = () => null;
const LOADING = {
  LastRequests: nothing,
  Programs: nothing,
  LinkPermissions: nothing,
  SyncsOf: nothing,
  Rotation: nothing,
};

/** Shows one kind of detail at a time, and loads only that. */
function Details(props: Parameters<typeof Opened>[0] & { readonly isCurrent: boolean }) {
  const { path, secret, isCurrent, onChange } = props;
  const { location, rights, metadata } = secret;
  const [chosen, choose] = useState('Versions');
  const needsMore = chosen !== 'Versions';
  const [loaded] = useResponse(
    async () => needsMore && (await import('../secret/more-details.tsx')),
    [needsMore],
  );
  const { LastRequests, Programs, LinkPermissions, SyncsOf, Rotation } =
    (loaded.kind === 'here' && loaded.value) || LOADING;
  const parts = Object.entries({
    Versions: metadata && <Versions {...props} metadata={metadata} />,
    'Recent requests': rights.audit && <LastRequests path={path} />,
    Programs: rights.programs && location.mount.type === 'kv' && (
      <Programs path={path} hasSyncs={!rights.copies} />
    ),
    Links: rights.link && isCurrent && <Links secret={secret} onChange={onChange} />,
    'Linked from': rights.linkPermissions && <LinkPermissions secret={secret} />,
    'Sync destinations': rights.copies && <SyncsOf location={location} />,
    Rotation: rights.rotation && <Rotation {...secret} />,
  }).filter(([, part]) => part);
  if (parts.length === 0) return null;
  return (
    <section class="details" aria-label="Details">
      <div class="segments">
        {parts.map(([title]) => (
          <button
            key={title}
            type="button"
            aria-pressed={title === chosen}
            onClick={() => choose(title)}
          >
            {title}
          </button>
        ))}
      </div>
      {loaded.kind === 'failed' && <Problem error={loaded.error} />}
      {parts.find(([title]) => title === chosen)?.[1]}
    </section>
  );
}

function NotOpen(props: {
  readonly error: CallError;
  readonly path: string;
  readonly version: number;
}) {
  const { error, path, version } = props;
  if (!error.code.endsWith('not-found')) return <Problem error={error} />;
  return (
    <Notice kind="fact">
      {version === 0 ? (
        <>
          There is no secret at this path. You can{' '}
          <a href={addressOf('folder', `${path}/`)}>open it as a folder</a>, or{' '}
          <a href={addressOf('new', path)}>create a secret here</a>.
        </>
      ) : (
        <>
          Version {version} was not found. It was never written, or is no longer stored.{' '}
          <a href={addressOf('secret', path)}>Open the latest version</a>
        </>
      )}
    </Notice>
  );
}
