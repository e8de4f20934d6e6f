import type { KnownIdentity } from '../records/known-identity.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import type { EntityRecord, GroupRecord, MergedEntity } from './identity-records.ts';
import { identityArea, identityKind } from './identity-records.ts';
import { identityOf } from './known-identity.ts';

/** Limit on a chain of merged entities. */
const MERGES_MAX = 64;

interface Kinds {
  readonly entity: RecordKind<EntityRecord | MergedEntity>;
  readonly group: RecordKind<GroupRecord>;
}

/** Finds the identity behind a token in the local state, on any node and without a scan at startup. */
export class IdentitySource {
  readonly #records: RecordCache;
  readonly #kinds = new WeakMap<NamespaceRef, Kinds>();
  /** Identities cached by their decoded record, because a changed record is decoded into a new object. */
  #known = new WeakMap<EntityRecord, KnownIdentity>();
  #generation = -1;

  constructor(records: RecordCache) {
    this.#records = records;
  }

  /** The identity of an entity; undefined if it is disabled or deleted, so that its tokens stop working. */
  find(namespace: NamespaceRef, id: string): KnownIdentity | undefined {
    const kinds = this.#kindsOf(namespace);
    const record = this.#entityOf(kinds, id);
    if (record === undefined || record.disabled) return undefined;
    if (this.#generation !== this.#records.groups) this.#known = new WeakMap();
    // The generation is noted before the groups are read, so that a change in between invalidates the cache.
    this.#generation = this.#records.groups;
    let known = this.#known.get(record);
    if (known === undefined) {
      known = identityOf(record, (group) => this.#records.read(kinds.group, group));
      this.#known.set(record, known);
    }
    return known;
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
      };
      this.#kinds.set(namespace, kinds);
    }
    return kinds;
  }
}
