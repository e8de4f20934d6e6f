import { useState } from 'preact/hooks';
import { call } from '../components/call.ts';
import { FormDialog } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { CallError } from '../components/post.ts';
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

/** Changes the tags that differ, and keeps what others have changed meanwhile. @throws CallError */
export async function changeTags(location: SecretLocation, before: TagTexts, after: TagTexts) {
  const gone = Object.keys(before).filter((key) => !Object.hasOwn(after, key));
  // The vault removes the marks of an environment only if they are set to "".
  const marks = gone.filter((key) => key.startsWith(ENVIRONMENT_FIELDS) && before[key]);
  const remove = gone.filter((key) => !marks.includes(key));
  const changed = Object.entries(after).filter(([key, text]) => before[key] !== text);
  const entries = Object.fromEntries([...marks.map((key) => [key, '']), ...changed]);
  const secret = about(location);
  const rights = await rightsAt(location);
  if (rights.patchMetadata)
    return await call('kv.patchMetadata', { ...secret, customMetadata: { entries, remove } });
  const read = async () =>
    (await (rights.metadata ? call('kv.getMetadata', secret) : call('kv.getSubkeys', secret)))
      .customMetadata;
  const current = await read();
  const recheck = async () => {
    if (JSON.stringify(await read()) !== JSON.stringify(current))
      throw new CallError({ code: 'console.refused', message: 'The tags have changed meanwhile' });
  };
  const others = Object.entries(current).filter(([key]) => !remove.includes(key));
  const customMetadata = { entries: { ...Object.fromEntries(others), ...entries } };
  return await call('kv.putMetadata', { ...secret, customMetadata }, { recheck });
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
    return changeTags(location, before, entries);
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
