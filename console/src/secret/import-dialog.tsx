import { useId, useState } from 'preact/hooks';
import {
  changeKinds,
  type ImportPlan,
  inBatches,
  planImport,
  type StoredSecret,
  secretsIn,
} from '../../../src/formats/secret-files/index.ts';
import { Dialog } from '../components/dialog.tsx';
import { CheckField, FieldNotes, TextField } from '../components/field.tsx';
import { Form } from '../components/form.tsx';
import { Notice } from '../components/notice.tsx';
import { showToast } from '../components/toast.tsx';
import { readChosenFile } from './chosen-file.ts';
import type { SecretLocation } from './location.ts';
import { below, isFolder, nameOf, readStored, withFile, writeStored } from './stored-secrets.ts';

const WORDS = { added: 'New', changed: 'Changed', removed: 'Removed', unchanged: 'Unchanged' };

interface Choice {
  readonly file?: File | undefined;
  /** The secret in the folder. "" if the file names its secrets, or if the dialog is for one secret. */
  readonly name: string;
  readonly isReplacing: boolean;
}

interface Planned extends ImportPlan {
  readonly location: SecretLocation;
  readonly before: StoredSecret;
}

interface Preview {
  /** It only counts while this is the user's choice. */
  readonly choice: Choice;
  readonly plans: readonly Planned[];
  readonly notes: readonly string[];
}

/** Imports a file into a secret or a folder. It writes exactly what its preview has shown, which has no values. */
export function ImportDialog(props: {
  readonly location: SecretLocation;
  readonly onChange: () => void;
  readonly onClose: () => void;
}) {
  const { location, onClose, onChange } = props;
  const [choice, setChoice] = useState<Choice>({ name: '', isReplacing: false });
  const [latest, setLatest] = useState<Preview>();
  const [failure, setFailure] = useState<string>();
  const preview = latest?.choice === choice ? latest : undefined;
  const pending = preview?.plans.filter(({ json }) => json !== undefined);
  const write = async (plans: readonly Planned[]) => {
    let count = 0;
    try {
      await inBatches(plans, async ({ location: at, json = '{}', before }) => {
        await writeStored(at, json, before);
        count++;
      });
    } catch (error) {
      setLatest(undefined);
      if (count > 0) setFailure(`Only ${count} of ${plans.length} secrets were written.`);
      throw error;
    } finally {
      if (count > 0) onChange();
    }
    showToast(count === 1 ? 'Imported 1 secret' : `Imported ${count} secrets`);
    onClose();
  };
  return (
    <Dialog title={`Import into ${nameOf(location)}`} isWide onClose={onClose}>
      <Form
        button={pending === undefined ? 'Preview' : 'Import'}
        isReady={choice.file !== undefined && pending?.length !== 0}
        onCancel={onClose}
        onSubmit={async () => {
          setFailure(undefined);
          if (pending !== undefined) await write(pending);
          else if (choice.file !== undefined)
            setLatest(await previewOf(location, choice.file, choice));
        }}
      >
        <FileField onFile={(file) => setChoice({ ...choice, file })} />
        {isFolder(location) && (
          <TextField
            label="Name of the secret"
            hint="Leave it empty for a JSON or YAML file with several secrets, such as a downloaded folder."
            value={choice.name}
            onValue={(name) => setChoice({ ...choice, name })}
          />
        )}
        <CheckField
          label="Remove the fields that the file doesn't have"
          isChecked={choice.isReplacing}
          onValue={(isReplacing) => setChoice({ ...choice, isReplacing })}
        />
        {preview?.notes.map((note) => (
          <Notice key={note} kind="warning">
            Note: {note}.
          </Notice>
        ))}
        {preview?.plans.map((plan) => (
          <Changes key={plan.location.inside} plan={plan} />
        ))}
        {pending?.length === 0 && <Notice kind="fact">The file changes nothing.</Notice>}
        {failure !== undefined && <Notice kind="warning">{failure}</Notice>}
      </Form>
    </Dialog>
  );
}

function previewOf(location: SecretLocation, file: File, choice: Choice): Promise<Preview> {
  return withFile(`Cannot use ${file.name}`, async () => {
    const content = await readChosenFile(file);
    const target = below(location, choice.name.trim());
    const how = { format: content.format, isReplacing: choice.isReplacing };
    const plans = await inBatches(secretsIn(content, isFolder(target)), async (secret) => {
      const at = below(target, secret.path);
      const before = await readStored(at);
      return { ...planImport(before.fields, secret.fields, how), location: at, before };
    });
    return { choice, plans, notes: content.notes };
  });
}

function FileField({ onFile }: { readonly onFile: (file: File | undefined) => void }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>File</label>
      <input
        id={id}
        type="file"
        aria-describedby={`${id}-hint`}
        // Browsers report no change if the same file is chosen again, such as after it was corrected.
        onClick={(event) => {
          event.currentTarget.value = '';
          onFile(undefined);
        }}
        onChange={(event) => onFile(event.currentTarget.files?.[0])}
      />
      <FieldNotes id={id} hint="A .env, JSON or YAML file." problem={undefined} />
    </div>
  );
}

function Changes({ plan: { location, before, changes } }: { readonly plan: Planned }) {
  const state =
    before.fields !== undefined ? '' : before.version === 0 ? 'new' : 'deleted, written again';
  return (
    <section class="changes" aria-label={nameOf(location)}>
      <h3>
        {nameOf(location)} {state !== '' && <span class="soft">({state})</span>}
      </h3>
      <ul>
        {changeKinds.flatMap((kind) =>
          changes[kind].map((name) => (
            <li key={name} class={kind}>
              <span class="kind">{WORDS[kind]}</span> <span class="name">{name}</span>
            </li>
          )),
        )}
      </ul>
    </section>
  );
}
