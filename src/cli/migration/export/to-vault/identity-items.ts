import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import { mountPath } from '../exported-namespace.ts';
import { aliasesIn, aliasKey, type Entry, keyOf, storedAliases } from './access.ts';
import { differenceOf, type Item, MISSING, type Plan, text, texts } from './plan.ts';
import type { Sides } from './sides.ts';

/** Writes entities and groups, and translates the paths in their settings and in templates into the target's ids. */
export class IdentityItems {
  readonly #plan: Plan;
  readonly #sides: Sides;
  /** The target's ids and accessors, by the keys of their paths. */
  readonly #ids = new Map<string, Promise<string>>();
  /** The groups that were created empty, because a policy or another group needed their ids. */
  readonly #reserved = new Set<string>();

  constructor(plan: Plan, sides: Sides) {
    this.#plan = plan;
    this.#sides = sides;
    for (const [id, path] of sides.target.paths) this.#ids.set(path, Promise.resolve(id));
  }

  item(entry: Entry): Item | undefined {
    const { kind, path, settings } = entry;
    const { source, target } = this.#sides;
    const key = keyOf(path);
    const aliases = aliasesIn(settings);
    if (this.#isCreatedOnBothSides(entry)) return undefined;
    // Writing an alias takes it away from its owner, together with the owner's restrictions.
    const [taken] = aliases.flatMap((alias) =>
      (target.owners.get(aliasKey(kind, alias)) ?? [])
        .filter((owner) => owner !== key)
        .map((owner) => `its alias in ${alias.at} belongs to ${owner} in the target`),
    );
    const members = [...texts(settings['entities']), ...texts(settings['groups'])];
    return {
      path,
      key,
      needs: [
        ...aliases
          .filter(({ at }) => source.methods.get(at)?.type !== target.methods.get(at)?.type)
          .map(mountPath),
        ...members,
      ],
      obstacle:
        taken === undefined ? undefined : { why: taken, next: 'delete one of the two aliases' },
      compare: async () => {
        const found = await this.#plan.target.read(path);
        if (found === undefined || this.#reserved.has(key)) return MISSING;
        return differenceOf(settings, target.identityOf(kind, found));
      },
      write: () => this.#write(entry),
    };
  }

  /** The inverse of `Access.portable`. */
  async withIds(template: string): Promise<string> {
    const parts = template.split('\0');
    for (let at = 1; at < parts.length; at += 2) parts[at] = await this.#idOf(parts[at] ?? '');
    return parts.join('');
  }

  /** A client that logs in on both sides gets an entity with a random name on each. */
  #isCreatedOnBothSides({ kind, path, name, settings }: Entry): boolean {
    const sides = this.#sides;
    const [alias, ...more] = aliasesIn(settings);
    const owner = alias && sides.target.owners.get(aliasKey(kind, alias))?.[0];
    if (owner === undefined || owner === keyOf(path) || more.length > 0) return false;
    return name.startsWith('entity_') && sides.isBlank(keyOf(path)) && sides.isBlank(owner);
  }

  async #write({ kind, path, settings }: Entry): Promise<void> {
    const { target } = this.#plan;
    const { aliases: _, entities, groups, metadata, ...fields } = settings;
    const idsOf = (keys: unknown) => Promise.all(texts(keys).map((key) => this.#idOf(key)));
    const aliases: Payload[] = [];
    for (const { at, name, custom_metadata } of aliasesIn(settings))
      aliases.push({
        name,
        custom_metadata: custom_metadata ?? {},
        mount_accessor: await this.#idOf(at),
      });
    const members = kind === 'group' && {
      // Vault rejects even an empty list of members for an external group.
      ...((fields['type'] !== 'external' || texts(groups).length > 0) && {
        member_group_ids: await idsOf(groups),
      }),
      ...(fields['type'] !== 'external' && { member_entity_ids: await idsOf(entities) }),
    };
    // A group that names this one may be creating it at this moment.
    if (kind === 'group') await this.#idOf(keyOf(path));
    for (const { id, name, mount_accessor } of storedAliases((await target.read(path)) ?? {}))
      if (!aliases.some((one) => one['name'] === name && one['mount_accessor'] === mount_accessor))
        await target.delete(`identity/${kind}-alias/id/${text(id)}`);
    await target.write(path, { ...fields, metadata: metadata ?? {}, ...members });
    const canonical_id = await this.#idOf(keyOf(path));
    const [existing] = kind === 'group' ? storedAliases((await target.read(path)) ?? {}) : [];
    if (existing === undefined)
      for (const alias of aliases)
        await target.write(`identity/${kind}-alias`, { ...alias, canonical_id });
    this.#reserved.delete(keyOf(path));
  }

  #idOf(key: string): Promise<string> {
    const id = this.#ids.get(key) ?? this.#lookUp(key);
    this.#ids.set(key, id);
    return id;
  }

  async #lookUp(key: string): Promise<string> {
    const { target, steps } = this.#plan;
    const entry = this.#sides.source.get(key);
    if (entry?.kind === 'group' && steps.get(key)?.state === 'planned') {
      if ((await target.read(entry.path)) !== undefined)
        throw invalidRequest(`${key} was created in the target during the export`);
      this.#reserved.add(key);
      await target.write(entry.path, { type: entry.settings['type'] });
    }
    const found = await target.read(entry?.path ?? mountPath({ at: key }));
    const id = text(found?.['id'] ?? found?.['accessor']);
    if (id === '') throw invalidRequest(`it is held back, because ${key} did not arrive`);
    if (entry === undefined) await this.#sides.target.readMethods();
    this.#sides.target.paths.set(id, key);
    return id;
  }
}
