import type { IdentitySource } from '../../identity/identity-source.ts';
import { mountOfProfile, type OAuthProfiles } from '../../identity/oauth-profiles.ts';
import type { Acl, Bound, Side } from '../../policy/acl.ts';
import { BoundedAcl } from '../../policy/bounded-acl.ts';
import type { AclSource } from '../../policy-store/acl-source.ts';
import type { Caller } from '../../records/caller.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { OAuthProfile } from '../../records/oauth-profile.ts';
import type { SignedToken, TokenRecord } from '../../records/token-record.ts';
import { isOfRemovedAiAgent } from '../token-life.ts';
import { aclOfDetails } from './authorization-details.ts';

export type SignedRecord = TokenRecord & { readonly signed: SignedToken };

export function isSignedRecord(record: TokenRecord): record is SignedRecord {
  return record.signed !== undefined;
}

interface Parts {
  readonly profiles: OAuthProfiles;
  readonly identities: IdentitySource;
  readonly acls: AclSource;
}

/** The rules of a caller, and what they were made from. */
interface Prepared {
  readonly own: Acl;
  readonly ceiling: Acl | undefined;
  readonly identity: KnownIdentity;
  readonly acl: Acl;
}

const DETAILS: Bound = { kind: 'authorization-details', policies: [] };

/**
 * Finds the caller of a signed token in the present state. So a token ends at once on every node when its profile, the
 * registration of its agent or an entity changes.
 */
export class SignedCallers {
  readonly #parts: Parts;
  readonly #prepared = new WeakMap<TokenRecord, Prepared>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Finds the caller of a verified token. @returns the reason, for operators, if the token is refused. */
  find(record: SignedRecord, hash: string, namespace: NamespaceRef): Caller | string {
    const { profiles, identities } = this.#parts;
    const { signed, entityId = '' } = record;
    const profile = profiles.named(namespace, signed.profile);
    if (profile?.enabled !== true) return 'The profile for its issuer was deleted or disabled';
    if (profile.configId !== signed.configId || profile.changes !== signed.changes)
      return 'The profile for its issuer has changed';
    const identity = identities.find(namespace, entityId);
    if (!hasAlias(identity, profile, signed.subject))
      return 'No enabled entity has an alias for its subject';
    const agent =
      signed.actor === undefined ? identity : identities.find(namespace, signed.actor.entityId);
    if (!hasAlias(agent, profile, signed.actor?.name ?? signed.subject))
      return 'No enabled entity has an alias for its actor';
    if (agent.agent === undefined) return `The entity ${agent.id} is not registered as an AI agent`;
    if (isOfRemovedAiAgent(record, agent))
      return 'It was issued before its AI agent was unregistered';
    if (signed.details === undefined && needsDetails(profile, agent))
      return 'It has no authorization_details, which its profile and its AI agent require';
    const acl = this.#aclOf(record, namespace, identity, agent);
    const actor = signed.actor === undefined ? {} : { actor: agent };
    return { record, hash, namespace, acl, identity, ...actor };
  }

  /** The person's rules, the ceiling of the agent that acts for them, and the details of the token. */
  #aclOf(
    record: SignedRecord,
    namespace: NamespaceRef,
    identity: KnownIdentity,
    agent: KnownIdentity,
  ): Acl {
    const { acls } = this.#parts;
    const { signed, policies } = record;
    const own = acls.aclOf(namespace, policies, identity, record);
    const ceiling = signed.actor === undefined ? [] : acls.ceilingOf(namespace, agent);
    const ready = this.#prepared.get(record);
    if (ready?.own === own && ready.ceiling === ceiling[0]?.acl && ready.identity === identity)
      return ready.acl;
    const bounds: (Side & { readonly bound: Bound })[] = [...ceiling];
    if (signed.details !== undefined)
      bounds.push({ acl: aclOfDetails(signed.details, identity), bound: DETAILS });
    const acl = bounds.length === 0 ? own : new BoundedAcl(own, bounds);
    this.#prepared.set(record, { own, ceiling: ceiling[0]?.acl, identity, acl });
    return acl;
  }
}

function needsDetails(profile: OAuthProfile, { agent }: KnownIdentity): boolean {
  return !profile.optionalAuthorizationDetails && agent?.needsDetails !== false;
}

/** Whether the name still belongs to this entity. */
function hasAlias(
  identity: KnownIdentity | undefined,
  profile: OAuthProfile,
  name: string,
): identity is KnownIdentity {
  const { accessor } = mountOfProfile(profile);
  return (
    identity?.aliases.some((alias) => alias.accessor === accessor && alias.name === name) === true
  );
}
