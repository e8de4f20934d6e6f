import { Fragment } from 'preact';
import type { FormField, Values } from '../../../src/formats/setting-pages/index.ts';
import { addressOf } from '../components/address.ts';
import { exactly } from '../components/when.tsx';
import { useReferences } from './described.ts';
import { itemsOf } from './field-input.tsx';
import { amountText } from './units.ts';

/** The values of a setting, in people's words. */
export function ValueList(props: {
  readonly fields: readonly FormField[];
  readonly values: Values;
}) {
  const shown = (field: FormField, value: unknown) => {
    const text = valueText(field, value);
    if (text === '') return <span class="soft">Not set</span>;
    if (field.refersTo)
      return <References list={field.refersTo} ids={itemsOf(value).map(String)} />;
    return field.input === 'lines' ? <code>{text}</code> : text;
  };
  return (
    <dl class="setting-values">
      {props.fields.map((field) => (
        <Fragment key={field.name}>
          <dt title={field.hint}>{field.label}</dt>
          <dd>{shown(field, props.values[field.name])}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

/** "" for a value that is not set. */
export function valueText(field: FormField, value: unknown): string {
  const { input, options, fields } = field;
  if (Array.isArray(value)) return value.map((item) => valueText(field, item)).join('\n');
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  if (typeof value === 'string') return options?.[value] ?? value;
  if (!value) return value === 0 && field.hasZero ? '0' : '';
  if (typeof value === 'number' && options?.[value]) return options[value];
  if (typeof value === 'number')
    return input === 'time'
      ? exactly(value)
      : amountText(input === 'duration' || input === 'size' ? input : 'number', value);
  if (fields === undefined)
    return Object.entries(value)
      .map((pair) => pair.join(': '))
      .join('\n');
  const parts = fields.map((one) => [
    one.label,
    valueText(one, (value as Values)[one.name]).replaceAll('\n', ', '),
  ]);
  return parts.flatMap(([label, text]) => (text ? `${label}: ${text}` : [])).join('; ');
}

function References({ list, ids }: { readonly list: string; readonly ids: readonly string[] }) {
  const { byValue } = useReferences(list);
  return ids.map((id) => {
    const row = byValue.get(id);
    return (
      <div key={id}>{row ? <a href={addressOf('settings', row.address)}>{row.title}</a> : id}</div>
    );
  });
}
