import { invalidRequest, type Payload } from '../../../lib/index.ts';
import { textList, textMap } from '../messages/common-fields.ts';
import { defaultHttpName } from '../messages/http-names.ts';
import { absent, type MessageOf } from '../messages/message.ts';
import type { FieldSpec, MessageSpec } from '../operations/operation.ts';

export type ChangeOf<Fields extends MessageSpec> = {
  readonly [Name in keyof Fields]: Changed<Fields[Name]>;
};
type Changed<Field extends FieldSpec> = Omit<Field, 'type' | 'optional'> & {
  readonly type: Field['type'] extends { readonly list: 'string' }
    ? { readonly message: typeof textList }
    : Field['type'] extends 'map'
      ? { readonly message: typeof textMap }
      : Field['type'];
  readonly optional: true;
};

/** The fields of a request that changes a record: all optional, and an empty list differs from a missing one. */
export function changeOf<const Fields extends MessageSpec>(fields: Fields): ChangeOf<Fields> {
  const changed = Object.entries(fields).map(([name, field]) => {
    return [name, { ...field, type: withPresence(field.type), optional: true }];
  });
  return Object.fromEntries(changed) as ChangeOf<Fields>;
}

/** Wraps a list or map in a message of its own, because a plain one can't distinguish "empty" from "not provided". */
function withPresence(type: FieldSpec['type']): FieldSpec['type'] {
  if (type === 'map') return { message: textMap };
  return typeof type === 'object' && 'list' in type ? { message: textList } : type;
}

/**
 * The fields of a record after a change. Fields that the request leaves out keep their values.
 * @param defaults the default values of a new record, except "", 0, false and empty lists.
 * @throws StrongroomError `request.invalid` for a value that is not among a field's `choices`.
 */
export function changedFields<Fields extends MessageSpec>(
  fields: Fields,
  request: Payload,
  before: Partial<MessageOf<Fields>> | undefined,
  defaults: Partial<MessageOf<Fields>> = {},
): MessageOf<Fields> {
  const changed = Object.entries(fields).map(([name, field]): [string, unknown] => {
    const usual = defaults[name] ?? field.default ?? absent(field);
    const value = insideOf(request[name]) ?? before?.[name] ?? usual;
    requireChoice(name, field, value);
    return [name, value];
  });
  return Object.fromEntries(changed) as MessageOf<Fields>;
}

export function requireChoice(name: string, { choices }: FieldSpec, value: unknown): void {
  if (choices === undefined || choices.some((choice) => choice === value)) return;
  const named = choices.filter((choice) => choice !== '');
  const allowed = named.length === 2 ? `"${named.join('" or "')}"` : `one of ${named.join(', ')}`;
  throw invalidRequest(`${defaultHttpName(name)} must be ${allowed}`);
}

/** Unwraps an optional list or map from the message that contains it. */
export function insideOf(input: unknown): unknown {
  if (typeof input !== 'object' || input === null) return input;
  if ('items' in input) return input.items;
  return 'entries' in input ? input.entries : input;
}
