import { entityName, type NamedEntity } from '../records/author.ts';
import type { Caller } from '../records/caller.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { TokenRecord } from '../records/token-record.ts';

const CHARS_MAX = 128;
/** The default names of entities. */
const UNNAMED = /^entity_/;

interface NamedIdentity {
  readonly identity: KnownIdentity | undefined;
  readonly name: string;
}

/** The names of tokens' owners, cached because each read of a secret needs one. */
const known = new WeakMap<TokenRecord, NamedIdentity>();

/** The name that people have given an entity; undefined if it still has its default name. */
export function givenName(entity: { readonly name: string } | undefined): string | undefined {
  return entity === undefined || UNNAMED.test(entity.name) ? undefined : entity.name;
}

/** Removes the type of the auth method, which clients of Vault expect before a person's name. */
export function withoutMethod(displayName: string): string {
  return displayName.replace(/^(?:jwt|ldap|oidc|userpass)-/, '');
}

/** The entity behind a token that another token has created, whose own name its creator has chosen. */
export function nameBehindChild(
  displayName: string,
  entity: NamedEntity | undefined,
): string | undefined {
  return entity !== undefined && /^token(?:-|$)/.test(displayName) ? entityName(entity) : undefined;
}

/** The name of a token's owner as they know it: the name of their entity, or the one with which they log in. */
export function ownName({ record, identity }: Pick<Caller, 'record' | 'identity'>): string {
  return givenName(identity) ?? record.loginName ?? withoutMethod(record.displayName);
}

/**
 * The name of a token's owner as others know it: the name of their entity, the role of the login, or the name of the
 * token. It contains only characters that programs can use in their own names.
 */
export function knownName({ record, identity }: Pick<Caller, 'record' | 'identity'>): string {
  const previous = known.get(record);
  if (previous !== undefined && previous.identity === identity) return previous.name;
  const role = record.meta['role_name'] ?? record.role ?? record.countedRole;
  const found = givenName(identity) ?? role ?? record.loginName ?? record.displayName;
  const name = (found || 'token').replace(/[^\w.:@/+-]/g, '_').slice(0, CHARS_MAX);
  known.set(record, { identity, name });
  return name;
}
