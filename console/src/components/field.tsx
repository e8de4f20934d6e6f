import { type ComponentChildren, createContext } from 'preact';
import { useContext, useEffect, useId, useRef } from 'preact/hooks';

/** A refusal of a form that concerns one of its fields. */
export interface Fault {
  readonly field: string;
  readonly text: string;
}
export const FaultyField = createContext<Fault | undefined>(undefined);

interface FieldProps {
  readonly label: string;
  /** The name of the field in the form's operation. Errors for this name are shown here. */
  readonly name?: string;
  readonly hint?: ComponentChildren;
  /** Why the field's value is invalid. */
  readonly problem?: string | undefined;
}

/** A text field with its label. Its form reads the value, or `onValue` gets each change. */
export function TextField(
  props: FieldProps & {
    readonly value?: string;
    readonly onValue?: (value: string) => void;
    readonly type?: 'text' | 'password' | 'url';
    readonly placeholder?: string;
    /** The form of a valid value, which `title` describes. */
    readonly pattern?: string;
    readonly title?: string;
    readonly inputMode?: 'numeric' | 'url';
    readonly autocomplete?: string;
    readonly autocapitalize?: 'none';
    readonly required?: boolean;
    readonly autofocus?: boolean;
  },
) {
  const { label, hint, problem: own, onValue, value, type = 'text', ...input } = props;
  const id = useId();
  const fault = useContext(FaultyField);
  const problem = own ?? (fault?.field === input.name ? fault?.text : undefined);
  const line = useAutofocus<HTMLInputElement>(input.autofocus);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        ref={line}
        // The value may be a secret, so the browser must not store it, or send it to a spelling checker.
        autocomplete="off"
        spellcheck={false}
        {...input}
        // The cast is needed because the props of an input element depend on its type, and this one can have either.
        type={type as 'text'}
        id={id}
        value={value}
        aria-describedby={notesOf(id, hint, problem)}
        aria-invalid={problem !== undefined}
        onInput={(event) => onValue?.(event.currentTarget.value)}
      />
      <FieldNotes id={id} hint={hint} problem={problem} />
    </div>
  );
}

/** A field for a secret that keeps line breaks. A single-line field would join the lines of a private key. */
export function SecretTextField(
  props: Pick<FieldProps, 'label' | 'hint'> & {
    readonly value: string;
    readonly onValue: (value: string) => void;
    readonly rows: number;
    readonly required?: boolean;
    readonly autofocus?: boolean;
  },
) {
  const { label, hint, value, onValue, rows, required, autofocus } = props;
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <textarea
        ref={useAutofocus<HTMLTextAreaElement>(autofocus)}
        id={id}
        class="masked"
        rows={rows}
        value={value}
        required={required}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        aria-describedby={notesOf(id, hint, undefined)}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
      <FieldNotes id={id} hint={hint} problem={undefined} />
    </div>
  );
}

/** Returns the ids of a field's hint and error, for `aria-describedby`. */
export function notesOf(id: string, hint: ComponentChildren, problem: string | undefined) {
  const notes = [
    ...(problem === undefined ? [] : [`${id}-problem`]),
    ...(hint === undefined ? [] : [`${id}-hint`]),
  ];
  return notes.length === 0 ? undefined : notes.join(' ');
}

/** Focuses an element when it is added. Browsers only handle `autofocus` when they load a document. */
export function useAutofocus<Element extends HTMLElement>(is: boolean | undefined) {
  const element = useRef<Element>(null);
  useEffect(() => {
    if (is === true) element.current?.focus();
  }, []);
  return element;
}

export function SelectField(
  props: FieldProps & {
    readonly value: string;
    readonly options: readonly (readonly [value: string, label: string])[];
    readonly onValue: (value: string) => void;
  },
) {
  const { label, name, hint, value, options, onValue } = props;
  const fault = useContext(FaultyField);
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        name={name}
        value={value}
        onChange={(event) => onValue(event.currentTarget.value)}
      >
        {options.map(([one, label]) => (
          <option key={one} value={one}>
            {label}
          </option>
        ))}
      </select>
      <FieldNotes id={id} hint={hint} problem={fault?.field === name ? fault?.text : undefined} />
    </div>
  );
}

export function CheckField(props: {
  readonly label: ComponentChildren;
  readonly hint?: string;
  /** Undefined: the vault decides. */
  readonly isChecked: boolean | undefined;
  readonly onValue: (isChecked: boolean) => void;
}) {
  const { label, hint, isChecked, onValue } = props;
  const box = (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked === true}
        indeterminate={isChecked === undefined}
        onChange={(event) => onValue(event.currentTarget.checked)}
      />
      <span>{label}</span>
    </label>
  );
  if (hint === undefined) return box;
  return (
    <div class="field">
      {box}
      <p class="hint">{hint}</p>
    </div>
  );
}

export function FieldNotes(props: {
  readonly id: string;
  readonly hint: ComponentChildren;
  readonly problem: string | undefined;
}) {
  const { id, hint, problem } = props;
  return (
    <>
      {hint !== undefined && (
        <p class="hint" id={`${id}-hint`}>
          {hint}
        </p>
      )}
      {problem !== undefined && (
        <p class="field-problem" id={`${id}-problem`} role="alert">
          {problem}
        </p>
      )}
    </>
  );
}
