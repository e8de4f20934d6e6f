import { hasCode } from '../../lib/index.ts';
import type { IdentitySource } from '../identity/identity-source.ts';
import type { OuterMember } from '../identity/outer-members.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import { resolvePath } from '../namespaces/namespace-in-path.ts';
import { type NamespaceRegistry, relativePath } from '../namespaces/namespace-registry.ts';
import type { Acl } from '../policy/acl.ts';
import { extendAcl } from '../policy/extended-acl.ts';
import type { AclSource } from '../policy-store/acl-source.ts';
import type { Caller } from '../records/caller.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';

interface GuestDeps {
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly identities: IdentitySource;
  readonly acls: AclSource;
}

/** A namespace whose groups contain somebody from above, and who they are there. */
export interface GuestIdentity {
  readonly namespace: NamespaceRef;
  readonly identity: KnownIdentity;
}

/**
 * Finds the rights of guests: people whom the groups of a namespace below their own contain. It looks only at the
 * namespaces on the way to the requested one, so the groups of all other tenants cost nothing.
 */
export class GuestRights {
  readonly #deps: GuestDeps;

  constructor(deps: GuestDeps) {
    this.#deps = deps;
  }

  /** The groups of a member of `home` in each namespace down to `target`, the outermost first. */
  identitiesOf(
    home: NamespaceRef,
    member: OuterMember,
    target: NamespaceRef,
  ): readonly GuestIdentity[] {
    const { namespaces, identities } = this.#deps;
    const below = relativePath(home, target);
    if (below === undefined || below === '') return [];
    const found: GuestIdentity[] = [];
    let { path } = home;
    for (const name of below.split('/')) {
      path = path === '' ? name : `${path}/${name}`;
      const namespace = path === target.path ? target : namespaces.find(path);
      if (namespace.isAbsent === true) break;
      const above = found.map(({ identity }) => identity);
      // A tenant's damaged group must not fail requests that need none of its rights.
      const identity = unlessDamaged(() => identities.findGuest(namespace, member, above));
      if (identity === DAMAGED) break;
      if (identity !== undefined) found.push({ namespace, identity });
    }
    return found;
  }

  /** The caller with the rights from one more namespace each, on the way down to `target`. */
  stepsOf(caller: Caller, target: NamespaceRef): readonly Caller[] {
    const own = caller.withoutGuestRights ?? caller;
    if (own.identity === undefined || own.acl.isRoot) return [];
    let { acl } = own;
    return this.identitiesOf(own.namespace, own.identity, target).map((guest) => {
      acl = this.#extend(acl, own.namespace, guest);
      return { ...own, acl, withoutGuestRights: own, guest: guest.identity };
    });
  }

  /** Compiles large policies of the caller's groups in slices. Await the result if there is one. */
  prepare(
    { namespace: home, identity: member }: Caller,
    target: NamespaceRef,
  ): Promise<unknown> | undefined {
    const guests = member === undefined ? [] : this.identitiesOf(home, member, target);
    const waits = guests.flatMap(
      ({ namespace, identity }) =>
        this.#deps.acls.prepare(namespace, identity.policies, identity) ?? [],
    );
    return waits.length === 0 ? undefined : Promise.all(waits);
  }

  /**
   * The caller with all rights that they have in a namespace. A caller whose own policies cover it is not a guest, so a
   * tenant cannot apply its limits to an operator by adding them to a group.
   */
  callerIn(caller: Caller, target: NamespaceRef): Caller {
    const extended = this.stepsOf(caller, target).at(-1);
    const own = extended?.withoutGuestRights;
    if (own === undefined) return caller;
    const isLedThere = own.acl.reaches(`${relativePath(own.namespace, target)}/`);
    return { ...own, ...extended, ...(isLedThere && { guest: undefined }) };
  }

  /** Adds to the rules of a member of `home` those that they have in a namespace. */
  aclIn(own: Acl, home: NamespaceRef, member: OuterMember, target: NamespaceRef): Acl {
    const guests = own.isRoot ? [] : this.identitiesOf(home, member, target);
    return guests.reduce((acl, guest) => this.#extend(acl, home, guest), own);
  }

  /** The namespace that a path in the policies of `outer` leads into, which may be `outer` itself. */
  namespaceOf(outer: NamespaceRef, path: string): NamespaceRef {
    const { namespaces } = this.#deps;
    try {
      return namespaces.find(resolvePath(this.#deps, outer.path, path).namespace);
    } catch (error) {
      if (hasCode(error, 'request.invalid')) return outer;
      throw error;
    }
  }

  #extend(acl: Acl, home: NamespaceRef, { namespace, identity }: GuestIdentity): Acl {
    const { policies } = identity;
    const added = { namespace, prefix: `${relativePath(home, namespace)}/`, policies };
    return extendAcl(acl, added, () => this.#deps.acls.aclOf(namespace, policies, identity));
  }
}
