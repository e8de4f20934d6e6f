import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { type Fault, FaultyField } from './field.tsx';
import { Problem } from './notice.tsx';
import type { CallError } from './post.ts';
import { useAction } from './use-response.ts';

/** Returns the value of the field with this name, without surrounding blanks. */
export type Typed = (name: string) => string;

export interface FormProps {
  /** The text of the submit button. */
  readonly button: string;
  /** Called once, even if the button is pressed several times. Rejects with the reason for a failure. */
  readonly onSubmit: (typed: Typed) => Promise<unknown>;
  readonly isReady?: boolean;
  readonly isDangerous?: boolean;
  /** Converts a failure to an error of a field, if the vault doesn't name one. */
  readonly explain?: (error: CallError) => Fault | undefined;
  readonly children?: ComponentChildren;
}

/** A form that a script submits. Errors are shown at their field, or above the button. */
export function Form(
  props: FormProps & {
    readonly class?: 'panel' | 'inline' | 'login';
    /** Adds a button that cancels the form. */
    readonly onCancel?: () => void;
    readonly cancel?: string;
  },
) {
  const { button, onSubmit, isReady = true, isDangerous, explain, onCancel, children } = props;
  const { isDoing, error, run } = useAction();
  const form = useRef<HTMLFormElement>(null);
  const fault = error && (explain?.(error) ?? faultIn(error));
  const field = fault && form.current?.elements.namedItem(fault.field);
  const isAtField = field instanceof HTMLElement;
  useEffect(() => {
    if (isAtField) reveal(field).focus();
  }, [error]);
  return (
    <form
      ref={form}
      class={props.class}
      onInvalidCapture={({ target }) => target instanceof HTMLElement && reveal(target)}
      onSubmit={(event) => {
        event.preventDefault();
        // The event of a nested form, such as in a dialog after a failure, doesn't belong to this one.
        event.stopPropagation();
        const fields = new FormData(event.currentTarget);
        if (isReady) run(() => onSubmit((name) => textIn(fields, name)));
      }}
    >
      <FaultyField.Provider value={isAtField ? fault : undefined}>{children}</FaultyField.Provider>
      {!isAtField && <Problem error={error} />}
      <footer>
        {onCancel !== undefined && (
          <button type="button" onClick={onCancel}>
            {props.cancel ?? 'Cancel'}
          </button>
        )}
        {/* A disabled button would lose the keyboard focus to the page behind. */}
        <button
          class={isDangerous === true ? 'danger' : 'strong'}
          disabled={!isReady}
          aria-disabled={isDoing}
        >
          {button}
        </button>
      </footer>
    </form>
  );
}

/** Opens the part of the form that has a field, because an error there would stay unseen. */
function reveal(field: HTMLElement): HTMLElement {
  field.closest('details')?.setAttribute('open', '');
  return field;
}

function faultIn({ message, details }: CallError): Fault | undefined {
  const { field } = details;
  return typeof field === 'string' ? { field, text: `${message}.` } : undefined;
}

function textIn(fields: FormData, name: string): string {
  const value = fields.get(name);
  return typeof value === 'string' ? value.trim() : '';
}
