import { type HclBlock, type HclValue, isBlock, readDuration } from '../../../formats/hcl/index.ts';
import { booleanIn, nearestWord } from '../../../lib/index.ts';

/** A fault or a setting without effect, with its location. One sentence that includes the remedy. */
export interface ConfigFault {
  /** The location as `FILE:LINE`. */
  readonly place: string;
  readonly why: string;
  /** Whether the agent can start despite the fault. */
  readonly isHarmless: boolean;
}

interface Item {
  readonly key: string;
  readonly value: HclValue;
  readonly place: string;
}

/**
 * One block of a configuration, which records the settings that were read. Faults are collected instead of thrown, so
 * all of them are reported at once.
 */
export class ConfigBlock {
  /** The block's name as users know it, such as `template`; empty for the whole file. */
  readonly name: string;
  readonly place: string;
  readonly #items: readonly Item[];
  readonly #faults: ConfigFault[];
  readonly #readNames = new Set<string>();

  constructor(name: string, location: string, items: readonly Item[], faults: ConfigFault[]) {
    this.name = name;
    this.place = location;
    this.#items = items;
    this.#faults = faults;
  }

  /** @param file path as the user wrote it. */
  static of(block: HclBlock, file: string, faults: ConfigFault[]): ConfigBlock {
    return new ConfigBlock('', file, withLocation(block, file), faults);
  }

  /** Merges several files. If two have the same setting, the later one is used. */
  static joined(
    blocks: readonly ConfigBlock[],
    location: string,
    faults: ConfigFault[],
  ): ConfigBlock {
    return new ConfigBlock(
      '',
      location,
      blocks.flatMap((block) => block.#items),
      faults,
    );
  }

  has(name: string): boolean {
    return this.#last(name) !== undefined;
  }

  text(name: string): string | undefined {
    const item = this.#last(name);
    if (item === undefined || item.value === null || item.value === '') return undefined;
    if (typeof item.value !== 'object') return String(item.value);
    return this.#wrong(item, 'must be a string');
  }

  /** @returns "" if it is missing, which is recorded as a fault. */
  required(name: string, what: string): string {
    const text = this.text(name);
    if (text === undefined) this.fault(`${this.nameOf(name)} is missing: ${what}`);
    return text ?? '';
  }

  flag(name: string): boolean | undefined {
    const item = this.#last(name);
    const text = this.text(name);
    if (item === undefined || text === undefined) return undefined;
    const flag = booleanIn(text);
    if (flag !== undefined) return flag;
    return this.#wrong(item, 'must be true or false');
  }

  count(name: string): number | undefined {
    const item = this.#last(name);
    const text = this.text(name);
    if (item === undefined || text === undefined) return undefined;
    return /^-?\d{1,9}$/.test(text) ? Number(text) : this.#wrong(item, 'must be a whole number');
  }

  durationMs(name: string): number | undefined {
    const item = this.#last(name);
    if (item === undefined || item.value === null || item.value === '') return undefined;
    return (
      readDuration(item.value) ?? this.#wrong(item, 'must be seconds, or a duration such as "5m"')
    );
  }

  /** The permissions of a file: 0640, or the texts "0640" and "640", which are octal as well. */
  mode(name: string): number | undefined {
    const item = this.#last(name);
    if (item === undefined || item.value === null || item.value === '') return undefined;
    const { value } = item;
    if (typeof value === 'string' && /^0?o?[0-7]{3,4}$/.test(value))
      return Number.parseInt(value.replace('o', ''), 8);
    // Without the leading 0, 640 is decimal and would mean other permissions.
    if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= 0o777)
      return value;
    const digits = typeof value === 'object' ? '' : String(value);
    const meant = /^[0-7]{3}$/.test(digits) ? `0${digits}` : '0640';
    return this.#wrong(item, `is not a file mode: write ${meant}, or "${meant}" in JSON`);
  }

  /** Reads a setting that is a list, or a text with commas. */
  list(name: string): readonly string[] | undefined {
    const item = this.#last(name);
    if (item === undefined || item.value === null) return undefined;
    if (Array.isArray(item.value)) return item.value.map(String);
    if (typeof item.value === 'object') return this.#wrong(item, 'must be a list');
    return String(item.value)
      .split(',')
      .map((one) => one.trim())
      .filter((candidate) => candidate !== '');
  }

