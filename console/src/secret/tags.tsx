import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { rightsAt } from './kv.ts';
import type { SecretLocation } from './location.ts';
import { about } from './versions.tsx';

type TagTexts = Readonly<Record<string, string>>;

/** The owner, team and other notes about a secret. They aren't secret, and the search finds them. */
export function Tags(props: {
  readonly tags: TagTexts;
  readonly location: SecretLocation;
  readonly mayWrite: boolean;
  readonly onChange: () => void;
}) {
  const { tags, location, mayWrite, onChange } = props;
  const [isEditing, setEditing] = useState(false);
  const entries = Object.entries(tags);
  return (
    <section class="tags" aria-label="Owner and tags">
      <dl>
        {entries.map(([name, text]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
      {mayWrite && (
        <button type="button" class="quiet" onClick={() => setEditing(true)}>
          {entries.length === 0 ? 'Add an owner or tags' : 'Edit tags'}
        </button>
      )}
      {isEditing && (
        <TagsDialog
          tags={tags}
          location={location}
          onClose={() => setEditing(false)}
          onDone={onChange}
        />
      )}
    </section>
  );
}

/** The tag that lists the fields of one environment. */
export const ENVIRONMENT_FIELDS = 'environment_fields';

/** Replaces all tags. The vault removes the marks of an environment only if they are set to "". @throws CallError */
export async function replaceTags(location: SecretLocation, before: TagTexts, after: TagTexts) {
  const marks = Object.keys(before).filter(
    (key) => key.startsWith(ENVIRONMENT_FIELDS) && before[key],
  );
  const entries = { ...Object.fromEntries(marks.map((key) => [key, ''])), ...after };
  if ((await rightsAt(location)).writeMetadata)
    return await call('kv.putMetadata', { ...about(location), customMetadata: { entries } });
  const remove = Object.keys(before).filter((key) => !Object.hasOwn(entries, key));
  return await call('kv.patchMetadata', {
    ...about(location),
    customMetadata: { entries, remove },
  });
}

function TagsDialog(props: {
  readonly tags: TagTexts;
  readonly location: SecretLocation;
  readonly onClose: () => void;
  readonly onDone: () => void;
}) {
  const { tags, location, onClose, onDone } = props;
  const [before] = useState(tags);
  const first = Object.entries(before);
  const [rows, setRows] = useState<readonly (readonly [name: string, text: string])[]>(
    first.length === 0 ? [['owner', '']] : first,
  );
  const change = (at: number, row: readonly [string, string]) => setRows(rows.with(at, row));
  const save = () => {
    const stored = rows.filter(([name, text]) => name.trim() !== '' && text.trim() !== '');
    const entries = Object.fromEntries(stored.map(([name, text]) => [name.trim(), text.trim()]));
    return replaceTags(location, before, entries);
  };
  return (
    <FormDialog
      title="Owner and tags"
      button="Save"
      onClose={onClose}
      onDone={onDone}
      onSubmit={save}
    >
      <p class="soft">Tags make the secret easier to find. Do not put secret values here.</p>
      {rows.map(([name, text], at) => (
        <div key={at} class="pair">
          <TextField label="Name" value={name} onValue={(next) => change(at, [next, text])} />
          <TextField label="Value" value={text} onValue={(next) => change(at, [name, next])} />
        </div>
      ))}
      <button type="button" class="quiet" onClick={() => setRows([...rows, ['', '']])}>
        Add another
      </button>
    </FormDialog>
  );
}
