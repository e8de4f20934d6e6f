import { useMemo, useState } from 'preact/hooks';
import { readEnv, readingNotes } from '../../../src/formats/secret-files/index.ts';
import { FormDialog } from '../components/dialog.tsx';
import { CheckField, SecretTextField } from '../components/field.tsx';
import { Notice } from '../components/notice.tsx';
import { type Member, plainValue } from './members.ts';

/** Imports fields from the text of a `.env` file, or a part of one. The effect of each line is shown first. */
export function EnvDialog(props: {
  readonly present: readonly Member[];
  readonly onTake: (members: readonly Member[]) => void;
  readonly onClose: () => void;
}) {
  const { present, onTake, onClose } = props;
  const [text, setText] = useState('');
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set());
  const entries = useMemo(() => readEnv(text), [text]);
  const faults = entries.flatMap((entry) => (entry.kind === 'fault' ? [entry] : []));
  // If a name occurs twice, the last value is used, as in other programs.
  const values = new Map(
    entries.flatMap((entry) =>
      entry.kind === 'value' ? [[entry.name, entry.value] as const] : [],
    ),
  );
  const notes = readingNotes(
    entries.flatMap((entry) => (entry.kind === 'value' ? [[entry.name, entry.note] as const] : [])),
  );
  const taken = [...values].filter(([name]) => !left.has(name));
  const before = new Map(present.map((member) => [member.name, plainValue(member)]));
  const choose = (name: string, is: boolean) => {
    const next = new Set(left);
    if (is) next.delete(name);
    else next.add(name);
    setLeft(next);
  };
  return (
    <FormDialog
      title="Paste a .env file"
      isWide
      button={taken.length === 1 ? 'Import 1 field' : `Import ${taken.length} fields`}
      isReady={taken.length > 0}
      onClose={onClose}
      onSubmit={async () =>
        onTake(taken.map(([name, value]) => ({ name, raw: JSON.stringify(value) })))
      }
    >
      <SecretTextField
        label="Lines of the form NAME=VALUE"
        rows={8}
        value={text}
        onValue={setText}
      />
      {faults.map(({ line, why }) => (
        <Notice key={line} kind="warning">
          Line {line} {why}, and is skipped.
        </Notice>
      ))}
      {notes.map((note) => (
        <Notice key={note} kind="fact">
          {note}.
        </Notice>
      ))}
      {values.size > 0 && (
        <ul class="env-preview">
          {[...values].map(([name, value]) => (
            <li key={name}>
              <CheckField
                label={name}
                isChecked={!left.has(name)}
                onValue={(is) => choose(name, is)}
              />
              <span class="soft">{effectOf(before.get(name), value)}</span>
            </li>
          ))}
        </ul>
      )}
    </FormDialog>
  );
}

/** Describes what a line would change, with enough detail to check that its value is complete without showing it. */
function effectOf(before: string | undefined, value: string): string {
  const lines = value.replace(/\n$/, '').split('\n').length;
  const letters = `${value.length} character${value.length === 1 ? '' : 's'}`;
  const length = lines > 1 ? `${lines} lines` : letters;
  if (before === value) return `${length}, unchanged`;
  return `${length}, ${before === undefined ? 'new' : 'replaces the current value'}`;
}
