import { useState } from 'preact/hooks';
import { CheckField } from '../components/field.tsx';
import type { Change } from './changes.ts';
import type { Member } from './members.ts';
import { Value } from './values.tsx';

const WORDS = { added: 'New', changed: 'Changed', removed: 'Removed' } as const;

/** The differences between two versions. Values are hidden until the user shows them. */
export function ChangesTable(props: {
  readonly changes: readonly Change[];
  /** The text that is shown if the versions do not differ. */
  readonly empty: string;
  readonly onUndo?: (change: Change) => void;
}) {
  const { changes, empty, onUndo } = props;
  const [isShown, setShown] = useState(false);
  if (changes.length === 0) return <p class="empty">{empty}</p>;
  return (
    <div class="changes">
      <ul>
        {changes.map((change) => (
          <li key={change.name} class={change.kind}>
            <span class="kind">{WORDS[change.kind]}</span>
            <span class="name">{change.name}</span>
            {onUndo !== undefined && (
              <button
                type="button"
                class="quiet"
                aria-label={`Undo ${change.name}`}
                onClick={() => onUndo(change)}
              >
                Undo
              </button>
            )}
            {isShown && (
              <span class="both">
                <Side word="before" member={change.from} />
                <Side word="after" member={change.to} />
              </span>
            )}
          </li>
        ))}
      </ul>
      <CheckField label="Show changed values" isChecked={isShown} onValue={setShown} />
    </div>
  );
}

function Side({ word, member }: { readonly word: string; readonly member: Member | undefined }) {
  if (member === undefined) return null;
  return (
    <span class={word}>
      <span class="unseen">{word}: </span>
      <Value member={member} />
    </span>
  );
}
