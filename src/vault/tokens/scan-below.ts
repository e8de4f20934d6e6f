import { PAGE_LIMIT_MAX, pageOf } from '../plugin/messages/common-fields.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { folderPath } from '../policy/policy-rule.ts';
import type { NameFilter } from '../policy/response-part.ts';
import type { ListedPage, Listing, RecordArea } from '../storage/storage.ts';
import { CallerRights } from './caller-rights.ts';

/** A folder that is listed with everything below it. */
export interface Scanned {
  readonly area: RecordArea;
  readonly folder: readonly string[];
  /** The folder's path in policies. */
  readonly policyPath: string;
}

interface Page {
  /** The last path of the previous page. */
  readonly after: string;
  readonly limit: number;
  readonly anyOrder: boolean;
}

/** A folder whose names are being read. */
interface Open {
  /** Path below the requested folder: "" or "team/". */
  readonly inside: string;
  names: readonly string[];
  /** How many of the names are done. */
  passed: number;
  after: string;
  /** Whether more names may follow. */
  more: boolean;
}

/**
 * Returns all records below a folder, at any depth, without the folders themselves. Skips folders that the caller may
 * not scan, and names that a filter hides. Sorted folder by folder, so a page costs one list for each folder that it passes.
 */
export async function scanBelow(c: ReadContext, at: Scanned, page: Page): Promise<Listing> {
  const rights = new CallerRights(c);
  const top = folderPath(at.policyPath);
  const maySee = ({ inside }: Open) =>
    inside === '' || rights.listed(`${top}${inside}`, 'scan') !== undefined;
  // The filter of the requested folder applies to the secrets at any depth, and that of a folder to its own.
  const filterOf = ({ inside }: Open): NameFilter => {
    const own = inside === '' ? undefined : rights.listed(`${top}${inside}`, 'scan');
    return (name) =>
      name.endsWith('/') || (c.isShown?.(`${inside}${name}`) !== false && own?.(name) !== false);
  };
  const { limit } = pageOf(page);
  const open = reopened(page.after);
  const hidden = open.findIndex((one) => !maySee(one));
  if (hidden >= 0) open.length = hidden;
  const names: string[] = [];
  for (let last = open.at(-1); last !== undefined; last = open.at(-1)) {
    const name = last.names[last.passed++];
    if (name === undefined) {
      if (last.more)
        await readOn(c, at, last, { anyOrder: page.anyOrder, isShown: filterOf(last) });
      else open.pop();
    } else if (name.endsWith('/')) {
      const folder = opened(`${last.inside}${name}`);
      if (maySee(folder)) open.push(folder);
    } else if (names.push(`${last.inside}${name}`) > limit) {
      return { names: names.slice(0, limit), more: true };
    }
  }
  return { names, more: false };
}

function opened(inside: string, after = ''): Open {
  return { inside, names: [], passed: 0, after, more: true };
}

/** Returns the folders on the path where the previous page ended, each positioned after the names that are done. */
function reopened(path: string): Open[] {
  const segments = path.split('/');
  return segments.map((segment, at) => {
    const isFolder = at < segments.length - 1;
    const inside = segments.slice(0, at).map((one) => `${one}/`);
    return opened(inside.join(''), isFolder ? `${segment}/` : segment);
  });
}

async function readOn(
  c: ReadContext,
  { area, folder }: Scanned,
  open: Open,
  how: Pick<ListedPage, 'anyOrder' | 'isShown'>,
): Promise<void> {
  c.signal.throwIfAborted();
  const below = open.inside.split('/').slice(0, -1);
  const page = {
    limit: PAGE_LIMIT_MAX,
    ...how,
    ...(open.after === '' ? {} : { after: open.after }),
  };
  const { names, more } = await c.storage.list(area, [...folder, ...below], page);
  open.names = names;
  open.passed = 0;
  open.after = names.at(-1) ?? '';
  open.more = more && names.length > 0;
}
