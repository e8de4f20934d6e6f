import { DAY_MS } from '../../../src/lib/time/duration.ts';
import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import type { SecretLocation } from './location.ts';

/** A secret as lists show it, or a folder, which ends with "/". Only the path is always known. */
export type ListedSecret = Partial<Listed['secrets'][number]> & { readonly path: string };

type Listed = ResponseFields<'inventory.list'>;
export type ListedPage = Omit<Listed, 'secrets'> & { readonly secrets: readonly ListedSecret[] };

/** The filters of a list. They are part of the address, so that people can share them. */
export const filters = {
  '': { title: 'Everything', query: {} },
  unowned: { title: 'Without an owner', query: { unowned: true } },
  old: { title: 'Unchanged for 90 days', query: { olderThanMs: 90 * DAY_MS } },
  unread: { title: 'Unread for 90 days', query: { unreadForMs: 90 * DAY_MS } },
  ending: { title: 'Expiring within 30 days', query: { endsWithinMs: 30 * DAY_MS } },
  deleted: { title: 'Deleted', query: { deleted: true } },
} as const;
export type Filter = keyof typeof filters;

export function filterIn(query: URLSearchParams): Filter {
  const show = query.get('show') ?? '';
  return show in filters ? (show as Filter) : '';
}

/** @throws CallError */
export function listSecrets(request: {
  readonly filter: Filter;
  readonly below: string;
  readonly order: string;
  readonly after: string;
  readonly limit: number;
}): Promise<ListedPage> {
  const { filter, ...rest } = request;
  return call('inventory.list', { ...filters[filter].query, ...rest });
}

/** The largest page that the vault returns. */
export const PAGE_MAX = 1000;

/** Lists only the folders in a folder. @throws CallError */
export function listFolders(path: string, after: string): Promise<ListedPage> {
  const request = { below: path, order: 'path', direct: true, after, limit: PAGE_MAX };
  return call('inventory.list', { ...request, onlyFolders: true });
}

/**
 * Lists the secrets and folders in a folder, sorted by name.
 * @param path ends with "/".
 * @throws CallError if the user may see nothing there
 */
export async function listFolder(
  path: string,
  location: SecretLocation,
  after: string,
  limit: number,
): Promise<ListedPage> {
  const request = { below: path, order: 'path', direct: true, after, limit };
  const listed = await call('inventory.list', request);
  if (listed.warnings.length === 0 && (listed.secrets.length > 0 || after !== '')) return listed;
  // Falls back to the engine, which knows names that the node has not indexed yet and checks the right to list them.
  const { mount, inside } = location;
  const { names, more } = await call(`${mount.type}.list` as 'kv.list' | 'kv1.list', {
    mount: mount.path,
    path: inside,
    after: after.slice(path.length),
    limit,
  });
  const gone = await call('inventory.list', { below: path, deleted: true, limit });
  const known = new Map(listed.secrets.map((secret) => [secret.path, secret]));
  const deleted = new Set(gone.secrets.map((secret) => secret.path));
  return {
    ...listed,
    warnings: [],
    secrets: names
      .map((name) => path + name)
      .filter((candidate) => !deleted.has(candidate))
      .map((candidate) => known.get(candidate) ?? { path: candidate }),
    next: more ? path + (names.at(-1) ?? '') : '',
  };
}
