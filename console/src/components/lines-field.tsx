import { useContext, useId } from 'preact/hooks';
import { FaultyField } from './field.tsx';

/** A text of several lines that isn't secret, such as a certificate. */
export function LinesField(props: {
  readonly label: string;
  readonly name: string;
  readonly value: string;
  readonly onValue: (value: string) => void;
  readonly hint?: string;
  readonly placeholder?: string;
}) {
  const { label, name, value, onValue, hint, placeholder } = props;
  const id = useId();
  const fault = useContext(FaultyField);
  const problem = fault?.field === name ? fault.text : undefined;
  const notes = [hint && `${id}-hint`, problem && `${id}-problem`].filter(Boolean).join(' ');
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <textarea
        id={id}
        name={name}
        rows={Math.min(value.split('\n').length + 1, 12)}
        value={value}
        placeholder={placeholder}
        autocomplete="off"
        spellcheck={false}
        aria-describedby={notes === '' ? undefined : notes}
        aria-invalid={problem !== undefined}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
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
    </div>
  );
}
