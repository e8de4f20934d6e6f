import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { Notice, Problem } from '../components/notice.tsx';
import { PageHead } from '../components/page-head.tsx';
import type { PageProps } from '../components/page-props.ts';
import type { CallError } from '../components/post.ts';
import { Section } from '../components/section.tsx';
import { Star } from '../components/star.tsx';
import { showToast } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';
import { When } from '../components/when.tsx';
import { LastRequests, Programs, Rotation } from '../secret/facts.tsx';
import { DownloadButton, ImportButton } from '../secret/file-buttons.tsx';
import { dataPath, isGone, type OpenSecret, openSecret, readSecret } from '../secret/kv.ts';
import { LinkPermissions } from '../secret/link-permissions.tsx';
import { LinkNotices, Links } from '../secret/links.tsx';
import { type SecretLocation, splitPath } from '../secret/location.ts';
import { Share } from '../secret/share.tsx';
import { Tags } from '../secret/tags.tsx';
import { useChanges } from '../secret/use-changes.ts';
import { Values } from '../secret/values.tsx';
import { about, Versions } from '../secret/versions.tsx';
import { SyncsOf } from '../secret-sync/syncs-of.tsx';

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
        {secret?.rights.write === true && (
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
            : 'This version is deleted. You can restore it under Versions below.'}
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
          {rights.read && <Share location={location} version={version?.version ?? 0} />}
        </Values>
      )}
      {isVersioned && (
        <Tags
          tags={customMetadata}
          location={location}
          mayWrite={rights.writeMetadata}
          onChange={onChange}
        />
      )}
      <div class="sections">
        {metadata !== undefined && (
          <Section
            title="Versions"
            brief={`${metadata.versions.length} stored`}
            isOpen={version !== undefined && isGone(version)}
          >
            {() => <Versions path={path} secret={secret} metadata={metadata} onChange={onChange} />}
          </Section>
        )}
        {rights.audit && (
          <Section title="Recent requests">{() => <LastRequests path={path} />}</Section>
        )}
        {rights.programs && isVersioned && (
          <Section title="Programs that use it">
            {() => <Programs path={path} hasSyncs={!rights.copies} />}
          </Section>
        )}
        {rights.link && !isOld && version !== undefined && !isGone(version) && (
          <Section title="Links to other secrets">
            {() => <Links secret={secret} onChange={onChange} />}
          </Section>
        )}
        {rights.linkPermissions && (
          <Section title="Secrets that may link to it">
            {() => <LinkPermissions secret={secret} />}
          </Section>
        )}
        {rights.copies && (
          <Section title="Sync destinations">{() => <SyncsOf location={location} />}</Section>
        )}
        {rights.rotation && (
          <Section title="Rotation">
            {() => <Rotation location={location} mayRotate={rights.rotate} />}
          </Section>
        )}
        {(rights.deleteMetadata || (!isVersioned && rights.delete)) && (
          <Section title="Delete the whole secret">
            {() => <DeleteAll path={path} location={location} />}
          </Section>
        )}
      </div>
    </>
  );
}

function DeleteAll({
  path,
  location,
}: {
  readonly path: string;
  readonly location: SecretLocation;
}) {
  const [isConfirming, setConfirming] = useState(false);
  const [typed, setTyped] = useState('');
  const [within, name] = splitPath(path);
  const isVersioned = location.mount.type === 'kv';
  return (
    <>
      <p>All versions are deleted, with their owner and tags. This cannot be undone.</p>
      <button type="button" class="danger" onClick={() => setConfirming(true)}>
        Delete the whole secret
      </button>
      {isConfirming && (
        <FormDialog
          title={`Delete ${name} and all its versions?`}
          button="Delete permanently"
          isDangerous
          isReady={typed.trim() === name}
          onClose={() => setConfirming(false)}
          onSubmit={() => call(isVersioned ? 'kv.deleteMetadata' : 'kv1.delete', about(location))}
          onDone={() => {
            showToast(`${name} was deleted`);
            go(addressOf('folder', within));
          }}
        >
          <p>Programs that read it will fail. This cannot be undone.</p>
          <TextField
            label={`Type the name to confirm: ${name}`}
            value={typed}
            onValue={setTyped}
            autofocus
          />
        </FormDialog>
      )}
    </>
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
