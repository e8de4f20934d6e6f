import { useState } from 'preact/hooks';
import type { JsonFault } from '../../../src/formats/secret-files/index.ts';
import { hidden, jsonParts } from './json-text.ts';

/**
 * Edits a secret as JSON. Its values are hidden, except in the line of the cursor. The text that people see lies behind
 * the one that they edit.
 */
export function JsonField(props: {
  readonly json: string;
  readonly isShown: boolean;
  readonly fault: JsonFault | undefined;
  readonly onJson: (json: string) => void;
}) {
  const { json, isShown, fault, onJson } = props;
  const [edited, setEdited] = useState<number | undefined>(undefined);
  const load = ({ currentTarget: field }: { readonly currentTarget: HTMLTextAreaElement }) =>
    setEdited(field.value.slice(0, field.selectionStart).split('\n').length);
  const parts = jsonParts(json)
    .map(({ text, isValue }) => (isValue ? hidden(text) : text))
    .join('')
    .split('\n');
  return (
    <div class="json">
      <pre aria-hidden="true">
        {json.split('\n').map((line, at) => (
          <span key={at} class={fault?.line === at + 1 ? 'fault' : ''}>
            {(isShown || edited === at + 1 ? line : parts[at]) || ' '}
          </span>
        ))}
      </pre>
      <textarea
        aria-label="The secret as JSON"
        rows={1}
        aria-invalid={fault !== undefined}
        value={json}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        onInput={(event) => {
          onJson(event.currentTarget.value);
          load(event);
        }}
        onSelect={load}
        onFocus={load}
        onClick={load}
        onKeyUp={load}
        onBlur={() => setEdited(undefined)}
      />
    </div>
  );
}