  /** Reads a setting that is a program with its arguments, or one line for the shell. */
  command(name: string): readonly string[] | undefined {
    const item = this.#last(name);
    if (item === undefined || item.value === null || item.value === '') return undefined;
    if (Array.isArray(item.value))
      return item.value.length === 0 ? undefined : item.value.map(String);
    return typeof item.value === 'string' ? [item.value] : this.#wrong(item, 'must be a command');
  }

  /** All blocks `NAME { ... }`. */
  blocks(name: string): readonly ConfigBlock[] {
    this.#readNames.add(name);
    return this.#items
      .filter(({ key }) => key === name)
      .flatMap((item) => {
        const found = blocksIn(item.value);
        if (found.length === 0 && !(Array.isArray(item.value) && item.value.length === 0))
          this.#wrong(item, 'must be a block: { ... }');
        return found.map((block) => this.#inner(name, block, item));
      });
  }

  /** The last block, for a name that can only be used once. */
  block(name: string): ConfigBlock | undefined {
    return this.blocks(name).at(-1);
  }

  /**
   * Reads `NAME "TYPE" { ... }`, or `NAME { type = "TYPE" ... }`, which is equivalent.
   *
   * @param inner names of blocks that can be nested in such a block.
   */
  typed(
    name: string,
    inner: readonly string[],
  ): readonly { readonly type: string; readonly block: ConfigBlock }[] {
    return this.blocks(name).flatMap((block) => {
      const labels = block.#items.filter(
        ({ key, value }) => blocksIn(value).length > 0 && !inner.includes(key),
      );
      if (labels.length === 0 || labels.length < block.#items.length) {
        const type = block.text('type');
        if (type === undefined) block.fault(`${name} has no type`);
        return type === undefined ? [] : [{ type: type.toLowerCase(), block }];
      }
      return labels.flatMap((label) =>
        blocksIn(label.value).map((hclBlock) => ({
          type: label.key.toLowerCase(),
          block: this.#inner(`${name} "${label.key}"`, hclBlock, label),
        })),
      );
    });
  }

  /** Marks all settings as known, because the block can't be evaluated. */
  passOver(): void {
    for (const { key } of this.#items) this.#readNames.add(key);
  }

  names(): readonly string[] {
    return this.#items.map(({ key }) => key);
  }

  /** @param at the setting with the fault; by default, the block. */
  fault(why: string, at?: string): void {
    this.#faults.push({ place: this.#locationOf(at), why, isHarmless: false });
  }

  note(why: string, at?: string): void {
    this.#faults.push({ place: this.#locationOf(at), why, isHarmless: true });
  }

  /** Reports known settings that have no effect here. */
  idle(names: Readonly<Record<string, string>>): void {
    for (const [name, why] of Object.entries(names))
      if (this.has(name)) this.note(`${this.nameOf(name)} has no effect: ${why}`, name);
  }

  /**
   * Reports unknown settings.
   *
   * @param isHarmless for blocks in which other programs ignore unknown settings.
   */
  finish(isHarmless: boolean): void {
    const known = [...this.#readNames];
    const unknown = new Set(this.names().filter((name) => !this.#readNames.has(name)));
    for (const name of unknown) {
      const near = nearestWord(name, known);
      const remedy = near === undefined ? 'remove it' : `did you mean ${near}?`;
      this.#faults.push({
        place: this.#locationOf(name),
        why: `unknown setting ${this.nameOf(name)}: ${remedy}`,
        isHarmless,
      });
    }
  }

  nameOf(setting: string): string {
    return this.name === '' ? setting : `${setting} of ${this.name}`;
  }

  #locationOf(setting: string | undefined): string {
    const item = this.#items.findLast(({ key }) => key === setting);
    return item?.place ?? this.place;
  }

  #last(name: string): Item | undefined {
    this.#readNames.add(name);
    return this.#items.findLast(({ key }) => key === name);
  }

  #wrong(item: Item, why: string): undefined {
    this.#faults.push({
      place: item.place,
      why: `${this.nameOf(item.key)} ${why}`,
      isHarmless: false,
    });
    return undefined;
  }

  #inner(name: string, block: HclBlock, { place }: Item): ConfigBlock {
    const file = place.replace(/:\d+$/, '');
    return new ConfigBlock(name, place, withLocation(block, file), this.#faults);
  }
}

function withLocation({ items }: HclBlock, file: string): readonly Item[] {
  return items.map(({ key, value, line }) => ({ key, value, place: `${file}:${line}` }));
}

function blocksIn(value: HclValue): readonly HclBlock[] {
  if (Array.isArray(value)) return (value as readonly HclValue[]).flatMap(blocksIn);
  return isBlock(value) ? [value] : [];
}
