import type { Caller } from './caller.ts';
import type { KnownAlias } from './known-identity.ts';

/** Who has changed a setting. */
export interface Author {
  readonly name: string;
  readonly entityId?: string;
}

/** Names the entity if there is one, because whoever creates a token chooses its name. */
export function authorOf({ identity, actor, record, guest }: Caller): Author {
  // The names of people from above are not for a tenant to know.
  if (guest !== undefined) return { name: guest.id, entityId: guest.id };
  if (identity === undefined) return { name: record.displayName };
  return {
    name: entityName(identity) + (actor ? ` through ${actor.name}` : ''),
    entityId: identity.id,
  };
}

export interface NamedEntity {
  readonly name: string;
  readonly aliases: readonly Pick<KnownAlias, 'name' | 'accessor' | 'metadata'>[];
}

/** The name that people have given an entity, or else that of its first login. */
export function entityName({ name, aliases }: NamedEntity): string {
  const [alias] = name.startsWith('entity_') ? aliases : [];
  // The alias of an AppRole is its role id, which is a part of its credentials.
  const login = alias?.accessor.startsWith('auth_approle_')
    ? alias.metadata['role_name']
    : alias?.name;
  return login ?? name;
}
