import type { Caller } from './caller.ts';

/** Who has changed a setting. */
export interface Author {
  readonly name: string;
  readonly entityId?: string;
}

/** Names the entity if there is one, because whoever creates a token chooses its name. */
export function authorOf({ identity, actor, record }: Caller): Author {
  if (identity === undefined) return { name: record.displayName };
  const { id, name, aliases } = identity;
  const [alias] = name.startsWith('entity_') ? aliases : [];
  // The alias of an AppRole is its role id, which is a part of its credentials.
  const login = alias?.accessor.startsWith('auth_approle_')
    ? alias.metadata['role_name']
    : alias?.name;
  return { name: (login ?? name) + (actor ? ` through ${actor.name}` : ''), entityId: id };
}
