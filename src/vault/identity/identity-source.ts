import { hex } from '../../lib/index.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import type { EntityRecord, GroupRecord, MergedEntity } from './identity-records.ts';
import { identityArea, identityKind, isBlocked } from './identity-records.ts';
import { groupsAbove, guestIdentityOf, identityOf } from './known-identity.ts';
import {
  decodeOuterIndex,
  groupsOfOuterMember,
  OUTER_INDEX_PATH,
  type OuterIndex,
  type OuterMember,
} from './outer-members.ts';

/** Limit on a chain of merged entities. */
const MERGES_MAX = 64;

interface Kinds {
  readonly entity: RecordKind<EntityRecord | MergedEntity>;
  readonly group: RecordKind<GroupRecord>;
  readonly outer: RecordKind<OuterIndex>;
}

/** Finds the identity behind a token in the local state, on any node and without a scan at startup. */
export class IdentitySource {
  readonly #records: RecordCache;
  readonly #kinds = new WeakMap<NamespaceRef, Kinds>();
  /** Identities cached by their decoded record, because a changed record is decoded into a new object. */
  #known = new WeakMap<EntityRecord, KnownIdentity>();
  /** The identities of outer members, by the index of a namespace. */
  #guests = new WeakMap<OuterIndex, WeakMap<OuterMember, KnownIdentity>>();
  #generation = -1;

  constructor(records: RecordCache) {
    this.#records = records;
  }

  /** The identity of an entity; undefined if it is blocked or deleted, so that its tokens stop working. */
  find(namespace: NamespaceRef, id: string): KnownIdentity | undefined {
    const kinds = this.#kindsOf(namespace);
    const record = this.#entityOf(kinds, id);
    if (record === undefined || isBlocked(record)) return undefined;
    this.#refresh();
    let known = this.#known.get(record);
    if (known === undefined) {
      known = identityOf(record, (group) => this.#records.read(kinds.group, group));
      this.#known.set(record, known);
    }
    return known;
  }

  /**
   * Who somebody from a namespace above is in this one; undefined if none of its groups contains them.
   * @param between who they are in the namespaces between their own and this one.
   */
  findGuest(
    namespace: NamespaceRef,
    member: OuterMember,
    between: readonly KnownIdentity[] = [],
  ): KnownIdentity | undefined {
    const kinds = this.#kindsOf(namespace);
    const index = this.#records.read(kinds.outer, '');
    if (index === undefined) return undefined;
    this.#refresh();
    const guests = this.#guests.get(index) ?? new WeakMap<OuterMember, KnownIdentity>();
    let guest = guests.get(member);
    if (guest === undefined) {
      const groupOf = (id: string) => this.#records.read(kinds.group, id);
      const groups = [member, ...between].flatMap((above) => above.groups);
      const direct = groupsOfOuterMember(index, { ...member, groups }, groupOf);
      guest = guestIdentityOf(member.id, groupsAbove(direct, groupOf));
      this.#guests.set(index, guests.set(member, guest));
    }
    return guest.groups.length === 0 ? undefined : guest;
  }

  /** The ids of the entities and groups from above that the groups of a namespace contain. Sorted. */
  outerMemberIds(namespace: NamespaceRef): readonly string[] {
    return [...(this.#records.read(this.#kindsOf(namespace).outer, '')?.keys() ?? [])].sort();
  }

  #refresh(): void {
    if (this.#generation === this.#records.groups) return;
    this.#known = new WeakMap();
    this.#guests = new WeakMap();
    // The generation is noted before the groups are read, so that a change in between invalidates the cache.
    this.#generation = this.#records.groups;
  }

  #entityOf(kinds: Kinds, id: string): EntityRecord | undefined {
    let record = this.#records.read(kinds.entity, id);
    for (let merges = 0; merges < MERGES_MAX && record !== undefined; merges++) {
      if (!('mergedInto' in record)) return record;
      record = this.#records.read(kinds.entity, record.mergedInto);
    }
    return undefined;
  }

  #kindsOf(namespace: NamespaceRef): Kinds {
    let kinds = this.#kinds.get(namespace);
    if (kinds === undefined) {
      kinds = {
        entity: {
          prefix: `entity:${namespace.path}:`,
          location: (id) => ({ ...identityArea(namespace.uuid, identityKind.entity), path: [id] }),
          decode: (bytes) => decodeRecord(bytes),
        },
        group: {
          prefix: `group:${namespace.path}:`,
          startsGeneration: 'groups',
          location: (id) => ({ ...identityArea(namespace.uuid, identityKind.group), path: [id] }),
          decode: (bytes) => decodeRecord(bytes),
        },
        outer: {
          prefix: `outer-members:${hex(namespace.uuid)}:`,
          rememberAbsent: true,
          startsGeneration: 'groups',
          location: () => ({
            ...identityArea(namespace.uuid, identityKind.member),
            path: OUTER_INDEX_PATH,
          }),
          decode: decodeOuterIndex,
        },
      };
      this.#kinds.set(namespace, kinds);
    }
    return kinds;
  }
}
