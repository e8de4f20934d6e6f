import { useState } from 'preact/hooks';
import { ComboField, type Suggestion } from '../components/combo-field.tsx';
import { Icon } from '../components/icon.tsx';

/** Chooses several names, such as the teams of a person. */
export function NamesRow(props: {
  readonly label: string;
  readonly placeholder: string;
  readonly hint?: string;
  readonly isRequired?: boolean;
  readonly problemOf?: (name: string) => string | undefined;
  readonly names: readonly string[];
  /** The labels of names that are ids. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly suggest: (text: string) => Promise<readonly Suggestion[]>;
  readonly onValue: (names: readonly string[], changed: string) => void;
}) {
  const { label, placeholder, hint, isRequired, problemOf, names, suggest, onValue } = props;
  const [labels, setLabels] = useState<Readonly<Record<string, string>>>(props.labels ?? {});
  return (
    <div class="picked">
      <ComboField
        label={label}
        placeholder={placeholder}
        hint={hint}
        isMissing={isRequired === true && names.length === 0}
        problemOf={problemOf}
        suggest={async (text) =>
          (await suggest(text)).filter(({ value }) => !names.includes(value))
        }
        onPick={(name, suggestion) => {
          setLabels({ ...labels, [name]: suggestion.label ?? name });
          onValue([...names, name], name);
        }}
      />
      {names.length > 0 && (
        <ul class="chips">
          {names.map((name) => (
            <li key={name}>
              {labels[name] ?? name}
              <button
                type="button"
                class="icon-only"
                aria-label={`Remove ${labels[name] ?? name}`}
                onClick={() => onValue(names.toSpliced(names.indexOf(name), 1), name)}
              >
                <Icon name="close" />
              </button>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
