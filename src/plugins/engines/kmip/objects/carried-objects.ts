/** Compares a managed object in two states. */

import { isDeepStrictEqual } from 'node:util';
import { SystemRandom } from '../../../../lib/index.ts';
import {
  type CarryContext,
  type Change,
  decodePair,
  firstName,
  type KeyRule,
  type RecordPair,
} from '../../../../vault/index.ts';
import { states } from '../protocol/constants.ts';
import { kinds, objectName, objects, type StoredObject, scopes } from '../records.ts';
import { ManagedObject } from './managed-object.ts';
import { saveObject } from './object-store.ts';

export function missingObject(pair: RecordPair): Change | undefined {
  const { source, target } = decodePair<StoredObject>(pair);
  if (source?.content === undefined) return undefined;
  const [scope = '', own = ''] = pair.path;
  const name = pair.newName?.split('/').at(-1) ?? own;
  const isHashed = name === own && objectName(own) !== own;
  const wanted = isHashed ? ManagedObject.open(source, pair.nowMs).id : name;
  const holderOf = (id: string) =>
    objectName(id) === own ? target : objects.read(pair.target, scope, objectName(id));
  const id = firstName(
    wanted,
    (one) => (holderOf(one)?.content ?? source.content) === source.content,
  );
  const holder = holderOf(id);
  if (holder?.content !== undefined) return undefined;
  return {
    ...described(pair, 'created'),
    renamedTo: id === wanted ? undefined : `${scope}/${objectName(id)}`,
    async carry(c) {
      if (scopes.read(c, scope) === undefined) await addScope(c, pair, scope);
      const object = ManagedObject.open(source, pair.nowMs);
      object.set('Unique Identifier', id);
      // An older copy of a destroyed object does not know that it was revoked before.
      if (holder !== undefined && object.state !== 'PreActive')
        revokeLike(object, ManagedObject.open(holder, pair.nowMs));
      await save(c, pair, object);
    },
  };
}

/** Clients rely on the activation and on the attributes by which they locate an object. */
export function changedObject(pair: RecordPair): Change | undefined {
  const both = opened(pair);
  if (both?.source.content === undefined) return undefined;
  const { source, target } = both;
  const isActivated = source.state === 'Active' && target.state === 'PreActive';
  const attributesOf = ({ attributes }: ManagedObject) =>
    attributes.filter(({ name }) => name !== 'Last Change Date');
  const isEdited =
    pair.isSourceLater &&
    source.state === target.state &&
    !isDeepStrictEqual(attributesOf(source), attributesOf(target));
  if (!isActivated && !isEdited) return undefined;
  return {
    ...described(pair, isActivated ? 'activated' : 'changed'),
    carry: (c) => save(c, pair, source),
  };
}

/** Saving an object without content takes it out of the index. A destroyed one keeps its attributes. */
export const removeObject: NonNullable<KeyRule['remove']> = async (c, path, value) => {
  const later = objects.read(c.source, ...path);
  const isDestroyed = later !== undefined && later.content === undefined;
  const stored = isDestroyed ? later : { ...objects.decode(value), content: undefined };
  await save(c, { path, nowMs: c.nowMs }, ManagedObject.open(stored, c.nowMs));
  if (!isDestroyed) objects.delete(c, ...path);
};

/** If a destroyed object comes back, it protects no new data. */
export function revokedObject(pair: RecordPair): Change | undefined {
  const both = opened(pair);
  if (both === undefined || !revokeLike(both.target, both.source)) return undefined;
  const isDestroyed = both.source.content === undefined;
  return {
    ...described(pair, isDestroyed ? 'revoked by its destruction' : 'revoked'),
    carry: (c) => save(c, pair, isDestroyed ? both.target : both.source),
  };
}

/** @returns whether the object's state has changed. */
function revokeLike(object: ManagedObject, { state }: ManagedObject): boolean {
  const revoked = state.endsWith('Compromised') ? 'Compromised' : 'Deactivated';
  if (states[state] < states.Deactivated || states[object.state] >= states[revoked]) return false;
  object.state = revoked;
  return true;
}

/** Both versions, if they are of the same object, and the target has its content. */
function opened(pair: RecordPair) {
  const { source, target } = decodePair<StoredObject>(pair);
  if (source === undefined || target?.content === undefined) return undefined;
  if ((source.content ?? target.content) !== target.content) return undefined;
  return {
    source: ManagedObject.open(source, pair.nowMs),
    target: ManagedObject.open(target, pair.nowMs),
  };
}

/** The most roles that come back with a scope, so that they fit into one transaction. */
const ROLES_MAX = 500;

async function addScope(
  c: CarryContext,
  { source, nowMs }: RecordPair,
  scope: string,
): Promise<void> {
  scopes.write(c, [scope], scopes.read(source, scope) ?? { createdAtMs: nowMs });
  let count = 0;
  for await (const { path } of source.storage.walk(source.mount.area(kinds.role), [scope])) {
    await c.copyIfAbsent(kinds.role, path);
    if (++count === ROLES_MAX) break;
  }
}

function described({ path }: RecordPair, event: string): Change {
  return { what: `KMIP object ${path.join('/')}, ${event}`, policyPath: `scope/${path[0]}` };
}

async function save(
  c: Pick<CarryContext, 'storage' | 'mount'>,
  { path: [scope = ''], nowMs }: Pick<RecordPair, 'path' | 'nowMs'>,
  object: ManagedObject,
) {
  await saveObject({ ...c, nowMs, random: new SystemRandom() }, scope, object, { isCarried: true });
}
