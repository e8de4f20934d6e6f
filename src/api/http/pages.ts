import type { Payload } from '../../lib/index.ts';
import type { HandlerResponseOf, KnownName, RequestOf } from '../../lib/wire/index.ts';
import type { Fields } from './fields/fields.ts';
import type { RouteCall } from './route.ts';

type Caller = Pick<RouteCall, 'invoke'>;
type ListIn<Name extends string> = string & keyof HandlerResponseOf<Name>;
type ItemIn<Name extends string, Field extends ListIn<Name>> =
  Exclude<HandlerResponseOf<Name>[Field], undefined> extends readonly (infer Item)[]
    ? Item
    : unknown;

/**
 * Returns all items in a folder, which may have a million. Each sorted page would scan all of them, so they are sorted
 * here, by code units as in the vault. The operation must have the field `anyOrder`.
 * @param nameOf returns the name of an item that isn't a name itself.
 */
export async function allSorted<Name extends string, Field extends ListIn<Name>>(
  c: Caller,
  operation: Name & KnownName<Name>,
  request: RequestOf<Name>,
  field: Field,
  nameOf?: (item: ItemIn<Name, Field>) => string,
): Promise<readonly ItemIn<Name, Field>[]> {
  const { after, limit }: Payload = request;
  const isPage = after !== undefined || limit !== undefined;
  const wanted = isPage ? request : { ...request, anyOrder: true };
  const found = await allItems<Name, Field>(c, operation, wanted, field, nameOf);
  return isPage ? found : found.toSorted(nameOf && ((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)));
}

/**
 * Reads all pages of a list, because clients of this API don't use pages, unless they set a limit.
 * @param field of the operation's response that has the items.
 * @param cursorOf returns the item after which the next page begins.
 */
export function allItems<Name extends string, Field extends ListIn<Name>>(
  c: Caller,
  operation: Name & KnownName<Name>,
  request: RequestOf<Name>,
  field: Field,
  cursorOf?: (item: ItemIn<Name, Field>) => string,
): Promise<readonly ItemIn<Name, Field>[]>;
export async function allItems<Item>(
  c: Caller,
  operation: string,
  request: Payload,
  field: string,
  cursorOf: (item: Item) => string = String,
): Promise<readonly Item[]> {
  const found: Item[] = [];
  const wanted = Number(request['limit'] ?? 0) || Infinity;
  for (let more = true; more; ) {
    const last = found.at(-1);
    const after = last === undefined ? {} : { after: cursorOf(last) };
    const limit = wanted === Infinity ? {} : { limit: wanted - found.length };
    const page = await c.invoke(operation, { ...request, ...after, ...limit });
    found.push(...((page[field] ?? []) as readonly Item[]));
    more = page['more'] === true && found.length < wanted;
  }
  return found;
}

/** Reads `after` and `limit` from the query of a list. Without a valid limit, the client gets all names. */
export function pageIn(query: Fields) {
  const after = query.text('after') ?? '';
  const isAll = /^-\d+$/.test(String(query.value('limit')));
  const limit = isAll ? 0 : (query.count('limit') ?? 0);
  return { ...(after === '' ? {} : { after }), ...(limit === 0 ? {} : { limit }) };
}
