import { type StateUpdater, useEffect, useId, useMemo, useRef, useState } from 'preact/hooks';
import { faultInJson, type JsonFault } from '../../../src/formats/secret-files/index.ts';
import { setUnsaved } from '../components/address.ts';
import { CheckField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import { Notice } from '../components/notice.tsx';
import { changesOf, withoutChange } from './changes.ts';
import { ChangesTable } from './changes-table.tsx';
import { EnvDialog } from './env-dialog.tsx';
import { UploadButton } from './file-value.tsx';
import { JsonField } from './json-field.tsx';
import {
  faultOf,
  isText,
  type Member,
  membersOf,
  plainValue,
  prettyJson,
  withValue,
} from './members.ts';
import { PasswordDialog } from './password-dialog.tsx';

/** A field that is being edited. */
interface Row {
  readonly key: number;
  readonly member: Member;
  /** The field before it was edited. */
  readonly original: Member;
  /** The typed value while it isn't valid JSON. */
  readonly typed?: string;
  /** The name as it was typed. Surrounding blanks aren't stored, because nobody would see them. */
  readonly typedName?: string;
}

/** The fields that have a new name and the same value. */
export type Renamed = readonly { readonly from: string; readonly to: string }[];

let keys = 0;
const rowOf = (member: Member): Row => ({ key: ++keys, member, original: member });

/**
 * Edits the fields of a secret one by one, or its JSON. Unchanged values keep exactly the same characters.
 * The resulting changes are listed below.
 *
 * @param props.base the stored fields.
 * @param props.start the edited fields, if they already differ.
 */
export function Editor(props: {
  readonly base: readonly Member[];
  readonly start?: readonly Member[];
  readonly button: string;
  /** The address that opens if the user cancels. */
  readonly back: string;
  readonly isDoing: boolean;
  /** Called with the current input; undefined while it isn't valid. */
  readonly onDraft?: (members: readonly Member[] | undefined) => void;
  readonly onSave: (members: readonly Member[], renamed: Renamed) => void;
}) {
  const { base, start = base, button, back, isDoing, onDraft, onSave } = props;
  const [rows, setRows] = useState<readonly Row[]>(() =>
    start.length === 0 ? [rowOf(EMPTY)] : start.map(rowOf),
  );
  const [json, setJson] = useState<string | undefined>(undefined);
  const [isShown, setShown] = useState(false);
  const [isPasting, setPasting] = useState(false);
  const read = useMemo(() => readRows(rows, json), [rows, json]);
  const changes = 'members' in read ? changesOf(base, read.members) : [];
  const isChanged = json !== undefined || changes.length > 0 || 'fault' in read;
  const isNew = base.length === 0;
  useEffect(() => {
    setUnsaved(isChanged && !(isNew && changes.length === 0));
    return () => setUnsaved(false);
  }, [isChanged, changes.length]);
  useEffect(() => onDraft?.('members' in read ? read.members : undefined), [read]);
  const replace = (members: readonly Member[]) => {
    if (json === undefined) setRows(members.map(rowOf));
    else setJson(prettyJson(members));
  };
  const paste = (taken: readonly Member[]) => {
    if (json === undefined) setRows(withMembers(rows, taken));
    else if ('members' in read)
      replace(withMembers(read.members.map(rowOf), taken).map(({ member }) => member));
  };
  const toJson = () => {
    if ('members' in read) setJson(prettyJson(read.members));
  };
  const toFields = () => {
    if (!('members' in read)) return;
    setRows(read.members.map(rowOf));
    setJson(undefined);
  };
  return (
    <form
      class="editor"
      autocomplete="off"
      onSubmit={(event) => {
        event.preventDefault();
        if ('members' in read && changes.length > 0)
          onSave(read.members, renamedIn(json === undefined ? rows : []));
      }}
    >
      <div class="tools">
        <button type="button" class="quiet" onClick={json === undefined ? toJson : toFields}>
          {json === undefined ? 'Edit as JSON' : 'Edit as fields'}
        </button>
        <button
          type="button"
          class="quiet"
          disabled={json !== undefined && 'fault' in read}
          onClick={() => setPasting(true)}
        >
          Paste a .env file
        </button>
        <CheckField label="Show values" isChecked={isShown} onValue={setShown} />
      </div>
      {json === undefined ? (
        <Fields rows={rows} isShown={isShown} onRows={setRows} />
      ) : (
        <JsonField
          json={json}
          isShown={isShown}
          fault={'fault' in read ? read.at : undefined}
          onJson={setJson}
        />
      )}
      {'fault' in read && <Notice kind="warning">{read.fault}.</Notice>}
      <section class="review" aria-label="Unsaved changes">
        <h2>Unsaved changes</h2>
        <ChangesTable
          changes={changes}
          empty="No changes yet."
          onUndo={(change) =>
            'members' in read && replace(withoutChange(base, read.members, change))
          }
        />
      </section>
      <footer>
        <button class="strong" disabled={isDoing || changes.length === 0 || 'fault' in read}>
          {button}
        </button>
        <a class="button" href={back} data-escape>
          Cancel
        </a>
      </footer>
      {isPasting && (
        <EnvDialog
          present={'members' in read ? read.members : rows.map(({ member }) => member)}
          onClose={() => setPasting(false)}
          onTake={paste}
        />
      )}
    </form>
  );
}

const MASKED_LENGTH_MAX = 10_000;
const EMPTY: Member = { name: '', raw: '""' };

type Read =
  | { readonly members: readonly Member[] }
  | { readonly fault: string; readonly at?: JsonFault | undefined };

/** The current input as a secret, or the reason why it isn't valid. */
function readRows(rows: readonly Row[], json: string | undefined): Read {
  if (json !== undefined) {
    try {
      const members = membersOf(json);
      const fault = faultOf(members);
      return fault === undefined ? { members } : { fault };
    } catch {
      const at = faultInJson(json);
      if (at !== undefined) return { fault: `Line ${at.line}: ${at.why}`, at };
      return { fault: 'Enter a JSON object, such as {"name": "value"}' };
    }
  }
  const wrong = rows.find(({ typed }) => typed !== undefined);
  if (wrong !== undefined)
    return { fault: `"${wrong.member.name}" is not a string, so its value must be valid JSON` };
  const members = rows.filter(hasInput).map(({ member }) => member);
  const fault = faultOf(members);
  return fault === undefined ? { members } : { fault };
}

function renamedIn(rows: readonly Row[]): Renamed {
  return rows
    .filter(({ member, original }) => member.name !== original.name && member.raw === original.raw)
    .map(({ member, original }) => ({ from: original.name, to: member.name }));
}

/** Adds pasted fields to the rows, which keep their input even while it isn't valid. */
function withMembers(rows: readonly Row[], taken: readonly Member[]): readonly Row[] {
  const pasted = new Map(taken.map((member) => [member.name, rowOf(member)]));
  const names = new Set(rows.map(({ member }) => member.name));
  return [
    ...rows.filter(hasInput).map((row) => pasted.get(row.member.name) ?? row),
    ...[...pasted.values()].filter(({ member }) => !names.has(member.name)),
  ];
}

function hasInput({ member }: Row): boolean {
  return member.name !== '' || member.raw !== EMPTY.raw;
}

function Fields(props: {
  readonly rows: readonly Row[];
  readonly isShown: boolean;
  readonly onRows: (rows: StateUpdater<readonly Row[]>) => void;
}) {
  const { rows, isShown, onRows } = props;
  const names = useRef<HTMLDivElement>(null);
  const change = (row: Row) =>
    onRows((now) => now.map((candidate) => (candidate.key === row.key ? row : candidate)));
  const add = () => {
    onRows([...rows, rowOf(EMPTY)]);
    // The new row is only rendered in the next frame.
    requestAnimationFrame(() => {
      const inputs = names.current?.querySelectorAll<HTMLInputElement>('.field-name');
      inputs?.[inputs.length - 1]?.focus();
    });
  };
  return (
    <div class="field-rows" ref={names}>
      {rows.map((row) => (
        <FieldRow
          key={row.key}
          row={row}
          isShown={isShown}
          onRow={change}
          onRemove={() => onRows(rows.filter(({ key }) => key !== row.key))}
        />
      ))}
      <button type="button" class="quiet" onClick={add}>
        <Icon name="plus" />
        Add a field
      </button>
    </div>
  );
}

function FieldRow(props: {
  readonly row: Row;
  readonly isShown: boolean;
  readonly onRow: (row: Row) => void;
  readonly onRemove: () => void;
}) {
  const { row, isShown, onRow, onRemove } = props;
  const { member, typed } = row;
  const value = typed ?? plainValue(member);
  // Browsers need many seconds to mask a whole file.
  const isFolded = !isShown && value.length > MASKED_LENGTH_MAX;
  const id = useId();
  const [isGenerating, setGenerating] = useState(false);
  const onValue = (next: string) => {
    const { typed: _, ...rest } = row;
    try {
      onRow({ ...rest, member: withValue(member, next) });
    } catch {
      onRow({ ...row, typed: next });
    }
  };
  const onName = (typedName: string) =>
    onRow({ ...row, typedName, member: { ...member, name: typedName.trim() } });
  const onFile = (name: string, text: string) =>
    onRow({ ...rowOf({ name: member.name || name, raw: JSON.stringify(text) }), key: row.key });
  const fieldName = member.name || 'new field';
  return (
    <div class="field-row">
      <label class="unseen" for={`${id}-name`}>
        Name of {fieldName}
      </label>
      <input
        id={`${id}-name`}
        class="field-name"
        value={row.typedName ?? member.name}
        placeholder="Name"
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        onInput={(event) => onName(event.currentTarget.value)}
      />
      <label class="unseen" for={`${id}-value`}>
        Value of {fieldName}
      </label>
      <textarea
        id={`${id}-value`}
        class={isShown ? '' : 'masked'}
        rows={Math.min(10, value.split('\n').length)}
        value={isFolded ? '' : value}
        readOnly={isFolded}
        placeholder={
          isFolded ? `${Math.round(value.length / 1024)} KiB. Show values to edit it.` : 'Value'
        }
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        aria-invalid={typed !== undefined}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
      <span class="row-buttons">
        <UploadButton field={fieldName} onFile={onFile} />
        {isText(member) && (
          <button
            type="button"
            class="icon-only"
            aria-label={`Generate a value for ${fieldName}`}
            title="Generate a value"
            onClick={() => setGenerating(true)}
          >
            <Icon name="dice" />
          </button>
        )}
        <button
          type="button"
          class="icon-only"
          aria-label={`Remove ${fieldName}`}
          onClick={onRemove}
        >
          <Icon name="close" />
        </button>
      </span>
      {isGenerating && <PasswordDialog onTake={onValue} onClose={() => setGenerating(false)} />}
      {!isText(member) && <span class="hint">A JSON value, not a string</span>}
    </div>
  );
}
