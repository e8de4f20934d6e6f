import type { KeyRange } from './codec/records.ts';
import { inRange } from './history.ts';

/** A delete-range that hides records but has not removed them yet. */
export interface Tombstone extends KeyRange {
  /** The tombstone hides records of lower revisions. */
  readonly revision: number;
  readonly ordinal: number;
}

/** Consecutive tombstones, with the range that spans them all and their highest revision. */
interface Pair extends KeyRange {
  readonly revision: number;
  readonly size: number;
  readonly older: Tree;
  readonly newer: Tree;
}

type Tree = Tombstone | Pair;

/**
 * An immutable queue of tombstones, in the order of their revisions. Each view holds the one of its revision.
 *
 * A restore deletes several ranges for each namespace, so there may be tens of thousands. They are stored in a few
 * complete binary trees, which all versions of the queue share. A lookup skips the trees that do not span its key, so
 * it takes logarithmic time if the ranges arrived in the order of their keys, as those of a restore do.
 */
export class Tombstones {
  static readonly none = new Tombstones([]);
  readonly #trees: readonly Tree[];

  private constructor(trees: readonly Tree[]) {
    this.#trees = trees;
  }

  get isEmpty(): boolean {
    return this.#trees.length === 0;
  }

  /** Whether a later range delete removed the record of this key and revision. */
  hides(key: Uint8Array, revision: number): boolean {
    for (const tree of this.#trees) if (hides(tree, key, revision)) return true;
    return false;
  }

  with(tombstone: Tombstone): Tombstones {
    let count = this.#trees.length;
    let newest: Tree = tombstone;
    for (const tree of this.#trees.toReversed()) {
      if (sizeOf(tree) !== sizeOf(newest)) break;
      newest = pairOf(tree, newest);
      count--;
    }
    return new Tombstones(this.#trees.slice(0, count).concat(newest));
  }

  withoutOldest(): Tombstones {
    const trees = this.#trees.slice(1);
    for (let tree = this.#trees[0]; tree !== undefined && 'older' in tree; tree = tree.older)
      trees.unshift(tree.newer);
    return new Tombstones(trees);
  }

  /** The tombstones of `revision` and earlier ones. */
  upTo(revision: number): Tombstones {
    const partsOf = (tree: Tree): readonly Tree[] => {
      if (tree.revision <= revision) return [tree];
      return 'older' in tree ? [tree.older, tree.newer].flatMap(partsOf) : [];
    };
    return new Tombstones(this.#trees.flatMap(partsOf));
  }
}

function hides(tree: Tree, key: Uint8Array, revision: number): boolean {
  if (revision >= tree.revision || !inRange(key, tree)) return false;
  return !('older' in tree) || hides(tree.older, key, revision) || hides(tree.newer, key, revision);
}

function sizeOf(tree: Tree): number {
  return 'older' in tree ? tree.size : 1;
}

function pairOf(older: Tree, newer: Tree): Pair {
  return {
    start: Buffer.compare(older.start, newer.start) < 0 ? older.start : newer.start,
    end: Buffer.compare(older.end, newer.end) > 0 ? older.end : newer.end,
    revision: newer.revision,
    size: sizeOf(older) + sizeOf(newer),
    older,
    newer,
  };
}
