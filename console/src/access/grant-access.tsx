import { useState } from 'preact/hooks';
import { addressOf } from '../components/address.ts';
import { ComboField } from '../components/combo-field.tsx';
import { FormDialog } from '../components/dialog.tsx';
import { SelectField } from '../components/field.tsx';
import { CallError } from '../components/post.ts';
import { useResponse } from '../components/use-response.ts';
import { ApprovalRule } from './approvers.tsx';
import { accessLevel, accessLevels, type FolderAccess, unnameable } from './folder-policy.ts';
import { grant, withLevel } from './own-policy.ts';
import { grantableEngines, suggestHolders } from './suggest.ts';

/** A form that grants an existing person, program or team access to a folder, a secret or a database role. */
export function GrantAccess(props: {
  readonly path: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { path, onClose, onDone } = props;
  const [name, setName] = useState('');
  const [displayName, setDisplayName] = useState('');
  const [isTeam, setTeam] = useState(false);
  const [folder, setFolder] = useState<FolderAccess>({ path, may: 'read' });
  const [mounts] = useResponse(grantableEngines, []);
  const save = async () => {
    const problem = unnameable(path);
    if (problem !== undefined)
      throw new CallError({ code: 'console.unnameable', message: problem, isFinal: true });
    await grant({ kind: isTeam ? 'team' : 'person', name }, folder);
  };
  const suggest = async (text: string) => {
    const [people, teams] = await Promise.all([
      suggestHolders('identity.listEntities', text),
      suggestHolders('identity.listGroups', text),
    ]);
    return [...teams.map((team) => ({ ...team, about: 'team' })), ...people];
  };
  return (
    <FormDialog
      title={`Grant access to ${path}`}
      button={name === '' ? 'Grant access' : `Grant ${displayName} access`}
      isReady={name !== ''}
      onClose={onClose}
      onDone={onDone}
      onSubmit={save}
    >
      {name === '' ? (
        <ComboField
          label="Person or team"
          placeholder="Type a name"
          suggest={suggest}
          onPick={(value, { label = value, about }) => {
            setName(value);
            setDisplayName(label);
            setTeam(about === 'team');
          }}
          autofocus
        />
      ) : (
        <p class="chosen">
          <strong>{displayName}</strong>
          <button type="button" class="quiet" onClick={() => setName('')}>
            Choose another
          </button>
        </p>
      )}
      <SelectField
        label="Permission"
        value={folder.may}
        options={accessLevels(path, mounts.kind === 'here' ? mounts.value : [])}
        onValue={(value) => setFolder(withLevel(folder, accessLevel(value)))}
      />
      <ApprovalRule folder={folder} onValue={setFolder} />
      <p class="soft">
        Not listed? <a href={addressOf('add', 'person', { folder: path })}>Add a person</a>
      </p>
    </FormDialog>
  );
}
