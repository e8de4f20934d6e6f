import { partitionPoint } from '../../lib/index.ts';
import { type Acl, isPartial } from './acl.ts';
import { type Capability, isOfFolder, pathForm } from './policy-rule.ts';
import { SegmentTree } from './segment-tree.ts';

/**
 * Estimates how far one capability of a caller reaches. One check of a common beginning can replace the checks of many
 * paths. It may return a false yes, but never a false no.
 */
export class Reach {
  /** Set if several sets of rules must allow a request: each of them on its own. */
  readonly #sides: readonly Reach[] | undefined;
  readonly #isRoot: boolean;
  /** Exact paths, and prefixes without their "*", in order. */
  readonly #texts: readonly string[];
  readonly #prefixes: ReadonlySet<string>;
  readonly #lengths: readonly number[];
  readonly #segments: SegmentTree<string>;
  /** All rules with "+", whatever they allow. */
  readonly #others: SegmentTree<string>;
  readonly #allows: (path: string) => boolean;

  /** @param ifApproved what others have to approve counts as allowed. */
  constructor(acl: Acl, capability: Capability, { ifApproved = false } = {}) {
    const { sides } = acl;
    this.#sides =
      sides.length === 1
        ? undefined
        : sides.map((side) => new Reach(side.acl, capability, { ifApproved }));
    // A filtered list reaches some names.
    const isPartEnough = isOfFolder(capability);
    const paths = acl.grants
      .filter(
        (one) => one.capabilities.has(capability) || (isPartEnough && isPartial(one, capability)),
      )
      .filter(({ capabilities }) => !capabilities.has('deny'))
      .map(({ path }) => path);
    const prefixes = paths
      .filter((path) => pathForm(path) === 'prefix')
      .map((path) => path.slice(0, -1));
    this.#isRoot = acl.isRoot;
    this.#prefixes = new Set(prefixes);
    this.#lengths = [...new Set(prefixes.map(({ length }) => length))];
    this.#texts = [...paths.filter((path) => pathForm(path) === 'exact'), ...prefixes].sort();
    this.#segments = treeOf(paths);
    this.#others = treeOf(acl.grants.map(({ path }) => path));
    const isApproved = ifApproved ? () => true : undefined;
    const allows = (path: string) =>
      acl.refusesUnknown ||
      acl.allows({
        path,
        capability,
        sudo: false,
        isPartEnough,
        isApproved,
        parameters: () => ({}),
      });
    this.#allows = allows;
  }

  /** Whether anything may be allowed at paths with this beginning, which may end inside a segment. */
  mayBeBelow(beginning: string): boolean {
    if (this.#isRoot) return true;
    if (this.#sides !== undefined) return this.#sides.every((side) => side.mayBeBelow(beginning));
    const texts = this.#texts;
    const at = partitionPoint(0, texts.length, (index) => (texts[index] ?? '') < beginning);
    if (texts[at]?.startsWith(beginning) === true) return true;
    if (this.#lengths.some((length) => this.#prefixes.has(beginning.slice(0, length)))) return true;
    return this.#segments.mayBegin(beginning);
  }

  /**
   * Whether nothing below a folder is allowed although a wider rule would allow it, because a more specific rule
   * decides there. @param folder ends with "/".
   */
  isShut(folder: string): boolean {
    if (this.#sides !== undefined) return this.#sides.some((side) => side.isShut(folder));
    if (this.#isRoot || this.#others.mayBegin(folder)) return false;
    const texts = this.#texts;
    const at = partitionPoint(0, texts.length, (index) => (texts[index] ?? '') < folder);
    // No rule names anything in this folder, so one check is valid for all of its contents.
    return texts[at]?.startsWith(folder) !== true && !this.#allows(`${folder}${NO_NAME}/`);
  }
}

/** A name that can't exist. */
const NO_NAME = '\x01';

function treeOf(paths: readonly string[]): SegmentTree<string> {
  const found = paths.filter((path) => pathForm(path) === 'segments');
  return new SegmentTree(found.map((path) => [path, path]));
}
