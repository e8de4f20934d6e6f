/** Which of a cluster's settings belong in a file, and in what order. */

import { nameField, withoutDefaults } from '../../vault/index.ts';
import { essentialValues } from './entry-values.ts';
import {
  CATALOGUE,
  ENTITY,
  ENTITY_ALIAS,
  type Entry,
  isMount,
  keyByName,
  kinds,
  mountKeyOf,
  nameOf,
  POLICY,
} from './kinds.ts';
import { prerequisitesOf } from './references.ts';

const LOGIN_ENTITY = /^entity_[\da-f]{8}/;

/** Leaves out what exists without a write, or came from a login, unless people have changed it or refer to it. */
export function describedSettings<One extends Entry>(entries: Iterable<One>): readonly One[] {
  const all = [...entries];
  const isImplicit = (one: One) => isBuiltIn(one) || !nameField(one.kind) || loginEntityOf(one);
  const written = new Set(all.filter((one) => !isImplicit(one) || isChanged(one)));
  const needed = new Set([...written].flatMap((one) => [one.key, ...prerequisitesOf(one)]));
  return all.filter((one) => written.has(one) || needed.has(loginEntityOf(one) ?? ''));
}

export function isBuiltIn(entry: Entry): boolean {
  return entry.kind.declared.builtIn?.includes(nameOf(entry)) ?? false;
}

/** For an entity with a generated name, and for its aliases: the key of that entity. */
export function loginEntityOf(entry: Entry): string | undefined {
  if (entry.kind !== ENTITY && entry.kind !== ENTITY_ALIAS) return undefined;
  const name = entry.kind === ENTITY ? nameOf(entry) : String(entry.values['canonicalId']);
  return LOGIN_ENTITY.test(name) ? keyByName(ENTITY, name) : undefined;
}

function isChanged(entry: Entry): boolean {
  const essential = essentialValues(entry);
  const stated = Object.keys(withoutDefaults(entry));
  return stated.some((name) => !(name in essential) && name !== 'canonicalId');
}

/** Policies, then each mount with its settings, then the rest. The cluster's limits come last, so that they don't slow an apply. */
export function inFileOrder<One extends Entry>(entries: Iterable<One>): readonly One[] {
  const ranked = [...entries].map((entry) => {
    const { kind, key } = entry;
    const mount = isMount(kind) ? key : mountKeyOf(entry);
    const sections = [
      kind === CATALOGUE,
      kind === POLICY,
      mount,
      !kind.put.rootNamespaceOnly,
      true,
    ];
    const inMount = [mount === key, !nameField(kind), true].indexOf(true);
    const declared = String(kinds.indexOf(kind)).padStart(4);
    return { entry, rank: [sections.findIndex(Boolean), mount, inMount, declared, key].join('\0') };
  });
  return ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ entry }) => entry);
}

/** Like `inFileOrder`, but each setting comes after those that it refers to. */
export function inWriteOrder<One extends Entry>(entries: Iterable<One>): readonly One[] {
  const waiting = new Map(inFileOrder(entries).map((entry) => [entry.key, entry]));
  const ordered: One[] = [];
  const add = (key: string) => {
    const entry = waiting.get(key);
    if (entry === undefined) return;
    waiting.delete(key);
    for (const other of prerequisitesOf(entry)) add(other);
    ordered.push(entry);
  };
  // Mounts come first, because the write of a policy warns about paths without one.
  for (const { kind, key } of waiting.values()) if (kind === CATALOGUE || isMount(kind)) add(key);
  for (const key of waiting.keys()) add(key);
  return ordered;
}
