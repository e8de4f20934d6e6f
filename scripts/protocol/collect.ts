import type { FieldSpec, MessageSpec, Operation } from '../../src/vault/index.ts';
import { nameOfMessage } from '../../src/vault/index.ts';

/** Operations whose names have the same first part. They share a service and a file. */
export interface Group {
  readonly name: string;
  readonly kind: 'secrets' | 'auth' | 'system';
  readonly about: string;
  readonly operations: readonly Operation[];
}

export interface Message {
  readonly name: string;
  /** The group in whose file it is defined, which is the first that used it. */
  readonly group: string;
  readonly fields: MessageSpec;
}

export interface Method {
  readonly operation: Operation;
  readonly request: Message;
  readonly response: Message;
}

/** Every message of the operations, each once, in order of first use. */
export class Messages {
  readonly #known = new Map<string, Message>();
  readonly methods = new Map<string, Method>();

  /** The group in whose file each message is defined. It stays there, even if other groups use it, too. */
  readonly #homes: ReadonlyMap<string, string>;

  constructor(groups: readonly Group[], homes: ReadonlyMap<string, string> = new Map()) {
    this.#homes = homes;
    for (const group of groups) {
      for (const operation of group.operations) {
        const own = upperFirst(operation.name.split('.').map(upperFirst).join(''));
        this.methods.set(operation.name, {
          operation,
          request: this.#add(operation.request, group.name, `${own}Request`),
          response: this.#add(operation.response, group.name, `${own}Response`),
        });
      }
    }
  }

  all(): readonly Message[] {
    return [...this.#known.values()];
  }

  of(group: string): readonly Message[] {
    return this.all().filter((one) => one.group === group);
  }

  /** @throws Error for a message without a name. */
  inside(spec: MessageSpec): Message {
    const name = nameOfMessage(spec)?.name;
    const found = name === undefined ? undefined : this.#known.get(name);
    if (found === undefined)
      throw new Error(`A message without a name, declare it with message(): ${shapeOf(spec)}`);
    return found;
  }

  #add(fields: MessageSpec, group: string, own?: string): Message {
    const { name = own } = nameOfMessage(fields) ?? {};
    if (name === undefined)
      throw new Error(`A message without a name, declare it with message(): ${shapeOf(fields)}`);
    const known = this.#known.get(name);
    if (known !== undefined) {
      if (shapeOf(known.fields) !== shapeOf(fields))
        throw new Error(`Two messages are called ${name}, and have other fields`);
      return known;
    }
    const message = { name, group: this.#homes.get(name) ?? group, fields };
    this.#known.set(name, message);
    for (const field of Object.values(fields)) {
      const inner = innerMessage(field.type);
      // In the same file as its container, because two files can't import each other.
      if (inner !== undefined) this.#add(inner, message.group);
    }
    return message;
  }
}

export function innerMessage(type: FieldSpec['type']): MessageSpec | undefined {
  if (typeof type === 'string') return undefined;
  return 'message' in type ? type.message : innerMessage(type.list);
}

export function upperFirst(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function shapeOf(spec: MessageSpec): string {
  return JSON.stringify(spec, (key, value) =>
    ['about', 'max', 'sensitive', 'since'].includes(key) ? undefined : value,
  );
}
