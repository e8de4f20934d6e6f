import { useState } from 'preact/hooks';
import type { FormField, Values } from '../../../src/formats/setting-pages/index.ts';
import { NamesRow } from '../access/names-row.tsx';
import { CheckField, SecretTextField, SelectField, TextField } from '../components/field.tsx';
import { Icon } from '../components/icon.tsx';
import { LinesField } from '../components/lines-field.tsx';
import { useReferences } from './described.ts';
import { UNITS, unitOf } from './units.ts';

const SUGGESTED_MAX = 20;

interface InputProps {
  readonly field: FormField;
  readonly value: unknown;
  /** Gets null for a number that was erased. */
  readonly onValue: (value: unknown) => void;
}

/** The control for one declared field. */
export function FieldInput(props: InputProps) {
  const { field, value, onValue } = props;
  const { name, label, hint, input, options } = field;
  const text = { name, label, hint, onValue, value: typeof value === 'string' ? value : '' };
  if (field.refersTo !== undefined) return <Reference {...props} />;
  if (input === 'map') return <Pairs {...props} />;
  if (field.isList)
    return input === 'text' && !field.isSecret ? <Words {...props} /> : <Rows {...props} />;
  if (input === 'group') return <Group {...props} />;
  if (input === 'flag')
    return (
      <CheckField
        label={label}
        hint={hint}
        isChecked={value === undefined ? value : value === true}
        onValue={onValue}
      />
    );
  if (input !== 'text' && input !== 'lines') return <Amount {...props} />;
  if (options !== undefined)
    return <SelectField {...text} options={withValue(Object.entries(options), text.value)} />;
  if (input === 'lines')
    return field.isSecret ? <SecretTextField {...text} rows={3} /> : <LinesField {...text} />;
  if (field.isSecret) return <TextField {...text} type="password" autocomplete="new-password" />;
  // A single line would drop the line breaks of a stored text.
  if (text.value.includes('\n')) return <LinesField {...text} />;
  return <TextField {...text} required={field.isName === true} autocapitalize="none" />;
}

/** A stored value need not be among the usual ones. */
function withValue(options: readonly (readonly [string, string])[], value: string) {
  return [...new Map([[value, value], ['', 'Not set'], ...options])].sort(([a], [b]) =>
    a.localeCompare(b),
  );
}

function Amount({
  field: { name, label, hint, input, options = {}, hasZero },
  value,
  onValue,
}: InputProps) {
  const kind = input === 'duration' || input === 'size' ? input : 'number';
  const amount =
    typeof value === 'number' && !(value in options) && (value > 0 || hasZero) ? value : undefined;
  const [size, setSize] = useState(unitOf(kind, amount ?? 0)[1]);
  const [text, setText] = useState(amount === undefined ? '' : String(amount / size));
  const change = (typed: string, unit: number) => {
    setText(typed);
    setSize(unit);
    // 0 often means "unlimited", so a tiny amount is not rounded to it.
    onValue(
      typed === '' ? null : Math.max(Math.sign(Number(typed)), Math.round(Number(typed) * unit)),
    );
  };
  return (
    <div class="amount">
      <TextField
        {...{ name, label, hint }}
        pattern={kind === 'number' ? '\\d+' : '\\d+(\\.\\d+)?'}
        title="A number"
        value={text}
        onValue={(typed) => change(typed.trim(), size)}
      />
      {kind !== 'number' && (
        <select
          aria-label={`Unit of ${label}`}
          value={size}
          onChange={(event) => change(text, Number(event.currentTarget.value))}
        >
          {Object.entries(UNITS[kind]).map(([unit, ms]) => (
            <option key={unit} value={ms}>
              {unit}
            </option>
          ))}
        </select>
      )}
      {Object.entries(options).map(([special, meaning]) => (
        <CheckField
          key={special}
          label={meaning}
          isChecked={value === Number(special)}
          onValue={(isOn) => {
            setText('');
            onValue(isOn ? Number(special) : null);
          }}
        />
      ))}
    </div>
  );
}

function Words({ field: { name, label, hint }, value, onValue }: InputProps) {
  const [text, setText] = useState(itemsOf(value).join('\n'));
  const change = (typed: string) => {
    setText(typed);
    onValue(typed.split('\n').flatMap((line) => line.trim() || []));
  };
  return (
    <LinesField
      name={name}
      label={label}
      hint={`${hint} One on each line.`}
      value={text}
      onValue={change}
    />
  );
}

