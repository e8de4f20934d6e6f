import { createHash } from 'node:crypto';
import { hex, RecentCache } from '../../../../lib/index.ts';
import { decodeRecord, type ReadContext, throwIfAborted } from '../../../../vault/index.ts';
import { states } from '../protocol/constants.ts';
import { Fields, typed } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { encode, type Item, item, structure } from '../protocol/ttlv.ts';
import { kinds, objectName, type StoredObject } from '../records.ts';
import {
  type Attribute,
  attributeItem,
  isSame,
  readAttributes,
  readTemplate,
  ruleOf,
} from './attributes.ts';
import { ManagedObject } from './managed-object.ts';
import {
  type Call,
  findObject,
  INDEXED,
  type IndexEntry,
  idInSortKey,
  indexKey,
  requireCertainAbsence,
  sortKey,
  stampOf,
} from './object-store.ts';

/** The bits of the Storage Status Mask. No object is ever archived. */
const ONLINE = 1;
const ARCHIVED = 2;

const pagedResults = new RecentCache<string, readonly string[]>({ sizeMax: 8 });

/** Finds the objects that match all filters, newest first (KMIP 1.4, 4.9). */
export async function locate(
  c: ReadContext,
  { scope, payload, minorVersion }: Call,
): Promise<Item[]> {
  const fields = new Fields(payload, [
    'MaximumItems',
    'OffsetItems',
    'StorageStatusMask',
    'Attribute',
    'TemplateAttribute',
  ]);
  const filters = [
    ...readAttributes(fields.all('Attribute', 'structure')),
    // FortiGate puts its filters here.
    ...readTemplate(fields.optional('TemplateAttribute', 'structure')),
  ];
  const offset = fields.optional('OffsetItems', 'integer') ?? 0;
  const limit = fields.optional('MaximumItems', 'integer') ?? Number.POSITIVE_INFINITY;
  const status = fields.optional('StorageStatusMask', 'integer') ?? ONLINE;
  if (Math.min(offset, limit, status) < 0 || status > ONLINE + ARCHIVED)
    refuse('InvalidField', 'Maximum Items, Offset Items or Storage Status Mask is out of range');
  if (filters.length > limits.filtersMax)
    refuse('InvalidField', `Locate takes at most ${limits.filtersMax} filters`);
  const ids = status === ARCHIVED ? [] : await sortedIds(c, scope, filters, limit);
  // Other searches list a keyring when a database starts, and may rightly find nothing.
  if (ids.length === 0 && filters.some(({ name }) => name === 'Name')) requireCertainAbsence(c);
  const page = ids.slice(offset, offset + limit);
  const found = page.map((id) => item('UniqueIdentifier', 'text', id));
  return minorVersion < 3 ? found : [item('LocatedItems', 'integer', ids.length), ...found];
}

/** Caches a result of several pages while its scope is unchanged, because Percona reads all keys in pages of 16. */
async function sortedIds(
  c: ReadContext,
  scope: string,
  filters: readonly Attribute[],
  pageLength: number,
): Promise<readonly string[]> {
  const search = createHash('sha256').update(
    encode(structure('RequestPayload', filters.map(attributeItem))),
  );
  const key = `${hex(c.mount.uuid)}/${scope}/${stampOf(c, scope)}/${search.digest('hex')}`;
  const ids =
    pagedResults.get(key) ??
    (await matchingKeys(c, scope, filters)).sort().reverse().map(idInSortKey);
  // A state also changes with time.
  if (ids.length > pageLength && filters.every(({ name }) => name !== 'State'))
    pagedResults.set(key, ids);
  return ids;
}

/** Returns the `sortKey` of each object that matches. */
async function matchingKeys(
  c: ReadContext,
  scope: string,
  filters: readonly Attribute[],
): Promise<string[]> {
  const named = (name: string) => filters.filter((filter) => filter.name === name);
  const tests = filters.map((filter) => testOf(filter, named(filter.name)));
  // Destroyed objects are found only by their state, and aren't in the index.
  const wantsDestroyed = named('State').some(
    ({ value }) => typed(value, 'enumeration') >= states.Destroyed,
  );
  const keyIfMatching = (object: ManagedObject | undefined) =>
    object !== undefined &&
    object.state.startsWith('Destroyed') === wantsDestroyed &&
    tests.every((test) => test(object))
      ? [sortKey(object)]
      : [];
  const [only] = named('Unique Identifier').map(({ value }) => typed(value, 'text'));
  if (only !== undefined) return keyIfMatching(findObject(c, scope, objectName(only)));
  const [indexed] = wantsDestroyed ? [] : INDEXED.flatMap(named);
  if (indexed === undefined)
    return await keysIn(c, kinds.object, [scope], (_, value) =>
      keyIfMatching(
        ManagedObject.open({ attributes: decodeRecord<StoredObject>(value).attributes }, c.nowMs),
      ),
    );
  const types = named('Object Type');
  const isIndexEnough = indexed.name === 'Object Group' && filters.length === types.length + 1;
  return await keysIn(c, kinds.index, [scope, indexKey(indexed)], (name, bytes) => {
    if (!isIndexEnough) return keyIfMatching(findObject(c, scope, name));
    const entry = decodeRecord<IndexEntry>(bytes);
    return types.every(({ value }) => value.value === entry.type) ? [entry.sortKey ?? name] : [];
  });
}

async function keysIn(
  c: ReadContext,
  kind: number,
  folder: readonly string[],
  keyIfMatching: (name: string, value: Uint8Array) => readonly string[],
): Promise<string[]> {
  const keys: string[] = [];
  for await (const { path, value } of c.storage.walk(c.mount.area(kind), folder)) {
    throwIfAborted(c.signal);
    keys.push(...keyIfMatching(path.at(-1) ?? '', value));
  }
  return keys;
}

/** @param siblings all filters with this name. Two dates are a range. */
function testOf({ name, value: wanted }: Attribute, siblings: readonly Attribute[]) {
  const any = (test: (value: Item) => boolean) => (object: ManagedObject) =>
    object.effective(name).some(({ value }) => test(value));
  if (ruleOf(name).type === 'date') {
    if (siblings.length > 2) refuse('InvalidField', `The filter "${name}" has more than two dates`);
    const bounds = siblings.map(({ value }) => typed(value, 'date'));
    return any((value) => {
      const date = typed(value, 'date');
      return bounds.some((bound) => bound <= date) && bounds.some((bound) => bound >= date);
    });
  }
  if (name === 'Cryptographic Usage Mask')
    return any((value) => (typed(wanted, 'integer') & ~typed(value, 'integer')) === 0);
  if (wanted.type !== 'structure' || ruleOf(name).type === undefined)
    return any((value) => isSame(value, wanted));
  // A filter may leave out fields of a standard attribute.
  return any(
    ({ type, value }) =>
      type === 'structure' &&
      wanted.value.every((field) => value.some((other) => isSame(field, other))),
  );
}
