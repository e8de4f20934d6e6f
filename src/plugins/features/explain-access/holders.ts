import { hex } from '../../../lib/index.ts';
import {
  groupsAbove,
  type IdentitySource,
  identityArea,
  identityKind,
  type OuterMember,
  readGroup,
} from '../../../vault/identity/index.ts';
import { mountsOf, type Plugin, type ReadContext, systemKind } from '../../../vault/index.ts';
import { type Acl, withoutApprovals } from '../../../vault/policy/index.ts';
import { type AclSource, whenRulesReady } from '../../../vault/policy-store/index.ts';
import { type KnownIdentity, systemArea } from '../../../vault/records/index.ts';
import type { RecordArea } from '../../../vault/storage/index.ts';
import type { Authenticator } from '../../../vault/tokens/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';

/** Where to search for holders of rights. */
export type HolderScope = Pick<ReadContext, 'storage' | 'namespace' | 'nowMs'>;

export interface HolderDeps {
  readonly authenticator: Pick<Authenticator, 'findByHash'>;
  readonly acls: Pick<AclSource, 'aclOf'>;
  readonly identities: IdentitySource;
  readonly engines: readonly Plugin[];
}

/** A policy, entity, group, role or token, with its rights. */
export interface RightsHolder {
  readonly acl: Acl;
  readonly id: string;
  readonly name: string;
  readonly policies: readonly string[];
  /** For an entity, a group or a token with an entity: what the groups of namespaces below can contain. */
  readonly member?: () => OuterMember;
}

/** A kind of record that has rights. */
export interface HolderKind {
  /** The kind's name, which is also part of the paging position. */
  readonly key: string;
  readonly kind: string;
  /** Where its records are, or all of their names, sorted. */
  readonly area: RecordArea | readonly string[];
  /** @param name of the record. @returns undefined if there is nothing to show. */
  readonly find: (name: string) => RightsHolder | undefined;
}

const OUTER_NAME = 'of a namespace above';
/** Maximum number of records that one call reads. The next call continues. */
const LOOKED_AT_MAX = 1_000;

/**
 * Goes through the records, kind by kind.
 * @param after the position that the previous call returned; "" to start.
 * @param take returns whether there is room for more.
 * @returns the position for the next call; "" at the end.
 */
export async function scanHolders(
  { storage }: HolderScope,
  kinds: readonly HolderKind[],
  after: string,
  take: (kind: string, found: RightsHolder) => boolean | Promise<boolean>,
): Promise<string> {
  const [from = '', ...rest] = after.split('/');
  const start = kinds.findIndex(({ key }) => key === from);
  let last = rest.join('/');
  let left = LOOKED_AT_MAX;
  const pauses = new SearchPauses();
  for (const { key, kind, area, find } of kinds.slice(Math.max(0, start))) {
    const page = last === '' ? { limit: left } : { after: last, limit: left };
    const { names, more } =
      'kind' in area ? await storage.list(area, [], page) : pageIn(area, last, left);
    for (const name of names) {
      const found = await whenRulesReady(() => find(name));
      if (found !== undefined && !(await take(kind, found))) return `${key}/${name}`;
      if (pauses.isOver) await pauses.next();
    }
    left -= names.length;
    if (more || left === 0) return `${key}/${names.at(-1) ?? last}`;
    last = '';
  }
  return '';
}

function pageIn(all: readonly string[], after: string, limit: number) {
  const later = all.filter((name) => name > after);
  return { names: later.slice(0, limit), more: later.length > limit };
}

/** Returns all kinds of holders except tokens. */
export async function rightsHolders(
  deps: HolderDeps,
  context: HolderScope,
): Promise<readonly HolderKind[]> {
  return [
    policyHolders(deps, context),
    entityHolders(deps, context),
    groupHolders(deps, context),
    ...outerHolders(deps, context),
    ...(await roleHolders(deps, context)),
  ];
}

function policyHolders({ acls }: HolderDeps, { namespace }: HolderScope): HolderKind {
  return {
    key: 'policy',
    kind: 'policy',
    area: systemArea(namespace.uuid, systemKind.policy),
    find: (name) => ({ acl: acls.aclOf(namespace, [name]), id: '', name, policies: [name] }),
  };
}

