import type { Operation } from '../plugin/operations/define-operation.ts';

/** The path of an operation, and the capabilities that it needs there. */
export interface PolicyRoute {
  /** The route's path, such as "secret/data/{path}". The last part can match several segments. */
  readonly path: string;
  readonly capabilities: readonly string[];
  readonly operation?: Operation;
}

interface Branch {
  readonly named: Map<string, Branch>;
  /** Parts such as "{path}", which match any name. */
  readonly fields: Map<string, Branch>;
  /** Routes that end here. */
  readonly routes: PolicyRoute[];
}

/** A rule that could match more branches than this is assumed to be broad on purpose. */
const VISITED_MAX = 500;

/**
 * A tree of routes by their parts, so that each rule is compared only with routes that begin in the same way. Mounts of
 * one engine share a branch, because a cluster with thousands of them has a hundred thousand routes.
 */
export class RouteTree {
  readonly #root = emptyBranch();

  constructor(routes: readonly PolicyRoute[]) {
    for (const route of routes) branchAt(this.#root, route.path.split('/')).routes.push(route);
  }

  /** Adds another tree below a path that has no routes yet. */
  mount(path: string, inside: RouteTree): void {
    const parts = path.split('/');
    const last = parts.pop() ?? '';
    branchAt(this.#root, parts).named.set(last, inside.#root);
  }

  /** The routes that a rule could match; undefined if there are very many. */
  matching(rule: string): readonly PolicyRoute[] | undefined {
    const isGlob = rule.endsWith('*');
    const parts = (isGlob ? rule.slice(0, -1) : rule.replace(/\/$/, '')).split('/');
    const walk: Walk = { parts, isGlob, found: [], left: VISITED_MAX };
    follow(walk, this.#root, 0);
    return walk.left < 0 ? undefined : walk.found;
  }
}

function branchAt(root: Branch, parts: readonly string[]): Branch {
  let at = root;
  for (const part of parts) {
    const children = part.startsWith('{') ? at.fields : at.named;
    const next = children.get(part) ?? emptyBranch();
    children.set(part, next);
    at = next;
  }
  return at;
}

function emptyBranch(): Branch {
  return { named: new Map(), fields: new Map(), routes: [] };
}

interface Walk {
  readonly parts: readonly string[];
  readonly isGlob: boolean;
  readonly found: PolicyRoute[];
  left: number;
}

function follow(walk: Walk, branch: Branch, at: number): void {
  if (--walk.left < 0) return;
  const { parts, isGlob, found } = walk;
  const part = parts[at];
  const { named, fields, routes } = branch;
  if (part === undefined) {
    found.push(...routes);
    // A listing of the whole folder has no further path.
    if (!isGlob) found.push(...(fields.get('{path}')?.routes ?? []));
    else for (const child of [...named.values(), ...fields.values()]) follow(walk, child, at);
    return;
  }
  for (const child of fields.values()) {
    // The last part of a route matches everything that follows.
    if (at + 1 < parts.length) found.push(...child.routes);
    follow(walk, child, at + 1);
  }
  const isBeginning = isGlob && at === parts.length - 1;
  if (part !== '+' && !part.includes('{{') && !isBeginning) {
    const child = named.get(part);
    if (child !== undefined) follow(walk, child, at + 1);
    return;
  }
  for (const [name, child] of named) {
    if (walk.left < 0) return;
    if (!isBeginning || part === '+' || name.startsWith(part)) follow(walk, child, at + 1);
  }
}
