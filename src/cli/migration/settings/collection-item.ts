import type { Payload } from '../../../lib/index.ts';
import type { Collection } from './collections.ts';
import type { Advice, ItemSet, SettingsItem, Sides } from './settings-item.ts';

/** The schedule on which an engine rotates its own credential. */
const SCHEDULE = ['rotation_period', 'rotation_schedule', 'rotation_window'];

/** An item with the same path and format on both servers. */
export class CollectionItem implements SettingsItem {
  readonly path: string;
  readonly partOf?: string;
  /** Whether a person has to supply a part of the item, such as a password. */
  isByHand = false;
  postponed: Advice | undefined;
  readonly obstacle: Advice | undefined;
  readonly #sides: Sides;
  readonly #collection: Collection;

  constructor(sides: Sides, collection: Collection, at: string, name = '') {
    const path = (below: string) => `${at}/${below.replace('{name}', () => name)}`;
    this.#sides = sides;
    this.#collection = collection;
    this.obstacle = collection.obstacle;
    this.path = path(collection.item);
    const { list, partOf } = collection;
    if (partOf !== undefined) this.partOf = path(partOf);
    else if (list === undefined)
      this.partOf = at.startsWith('auth/') ? `sys/${at}` : `sys/mounts/${at}`;
  }

  async readSource(): Promise<Payload | undefined> {
    const data = await this.#sides.source.read(this.path);
    if (data === undefined) return undefined;
    const { byHand, imported } = this.#collection;
    this.isByHand =
      byHand !== undefined && (byHand.ifSet === undefined || Boolean(data[byHand.ifSet]));
    const schedule = SCHEDULE.filter((name) => data[name]).map(
      (name) => `${name}=${JSON.stringify(data[name])}`,
    );
    if (schedule.length > 0)
      this.postponed = {
        why: 'its rotation schedule is not imported, because two vaults that rotate one credential lock each other out',
        next: `set it when you switch over: ${schedule.join(' ')}`,
      };
    const isSame = imported === undefined || (await this.#sides.source.isStrongroom());
    return this.#written(isSame ? data : imported(data));
  }

  async readTarget(): Promise<Payload | undefined> {
    const data = await this.#sides.settings.read(this.path);
    return data && this.#written(data);
  }

  async write(wanted: Payload, isNew: boolean): Promise<readonly string[]> {
    const first = isNew ? this.#collection.first?.() : undefined;
    return await this.#sides.settings.writeAll(this.path, { ...wanted, ...first });
  }

  #written(data: Payload): Payload {
    const { without = [], written = (same: Payload) => same } = this.#collection;
    const members = Object.entries(written(data)).filter(
      ([name]) => !without.includes(name) && !SCHEDULE.includes(name),
    );
    return Object.fromEntries(members);
  }
}

/** Returns the items of one collection. @param at the path of the engine or method, such as "auth/approle". */
export function setOn(sides: Sides, at: string, collection: Collection): ItemSet {
  const { list, item, byHand } = collection;
  return {
    name: `${at}/${item.replace('{name}', '*')}`,
    byHand: byHand && { ...byHand, next: byHand.next.replace('{at}', () => at) },
    async *items() {
      if (list === undefined) yield new CollectionItem(sides, collection, at);
      else
        for await (const { name } of sides.source.namesIfAny(`${at}/${list}`))
          yield new CollectionItem(sides, collection, at, name);
    },
  };
}
