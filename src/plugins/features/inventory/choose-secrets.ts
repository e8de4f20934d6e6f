import { invalidRequest } from '../../../lib/index.ts';
import type { ReadContext } from '../../../vault/index.ts';
import { relativePath } from '../../../vault/namespaces/index.ts';
import type { Passing } from '../../../vault/plugin/index.ts';
import { VisibleNames } from '../../../vault/plugin/index.ts';
import { folderPath } from '../../../vault/policy/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { mountsInOrder, withinMount } from '../search/searched-mounts.ts';
import {
  type InventoryDeps,
  MountInventory,
  type SecretsAtOnce,
  unknownStatus,
} from './inventory-names.ts';
import {
  countProblems,
  type Filters,
  isAnything,
  type Moment,
  matches,
  PROBLEMS,
  type SecretStatus,
} from './problems.ts';
import { inOrder, type Rank, TopItems } from './top-items.ts';

export const orders = ['problems', 'end', 'newest', 'oldest', 'read', 'unread', 'path'] as const;
export type Order = (typeof orders)[number];

export interface SecretQuery extends Filters {
  readonly below: string;
  readonly order: Order;
  /** Only the secrets directly in the folder `below`, and its folders. */
  readonly direct: boolean;
  /** With `direct`: only the folders. */
  readonly onlyFolders: boolean;
  readonly after: string;
  readonly limit: number;
}

/** A secret or folder for the response. */
export interface Chosen {
  readonly at: MountInventory;
  /** The path of the secret, or of a folder, which ends with "/". */
  readonly path: string;
  /** Whether the secret's metadata is hidden from the caller. */
  readonly isHidden: boolean;
  readonly rank: Rank;
}

/**
 * Returns the first secrets, in the requested order, that the caller may list. Sorted by path, a page reads only its
 * own names. Another order compares numbers of all secrets, in memory, a few milliseconds at a time.
 */
export async function chooseSecrets(
  deps: InventoryDeps,
  context: ReadContext,
  query: SecretQuery,
  moment: Moment,
): Promise<readonly Chosen[]> {
  const inside = relativePath(context.caller.namespace, context.namespace);
  if (inside === undefined) return [];
  const isByPath = query.order === 'path';
  const choice = new Choice(query, moment);
  const pauses = new SearchPauses();
  const mounts = [...(await mountsInOrder(context))];
  if (!isByPath) mounts.sort((a, b) => inOrder(`${a.path}/`, `${b.path}/`));
  for (const mount of mounts) {
    const at = MountInventory.of(deps, context, mount);
    const folder = withinMount(mount, folderPath(query.below));
    const after = isByPath ? withinMount(mount, query.after, 'after') : '';
    if (at === undefined || folder === undefined || after === undefined) continue;
    const sight = new VisibleNames(context.caller.acl, mount, at.searching, inside);
    const own = query.below.endsWith('/') ? '' : (withinMount(mount, query.below) ?? '');
    // The same path may be a secret and a folder.
    if (own !== '' && !query.onlyFolders && own > after && at.has(own) === true)
      choice.take(at, own, at.factsOf(own), sight);
    const steps = query.direct
      ? choice.inFolder(at, { folder, after }, sight)
      : isByPath
        ? choice.byPath(at, { folder, after }, sight)
        : choice.byNumbers(at, folder, sight);
    for await (const _ of steps) {
      if (!pauses.isOver) continue;
      await pauses.next();
      context.signal.throwIfAborted();
    }
    if (isByPath && choice.first.isFull) break;
  }
  return choice.first.ones;
}

/** The secrets that were chosen so far. */
class Choice {
  readonly first: TopItems<Chosen>;
  readonly #query: SecretQuery;
  readonly #moment: Moment;
  /** The rank of secrets with hidden metadata, so that neither position nor absence reveals anything about them. */
  readonly #blind: Omit<Rank, 'path'>;
  readonly #isAnything: boolean;

  constructor(query: SecretQuery, moment: Moment) {
    this.#query = query;
    this.#moment = moment;
    this.#blind = this.#numbersOf(unknownStatus);
    this.#isAnything = isAnything(query);
    this.first = new TopItems(
      query.limit + 1,
      query.order === 'path' ? undefined : rankIn(query.after),
    );
  }

  /** Chooses secrets in the order of their paths. Yields regularly, so that other requests can run. */
  async *byPath(
    at: MountInventory,
    from: { readonly folder: string; readonly after: string },
    sight: VisibleNames,
  ): AsyncGenerator<void> {
    const passing: Passing = {};
    let count = 0;
    for (const name of await at.names(from, (beginning) => sight.most(beginning), passing)) {
      if (name !== undefined) this.take(at, name.path, at.factsOf(name.path), sight, passing);
      if (this.first.isFull) return;
      if (++count % NAMES_A_STEP === 0) yield;
    }
  }

