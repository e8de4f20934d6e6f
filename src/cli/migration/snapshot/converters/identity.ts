/** Converts entities and groups. The numbers are those of their fields in helper/identity/types.proto. */

import { type ProtoFields } from '../../../../lib/index.ts';
import type { Converter, Item, OldMount, OldNamespace } from '../converter.ts';
import { oidcItems } from './oidc.ts';
import { ENTITIES, eachPacked, GROUPS, textsOf } from './packed-items.ts';
import { secondFactorItems } from './second-factors.ts';

const LOCAL_ALIASES = 'packer/local-aliases/buckets/';

export const identitiesConverter: Converter = {
  knows: [ENTITIES, GROUPS, LOCAL_ALIASES, 'oidc_tokens/', 'oidc_provider/', 'casesensitivity'],
  knowsInNamespace: ['sys/login-mfa/', 'sys/mfa/totpkeys/'],
  *convert(mount) {
    const { storage } = mount;
    yield* entityItems(mount);
    yield* groupItems(mount);
    const groupIds = new Set<string>();
    yield* eachPacked(storage, GROUPS, 'members', (group) => {
      groupIds.add(group.text(1));
      // The membership in an external group holds for one alias of the group.
      const alias = [4, 7].map((number) => group.message(11).text(number));
      const names = textsOf(group, 5).map((entity) => `${group.text(1)}/${entity}`);
      return names.map((name) => record('member', 'members', name, { alias }));
    });
    const linksOf = (group: ProtoFields) =>
      // Vault leaves the id of a deleted group in its subgroups.
      textsOf(group, 4)
        .filter((parent) => groupIds.has(parent))
        .map((parent) =>
          record('memberGroup', 'groups in groups', `${parent}/${group.text(1)}`, {}),
        );
    yield* eachPacked(storage, GROUPS, 'groups in groups', linksOf);
    // Vault stores a membership with the member, which may belong to a namespace above.
    for (let above = mount.namespace.parent; above && groupIds.size > 0; above = above.parent) {
      const outer = above.mounts.find(({ at }) => at === mount.at);
      // An unreadable group is reported in its own namespace.
      for (const item of outer
        ? eachPacked(outer.storage, GROUPS, 'groups in groups', linksOf)
        : [])
        if (item.kind === 'record') yield item;
    }
    yield* secondFactorItems(mount);
    yield* oidcItems(mount);
  },
};

function* entityItems({ storage, namespace }: OldMount): Generator<Item> {
  // The aliases at local auth methods are stored apart from their entities.
  const local = new Map<string, readonly ProtoFields[]>();
  yield* eachPacked(storage, LOCAL_ALIASES, 'aliases', (message) => {
    for (const alias of message.messages(1))
      local.set(alias.text(2), [...(local.get(alias.text(2)) ?? []), alias]);
    return [];
  });
  const names = new Names('entity', namespace);
  yield* eachPacked(storage, ENTITIES, 'entities', function* (entity) {
    const id = entity.text(2);
    const all = new Map(
      [...entity.messages(1), ...(local.get(id) ?? [])].map((one) => [one.text(1), one]),
    );
    const aliases = [];
    for (const old of all.values()) {
      const alias = yield* names.alias(old);
      const mergedFrom = textsOf(old, 10);
      if (alias)
        aliases.push({ ...alias, metadata: old.map(6), customMetadata: old.map(12), mergedFrom });
    }
    const value = {
      name: yield* names.name(id, entity.text(3)),
      metadata: entity.map(4),
      createdAtMs: entity.ms(5),
      updatedAtMs: entity.ms(6),
      mergedIds: textsOf(entity, 7),
      policies: textsOf(entity, 8),
      disabled: entity.number(11) === 1,
      aliases,
    };
    yield { ...record('entity', 'entities', id, value), guardsLogins: true };
  });
}

function groupItems({ storage, namespace }: OldMount): Generator<Item> {
  const names = new Names('group', namespace);
  return eachPacked(storage, GROUPS, 'groups', function* (group) {
    const id = group.text(1);
    const value = {
      name: yield* names.name(id, group.text(2)),
      policies: textsOf(group, 3),
      metadata: group.map(6),
      createdAtMs: group.ms(7),
      updatedAtMs: group.ms(8),
      changes: group.number(9),
      alias: group.has(11) ? yield* names.alias(group.message(11)) : undefined,
      type: group.text(12) || 'internal',
    };
    yield { ...record('group', 'groups', id, value), guardsLogins: true };
  });
}

/** Finds the names and aliases that cannot come, and yields the reason. Old vaults may have one twice. */
class Names {
  readonly #taken = new Set<string>();
  readonly #kind: 'entity' | 'group';
  readonly #namespace: OldNamespace;

  constructor(kind: 'entity' | 'group', namespace: OldNamespace) {
    this.#kind = kind;
    this.#namespace = namespace;
  }

  /** Returns the name, or else the id. */
  *name(id: string, name: string): Generator<Item, string> {
    const isValid = /^\P{Cc}{1,128}$/u.test(name) && !name.trim().endsWith('/');
    if (isValid && this.#take(folded(name))) return name;
    const fault = isValid ? 'differs from another only in case' : 'is too long or ends with "/"';
    const why = `its name ${fault}, so its id is its name here`;
    yield { kind: 'left', what: 'names', path: `${this.#kind}/id/${id}`, why };
    return id;
  }

  *alias(old: ProtoFields) {
    const [id, name] = [old.text(1), old.text(7)];
    const mount = this.#namespace.mounts.find(({ accessor }) => accessor === old.text(4));
    const accessor = mount?.at === 'auth/token' ? '' : this.#namespace.accessorHere(old.text(4));
    const left = { kind: 'left', what: 'aliases', path: `${this.#kind}-alias/id/${id}` } as const;
    const ignoresCase = this.#kind === 'group' || ['userpass', 'ldap'].includes(mount?.type ?? '');
    if (mount === undefined)
      yield { ...left, why: 'its auth method no longer exists', isExpected: true } as const;
    else if (accessor === undefined) yield { ...left, why: 'its auth method is not imported' };
    else if (!this.#take(`${accessor}/${ignoresCase ? folded(name) : name}`))
      yield { ...left, why: `another ${this.#kind} has the same alias` };
    else return { id, name, accessor, createdAtMs: old.ms(8), updatedAtMs: old.ms(9) };
    return undefined;
  }

  #take(key: string): boolean {
    return this.#taken.size < this.#taken.add(key).size;
  }
}

const folded = (name: string) => name.trim().normalize('NFC').toLowerCase();

function record(importer: string, what: string, name: string, value: object) {
  return { kind: 'record', what, importer: `identity.${importer}`, name, value } as const;
}
