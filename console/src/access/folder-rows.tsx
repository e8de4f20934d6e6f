import { ComboField } from '../components/combo-field.tsx';
import { CheckField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import type { Mount } from '../secret/location.ts';
import { ApprovalRule } from './approvers.tsx';
import {
  accessLevel,
  accessLevels,
  engineOf,
  type FolderAccess,
  isDatabaseRole,
  unnameable,
} from './folder-policy.ts';
import { withLevel } from './own-policy.ts';
import { suggestGrants } from './suggest.ts';

/** Chooses folders and database roles, what somebody may do with each, and who has to approve it. */
export function FolderRows(props: {
  readonly folders: readonly FolderAccess[];
  readonly mounts: readonly Mount[];
  readonly onValue: (folders: readonly FolderAccess[]) => void;
}) {
  const { folders, mounts, onValue } = props;
  const add = (path: string) => {
    if (!folders.some((folder) => folder.path === path))
      onValue([...folders, { path, may: 'read' }]);
  };
  const change = (next: FolderAccess) =>
    onValue(folders.map((folder) => (folder.path === next.path ? next : folder)));
  return (
    <div class="picked">
      <ComboField
        label="Access to secrets"
        placeholder="Type a folder, such as secret/team/, or a database role"
        suggest={(text) => suggestGrants(text, mounts)}
        onPick={add}
        problemOf={unnameable}
      />
      {folders.length > 0 && (
        <ul class="rows">
          {folders.map((folder) => (
            <li key={folder.path} class="picked-row">
              <Icon
                name={
                  isDatabaseRole(folder.path, mounts)
                    ? 'database'
                    : folder.path.endsWith('/')
                      ? 'folder'
                      : 'secret'
                }
              />
              <span class="path">{folder.path}</span>
              <select
                aria-label={`Permission for ${folder.path}`}
                value={folder.may}
                onChange={({ currentTarget }) =>
                  change(withLevel(folder, accessLevel(currentTarget.value)))
                }
              >
                {accessLevels(folder.path, mounts).map(([level, label]) => (
                  <option key={level} value={level}>
                    {label}
                  </option>
                ))}
              </select>
              <button
                type="button"
                class="icon-only"
                aria-label={`Remove ${folder.path}`}
                onClick={() => onValue(folders.filter((other) => other !== folder))}
              >
                <Icon name="close" />
              </button>
              {folder.may === 'change' && engineOf(folder.path, mounts)?.type === 'kv' && (
                <div class="subform" role="group" aria-label={`More rights for ${folder.path}`}>
                  <CheckField
                    label="Can also allow links, and move, copy and erase secrets"
                    isChecked={folder.mayManage === true}
                    onValue={(mayManage) => change({ ...folder, mayManage })}
                  />
                </div>
              )}
              <ApprovalRule folder={folder} onValue={change} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
