import { inName } from '../../../../formats/ldap-names/index.ts';
import { LdifError } from './ldif-error.ts';

/**
 * A filled template that keeps the inserted values separate, so that a line break in a name can't begin a new line, and
 * a comma can't begin another part of a distinguished name.
 */
export interface LdifText {
  readonly text: string;
  readonly inserted: readonly string[];
}

/** Markers around inserted values and bytes. They are noncharacters, which never occur in text (Unicode 23.7). */
const [OPEN, CLOSE, BYTES] = ['\uFDD0', '\uFDD1', '\uFDD2'];
const MARKS = /[\uFDD0-\uFDD2]/;
const INSERTED = /\uFDD0(\d+)\uFDD1/;

export function hasMarks(text: string): boolean {
  return MARKS.test(text);
}

export function markOf(index: number): string {
  return `${OPEN}${index}${CLOSE}`;
}

/** Template functions can only return texts, so bytes are marked as such. */
export function textOfBytes(bytes: Buffer): string {
  return BYTES + bytes.toString('latin1');
}

export function bytesOf(text: string): Buffer {
  return text.startsWith(BYTES) ? Buffer.from(text.slice(1), 'latin1') : Buffer.from(text);
}

interface Part {
  readonly text: string;
  readonly isInserted: boolean;
}

/** The value of an LDIF line, which follows its colon. */
export class LdifValue {
  readonly #parts: readonly Part[];
  readonly #line: number;
  readonly #isBase64: boolean;

  constructor({ inserted }: LdifText, value: string, line: number, isBase64 = false) {
    this.#parts = value
      .trimEnd()
      .split(INSERTED)
      .map((text, at) =>
        at % 2 === 0
          ? { text, isInserted: false }
          : { text: inserted[Number(text)] ?? '', isInserted: true },
      )
      .filter(({ text }) => text !== '');
    this.#line = line;
    this.#isBase64 = isBase64;
  }

  asText(): string {
    return this.asBytes().toString();
  }

  asBytes(): Buffer {
    if (this.#isBase64) {
      const text = this.#parts.map((part) => part.text.trim()).join('');
      if (/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return Buffer.from(text, 'base64');
      throw new LdifError('the text after "::" is not base64', this.#line);
    }
    if (this.#isName()) return Buffer.from(this.asName());
    return Buffer.concat(this.#parts.map(({ text }) => bytesOf(text)));
  }

  /** The value as a distinguished name. Each inserted text is escaped, so that it stays a single value. */
  asName(): string {
    if (this.#isBase64) return this.asText();
    let name = '';
    for (const { text, isInserted } of this.#parts) {
      if (isInserted && !IN_VALUE.test(name))
        throw new LdifError(
          'in a distinguished name, a template may produce only values: use "cn={{...}}"',
          this.#line,
        );
      name += isInserted ? inName(text) : text;
    }
    return name;
  }

  /** Whether the value looks like a distinguished name, such as "cn={{.Username}},ou=people,dc=example". */
  #isName(): boolean {
    return (
      this.#parts.some((part) => part.isInserted) &&
      NAME.test(this.#parts.map((part) => (part.isInserted ? 'x' : part.text)).join(''))
    );
  }
}

const NAME = /^[A-Za-z][\w.-]*=[^,=]+(?:\s*,\s*[A-Za-z][\w.-]*=[^,=]+)+$/;
/** Matches a partial distinguished name that ends inside an attribute's value, after its "=". */
const IN_VALUE = /(?:^|[,+])\s*[\w.-]+\s*=(?:\\.|[^,+\\])*$/s;
