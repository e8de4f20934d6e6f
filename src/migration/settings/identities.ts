import { invalidRequest, type Payload } from '../../lib/index.ts';
import type { Accessors } from './accessors.ts';
import type { NamesOfIds } from './names-of-ids.ts';
import type { ItemSet, SettingsItem, Sides } from './settings-item.ts';

interface Alias {
  readonly name: string;
  readonly mount_accessor: string;
  readonly custom_metadata?: Payload | null;
}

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
      for await (const one of sides.source.namesIfAny(list)) yield itemOf(sides, one.name);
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
  const path = `identity/entity/name/${name}`;
  const shaped = (side: 'there' | 'here', identity: Identity | undefined) =>
    identity && {
      policies: identity.policies,
      metadata: identity.metadata,
      disabled: identity.disabled,
      aliases: aliasesOf(sides, side, identity.aliases ?? []),
    };
  return {
    path,
    there: async () => shaped('there', await sides.source.read(path)),
    here: async () => shaped('here', await sides.settings.read(path)),
    async write({ aliases, ...entity }) {
      await sides.settings.write(path, entity);
      const canonicalId = await requireId(sides, 'entity', name);
      for (const alias of aliases as readonly Payload[])
        await writeAlias(sides, 'identity/entity-alias', alias, canonicalId);
    },
  };
}

/** Imports a group without its members, because they may not exist in the target yet. */
function groupItem(sides: Identities, name: string): SettingsItem {
  const path = `identity/group/name/${name}`;
  const shaped = (side: 'there' | 'here', identity: Identity | undefined) => {
    const alias = identity?.alias;
    return (
      identity && {
        type: identity.type,
        policies: identity.policies,
        metadata: identity.metadata,
        aliases: aliasesOf(sides, side, alias?.name === undefined ? [] : [alias]),
      }
    );
  };
  return {
    path,
    there: async () => shaped('there', await sides.source.read(path)),
    here: async () => shaped('here', await sides.settings.read(path)),
    async write({ aliases, ...group }) {
      await sides.settings.write(path, group);
      const canonicalId = await requireId(sides, 'group', name);
      for (const alias of aliases as readonly Payload[])
        await writeAlias(sides, 'identity/group-alias', alias, canonicalId);
    },
  };
}

/** Imports the members of a group by name. The entities of an external group follow from logins instead. */
function membersItem(sides: Identities, name: string): SettingsItem {
  const path = `identity/group/name/${name}`;
  const named = async (side: 'there' | 'here', identity: Identity | undefined) => {
    const isExternal = identity?.type === 'external';
    const namesOf = async (kind: 'entity' | 'group', ids?: readonly string[] | null) => {
      const found = [];
      for (const id of ids ?? []) found.push(await sides.names.nameOf(side, kind, id));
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
    there: async () => named('there', await sides.source.read(path)),
    here: async () => named('here', await sides.settings.read(path)),
    async write({ entities, groups }) {
      const idsOf = async (kind: 'entity' | 'group', names: unknown) => {
        const ids = [];
        for (const one of names as readonly string[]) ids.push(await requireId(sides, kind, one));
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
): readonly Payload[] {
  return aliases
    .flatMap(({ name, mount_accessor: accessor, custom_metadata: custom }) => {
      const mount = accessors.pathOf(side, accessor);
      return mount === undefined ? [] : [{ mount, name, custom_metadata: custom }];
    })
    .sort((a, b) => (`${a.mount} ${a.name}` < `${b.mount} ${b.name}` ? -1 : 1));
}

async function writeAlias(
  { settings, accessors }: Identities,
  path: string,
  { mount, ...alias }: Payload,
  canonicalId: string,
): Promise<void> {
  await settings.write(path, {
    ...alias,
    mount_accessor: accessors.accessorHere(String(mount)),
    canonical_id: canonicalId,
  });
}

async function requireId(
  { names }: Identities,
  kind: 'entity' | 'group',
  name: string,
): Promise<string> {
  const id = await names.idHere(kind, name);
  if (id !== undefined) return id;
  throw invalidRequest(`There is no ${kind} "${name}" here`);
}
