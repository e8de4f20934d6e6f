import { readFileSync } from 'node:fs';
import type { Message } from './collect.ts';
import { snakeCase } from './collect.ts';

const FILE = 'proto/field-numbers.json';
/** Protocol Buffers reserve these numbers for themselves. */
const RESERVED = { first: 19_000, last: 19_999 };

type Numbers = Record<string, Record<string, number>>;

/**
 * The number of every field that a message has or ever had, in the order of their declaration. Numbers are
 * never reused, because another version would read the field as something else.
 */
export class FieldNumbers {
  readonly #numbers: Numbers = JSON.parse(readFileSync(FILE, 'utf8')) as Numbers;

  /**
   * Fields in the order of their declaration. A new field gets the next number.
   *
   * @throws Error if known fields of a request changed places. Nodes of two versions would no longer
   * recognise a repeated request as the same one (src/vault/request/writes/receipts.ts).
   */
  fieldsOf(message: Message) {
    const known = (this.#numbers[message.name] ??= {});
    const declared = Object.keys(message.fields).map(snakeCase);
    const before = Object.keys(known).filter((name) => declared.includes(name));
    const after = declared.filter((name) => name in known);
    const moved = after.find((name, at) => name !== before[at]);
    const isResponse = declared[0] === 'revision';
    if (moved !== undefined && !isResponse)
      throw new Error(`${message.name}: ${moved} has another place; it was ${before.join(', ')}`);
    for (const name of declared) known[name] ??= nextAfter(known);
    const former = Object.keys(known).filter((name) => !declared.includes(name));
    this.#numbers[message.name] = Object.fromEntries(
      [...declared, ...former].map((name) => [name, known[name] ?? 0]),
    );
    return Object.entries(message.fields).map(([name, field]) => {
      const protocolName = snakeCase(name);
      return { name: protocolName, field, number: known[protocolName] ?? 0 };
    });
  }

  /** Fields that the message no longer has. */
  formerOf(message: Message): readonly (readonly [string, number])[] {
    const present = new Set(Object.keys(message.fields).map(snakeCase));
    return Object.entries(this.#numbers[message.name] ?? {}).filter(([name]) => !present.has(name));
  }

  toString(): string {
    const messages = Object.entries(this.#numbers).sort(([a], [b]) => (a < b ? -1 : 1));
    return `${JSON.stringify(Object.fromEntries(messages), undefined, 2)}\n`;
  }

  static readonly file = FILE;
}

function nextAfter(known: Readonly<Record<string, number>>): number {
  const next = Math.max(0, ...Object.values(known)) + 1;
  return next === RESERVED.first ? RESERVED.last + 1 : next;
}
