/** Reads and writes the objects of one scope. The index changes in the same transaction as its object. */

import { createHash } from 'node:crypto';
import { hex } from '../../../../lib/index.ts';
import {
  DAMAGED,
  MountRecords,
  type ReadContext,
  unlessProvedDamaged,
  type WriteContext,
} from '../../../../vault/index.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, encode, type Item, structure } from '../protocol/ttlv.ts';
import { find, kinds, objectName, objects, requireScope } from '../records.ts';
import { type Attribute, attributeItem, ruleOf, textOf } from './attributes.ts';
import { ManagedObject } from './managed-object.ts';

/** One item of a batch, for its handler. */
export interface Call {
  readonly scope: string;
  /** The `objectName` that policies were checked for. */
  readonly id: string;
  readonly minorVersion: number;
  readonly payload: readonly Item[];
}

type Saving = Pick<WriteContext, 'storage' | 'mount' | 'nowMs' | 'random'>;

/** An entry of the index, at scope, `indexKey` and id. It has the type, because clients add that to most searches. */
export interface IndexEntry {
  readonly type: number | undefined;
  /** The `sortKey` of an imported object, if that isn't its name. */
  readonly sortKey?: string;
}

/** The indexed attributes, the most selective first. */
export const INDEXED = ['Name', 'Object Group'] as const;

const index = new MountRecords<IndexEntry>(kinds.index);

const stamps = new MountRecords<{ readonly stamp: string }>(kinds.index);
const STAMP = 'stamp';

/** A random text that changes with every object of the scope. */
export function stampOf(c: ReadContext, scope: string): string | undefined {
  return stamps.read(c, scope, STAMP)?.stamp;
}

export function indexKey(attribute: Attribute): string {
  return createHash('sha256')
    .update(`${attribute.name}:${textOf(attribute)}`)
    .digest('base64url');
}

/** A UUID of version 7 (RFC 9562), so that ids sort by age. The revision orders those of one millisecond. */
export function newId({ nowMs, storage, random }: WriteContext): string {
  const time = Math.floor(nowMs).toString(16).padStart(12, '0');
  const order = (storage.revision % 0x1000).toString(16).padStart(3, '0');
  const rest = hex(random.bytes(8));
  return `${time.slice(0, 8)}-${time.slice(8)}-7${order}-8${rest.slice(1, 4)}-${rest.slice(4)}`;
}

const OWN_ID = /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/;

/**
 * A text that sorts objects by age. For an imported id, it has the Initial Date as in `newId`, then the id's length, so
 * that "9" comes before "10", and after a space the id.
 */
export function sortKey(object: ManagedObject): string {
  const { id } = object;
  if (OWN_ID.test(id)) return id;
  const atMs = Math.min(Math.max(Number(object.get('Initial Date')) * 1000, 0), 2 ** 48 - 1);
  const time = atMs.toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-${String(id.length).padStart(4, '0')} ${id}`;
}

export function idInSortKey(key: string): string {
  return key.slice(key.indexOf(' ') + 1);
}

export function findObject(
  c: Pick<ReadContext, 'storage' | 'mount' | 'nowMs'>,
  scope: string,
  id: string,
): ManagedObject | undefined {
  const stored = find(objects, c, scope, id);
  return stored && ManagedObject.open(stored, c.nowMs);
}

export function loadObject(c: ReadContext, { scope, id }: Call): ManagedObject {
  const found = findObject(c, scope, id);
  if (found !== undefined) return found;
  requireCertainAbsence(c);
  return refuse('ItemNotFound', 'The scope has no object with this id');
}

/** Call it before reporting that a key doesn't exist, because clients react by creating another. */
export function requireCertainAbsence({ inOutage }: ReadContext): void {
  if (inOutage === true)
    refuse(
      'GeneralFailure',
      'This node does not have the object, but is cut off from the leader, where it may have been created since',
    );
}

export async function saveObject(
  c: Saving,
  scope: string,
  object: ManagedObject,
  { isImport = false, isCarried = false } = {},
): Promise<void> {
  // This read makes the transaction conflict with a deletion of the scope.
  const { uniqueNames } = requireScope(c, scope);
  object.followDates(c.nowMs);
  if (!isImport) object.set('Last Change Date', dateOf(c.nowMs));
  requireWithinLimits(object);
  const { content, attributes } = object;
  const id = objectName(object.id);
  const before = indexKeys(
    isCarried && isDamaged(c, scope, id) ? undefined : findObject(c, scope, id),
  );
  const after = indexKeys(object);
  // A name that is used twice can be changed, but a refused key would be lost.
  if (uniqueNames === true && !isCarried && content !== undefined)
    await requireFreeNames(c, scope, object, before);
  for (const key of before) if (!after.has(key)) index.delete(c, scope, key, id);
  const entry = {
    type: object.get('Object Type'),
    ...(!OWN_ID.test(id) && { sortKey: sortKey(object) }),
  };
  for (const key of after)
    if (isImport || !before.has(key)) index.write(c, [scope, key, id], entry);
  objects.write(c, [scope, id], {
    attributes: encodeAttributes(attributes).toString('base64'),
    content: content && encode(content).toString('base64'),
    event: object.event,
  });
  // No write reads the stamp, so it causes no conflicts.
  stamps.write(c, [scope, STAMP], { stamp: hex(c.random.bytes(12)) });
}

/** The names that libraries such as PyKMIP give to objects whose owner chose none. */
const DEFAULT_NAME =
  /^(?:(?:Symmetric|Public|Private) Key|Secret Data|Opaque Object|(?:X\.509 )?Certificate)?$/;

/**
 * Refuses a name that another object of the same type has (KMIP 1.4, 3.2). Only added names count, so that earlier
 * duplicates can still be renamed or destroyed. Reading the index makes two concurrent claims conflict.
 */
async function requireFreeNames(
  c: Saving,
  scope: string,
  object: ManagedObject,
  keysBefore: ReadonlySet<string>,
): Promise<void> {
  const names = object.all('Name').filter((name) => !DEFAULT_NAME.test(textOf(name)));
  for (const key of names.map(indexKey).filter((one) => !keysBefore.has(one)))
    for await (const { value } of c.storage.walk(c.mount.area(kinds.index), [scope, key]))
      if (index.decode(value).type === object.get('Object Type'))
        refuse('InvalidField', 'Another object has this Name, and the scope has unique_names');
}

/** Counts only what clients can add at will, so that a full object can still be revoked and destroyed. */
function requireWithinLimits({ attributes }: ManagedObject): void {
  const { attributesMax, allAttributesBytesMax } = limits;
  const added = attributes.filter(({ name }) => ruleOf(name).set === 'always');
  if (added.length > attributesMax || encodeAttributes(added).length > allAttributesBytesMax)
    refuse(
      'InvalidField',
      `An object can have ${attributesMax} attributes, with ${allAttributesBytesMax} bytes in all`,
    );
}

function isDamaged(c: Saving, scope: string, id: string): boolean {
  return unlessProvedDamaged(() => objects.read(c, scope, id)) === DAMAGED;
}

function encodeAttributes(attributes: readonly Attribute[]): Buffer {
  return encode(structure('TemplateAttribute', attributes.map(attributeItem)));
}

function indexKeys(object: ManagedObject | undefined): ReadonlySet<string> {
  if (object?.content === undefined) return new Set();
  return new Set(INDEXED.flatMap((name) => object.all(name)).map(indexKey));
}
