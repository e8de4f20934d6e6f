import { useState } from 'preact/hooks';
import { CheckField } from '../components/field.tsx';
import { Notice } from '../components/notice.tsx';
import type { Mount } from '../secret/location.ts';
import { type Access, accessIn, policyFor } from './folder-policy.ts';
import { FolderRows } from './folder-rows.tsx';
import { PolicyText } from './policy-text.tsx';

/**
 * Edits a policy with fields or as text. The text is the only state: the fields are read from it, and are hidden while
 * it has anything that they can't show. So they never overwrite what somebody has written.
 */
export function AccessFields(props: {
  readonly kind: 'person' | 'team' | 'program';
  /** The name of the policy; "" if it has none yet. */
  readonly name: string;
  readonly text: string;
  readonly mounts: readonly Mount[];
  readonly onText: (text: string) => void;
  /** See `PolicyText`. */
  readonly coming?: string | undefined;
}) {
  const { kind, name, text, mounts, onText, coming } = props;
  const access = accessIn(text, mounts);
  const [isOpen, setOpen] = useState(access === undefined);
  const change = (part: Partial<Access>) =>
    access !== undefined && onText(policyFor({ ...access, ...part }, mounts));
  return (
    <>
      {access === undefined ? (
        <Notice kind="fact">
          This policy has text that the form cannot show, so it can only be edited as text.
        </Notice>
      ) : (
        <>
          {(kind !== 'program' || access.isAdministrator === true) && (
            <CheckField
              label="Administrator: can read every secret and change every setting"
              isChecked={access.isAdministrator === true}
              onValue={(isAdministrator) => change({ isAdministrator })}
            />
          )}
          <FolderRows
            folders={access.folders}
            mounts={mounts}
            onValue={(folders) => change({ folders })}
          />
          {access.isAdministrator === true && access.folders.length > 0 && (
            <Notice kind="warning">
              For the paths above, the chosen permission replaces that of an administrator.
            </Notice>
          )}
          {(kind === 'team' || access.mayApprove === true) && (
            <CheckField
              label="Can approve requests whose rules name this team"
              isChecked={access.mayApprove === true}
              onValue={(mayApprove) => change({ mayApprove })}
            />
          )}
        </>
      )}
      <details
        class="others"
        open={isOpen}
        onToggle={({ currentTarget: { open } }) => setOpen(open)}
      >
        <summary>Resulting policy</summary>
        {isOpen && <PolicyText name={name} text={text} onText={onText} coming={coming} />}
      </details>
    </>
  );
}
