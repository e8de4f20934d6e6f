import type { SourceVault } from '../source-vault.ts';
import type { TargetVault } from '../target-vault.ts';

type Kind = 'entity' | 'group';
type Identity = { readonly id: string; readonly name: string };

/** Limit of cached names. Members of groups are looked up repeatedly. */
const KNOWN_MAX = 10_000;
/** Precedes the name of a member once for each namespace that it is above its group. */
const ABOVE = '../';

/** Looks up the names of entities and groups, because their ids differ on both sides. */
export class NamesOfIds {
  readonly #sides: Readonly<
    Record<'there' | 'here', (path: string) => Promise<Identity | undefined>>
  >;
  readonly #known = new Map<string, Promise<string | undefined>>();
  readonly #parent: NamesOfIds | undefined;

  /** @param parent those of the namespace above, if it is imported, too. */
  constructor(source: SourceVault, settings: TargetVault, parent?: NamesOfIds) {
    this.#parent = parent;
    this.#sides = {
      there: (path) => source.read(path),
      here: (path) => settings.read(path),
    };
  }

  nameOf(side: 'there' | 'here', kind: Kind, id: string): Promise<string | undefined> {
    return this.#lookUp(side, `identity/${kind}/id/${id}`, 'name');
  }

  idHere(kind: Kind, name: string): Promise<string | undefined> {
    return this.#lookUp('here', `identity/${kind}/name/${name}`, 'id');
  }

  /** Like `nameOf`, for a member of a group, which may belong to a namespace above. */
  async memberNameOf(side: 'there' | 'here', kind: Kind, id: string): Promise<string | undefined> {
    const own = await this.nameOf(side, kind, id);
    if (own !== undefined) return own;
    const outer = await this.#parent?.memberNameOf(side, kind, id);
    return outer && ABOVE + outer;
  }

  async memberIdHere(kind: Kind, name: string): Promise<string | undefined> {
    return this.#parent !== undefined && name.startsWith(ABOVE)
      ? await this.#parent.memberIdHere(kind, name.slice(ABOVE.length))
      : await this.idHere(kind, name);
  }

  async #lookUp(
    side: 'there' | 'here',
    path: string,
    field: keyof Identity,
  ): Promise<string | undefined> {
    const key = `${side} ${path}`;
    const known = this.#known.get(key);
    if (known !== undefined) return await known;
    const lookup = this.#sides[side](path).then((data) => data?.[field]);
    if (this.#known.size >= KNOWN_MAX) this.#known.clear();
    this.#known.set(key, lookup);
    // A missing item is not cached, because it may be created soon.
    const found = await lookup.catch((error: unknown) => {
      this.#known.delete(key);
      throw error;
    });
    if (found === undefined) this.#known.delete(key);
    return found;
  }
}
