import { useState } from 'preact/hooks';
import {
  type CollectedFolder,
  collectFolder,
  envWarnings,
  namedSome,
  SecretFileError,
  secretFileText,
  type WriteFormat,
} from '../../../src/formats/secret-files/index.ts';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, SelectField } from '../components/field.tsx';
import { CallError } from '../components/post.ts';
import { saveFile } from '../components/save-file.ts';
import { showToast, showWarnings } from '../components/toast.tsx';
import { type SecretLocation, splitPath } from './location.ts';
import { below, isFolder, nameOf, readStored, withFile } from './stored-secrets.ts';

const PAGE = 1000;
const FORMATS = [
  ['env', '.env'],
  ['json', 'JSON'],
  ['yaml', 'YAML'],
] as const;

/** Saves the current version of a secret, or of all secrets below a folder, as a file. */
export function DownloadDialog(props: {
  readonly location: SecretLocation;
  readonly onClose: () => void;
}) {
  const { location, onClose } = props;
  const [format, setFormat] = useState<WriteFormat>(isFolder(location) ? 'json' : 'env');
  const [isSkipping, setSkipping] = useState(false);
  const name = nameOf(location);
  const download = async () => {
    const { secrets, refused, deleted } = await collect(location);
    if (refused.length > 0 && (!isSkipping || secrets.length === 0))
      throw new SecretFileError(`you may not read ${namedSome(refused)}`);
    if (secrets.length === 0) throw new SecretFileError('it is empty or deleted');
    const file = `${splitPath(name)[1].replace(/\/$/, '')}.${format}`;
    saveFile(file, secretFileText(secrets, format));
    if (format === 'env') showWarnings(envWarnings(secrets));
    const without = [...refused, ...deleted];
    showToast(`Downloaded ${name}${without.length > 0 ? ` without ${namedSome(without)}` : ''}`);
  };
  return (
    <FormDialog
      title={`Download ${name}`}
      button="Download"
      onClose={onClose}
      onSubmit={() => withFile(`Cannot download ${name}`, download)}
    >
      <p>The file contains the current values, unencrypted. The audit log records each read.</p>
      <SelectField
        label="Format"
        value={format}
        options={FORMATS}
        onValue={(next) => setFormat(FORMATS.find(([one]) => one === next)?.[0] ?? format)}
      />
      {isFolder(location) && (
        <CheckField
          label="Leave out the secrets that I may not read"
          isChecked={isSkipping}
          onValue={setSkipping}
        />
      )}
    </FormDialog>
  );
}

async function collect(location: SecretLocation): Promise<CollectedFolder> {
  if (!isFolder(location)) {
    const { fields } = await readStored(location);
    return {
      secrets: fields === undefined ? [] : [{ path: '', fields }],
      refused: [],
      deleted: [],
    };
  }
  const { mount, inside } = location;
  return await collectFolder({
    list: (path, after) => {
      const request = { mount: mount.path, path: inside + path, after, limit: PAGE };
      return mount.type === 'kv' ? call('kv.list', request) : call('kv1.list', request);
    },
    read: async (path) => (await readStored(below(location, path))).fields,
    isRefusal: (error) =>
      error instanceof CallError &&
      ['auth.permission-denied', 'auth.approval-needed'].includes(error.code),
  });
}
