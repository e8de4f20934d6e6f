import { utf8Text } from '../../../lib/index.ts';
import type { Searching } from '../../../vault/plugin/index.ts';
import { isDeleted, Secret, versionOf } from './secret.ts';

/** The field names of a secret's current version. */
export const searchedFields: NonNullable<Searching['fields']> = async (at, path) => {
  const secret = new Secret(at.storage, at.mount, path);
  if (at.storage.isDiskSlow) await secret.preloadVersion(0);
  const record = secret.record();
  const version = record && versionOf(record, record.currentVersion);
  if (version === undefined || isDeleted(version, at.nowMs)) return undefined;
  const data = secret.data(version);
  return data && fieldsIn(data);
};

export function fieldsIn(data: Uint8Array) {
  return { names: Object.keys(JSON.parse(utf8Text(data)) as object), bytes: data.length };
}
