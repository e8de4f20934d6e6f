import { type Document, isMap, isPair, isScalar, type LineCounter } from 'yaml';
import { StrongroomError } from '../../src/lib/index.ts';
import type { FilePosition } from './scenario.ts';

type Path = readonly PropertyKey[];

/** Collects the problems of a scenario file with their positions. */
export class Problems {
  readonly #file: string;
  readonly #document: Document;
  readonly #lines: LineCounter;
  readonly #found: { readonly position: FilePosition; readonly message: string }[] = [];

  constructor(file: string, document: Document, lines: LineCounter) {
    this.#file = file;
    this.#document = document;
    this.#lines = lines;
  }

  /** Returns the position of the value at `path`, or of its nearest existing parent. */
  locationOf(path: Path): FilePosition {
    for (let length = path.length; length > 0; length--) {
      const node = this.#document.getIn(path.slice(0, length), true) as
        | { readonly range?: readonly number[] | null }
        | undefined;
      const offset = node?.range?.[0];
      if (offset !== undefined) return this.placeAt(offset);
    }
    return { line: 1, column: 1 };
  }

  /** Returns the position of the word `key` in the map at `path`. */
  placeOfKey(path: Path, key: string): FilePosition {
    const map = path.length === 0 ? this.#document.contents : this.#document.getIn(path, true);
    if (isMap(map)) {
      for (const pair of map.items) {
        if (isPair(pair) && isScalar(pair.key) && pair.key.value === key && pair.key.range)
          return this.placeAt(pair.key.range[0]);
      }
    }
    return this.locationOf(path);
  }

  placeAt(offset: number): FilePosition {
    const { line, col } = this.#lines.linePos(offset);
    return { line, column: col };
  }

  at(path: Path, message: string): void {
    this.add(this.locationOf(path), message);
  }

  add(position: FilePosition, message: string): void {
    this.#found.push({ position, message });
  }

  /** @throws StrongroomError `config.invalid`, with one line for each problem, in the order of the file. */
  throwIfAny(): void {
    if (this.#found.length === 0) return;
    const lines = [...this.#found]
      .sort((a, b) => a.position.line - b.position.line || a.position.column - b.position.column)
      .map(
        ({ position, message }) => `${this.#file}:${position.line}:${position.column}: ${message}`,
      );
    throw invalidFile(lines);
  }
}

/** @param problems one line each. Duplicates are removed. */
export function invalidFile(problems: readonly string[]): StrongroomError {
  return new StrongroomError('config.invalid', [...new Set(problems)].join('\n'), {
    details: {
      next: 'correct the file; docs/guides/game-days/scenarios.md describes scenarios and targets',
    },
  });
}