export function entityHolders(
  { acls, identities }: HolderDeps,
  { namespace }: HolderScope,
): HolderKind {
  return {
    key: 'entity',
    kind: 'entity',
    area: identityArea(namespace.uuid, identityKind.entity),
    find(id) {
      const known = identities.find(namespace, id);
      // An entity that was merged is only shown as the one that remains.
      if (known === undefined || known.id !== id) return undefined;
      const { policies } = known;
      return {
        acl: acls.aclOf(namespace, [], known),
        id,
        name: calledBy(known),
        policies,
        member: () => known,
      };
    },
  };
}

/** Returns the names that a person logs in with, if the entity's own name was generated. */
function calledBy({ name, aliases }: KnownIdentity): string {
  const isMadeUp = /^entity_[0-9a-f]{20}$/.test(name) && aliases.length > 0;
  return isMadeUp ? [...new Set(aliases.map((alias) => alias.name))].join(', ') : name;
}

/** @param which all tokens, or only those without an entity. */
export function tokenHolders(
  { authenticator }: HolderDeps,
  { namespace, nowMs }: HolderScope,
  which: 'all' | 'nobodys',
): HolderKind {
  return {
    key: 'token',
    kind: 'token',
    area: systemArea(namespace.uuid, systemKind.token),
    find(hash) {
      const caller = authenticator.findByHash(hash, namespace, nowMs);
      if (caller === undefined) return undefined;
      const { accessor, displayName, policies, entityId } = caller.record;
      if (which === 'nobodys' && entityId !== undefined) return undefined;
      const { acl, identity } = caller;
      return {
        acl,
        id: accessor,
        name: displayName,
        policies,
        ...(identity && { member: () => identity }),
      };
    },
  };
}

export function groupHolders(
  { acls }: HolderDeps,
  { storage, namespace }: HolderScope,
): HolderKind {
  return {
    key: 'group',
    kind: 'group',
    area: identityArea(namespace.uuid, identityKind.group),
    find(id) {
      const found = readGroup(storage, namespace.uuid, id);
      if (found === undefined) return undefined;
      const { name, policies } = found;
      const groupOf = (other: string) => readGroup(storage, namespace.uuid, other);
      const member = () => ({ id: '', mergedIds: [], groups: groupsAbove([found], groupOf) });
      return { acl: acls.aclOf(namespace, policies), id, name, policies, member };
    },
  };
}

/** The entities and groups of namespaces above that groups contain. They have only ids, because no more is known here. */
function outerHolders(
  { acls, identities }: HolderDeps,
  { namespace }: HolderScope,
): readonly HolderKind[] {
  const area = identities.outerMemberIds(namespace);
  return ['entity', 'group'].map((kind) => ({
    key: `outer-${kind}`,
    kind,
    area,
    find(id) {
      const member =
        kind === 'entity'
          ? { id, mergedIds: [], groups: [] }
          : { id: '', mergedIds: [], groups: [{ id, name: '', metadata: {} }] };
      const guest = identities.findGuest(namespace, member);
      if (guest === undefined) return undefined;
      const acl = withoutApprovals(namespace, acls.aclOf(namespace, [], guest));
      const asMember = { ...member, groups: [...member.groups, ...guest.groups] };
      return { acl, id, name: OUTER_NAME, policies: guest.policies, member: () => asMember };
    },
  }));
}

/** Returns the roles of auth methods, which grant policies to those who log in. */
async function roleHolders(
  { acls, engines }: HolderDeps,
  { storage, namespace }: HolderScope,
): Promise<readonly HolderKind[]> {
  const found: HolderKind[] = [];
  for await (const mount of mountsOf(storage, namespace.uuid)) {
    const plugin = engines.find((engine) => engine.kind === 'auth' && engine.type === mount.type);
    for (const stored of Object.values(plugin?.records ?? {})) {
      if (stored.policiesOf === undefined) continue;
      const area = mount.area(stored.number);
      found.push({
        key: `role.${hex(mount.uuid)}.${stored.number}`,
        kind: 'role',
        area,
        find(name) {
          const bytes = storage.get(area, [name]);
          if (bytes === undefined) return undefined;
          const policies = stored.policiesOf?.(bytes) ?? [];
          return { acl: acls.aclOf(namespace, policies), id: mount.path, name, policies };
        },
      });
    }
  }
  return found;
}