  /**
   * Takes a folder's own secrets and folders. A folder counts as one step, however much is in it.
   * Yields regularly, so that other requests can run.
   */
  async *inFolder(
    at: MountInventory,
    from: { readonly folder: string; readonly after: string },
    sight: VisibleNames,
  ): AsyncGenerator<void> {
    const { folder, after } = from;
    const isListed = sight.isFolderListed(folder);
    const most = (beginning: string) => (isListed ? 'all' : sight.most(beginning));
    const passing: Passing = {};
    let count = 0;
    for (const name of await at.names(from, most, passing)) {
      const end = name === undefined ? -1 : name.path.indexOf('/', folder.length);
      if (name !== undefined && end < 0) {
        if (!this.#query.onlyFolders)
          this.take(at, name.path, at.factsOf(name.path), sight, passing);
      } else if (name !== undefined) {
        const path = name.path.slice(0, end + 1);
        // A folder is listed with the one above, and also for callers who may list something in it.
        const seen = sight.isListed(path) ? 'seen' : sight.of(name);
        if (seen !== 'seen') Object.assign(passing, seen);
        else {
          passing.below = path;
          const rank = { first: 0, second: 0, path: `${at.mount.path}/${path}` };
          if (path !== after) this.first.add({ at, path, isHidden: false, rank });
        }
      }
      if (this.first.isFull) return;
      if (++count % NAMES_A_STEP === 0) yield;
    }
  }

  /** Chooses secrets in a numeric order, such as age. Yields regularly, so that other requests can run. */
  async *byNumbers(at: MountInventory, folder: string, sight: VisibleNames): AsyncGenerator<void> {
    const passing: Passing = {};
    for (const some of await at.atOnce(folder, (beginning) => sight.most(beginning))) {
      this.#takeSome(some, at, folder, sight, passing);
      yield;
    }
  }

  #takeSome(
    some: SecretsAtOnce,
    at: MountInventory,
    folder: string,
    sight: VisibleNames,
    passing: Passing,
  ): void {
    const isBounded = !this.#mayIncludeHidden && hasOutline(this.#query);
    const outline = isBounded ? some.outline(this.#moment.nowMs) : undefined;
    if (outline?.some((status) => this.#mayBeChosen(status)) === false) return;
    for (let nth = 0; nth < some.count; nth++) {
      const facts = some.factsOf(nth);
      if (!this.#mayBeChosen(facts)) continue;
      const path = some.path(nth);
      const isPassed = passing.below !== undefined && path.startsWith(passing.below);
      if (!isPassed && path.startsWith(folder)) this.take(at, path, facts, sight, passing);
    }
  }

  /** @param passing receives the folder below which the caller may see nothing. */
  take(
    at: MountInventory,
    path: string,
    facts: SecretStatus,
    sight: VisibleNames,
    passing: Passing = {},
  ): void {
    const { first } = this;
    const whole = `${at.mount.path}/${path}`;
    const rank = { ...this.#numbersOf(facts), path: whole };
    const blind = { ...this.#blind, path: whole };
    const isFirst = this.#isMeant(facts) && first.accepts(rank);
    const mayBeHidden = this.#isAnything && first.accepts(blind);
    // Policy checks cost more than everything else, so they run only for secrets that would be returned.
    if (!isFirst && !mayBeHidden) return;
    const seen = sight.of({ path, isInName: true });
    if (seen !== 'seen') {
      if (seen.below !== undefined) passing.below = seen.below;
    } else if (!sight.isRead(path)) {
      if (mayBeHidden) first.add({ at, path, isHidden: true, rank: blind });
    } else if (isFirst) first.add({ at, path, isHidden: false, rank });
  }

  /** Whether a secret with hidden metadata could be chosen. These are returned whatever their state. */
  get #mayIncludeHidden(): boolean {
    const { first, second } = this.#blind;
    return this.#isAnything && this.first.mayAccept(first, second);
  }

  /** Whether a secret could be among the results. Called for many secrets, so it creates no objects. */
  #mayBeChosen(facts: SecretStatus): boolean {
    const { first } = this;
    const { order } = this.#query;
    if (this.#mayIncludeHidden) return true;
    return (
      first.mayAccept(firstNumber(order, facts, this.#moment), secondNumber(order, facts)) &&
      this.#isMeant(facts)
    );
  }

  #numbersOf(facts: SecretStatus): Omit<Rank, 'path'> {
    const { order } = this.#query;
    return {
      first: firstNumber(order, facts, this.#moment),
      second: secondNumber(order, facts),
    };
  }

  #isMeant(facts: SecretStatus): boolean {
    return matches(facts, this.#query, this.#moment);
  }
}

/** Number of names between two reads of the clock, each of which costs as much as checking a name. */
const NAMES_A_STEP = 32;

/** Returns the position at which the next page starts. */
export function positionOf({ rank: { first, second, path } }: Chosen, order: Order): string {
  return order === 'path' ? path : [first, second, path].join(' ');
}

/** Whether a query can be answered from outlines, which have a group's earliest times and ignore deleted secrets. */
function hasOutline({ order, deleted }: SecretQuery): boolean {
  return !deleted && order !== 'newest' && order !== 'read';
}

const LAST = Number.MAX_SAFE_INTEGER;

function firstNumber(order: Order, status: SecretStatus, at: Moment): number {
  switch (order) {
    case 'path':
      return 0;
    case 'end':
      return status.endsAtMs || LAST;
    case 'problems':
      return PROBLEMS - countProblems(status, at);
    case 'newest':
      return LAST - status.changedAtMs;
    case 'oldest':
      return status.changedAtMs || LAST;
    case 'read':
      return LAST - (status.readAtMs ?? 0);
    case 'unread':
      return status.readAtMs ?? LAST;
  }
}

function secondNumber(order: Order, status: SecretStatus): number {
  return order === 'problems' ? status.changedAtMs || LAST : 0;
}

/** @throws StrongroomError `request.invalid` */
function rankIn(after: string): Rank | undefined {
  if (after === '') return undefined;
  const [, one, two, path] = /^(\d{1,16}) (\d{1,16}) (.+)$/s.exec(after) ?? [];
  if (path === undefined)
    throw invalidRequest(
      'Cannot continue the list: "after" must be the "next" of the previous page, with the same order',
    );
  return { first: Number(one), second: Number(two), path };
}
