import { nameIn, states } from '../protocol/constants.ts';
import { typed } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, decode, type Item, item, type Values } from '../protocol/ttlv.ts';
import type { StoredObject } from '../records.ts';
import {
  type Attribute,
  parseAttribute,
  requireComplete,
  ruleOf,
  rules,
  type StandardName,
} from './attributes.ts';

type ValueOf<Name extends StandardName> = Values[(typeof rules)[Name]['type']];

/** A key, secret or certificate with its attributes, during one request. */
export class ManagedObject {
  attributes: readonly Attribute[] = [];
  /** The structure that Get returns, such as a Symmetric Key; undefined once it is destroyed. */
  content: Item | undefined;

  event: StoredObject['event'];

  static open({ attributes, content, event }: StoredObject, nowMs: number): ManagedObject {
    const object = new ManagedObject();
    const list = typed(decode(Buffer.from(attributes, 'base64')), 'structure');
    object.attributes = list.map((field) => parseAttribute(typed(field, 'structure')));
    if (content !== undefined) object.content = decode(Buffer.from(content, 'base64'));
    object.event = event;
    object.followDates(nowMs);
    return object;
  }

  get id(): string {
    return this.get('Unique Identifier') ?? '';
  }

  get state(): keyof typeof states {
    return nameIn(states, this.get('State')) ?? 'PreActive';
  }

  set state(state: keyof typeof states) {
    this.set('State', states[state]);
  }

  /**
   * Changes the state if its date has come (KMIP 1.4, 3.22). Each write stores the result, so a key that was activated
   * is also Active on a node whose clock is behind.
   */
  followDates(nowMs: number): void {
    const hasCome = (date: bigint | undefined) => date !== undefined && date <= dateOf(nowMs);
    if (this.state === 'PreActive' && hasCome(this.get('Activation Date'))) this.state = 'Active';
    if (this.state === 'Active' && hasCome(this.get('Deactivation Date')))
      this.state = 'Deactivated';
  }

  requireContent(): Item {
    return this.content ?? refuse('ItemNotFound', 'The object was destroyed');
  }

  all(name: string): readonly Attribute[] {
    return this.attributes.filter((attribute) => attribute.name === name);
  }

  /** Like `all`, with the defaults of the attributes that are stored only if a client sets them. */
  effective(name: string): readonly Attribute[] {
    const stored = this.all(name);
    if (stored.length > 0 || (name !== 'Sensitive' && name !== 'Extractable')) return stored;
    return [{ name, index: 0, value: item('AttributeValue', 'boolean', name === 'Extractable') }];
  }

  get<Name extends StandardName>(name: Name): ValueOf<Name> | undefined {
    return this.all(name)[0]?.value.value as ValueOf<Name> | undefined;
  }

  set<Name extends StandardName>(name: Name, value: ValueOf<Name>): void {
    this.put({
      name,
      index: 0,
      value: item<keyof Values>('AttributeValue', rules[name].type, value),
    });
  }

  /** Adds another instance of an attribute. */
  add({ name, value }: Omit<Attribute, 'index'>): Attribute {
    const index = (this.all(name).at(-1)?.index ?? -1) + 1;
    if (index > 0 && !ruleOf(name).isMultiple)
      refuse('IllegalOperation', `The attribute "${name}" can have only one value`);
    return this.put({ name, index, value });
  }

  /** Replaces the instance with this name and index, or adds it. */
  put(attribute: Attribute): Attribute {
    requireComplete(attribute);
    const { attributes } = this;
    const at = attributes.findIndex(
      ({ name, index }) => name === attribute.name && index === attribute.index,
    );
    this.attributes = at < 0 ? [...attributes, attribute] : attributes.with(at, attribute);
    return attribute;
  }

  remove(removed: readonly Attribute[]): void {
    this.attributes = this.attributes.filter((attribute) => !removed.includes(attribute));
  }
}
