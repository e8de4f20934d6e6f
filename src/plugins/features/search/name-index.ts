import { partitionPoint } from '../../../lib/index.ts';
import type { FoundName, Passing, Seen } from '../../../vault/plugin/index.ts';
import { NAME_END, NameBlock, nameOfLine } from './name-block.ts';

/** Adjacent names, each with the number that was passed to `put`. */
export interface NumberedNames {
  /** The names' numbers: a new array as soon as any of the names was written again. */
  readonly numbers: Uint32Array;
  /** @param nth in the same order, from 0. */
  readonly name: (nth: number) => string;
}

/**
 * The sorted names of one mount, with their tags. A million take about 100 MB. Texts are stored as the bytes of UTF-8,
 * in strings with one byte per character.
 */
export class NameIndex {
  #blocks: NameBlock[] = [];
  /** The first name of each block. */
  #firsts: string[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of names. Goes through all of them. */
  get count(): number {
    for (let at = 0; at < this.#blocks.length; at++) this.#settle(at);
    return this.#blocks.reduce((sum, block) => sum + block.count, 0);
  }

  /** @param tags custom metadata by key. @param number for `numbered`. */
  put(path: string, tags: Readonly<Record<string, string>>, number = 0): void {
    const name = packed(path);
    const folded = packed(foldedText(path));
    const tagText = Object.entries(tags).map(([key, value]) => foldedText(`${key}=${value}`));
    const text = [name, folded === name ? '' : folded, packed(tagText.join('\t'))].join(NAME_END);
    this.#change(name, { text, number });
  }

  delete(path: string): void {
    this.#change(packed(path), undefined);
  }

  /**
   * Returns the names that match all words, in the order of their bytes. Yields `undefined` now and then, so that the
   * caller can let other requests run.
   * @param words from `searchWords`.
   * @param seen returns the most that the caller may see of any name with this prefix. Hidden names aren't searched.
   * @param passing what to skip after the latest result.
   */
  *find(
    words: readonly string[],
    from: { readonly after: string; readonly folder: string },
    seen: (beginning: string) => Seen = () => 'all',
    passing: Passing = {},
  ): Generator<FoundName | undefined> {
    const [after, folder] = [packed(from.after), packed(from.folder)];
    /** All names before `passed` are skipped, and before `unread` those that match by tags alone. */
    let passed = '';
    let unread = '';
    // The index may change between two blocks, so the search continues from a name and not from a position.
    let next: string | undefined = after > folder ? after : folder;
    while (next !== undefined) {
      const start = next;
      const at = Math.max(0, this.#blockOf(start));
      const isThere = this.#settle(at);
      const first = this.#firsts[at] ?? '';
      if (first > folder && !first.startsWith(folder)) return;
      const block = isThere ? this.#blocks[at] : undefined;
      const isInNames = block?.mayHold(words, 'names') === true;
      let isSought = block?.mayHold(words, 'all') === true;
      if (isSought) {
        const most = seen(this.#sharedBeginning(at));
        isSought = most === 'all' || (most === 'names' && isInNames);
      }
      const behind = () => (isInNames || unread < passed ? passed : unread);
      for (const line of isSought ? (block?.find(words, behind) ?? []) : []) {
        const name = nameOfLine(line);
        if (name < start || name === after || !name.startsWith(folder)) continue;
        const tagText = line.slice(0, line.indexOf(NAME_END, name.length + 1));
        const isInName = words.every((word) => tagText.includes(word));
        if (name < passed || (!isInName && name < unread)) continue;
        yield { path: unpacked(name), isInName };
        if (passing.below === undefined) continue;
        const end = endOf(packed(passing.below));
        if (isInName) passed = end;
        else unread = end;
        delete passing.below;
      }
      next = this.#firsts[isThere ? at + 1 : at];
      if (next !== undefined && next < passed) next = passed;
      yield undefined;
    }
  }

  /**
   * Returns all names in and beside a folder, some hundreds at once, for callers that need few of the names.
   * @param seen as in `find`. Names that the caller may not see at all are left out.
   */
  *numbered(
    folder: string,
    seen: (beginning: string) => Seen = () => 'all',
  ): Generator<NumberedNames> {
    const top = packed(folder);
    // As in `find`, the index may change in between.
    let next: string | undefined = top;
    while (next !== undefined) {
      const at = Math.max(0, this.#blockOf(next));
      const isThere = this.#settle(at);
      const first = this.#firsts[at] ?? '';
      if (first > top && !first.startsWith(top)) return;
      const block = isThere ? this.#blocks[at] : undefined;
      const after = this.#firsts[isThere ? at + 1 : at];
      if (block !== undefined && seen(this.#sharedBeginning(at)) !== 'nothing') {
        let names: readonly string[] | undefined;
        const name = (nth: number) => {
          names ??= block.names();
          return unpacked(names[nth] ?? '');
        };
        yield { numbers: block.numbers, name };
      }
      next = after;
    }
  }

  /** Returns the common prefix of a settled block's names, which sort between its first name and the next block's. */
  #sharedBeginning(at: number): string {
    const [first = '', next = ''] = [this.#firsts[at], this.#firsts[at + 1]];
    let length = 0;
    while (length < first.length && first[length] === next[length]) length++;
    // The prefix may end inside a character.
    return unpacked(first.slice(0, length)).replace(/\ufffd+$/, '');
  }

  #change(name: string, line: Parameters<NameBlock['change']>[1]): void {
    let at = this.#blockOf(name);
    if (at < 0) {
      if (line === undefined) return;
      if (this.#blocks.length === 0) {
        this.#blocks.push(new NameBlock());
        this.#firsts.push('');
      }
      at = 0;
    }
    if (this.#blocks[at]?.change(name, line) === true) this.#settle(at);
  }

  /** Returns the block that contains the name, or would contain it; -1 before the first. */
  #blockOf(name: string): number {
    return partitionPoint(0, this.#firsts.length, (at) => (this.#firsts[at] ?? '') <= name) - 1;
  }

  /** @returns whether the block still exists. */
  #settle(at: number): boolean {
    const block = this.#blocks[at];
    if (block === undefined) return false;
    const before = block.bytes;
    const become = block.settle();
    this.#bytes += become.reduce((sum, nameBlock) => sum + nameBlock.bytes, 0) - before;
    const isSame = become.length === 1;
    if (isSame) this.#firsts[at] = become[0]?.first ?? '';
    else {
      this.#blocks.splice(at, 1, ...become);
      this.#firsts.splice(at, 1, ...become.map((nameBlock) => nameBlock.first));
    }
    return become.length > 0;
  }
}

/** Returns a text that sorts after everything in the folder, because "0" follows "/". */
function endOf(folder: string): string {
  return `${folder.slice(0, -1)}0`;
}

/** Splits a query into words. The longest comes first, because it excludes the most names. */
export function searchWords(text: string): readonly string[] {
  return foldedText(text)
    .split(/\s+/)
    .filter((word) => word !== '')
    .map(packed)
    .sort((a, b) => b.length - a.length);
}

/** Folds a text for searching: ignores case and the encoding of accents, and replaces control characters. */
export function foldedText(text: string): string {
  return text
    .normalize('NFC')
    .toLowerCase()
    .replace(/\p{Cc}/gu, ' ');
}

function packed(text: string): string {
  // Most names are plain ASCII, which doesn't change.
  return /^[ -~]*$/.test(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}

function unpacked(text: string): string {
  return /^[ -~]*$/.test(text) ? text : Buffer.from(text, 'latin1').toString('utf8');
}
