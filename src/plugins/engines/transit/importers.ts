import type { ImportContext, Importer } from '../../../vault/index.ts';
import { KEY, VERSION, writeKey, writeVersion } from './keys/key-record.ts';
import { keyOfBackup } from './keys/read-backup.ts';
import { keys } from './operations/keys.ts';

/** Keys of another vault, in the form of its backups. */
export const keyImporter: Importer<{ readonly backup: string; readonly isDeleted: boolean }> = {
  async put(c, name, { backup, isDeleted }) {
    const { key, versions } = await keyOfBackup(backup, { isOfSnapshot: true });
    const first = key.latest - versions.length + 1;
    remove(c, name);
    for (const [at, version] of versions.entries())
      writeVersion(c, keys.spelled(name), first + at, version);
    writeKey(c, keys.spelled(name), isDeleted ? { ...key, isDeleted } : key);
  },
  remove,
};

function remove(c: ImportContext, name: string): void {
  const key = keys.read(c, name);
  if (key === undefined) return;
  const { storage, mount } = c;
  storage.delete(mount.area(KEY), [keys.spelled(name)]);
  for (let version = Math.max(1, key.minAvailable ?? 1); version <= key.latest; version++)
    storage.delete(mount.area(VERSION), [keys.spelled(name), String(version)]);
}
