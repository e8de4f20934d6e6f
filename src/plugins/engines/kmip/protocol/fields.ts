import { nameIn, type TagName, tags } from './constants.ts';
import { refuse } from './refuse.ts';
import type { Item, ItemType, Values } from './ttlv.ts';

/** The fields of a structure. Its reader names those that it supports, and all others are refused, so none is ignored. */
export class Fields<const Name extends TagName> {
  readonly #items: readonly Item[];

  constructor(items: readonly Item[], supported: readonly Name[]) {
    requireOnly(items, supported);
    this.#items = items;
  }

  all<Type extends ItemType>(name: Name, type: Type): Values[Type][] {
    return this.#items.filter(({ tag }) => tag === tags[name]).map((field) => typed(field, type));
  }

  optional<Type extends ItemType>(name: Name, type: Type): Values[Type] | undefined {
    return fieldIn(this.#items, name, type);
  }

  required<Type extends ItemType>(name: Name, type: Type): Values[Type] {
    return typed(this.any(name), type);
  }

  /** A required field of any type. */
  any(name: Name): Item {
    return single(this.#items, name) ?? refuse('MissingData', `The field ${name} is missing`);
  }
}

export function requireOnly(items: readonly Item[], supported: readonly TagName[]): void {
  const other = items.find(({ tag }) => !supported.some((name) => tags[name] === tag));
  if (other === undefined) return;
  const name = nameIn(tags, other.tag) ?? `0x${other.tag.toString(16)}`;
  refuse('FeatureNotSupported', `The field ${name} is not supported here`);
}

/** Reads one field of a structure whose others are checked in another place. */
export function fieldIn<Type extends ItemType>(
  items: readonly Item[],
  name: TagName,
  type: Type,
): Values[Type] | undefined {
  const found = single(items, name);
  return found && typed(found, type);
}

export function typed<Type extends ItemType>(field: Item, type: Type): Values[Type] {
  if (field.type === type) return field.value as Values[Type];
  return refuse('InvalidField', `The field ${nameIn(tags, field.tag)} must have the type ${type}`);
}

function single(items: readonly Item[], name: TagName): Item | undefined {
  const [first, second] = items.filter(({ tag }) => tag === tags[name]);
  return second === undefined ? first : refuse('InvalidField', `The field ${name} is repeated`);
}
