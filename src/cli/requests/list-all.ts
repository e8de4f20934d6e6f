import { type Payload, StrongroomError } from '../../lib/index.ts';
import type { KnownName, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { flag } from '../input/flag.ts';

const PAGE = 1000;
/** Limit of items in memory for one command. Longer lists need --after and --limit. */
const ITEMS_MAX = 200_000;

type Item = string | { readonly path?: string; readonly key?: string };

/** Lists that have the field `anyOrder`. Each of their sorted pages costs the server a scan of all names. */
const LONG_LISTS =
  /^(?:(?:kv|lease|namespace|policy)\.list|token\.listAccessors|broker\.listServices|\w+\.listStaticRoles)$/;

/** The flags of every list with pages. @param item the name of one item in the help. */
export const paging = (item: string) => ({
  [`--after <${item}>`]: 'start after this one',
  '--limit <count>': flag.count('maximum number of results'),
});

/** The fields of a response that hold a list. */
export type ListIn<Response> = string extends keyof Response
  ? string
  : {
      [Field in keyof Response]: Response[Field] extends readonly unknown[] ? Field : never;
    }[keyof Response];

/**
 * Reads all pages of a list, or as many items as `--limit` says.
 *
 * @param field the field of the response with the items, which are names or have a path.
 * @returns the last response, with the items of all pages.
 * @throws StrongroomError `cli.too-many`
 */
export async function listAll<Name extends string>(
  cli: Cli,
  operation: Name & KnownName<Name>,
  request: RequestOf<Name>,
  field: ListIn<ResponseOf<Name>>,
): Promise<ResponseOf<Name>> {
  // `--limit 0` means no limit. It is not sent to the API, which would return only one page for 0.
  const limit = cli.options.number('limit') || undefined;
  const items: Item[] = [];
  let after = cli.options.text('after') ?? '';
  let mayBeUnsorted = limit === undefined && after === '' && LONG_LISTS.test(operation);
  let order = {};
  for (;;) {
    const page = Math.min(PAGE, (limit ?? Number.POSITIVE_INFINITY) - items.length);
    const pageRequest = { ...(request as Payload), ...order, after, limit: page };
    const response = await cli.call<string>(operation, pageRequest);
    const found = response[String(field)] as typeof items;
    // A list with several pages is read again unsorted, and sorted here.
    if (mayBeUnsorted && response['more'] === true) {
      [mayBeUnsorted, order] = [false, { anyOrder: true }];
      continue;
    }
    items.push(...found);
    const isDone = response['more'] !== true || found.length === 0;
    if (isDone || (limit !== undefined && items.length >= limit)) {
      if ('anyOrder' in order) items.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
      return { ...response, [field]: items } as ResponseOf<Name>;
    }
    if (items.length >= ITEMS_MAX) {
      throw new StrongroomError(
        'cli.too-many',
        `Cannot list more than ${ITEMS_MAX} at once: page with --after and --limit`,
      );
    }
    after = nameOf(items.at(-1) ?? '');
  }
}

function nameOf(item: Item): string {
  return typeof item === 'string' ? item : String(item.path ?? item.key);
}
