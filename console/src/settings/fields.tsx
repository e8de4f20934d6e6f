import { useState } from 'preact/hooks';
import type { FormField, Values } from '../../../src/formats/setting-pages/index.ts';
import { Problem } from '../components/notice.tsx';
import { SameRequest } from '../components/same-action.tsx';
import { useDebounced } from '../components/use-debounced.ts';
import { useResponse } from '../components/use-response.ts';
import { type Change, draftOf } from './described.ts';
import { FieldInput, itemsOf } from './field-input.tsx';

const PAUSE_MS = 400;

/** The fields of a setting or action: first the common ones and those in use, then the others. */
export function Fields(props: {
  readonly of: {
    readonly fields: readonly FormField[];
    readonly values: Values;
    readonly stated?: readonly string[];
  };
  readonly change: Change;
  readonly onChanges: (changes: Values) => void;
}) {
  const { of, change, onChanges } = props;
  const values = { ...of.values, ...change.changes };
  const input = (field: FormField) => {
    const onValue = (value: unknown) => {
      const { [field.name]: _, ...others } = change.changes;
      // A credential that was typed and erased again stays as it is.
      const isErased =
        of.values[field.name] === undefined &&
        value !== 0 &&
        value !== false &&
        itemsOf(value).length === 0;
      onChanges(isErased ? others : { ...others, [field.name]: value });
    };
    return (
      <FieldInput key={field.name} field={field} value={values[field.name]} onValue={onValue} />
    );
  };
  const isFirst = (field: FormField) => of.stated?.includes(field.name) || isCommon(field, values);
  const others = of.fields.filter((field) => !isFirst(field));
  return (
    <>
      {of.fields.filter(isFirst).map(input)}
      {others.length > 0 && (
        <details class="others">
          <summary>More settings</summary>
          {others.map(input)}
        </details>
      )}
      <Preview change={change} />
    </>
  );
}

export function isCommon({ isCommon: is, when = {} }: FormField, values: Values): boolean {
  return is && Object.entries(when).every(([name, among]) => among.includes(String(values[name])));
}

function Preview({ change }: { readonly change: Change }) {
  const [isOpen, setOpen] = useState(false);
  const text = useDebounced(JSON.stringify(change), PAUSE_MS);
  const [loaded] = useResponse(
    async () => (isOpen ? await draftOf(change) : undefined),
    [text, isOpen],
  );
  return (
    <details class="same-action" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>As a command or {change.action ? 'API call' : 'YAML'}</summary>
      {loaded.kind === 'failed' ? (
        <Problem error={loaded.error} />
      ) : (
        loaded.value && <SameRequest {...loaded.value} />
      )}
    </details>
  );
}
