import { utf8Text } from '../../../lib/index.ts';
import type { MountRef, StorageView } from '../../../vault/index.ts';
import { workingData } from './links/read-linked.ts';
import { isDeleted, Secret, versionOf } from './secret.ts';

/** The field names of a secret's current version; undefined if it is deleted. */
export async function searchedFields(
  at: { readonly storage: StorageView; readonly mount: MountRef; readonly nowMs: number },
  path: string,
) {
  const secret = new Secret(at.storage, at.mount, path);
  if (at.storage.isDiskSlow) await secret.preloadVersion(0);
  const record = secret.record();
  const version = record && versionOf(record, record.currentVersion);
  if (version === undefined || isDeleted(version, at.nowMs)) return undefined;
  const content = secret.content(version);
  return content && fieldsIn(workingData(at, path, content));
}

export function fieldsIn(data: Uint8Array) {
  return { names: Object.keys(JSON.parse(utf8Text(data)) as object), bytes: data.length };
}
