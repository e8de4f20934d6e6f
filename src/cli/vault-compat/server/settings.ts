import {
  type HclBlock,
  HclError,
  type HclValue,
  isBlock,
  parseHcl,
} from '../../../formats/hcl/index.ts';
import { booleanIn, StrongroomError } from '../../../lib/index.ts';
import { parseDuration } from '../../input/durations.ts';

/**
 * The settings in one block of a configuration. Names are not case-sensitive, and the last of several settings with one
 * name is used. `unread` has the names that were never read.
 */
export class Settings {
  readonly #values = new Map<string, HclValue[]>();
  readonly #read = new Set<string>();
  readonly #where: string;

  /** @param where the name of the block in errors: `listener "tcp"`. Empty for the whole file. */
  constructor(blocks: readonly HclBlock[], where = '') {
    this.#where = where;
    for (const { key, value } of blocks.flatMap(({ items }) => items)) {
      const name = key.toLowerCase();
      this.#values.set(name, [...(this.#values.get(name) ?? []), value]);
    }
  }

  /** The full names of the settings that were never read. */
  get unread(): readonly string[] {
    return [...this.#values.keys()]
      .filter((name) => !this.#read.has(name))
      .map((name) => this.nameOf(name));
  }

  /** Returns the name as in error messages: `tls_cert_file of listener "tcp"`. */
  nameOf(setting: string): string {
    return this.#where === '' ? setting : `${setting} of ${this.#where}`;
  }

  names(): readonly string[] {
    return [...this.#values.keys()];
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  /** Returns the first of several alternative names that is set. An empty text counts as not set. */
  text(...names: readonly string[]): string | undefined {
    return names.map((name) => this.#text(name)).find((value) => value !== undefined);
  }

  #text(name: string): string | undefined {
    const value = this.#last(name);
    if (value === undefined || value === null || value === '') return undefined;
    if (typeof value !== 'object') return String(value);
    throw refused(`${this.nameOf(name)} must be a string`);
  }

  /** Accepts a list, or a text with commas. */
  list(name: string): string[] {
    const value = this.#last(name);
    const items = Array.isArray(value) ? value : (this.text(name) ?? '').split(',');
    return items.map((item) => String(item).trim()).filter((item) => item !== '');
  }

  flag(name: string): boolean | undefined {
    const text = this.#text(name);
    if (text === undefined) return undefined;
    const flag = booleanIn(text);
    if (flag !== undefined) return flag;
    throw refused(`${this.nameOf(name)} must be true or false`);
  }

  wholeNumber(name: string): number | undefined {
    const text = this.#text(name);
    if (text === undefined) return undefined;
    if (/^-?\d{1,15}$/.test(text)) return Number(text);
    throw refused(`${this.nameOf(name)} must be a whole number`);
  }

  durationMs(name: string): number | undefined {
    const text = this.#text(name);
    return text === undefined ? undefined : parseDuration(text);
  }

  /** Reads `NAME "KIND" { ... }`. In JSON this is an object with the kinds as keys, or a list of such objects. */
  kinds(...names: readonly string[]): readonly {
    readonly kind: string;
    readonly settings: Settings;
  }[] {
    return names.flatMap((name) =>
      this.#blocks(name).flatMap(({ items }) =>
        items.flatMap(({ key: kind, value }) =>
          blocksOf(value).map((block) => ({
            kind,
            settings: new Settings([block], `${name} "${kind}"`),
          })),
        ),
      ),
    );
  }

  /** Reads a nested block without a label: `NAME { ... }`. */
  inner(name: string): Settings {
    return new Settings(this.#blocks(name), this.nameOf(name));
  }

  #blocks(name: string): readonly HclBlock[] {
    this.#read.add(name);
    return (this.#values.get(name) ?? []).flatMap(blocksOf);
  }

  #last(name: string): HclValue | undefined {
    this.#read.add(name);
    return this.#values.get(name)?.at(-1);
  }
}

/** @throws StrongroomError `config.invalid`, naming the position in the file. */
export function parseSettings(text: string, file: string): HclBlock {
  try {
    return parseHcl(text);
  } catch (error) {
    if (!(error instanceof HclError)) throw error;
    throw refused(`cannot parse ${file}: ${error.message}`);
  }
}

export function refused(why: string): StrongroomError {
  return new StrongroomError('config.invalid', `Cannot start the server: ${why}`, {
    details: { next: 'correct the file; docs/reference/vault-server.md lists the settings' },
  });
}

function blocksOf(value: HclValue): readonly HclBlock[] {
  if (Array.isArray(value)) return (value as readonly HclValue[]).flatMap(blocksOf);
  return isBlock(value) ? [value] : [];
}
