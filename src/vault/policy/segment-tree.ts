interface Node<T> {
  /** The child nodes by the text of the next path segment. */
  readonly literal: Map<string, Node<T>>;
  /** The child node for a "+". */
  any: Node<T> | undefined;
  /** The pattern that ends here. */
  end: Ranked<T> | undefined;
  /** Patterns that end here with the beginning of a part and "*". */
  readonly globs: { readonly start: string; readonly found: Ranked<T> }[];
}

/** A pattern with what decides its priority: see `byPriority`. */
interface Ranked<T> {
  readonly path: string;
  readonly value: T;
  readonly wildcardAt: number;
  readonly pluses: number;
}

/** Finds patterns with "+" by the parts of a path. The cost depends only on how many of them fit. */
export class SegmentTree<T> {
  readonly #root: Node<T> = newNode();
  #isEmpty = true;

  constructor(patterns: readonly (readonly [path: string, value: T])[] = []) {
    for (const [path, value] of patterns) this.add(path, value);
  }

  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** The value of the matching pattern with the highest priority. */
  find(path: string): T | undefined {
    return best(this.#root, path.split('/'), 0, undefined)?.value;
  }

  /** Whether a pattern can match a path with this beginning, whose last part may be incomplete. */
  mayBegin(beginning: string): boolean {
    return !this.isEmpty && reaches(this.#root, beginning.split('/'), 0);
  }

  add(path: string, value: T): void {
    this.#isEmpty = false;
    const parts = path.split('/');
    const last = parts.pop() ?? '';
    let node = this.#root;
    let pluses = last === '+' ? 1 : 0;
    let at = 0;
    let wildcardAt = -1;
    for (const part of parts) {
      node = below(node, part);
      if (part === '+') {
        pluses++;
        if (wildcardAt < 0) wildcardAt = at;
      }
      at += part.length + 1;
    }
    if (wildcardAt < 0) wildcardAt = last === '+' ? at : path.length - (last.endsWith('*') ? 1 : 0);
    const found = { path, value, wildcardAt, pluses };
    if (last.endsWith('*')) node.globs.push({ start: last.slice(0, -1), found });
    else below(node, last).end ??= found;
  }
}

function newNode<T>(): Node<T> {
  return { literal: new Map(), any: undefined, end: undefined, globs: [] };
}

function below<T>(node: Node<T>, part: string): Node<T> {
  if (part === '+') {
    node.any ??= newNode();
    return node.any;
  }
  let next = node.literal.get(part);
  if (next === undefined) {
    next = newNode();
    node.literal.set(part, next);
  }
  return next;
}

function best<T>(
  node: Node<T>,
  parts: readonly string[],
  at: number,
  previous: Ranked<T> | undefined,
): Ranked<T> | undefined {
  if (at === parts.length) return better(previous, node.end);
  const part = parts[at] ?? '';
  let found = previous;
  for (const glob of node.globs) if (part.startsWith(glob.start)) found = better(found, glob.found);
  const next = node.literal.get(part);
  if (next !== undefined) found = best(next, parts, at + 1, found);
  return node.any === undefined ? found : best(node.any, parts, at + 1, found);
}

function better<T>(a: Ranked<T> | undefined, b: Ranked<T> | undefined): Ranked<T> | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const wildcards = a.wildcardAt - b.wildcardAt;
  if (wildcards !== 0) return wildcards > 0 ? a : b;
  const isGlob = a.path.endsWith('*');
  if (isGlob !== b.path.endsWith('*')) return isGlob ? b : a;
  if (a.pluses !== b.pluses) return a.pluses < b.pluses ? a : b;
  if (a.path.length !== b.path.length) return a.path.length > b.path.length ? a : b;
  return a.path >= b.path ? a : b;
}

function reaches<T>(node: Node<T>, parts: readonly string[], at: number): boolean {
  const part = parts[at] ?? '';
  const isLast = at === parts.length - 1;
  if (isLast) {
    // The last part may be incomplete, so it matches everything that begins with it.
    if (node.any !== undefined || part === '') return hasAny(node);
    for (const name of node.literal.keys()) if (name.startsWith(part)) return true;
    return node.globs.some(({ start }) => part.startsWith(start) || start.startsWith(part));
  }
  if (node.globs.some(({ start }) => part.startsWith(start))) return true;
  const next = node.literal.get(part);
  if (next !== undefined && reaches(next, parts, at + 1)) return true;
  return node.any !== undefined && reaches(node.any, parts, at + 1);
}

function hasAny<T>({ literal, any, globs }: Node<T>): boolean {
  return literal.size > 0 || any !== undefined || globs.length > 0;
}
