import type { TargetedKeyboardEvent } from 'preact';
import { useId, useLayoutEffect, useState } from 'preact/hooks';
import { FieldNotes, notesOf, useAutofocus } from './field.tsx';
import { Icon, type IconName } from './icon.tsx';
import { useDebounced } from './use-debounced.ts';
import { asCallError, useResponse } from './use-response.ts';

const PAUSE_MS = 100;

export interface Suggestion {
  readonly value: string;
  /** The text that is shown instead of the suggestion's value. */
  readonly label?: string;
  readonly icon: IconName;
  /** A short remark beside the value. */
  readonly about?: string;
}

/**
 * A text field that suggests values during typing. The arrows and Enter choose one, or a click does. Its form can't be
 * sent while it has text that was not chosen, because that text would be lost.
 */
export function ComboField(props: {
  readonly label: string;
  readonly hint?: string | undefined;
  readonly placeholder?: string;
  readonly suggest: (text: string) => Promise<readonly Suggestion[]>;
  readonly onPick: (value: string, suggestion: Suggestion) => void;
  /** Returns why a value can't be chosen. */
  readonly problemOf?: ((value: string) => string | undefined) | undefined;
  /** Whether the form needs a choice that was not made yet. */
  readonly isMissing?: boolean;
  readonly autofocus?: boolean;
}) {
  const { label, hint, placeholder, suggest, onPick, problemOf, isMissing, autofocus } = props;
  const id = useId();
  const [text, setText] = useState('');
  const [isOpen, setOpen] = useState(false);
  const [chosen, setChosen] = useState(0);
  const [problem, setProblem] = useState<string | undefined>(undefined);
  const typed = text.trim();
  const wanted = useDebounced(typed, PAUSE_MS);
  const [loaded] = useResponse(
    async () => (isOpen ? { of: wanted, found: await suggest(wanted) } : undefined),
    [wanted, isOpen],
  );
  const { of, found = [] } = (loaded.kind === 'failed' ? undefined : loaded.value) ?? {};
  const at = Math.min(chosen, found.length - 1);
  const line = useAutofocus<HTMLInputElement>(autofocus);
  const unfinished =
    typed !== ''
      ? `“${typed}” was not added. Choose it from the suggestions, or clear this field.`
      : isMissing === true
        ? 'Choose at least one.'
        : '';
  useLayoutEffect(() => line.current?.setCustomValidity(unfinished), [unfinished]);
  const pick = (suggestion: Suggestion) => {
    const refused = problemOf?.(suggestion.value);
    setProblem(refused && `${refused}.`);
    if (refused !== undefined) return;
    setText('');
    setOpen(false);
    onPick(suggestion.value, suggestion);
  };
  /** The list may be for an earlier text. Nobody has seen the new one then, so only an exact match is chosen. */
  const enter = async () => {
    const current = of === typed ? found : await suggest(typed);
    if (line.current?.value.trim() !== typed) return;
    const exact = current
      .slice(0, 1)
      .find(({ value, label: name }) => [value, name].includes(typed));
    const suggestion = of === typed ? found[at] : exact;
    if (suggestion !== undefined) pick(suggestion);
    else if (current.length === 0) setProblem(`Nothing to add was found for “${typed}”.`);
    else setOpen(true);
  };
  const onKeyDown = (event: TargetedKeyboardEvent<HTMLInputElement>) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) {
      event.preventDefault();
      setOpen(true);
      setChosen(found.length === 0 ? 0 : (at + step + found.length) % found.length);
    } else if (event.key === 'Enter' && typed !== '') {
      // The field is cleared instead of submitting its form.
      event.preventDefault();
      enter().catch((error: unknown) => setProblem(`${asCallError(error).message}.`));
    } else if (event.key === 'Escape' && isOpen) {
      event.preventDefault();
      event.stopPropagation();
      setOpen(false);
    }
  };
  const isListed = isOpen && found.length > 0;
  return (
    <div class="field combo">
      <label for={id}>{label}</label>
      <input
        ref={line}
        id={id}
        role="combobox"
        aria-expanded={isListed}
        aria-controls={`${id}-list`}
        aria-autocomplete="list"
        aria-activedescendant={isListed ? `${id}-${at}` : undefined}
        aria-describedby={notesOf(id, hint, problem)}
        aria-invalid={problem !== undefined}
        placeholder={placeholder}
        value={text}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        onInput={(event) => {
          setText(event.currentTarget.value);
          setChosen(0);
          setProblem(undefined);
          setOpen(true);
        }}
        onFocus={() => setOpen(true)}
        onBlur={({ relatedTarget }) => {
          setOpen(false);
          // A message would move a button away from the click that is under way.
          if (typed !== '' && !(relatedTarget instanceof HTMLButtonElement)) setProblem(unfinished);
        }}
        onInvalid={(event) => {
          event.preventDefault();
          setProblem(unfinished);
          const { currentTarget: field } = event;
          if (field.form?.querySelector(':invalid') === field) field.focus();
        }}
        onKeyDown={onKeyDown}
      />
      <ul
        id={`${id}-list`}
        role="listbox"
        aria-label="Suggestions"
        aria-busy={isListed && of !== typed}
        hidden={!isListed}
        // The field keeps the focus.
        onPointerDown={(event) => event.preventDefault()}
      >
        {found.map((suggestion, nth) => (
          <li
            key={`${suggestion.about} ${suggestion.value}`}
            id={`${id}-${nth}`}
            role="option"
            aria-selected={nth === at}
            onClick={() => pick(suggestion)}
          >
            <Icon name={suggestion.icon} />
            <span class="path">{suggestion.label ?? suggestion.value}</span>
            {suggestion.about !== undefined && <span class="about">{suggestion.about}</span>}
          </li>
        ))}
      </ul>
      <FieldNotes id={id} hint={hint} problem={problem} />
    </div>
  );
}