let rowCount = 0;
const newRow = (value: unknown) => ({ key: rowCount++, value });

/** A list whose items have several lines or fields. */
function Rows({ field, value, onValue }: InputProps) {
  const { label, hint, examples = {} } = field;
  const [rows, setRows] = useState(() => itemsOf(value).map(newRow));
  const change = (next: typeof rows) => {
    setRows(next);
    onValue(next.flatMap((row) => row.value || []));
  };
  return (
    <fieldset class="items">
      <legend>{label}</legend>
      <p class="hint">{hint}</p>
      {rows.map((row, at) => (
        <div key={row.key}>
          <FieldInput
            field={{ ...field, name: '', label: `${label} ${at + 1}`, hint: '', isList: false }}
            value={row.value}
            onValue={(typed) => change(rows.with(at, { ...row, value: typed }))}
          />
          <button
            type="button"
            class="icon-only"
            aria-label={`Remove ${label} ${at + 1}`}
            onClick={() => change(rows.toSpliced(at, 1))}
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
      <p class="buttons">
        <button
          type="button"
          aria-label={`Add to ${label}`}
          onClick={() => setRows([...rows, newRow(undefined)])}
        >
          Add
        </button>
        {Object.entries(rows.length === 0 ? examples : {}).map(([title, items]) => (
          <button key={title} type="button" onClick={() => change(itemsOf(items).map(newRow))}>
            {title}
          </button>
        ))}
      </p>
    </fieldset>
  );
}

function Group({ field: { fields = [] }, value, onValue }: InputProps) {
  const values = (value ?? {}) as Values;
  return (
    <div class="group">
      {fields.map((field) => (
        <FieldInput
          key={field.name}
          field={{ ...field, name: '' }}
          value={values[field.name]}
          onValue={(typed) => onValue({ ...values, [field.name]: typed ?? 0 })}
        />
      ))}
    </div>
  );
}

function Pairs({ field, value, onValue }: InputProps) {
  const part = (name: string): FormField => ({
    ...field,
    name,
    label: name,
    hint: '',
    input: 'text',
    isName: name === 'Key',
  });
  const asMap = (rows: unknown) =>
    Object.fromEntries((rows as Values[]).map((row) => [row['Key'], row['Value'] ?? '']));
  return (
    <Rows
      field={{ ...field, input: 'group', fields: [part('Key'), part('Value')] }}
      value={Object.entries(value ?? {}).map(([Key, Value]) => ({ Key, Value }))}
      onValue={(rows) => onValue(asMap(rows))}
    />
  );
}

/** Other settings are picked by their names. A typed name also counts, because the user may not see them all. */
function Reference({ field, value, onValue }: InputProps) {
  const { label, hint, name, isList } = field;
  const { byValue, isComplete, isLoading } = useReferences(field.refersTo);
  if (isLoading)
    return (
      <p class="hint" aria-busy="true">
        Loading…
      </p>
    );
  const options = [...byValue].map(([id, { title }]) => [id, title] as const);
  const chosen = itemsOf(value).map(String);
  const [only = ''] = chosen;
  if (!isList && isComplete && options.length <= SUGGESTED_MAX)
    return (
      <SelectField
        {...{ name, label, hint, onValue }}
        value={only}
        options={withValue(options, only)}
      />
    );
  const suggest = async (text: string) => {
    const found = options.filter(([, title]) => title.toLowerCase().includes(text.toLowerCase()));
    const exact = found.filter(([, title]) => title === text);
    const typed = text === '' || exact.length > 0 ? [] : [[text, text] as const];
    return [...new Set([...exact, ...found.slice(0, SUGGESTED_MAX), ...typed])].map(
      ([id, title]) => ({
        value: id,
        label: title,
        icon: byValue.has(id) ? ('list' as const) : ('plus' as const),
      }),
    );
  };
  return (
    <NamesRow
      {...{ label, hint, suggest }}
      placeholder="Type to find"
      names={chosen}
      labels={Object.fromEntries(options)}
      onValue={(ids) => onValue(isList ? ids : (ids.at(-1) ?? ''))}
    />
  );
}

export function itemsOf(value: unknown): readonly unknown[] {
  return [value || []].flat();
}
