import { invalidRequest, type Payload } from '../../../lib/index.ts';
import type { Accessors } from './accessors.ts';
import type { NamesOfIds } from './names-of-ids.ts';
import type { ItemSet, SettingsItem, Sides } from './settings-item.ts';

interface Alias {
  readonly name: string;
  readonly mount_accessor: string;
  readonly custom_metadata?: Payload | null | undefined;
}

/** An alias with the path of its auth method, which is the same on both sides. */
type MountAlias = Omit<Alias, 'mount_accessor'> & { readonly mount: string };

/** An entity or a group, as Vault's API returns it. */
interface Identity {
  readonly type?: string;
  readonly policies?: readonly string[] | null;
  readonly metadata?: Payload | null;
  readonly disabled?: boolean;
  readonly aliases?: readonly Alias[] | null;
  readonly alias?: Alias | null;
  readonly member_entity_ids?: readonly string[] | null;
  readonly member_group_ids?: readonly string[] | null;
}

export interface Identities extends Sides {
  readonly names: NamesOfIds;
  readonly accessors: Accessors;
}

/** Returns the entities with their login aliases first, and then the groups, which refer to them. */
export function identitySets(sides: Identities): readonly ItemSet[] {
  const set = (
    name: string,
    list: string,
    itemOf: (sides: Identities, name: string) => SettingsItem,
  ): ItemSet => ({
    name,
    async *items() {
      for await (const listedName of sides.source.namesIfAny(list))
        yield itemOf(sides, listedName.name);
    },
  });
  return [
    set('identity/entity/*', 'identity/entity/name', entityItem),
    set('identity/group/*', 'identity/group/name', groupItem),
    // Members are imported last, because all groups have their ids by then.
    set('identity/group/* members', 'identity/group/name', membersItem),
  ];
}

function entityItem(sides: Identities, name: string): SettingsItem {
  return identityItem(sides, 'entity', name, ({ policies, metadata, disabled, aliases }) => ({
    policies,
    metadata,
    disabled,
    aliases: aliases ?? [],
  }));
}

/** Imports a group without its members, because they may not exist in the target yet. */
function groupItem(sides: Identities, name: string): SettingsItem {
  return identityItem(sides, 'group', name, ({ type, policies, metadata, alias }) => ({
    type,
    policies,
    metadata,
    aliases: alias?.name === undefined ? [] : [alias],
  }));
}

/** Imports an entity or a group, and then its aliases. @param fieldsOf selects the fields to import. */
function identityItem(
  sides: Identities,
  kind: 'entity' | 'group',
  name: string,
  fieldsOf: (identity: Identity) => Payload & { readonly aliases: readonly Alias[] },
): SettingsItem<Payload & { readonly aliases: readonly MountAlias[] }> {
  const path = `identity/${kind}/name/${name}`;
  const shaped = (side: 'there' | 'here', identity: Identity | undefined) => {
    const fields = identity && fieldsOf(identity);
    return fields && { ...fields, aliases: aliasesOf(sides, side, fields.aliases) };
  };
  return {
    path,
    readSource: async () => shaped('there', await sides.source.read(path)),
    readTarget: async () => shaped('here', await sides.settings.read(path)),
    async write({ aliases, ...fields }) {
      for (const alias of aliases) await requireOwnAlias(sides, { kind, name }, alias);
      await sides.settings.write(path, fields);
      const canonical_id = requireId(kind, name, await sides.names.idHere(kind, name));
      for (const { mount, ...alias } of aliases) {
        const mount_accessor = sides.accessors.accessorHere(mount);
        await sides.settings.write(`identity/${kind}-alias`, {
          ...alias,
          mount_accessor,
          canonical_id,
        });
      }
    },
  };
}

/** Refuses an alias that another identity has in the target, because writing it would give its logins other rights. */
async function requireOwnAlias(
  { settings, accessors }: Identities,
  owner: { readonly kind: 'entity' | 'group'; readonly name: string },
  alias: MountAlias,
): Promise<void> {
  const accessor = accessors.accessorHere(alias.mount);
  if (accessor === undefined) return;
  const { name } = await settings.write(`identity/lookup/${owner.kind}`, {
    alias_name: alias.name,
    alias_mount_accessor: accessor,
  });
  if (typeof name === 'string' && name.toLowerCase() !== owner.name.toLowerCase())
    throw invalidRequest(
      `its alias at auth/${alias.mount} belongs to the ${owner.kind} "${name}" here: rename or delete that one`,
    );
}

/** Imports the members of a group by name. The entities of an external group follow from logins instead. */
function membersItem(
  sides: Identities,
  name: string,
): SettingsItem<Record<'entities' | 'groups', readonly string[]>> {
  const path = `identity/group/name/${name}`;
  const named = async (side: 'there' | 'here', identity: Identity | undefined) => {
    const isExternal = identity?.type === 'external';
    const namesOf = async (kind: 'entity' | 'group', ids?: readonly string[] | null) => {
      const found = [];
      for (const id of ids ?? []) found.push(await sides.names.memberNameOf(side, kind, id));
      return found.filter((one) => one !== undefined);
    };
    return (
      identity && {
        entities: isExternal ? [] : await namesOf('entity', identity.member_entity_ids),
        groups: await namesOf('group', identity.member_group_ids),
      }
    );
  };
  return {
    path: `${path} members`,
    partOf: path,
    readSource: async () => named('there', await sides.source.read(path)),
    readTarget: async () => named('here', await sides.settings.read(path)),
    async write({ entities, groups }) {
      const idsOf = async (kind: 'entity' | 'group', names: readonly string[]) => {
        const ids = [];
        for (const one of names)
          ids.push(requireId(kind, one, await sides.names.memberIdHere(kind, one)));
        return ids;
      };
      const identity = await sides.source.read<Identity>(path);
      await sides.settings.write(path, {
        ...(identity?.type === 'external'
          ? {}
          : { member_entity_ids: await idsOf('entity', entities) }),
        member_group_ids: await idsOf('group', groups),
      });
    },
  };
}

/** Replaces accessors by the paths of their auth methods, because accessors differ on both sides. */
function aliasesOf(
  { accessors }: Identities,
  side: 'there' | 'here',
  aliases: readonly Alias[],
): readonly MountAlias[] {
  return aliases
    .flatMap(({ name, mount_accessor: accessor, custom_metadata: custom }) => {
      const mount = accessors.pathOf(side, accessor);
      return mount === undefined ? [] : [{ mount, name, custom_metadata: custom }];
    })
    .sort((a, b) => (`${a.mount} ${a.name}` < `${b.mount} ${b.name}` ? -1 : 1));
}

function requireId(kind: 'entity' | 'group', name: string, id: string | undefined): string {
  if (id !== undefined) return id;
  throw invalidRequest(`There is no ${kind} "${name}" here`);
}
