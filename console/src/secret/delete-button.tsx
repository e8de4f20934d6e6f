import { useState } from 'preact/hooks';
import { addressOf, go } from '../components/address.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, TextField } from '../components/field.tsx';
import { showToast } from '../components/toast.tsx';
import { deleteVersion, isGone, type OpenSecret } from './kv.ts';
import { splitPath } from './location.ts';
import { about, restoreVersion } from './versions.tsx';

interface Props {
  readonly secret: OpenSecret;
  readonly onChange: () => void;
}

/** Deletes the newest version or the whole secret, and restores the version, as far as the user may. */
export function DeleteButton(props: Props) {
  const { location, rights, version } = props.secret;
  const [isOpen, setOpen] = useState(false);
  const isDeleted = version !== undefined && isGone(version);
  const mayKeep =
    !isDeleted && (rights.deleteNewest || (rights.deleteVersions && version !== undefined));
  return (
    <>
      {isDeleted && !version.destroyed && rights.undelete && (
        <button
          type="button"
          onClick={() => restoreVersion(location, version.version, props.onChange)}
        >
          Restore
        </button>
      )}
      {(mayKeep || rights.erase) && (
        <button type="button" onClick={() => setOpen(true)}>
          Delete
        </button>
      )}
      {isOpen && <DeleteDialog {...props} mayKeep={mayKeep} onClose={() => setOpen(false)} />}
    </>
  );
}

function DeleteDialog(props: Props & { readonly mayKeep: boolean; readonly onClose: () => void }) {
  // The question stays about the version that the user saw.
  const [{ secret, mayKeep, onChange, onClose }] = useState(props);
  const { location, rights, version } = secret;
  const [isErasing, setErasing] = useState(!mayKeep);
  const [typed, setTyped] = useState('');
  const [within, name] = splitPath(`${location.mount.path}/${location.inside}`);
  const erase = async () => {
    await call(location.mount.type === 'kv' ? 'kv.deleteMetadata' : 'kv1.delete', about(location));
    showToast(`${name} was deleted`);
    go(addressOf('folder', within));
  };
  const remove = async () => {
    await deleteVersion(secret, version?.version);
    const undo = version && (() => restoreVersion(location, version.version, onChange));
    showToast(`${name} was deleted`, rights.undelete ? undo : undefined);
    onChange();
  };
  return (
    <FormDialog
      title={`Delete ${name}?`}
      button={isErasing ? 'Delete permanently' : 'Delete'}
      isDangerous
      isReady={!isErasing || typed.trim() === name}
      onClose={onClose}
      onSubmit={isErasing ? erase : remove}
    >
      <p>
        Programs that read it will fail.{' '}
        {isErasing ? 'All versions are erased. This cannot be undone.' : 'It can be restored.'}
      </p>
      {mayKeep && rights.erase && (
        <CheckField
          label="Erase all versions and tags"
          isChecked={isErasing}
          onValue={setErasing}
        />
      )}
      {isErasing && (
        <TextField label={`Type the name to confirm: ${name}`} value={typed} onValue={setTyped} />
      )}
    </FormDialog>
  );
}
