import { folderSegments, type ReadContext, type SecretRef } from '../../../../vault/index.ts';
import { SECRET } from '../../kv1/plain-secret.ts';
import { kinds } from '../secret.ts';

/** A page of the names that a plain list of the folder would show; undefined if the caller may not list it. */
export async function listSecrets(
  { storage, secrets }: Pick<ReadContext, 'storage' | 'secrets'>,
  folder: SecretRef,
  page: { readonly limit: number; readonly after?: string },
) {
  const listed = secrets.list(folder);
  if (listed === undefined) return undefined;
  const { mount, path } = folder;
  const area = mount.area(mount.type === 'kv' ? kinds.metadata : SECRET);
  const segments = folderSegments(path, 'path');
  const { names, more } = await storage.list(area, segments, { ...page, ...listed });
  return { names, more, isFiltered: listed.isShown !== undefined };
}
