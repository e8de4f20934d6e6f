import type { Inventoried, MountRef, Plugin, ReadContext } from '../../../vault/index.ts';
import type { FoundName, Passing, Searching, Seen } from '../../../vault/plugin/index.ts';
import { NO_ENTRY } from '../indexing/hash-chains.ts';
import type { NameIndex } from '../search/name-index.ts';
import type { SearchPace } from '../search/search-pace.ts';
import type { KnownFacts } from './outline.ts';
import type { SecretStatus } from './problems.ts';

export interface InventoryDeps {
  readonly pace: SearchPace;
  readonly engines: readonly Plugin[];
  /** Types of engines whose reads are recorded. */
  readonly noted: ReadonlySet<string>;
}

/** The facts about a secret of which only the name is known, or may be shown. */
export const unknownStatus: SecretStatus = {
  createdAtMs: 0,
  changedAtMs: 0,
  endsAtMs: 0,
  isOwned: undefined,
  readAtMs: undefined,
};

/** A group of adjacent secrets. It is valid for one turn of the event loop, because the index may change afterwards. */
export interface SecretsAtOnce {
  readonly count: number;
  /** @param nth in the order of their paths, from 0. @returns an object that the next call may reuse. */
  factsOf(nth: number): SecretStatus;
  path(nth: number): string;
  /** Returns a few entries that bound all others, see `Outline`. Undefined if each secret has to be checked. */
  outline(nowMs: number): readonly SecretStatus[] | undefined;
}

/** The secrets of one mount, from memory if possible. */
export class MountInventory {
  readonly mount: MountRef;
  readonly plugin: Plugin;
  /** Maps secrets to their paths in policies. */
  readonly searching: Searching;
  readonly #deps: InventoryDeps;
  readonly #at: Pick<ReadContext, 'storage' | 'nowMs'>;
  readonly #factKey: number;
  readonly #isNoted: boolean;

  private constructor(
    deps: InventoryDeps,
    at: Pick<ReadContext, 'storage' | 'nowMs'>,
    mount: MountRef,
    plugin: Plugin,
    searching: Searching,
  ) {
    this.#deps = deps;
    this.#at = at;
    this.mount = mount;
    this.plugin = plugin;
    this.searching = searching;
    this.#factKey = deps.pace.names.facts.mountKey(Buffer.from(mount.uuid).toString('hex'));
    this.#isNoted = deps.noted.has(mount.type);
  }

  /** Opens the inventory of a mount. Returns undefined if it stores no secrets. */
  static of(
    deps: InventoryDeps,
    at: Pick<ReadContext, 'storage' | 'nowMs'>,
    mount: MountRef,
  ): MountInventory | undefined {
    const plugin = deps.engines.find(({ type }) => type === mount.type);
    const few = plugin?.inventory?.few;
    const searching =
      plugin?.searching ??
      (few && { kind: 0, policyPath: (of: MountRef, path: string) => few.policyPath(of, path) });
    if (plugin === undefined || searching === undefined) return undefined;
    return new MountInventory(deps, at, mount, plugin, searching);
  }

  get inventory(): Inventoried | undefined {
    return this.plugin.inventory;
  }

  /** Returns all names in order, and sometimes undefined to let other requests run. See `NameIndex.find`. */
  async names(
    from: { readonly after: string; readonly folder: string },
    seen: (beginning: string) => Seen = () => 'all',
    passing: Passing = {},
  ): Promise<Iterable<FoundName | undefined>> {
    const few = this.inventory?.few;
    if (few === undefined)
      return (
        this.#deps.pace.names.of(this.mount, this.searching)?.find([], from, seen, passing) ?? []
      );
    const names: string[] = [];
    for await (const name of few.list({ ...this.#at, mount: this.mount }))
      if (name > from.after && name.startsWith(from.folder)) names.push(name);
    return names.sort().map((path) => ({ path, isInName: true }));
  }

  /**
   * Returns all secrets in order, some hundreds at once, for callers that select them by facts and need few names.
   * @param folder "" for all. Adjacent secrets outside the folder may be included.
   */
  async atOnce(
    folder: string,
    seen: (beginning: string) => Seen = () => 'all',
  ): Promise<Iterable<SecretsAtOnce>> {
    if (this.inventory?.few !== undefined) {
      const names = [...(await this.names({ after: '', folder }))].flatMap((name) => name ?? []);
      const path = (nth: number) => names[nth]?.path ?? '';
      const factsOf = (nth: number) => this.factsOf(path(nth));
      return [{ count: names.length, path, factsOf, outline: () => undefined }];
    }
    const index = this.#deps.pace.names.of(this.mount, this.searching);
    return index === undefined ? [] : this.#blocksOf(index, folder, seen);
  }

  *#blocksOf(
    index: NameIndex,
    folder: string,
    seen: (beginning: string) => Seen,
  ): Generator<SecretsAtOnce> {
    const { facts } = this.#deps.pace.names;
    const known = { createdAtMs: 0, changedAtMs: 0, endsAtMs: 0, isOwned: false, readAtMs: 0 };
    for (const { numbers, name } of index.numbered(folder, seen)) {
      const factsOf = (nth: number) => {
        if (facts.read(numbers[nth] ?? NO_ENTRY, known)) return this.#standingOf(known);
        return this.inventory === undefined ? unknownStatus : this.factsOf(name(nth));
      };
      const outline = (nowMs: number) =>
        facts.outlineOf(numbers, nowMs)?.map((one) => this.#standingOf(one));
      yield { count: numbers.length, path: name, factsOf, outline };
    }
  }

  /** Whether there is a secret with exactly this name. Undefined if the engine can only list names. */
  has(path: string): boolean | undefined {
    return (
      this.inventory &&
      this.inventory.describe({ ...this.#at, mount: this.mount }, path) !== undefined
    );
  }

  /** Returns the owner in the secret's metadata; "" if there is none. */
  ownerOf(path: string): string {
    return this.inventory?.describe({ ...this.#at, mount: this.mount }, path)?.owner ?? '';
  }

  /** Returns the facts about a secret. Reads the store only if they aren't in memory. */
  factsOf(path: string): SecretStatus {
    const { facts } = this.#deps.pace.names;
    const entry = facts.entryOf(this.#factKey, path);
    const known = facts.at(entry);
    if (known !== undefined) return this.#standingOf(known);
    const described = this.inventory?.describe({ ...this.#at, mount: this.mount }, path);
    if (described === undefined) return unknownStatus;
    const readAtMs = this.#isNoted ? facts.readAtMs(entry) : undefined;
    return { ...described, readAtMs };
  }

  #standingOf(known: KnownFacts): SecretStatus {
    return this.#isNoted ? known : { ...known, readAtMs: undefined };
  }
}
