import { fullPath, type Move } from '../move.ts';
import { Accessors } from './accessors.ts';
import { setOn } from './collection-item.ts';
import {
  type Collections,
  engineCollections,
  identityCollections,
  methodCollections,
  quotaCollections,
  versionedCollections,
} from './collections.ts';
import { identitySets } from './identities.ts';
import { type Base, isKnown, isSameHere, type Mounted, mountSet, mountsThere } from './mounts.ts';
import type { NamesOfIds } from './names-of-ids.ts';
import { policySet } from './policies.ts';
import type { ItemSet, Sides } from './settings-item.ts';
import { transitKeys } from './transit-keys.ts';

const BASES: readonly Base[] = ['sys/mounts', 'sys/auth'];
const TOKENS = { at: 'auth/token', type: 'token' };

/**
 * Yields all settings of a namespace, in an order in which each set finds the ones that it needs. The caller has to
 * finish each set before the next one.
 *
 * @param wants whether a path is selected.
 * @returns the engines that store secrets.
 */
export async function* allSettings(
  move: Sides & Move,
  wants: (path: string) => boolean,
  names: NamesOfIds,
): AsyncGenerator<ItemSet, readonly Mounted[]> {
  const mounted: Mounted[] = [];
  for (const base of BASES) {
    const there = (await mountsThere(move.source, base)).filter(({ at }) => wants(at));
    for (const one of there.filter((other) => !isKnown(base, other)))
      reportUnknown(move, base, one);
    const known = there.filter((candidate) => isKnown(base, candidate));
    yield mountSet(move, base, known);
    for (const one of known)
      if (move.isPlan || (await isSameHere(move, base, one))) mounted.push(one);
  }
  const sides = {
    source: move.source,
    settings: move.settings,
    accessors: await Accessors.read(move.source, move.settings),
    names,
  };
  if (wants('identity')) {
    yield* identitySets(sides);
    for (const collection of identityCollections) yield setOn(move, 'identity', collection);
  }
  for (const kind of ['password', 'acl'] as const)
    if (wants('sys/policies')) yield policySet(sides, kind);
  for (const { at, type } of [TOKENS, ...mounted]) {
    if (!wants(at)) continue;
    for (const collection of collectionsOf(at, type).collections) yield setOn(move, at, collection);
    if (type === 'transit' && !at.startsWith('auth/')) yield transitKeys(move, at);
    await reportLeft(move, at, collectionsOf(at, type));
  }
  const engines = mounted.filter(({ at, type }) => type === 'kv' && !at.startsWith('auth/'));
  for (const { at, isVersioned } of engines)
    if (isVersioned)
      for (const collection of versionedCollections.collections) yield setOn(move, at, collection);
  if (wants('sys/quotas') && move.source.namespace === '')
    for (const collection of quotaCollections) yield setOn(move, 'sys/quotas', collection);
  return engines;
}

function collectionsOf(at: string, type: string): Collections {
  return (
    (at.startsWith('auth/') ? methodCollections : engineCollections)[type] ?? { collections: [] }
  );
}

function reportUnknown(move: Move, base: Base, { at, type }: Mounted): void {
  const what = base === 'sys/auth' ? 'auth method' : 'engine';
  move.findings.remark({
    path: fullPath(move, `${at}/`),
    why: `the ${what} "${type}" is not supported`,
    next: 'keep the old vault for it, or replace it',
  });
}

/** Reports items that are not imported, if there are any. */
async function reportLeft(move: Move, at: string, { left = [] }: Collections): Promise<void> {
  for (const { list, why, next } of left) {
    let count = 0;
    for await (const _ of move.source.namesIfAny(`${at}/${list}`)) count++;
    const path = fullPath(move, `${at}/${list}`);
    if (count > 0) move.findings.remark({ path, why: `${count} cannot be imported: ${why}`, next });
  }
}
