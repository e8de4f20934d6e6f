import { isDeepStrictEqual } from 'node:util';
import {
  defineOperation,
  type Operation,
  pluginError,
  requireUnchanged,
  revision,
  type StorageTransaction,
  type StorageView,
} from '../../../../vault/index.ts';
import { warningsField } from '../../common-fields.ts';
import { backupText, omissionOf } from '../keys/backup.ts';
import { invalid, refused, unknownKey } from '../keys/faults.ts';
import {
  type InMount,
  KEY,
  type KeyRecord,
  readVersion,
  VERSION,
  type VersionRecord,
  writeKey,
  writeVersion,
} from '../keys/key-record.ts';
import { keyOfBackup } from '../keys/read-backup.ts';
import { ENGINE, keyFields } from '../messages.ts';
import { usable } from './change-key.ts';
import { keys } from './keys.ts';

const BACKUP_BYTES_MAX = 16 * 1024 * 1024;
/** How many versions of a key one transaction restores. With the largest RSA keys, they take half of the allowed size. */
const AT_ONCE = 500;
const backup = {
  type: 'string',
  sensitive: true,
  max: BACKUP_BYTES_MAX,
  about: 'The key with all of its versions, in plain text',
} as const;

export const backupOperations: readonly Operation[] = [
  defineOperation({
    name: 'transit.backUpKey',
    summary: 'Returns a plaintext backup of a key, if this is allowed',
    pathTemplate: '{mount}/backup/{name}',
    capability: 'read',
    engine: ENGINE,
    request: keyFields,
    response: {
      revision,
      backup,
      omission: {
        type: 'string',
        httpUnset: 'left-out',
        about: 'Why the backup is incomplete, if it is',
      },
      warnings: warningsField,
    },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount, nowMs } = c;
        const { result: key } = await c.transact((storage) => toBackUp({ storage, mount }, name));
        const versions: VersionRecord[] = [];
        for (let at = Math.max(1, key.minAvailable ?? 1); at <= key.latest; at += AT_ONCE) {
          const end = Math.min(key.latest + 1, at + AT_ONCE);
          const read = (storage: StorageView) => versionsOf({ storage, mount }, name, at, end);
          versions.push(...(await c.transact(read)).result);
        }
        const whole = { ...key, backedUp: [nowMs, key.latest] as const };
        await c.transact((storage) => {
          if (!isDeepStrictEqual(toBackUp({ storage, mount }, name), key))
            throw refused('back up', 'it was changed concurrently, retry');
          keys.write({ storage, mount }, name, whole);
        });
        const omission = omissionOf({ key, versions });
        return {
          backup: backupText(name, { key: whole, versions }),
          ...(omission && {
            omission,
            warnings: [`The backup is incomplete, because ${omission}`],
          }),
        };
      },
    },
  }),
  defineOperation({
    name: 'transit.restoreKey',
    summary: 'Restores a key from a backup, also from Vault or OpenBao',
    pathTemplate: '{mount}/restore/{name}',
    http: { alsoAt: ['{mount}/restore'] },
    policyPath: ({ mount, name }) => `${mount}/restore${name === '' ? '' : `/${name}`}`,
    capability: 'update',
    addsData: true,
    engine: ENGINE,
    request: {
      ...keyFields,
      name: { ...keyFields.name, about: 'New name of the key; empty: as in the backup' },
      backup,
      force: { type: 'bool', about: 'Replace an existing key with this name, which is then lost' },
    },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const { mount, nowMs } = c;
        const { key, versions, name: before } = await keyOfBackup(request.backup);
        // The name in a backup may be anything, so it is checked like one in a request.
        const name = keys.spelled(request.name || before);
        const first = key.latest - versions.length + 1;
        for (let at = 0; at < versions.length; at += AT_ONCE) {
          const isLast = at + AT_ONCE >= versions.length;
          const step = (storage: StorageTransaction) => {
            const target = { storage, mount };
            if (!(request.force && at === 0) && keys.read(target, name) !== undefined)
              throw exists(name);
            if (at === 0) {
              const replaced = { area: mount.area(KEY), path: [name], what: 'key' };
              requireUnchanged(storage, replaced, c.approvedRevision);
              storage.delete(mount.area(KEY), [name]);
              storage.deleteBelow(mount.area(VERSION), [name]);
            }
            for (const [more, version] of versions.slice(at, at + AT_ONCE).entries())
              writeVersion(target, name, first + at + more, version);
            // The key itself is written last, so that it only becomes visible with all of its versions.
            if (isLast) writeKey(target, name, { ...key, restored: [nowMs, key.latest] });
            return {};
          };
          await c.transact(step, isLast ? { answer: (nothing) => nothing } : undefined);
        }
        return {};
      },
    },
  }),
];

function toBackUp(c: InMount, name: string): KeyRecord {
  const found = keys.read(c, name);
  if (found === undefined) throw unknownKey();
  const key = usable(found);
  if (key.isExportable !== true) throw notAllowed('exporting');
  if (key.mayBackUp !== true) throw notAllowed('plaintext backup');
  return key;
}

function versionsOf(c: InMount, name: string, from: number, end: number): VersionRecord[] {
  return Array.from({ length: end - from }, (_, at) => {
    const version = readVersion(c, name, from + at);
    if (version === undefined) throw invalid(`its version ${from + at} is missing`);
    return version;
  });
}

function exists(name: string) {
  return pluginError('transit.exists', `Cannot restore the key: key "${name}" already exists`);
}

function notAllowed(what: string) {
  return pluginError(
    'transit.no-backup',
    `Cannot back up the key: ${what} is disallowed on the policy`,
  );
}
