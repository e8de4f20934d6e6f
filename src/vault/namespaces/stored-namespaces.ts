import { invalidRequest } from '../../lib/index.ts';
import { asFolder, revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import { steeringFields } from '../plugin/settings/setting-fields.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { checkName, namespaceSegments, pathSegments } from '../storage/paths.ts';
import type { ListedPage, StorageView } from '../storage/storage.ts';

/** The limits of a namespace's custom metadata, as in Vault. */
const METADATA_KEYS_MAX = 64;
const KEY_BYTES_MAX = 128;
const VALUE_BYTES_MAX = 512;

export const records = systemArea(ROOT_NAMESPACE, systemKind.namespace);

export const customMetadata = {
  type: 'map',
  about: 'Custom metadata: up to 64 keys and values',
} as const;

export const request = message('NamespaceRequest', {
  path: { type: 'string', max: 1024, about: 'Below the request\'s namespace, such as "team-a"' },
  customMetadata: { ...customMetadata, about: 'Custom metadata of a new namespace (create only)' },
  ...steeringFields,
});

export const response = message(
  'NamespaceResponse',
  {
    revision,
    id: { type: 'string', about: 'The id, which never changes and is never reused' },
    path: { type: 'string', toHttp: asFolder, about: 'The full path from the root' },
    customMetadata,
    locked: { type: 'bool', about: 'Whether it is locked' },
  },
  ({ id }) => ({ uuid: id, tainted: false }),
);

export function describeNamespace(
  full: readonly string[],
  { uuid, customMetadata = {}, unlockHash }: NamespaceRecord,
) {
  return { id: uuid, path: full.join('/'), customMetadata, locked: unlockHash !== undefined };
}

export function checkedMetadata(
  input: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const entries = Object.entries(input);
  const isValid = entries.every(
    ([key, value]) =>
      key !== '' &&
      Buffer.byteLength(key) <= KEY_BYTES_MAX &&
      Buffer.byteLength(value) <= VALUE_BYTES_MAX,
  );
  if (isValid && entries.length <= METADATA_KEYS_MAX) return input;
  throw invalidRequest(
    `Cannot store the metadata: it may have at most ${METADATA_KEYS_MAX} keys of up to ${KEY_BYTES_MAX} bytes, with values of up to ${VALUE_BYTES_MAX}`,
  );
}

/** The path from the root. Each segment must be a name that is valid in policies and URLs. */
export function fullPath(namespace: NamespaceRef, path: string): readonly string[] {
  const relative = pathSegments(path, 'path').map((segment) => checkName(segment, 'path'));
  return namespaceSegments([namespace.path, ...relative].filter((part) => part !== '').join('/'));
}

export function read(
  storage: Pick<StorageView, 'get'>,
  full: readonly string[],
): NamespaceRecord | undefined {
  const bytes = storage.get(records, full);
  return bytes === undefined ? undefined : decodeRecord<NamespaceRecord>(bytes);
}

/** Lists one page. Namespaces that are being deleted and folders of nested ones don't count. */
export async function listNamespaces(
  storage: StorageView,
  above: readonly string[],
  page: ListedPage,
) {
  const namespaces: ReturnType<typeof describeNamespace>[] = [];
  let { after } = page;
  // A namespace with others inside is listed twice: as itself and as a folder.
  const isShown = (name: string) => !name.endsWith('/') && page.isShown?.(name) !== false;
  for (;;) {
    const wanted = page.limit - namespaces.length;
    const listing = await storage.list(records, above, {
      ...page,
      ...(after === undefined ? {} : { after }),
      limit: wanted,
      isShown,
    });
    for (const name of listing.names) {
      after = name;
      const found = read(storage, [...above, name]);
      if (found === undefined || found.deleting === true) continue;
      namespaces.push(describeNamespace([...above, name], found));
    }
    if (!listing.more || namespaces.length >= page.limit) {
      return { namespaces, more: listing.more };
    }
  }
}
