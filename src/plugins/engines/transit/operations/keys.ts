import {
  defineOperation,
  eachAlone,
  hasIntactRecord,
  type ManagedKeys,
  NamedRecords,
  type Operation,
  type WriteContext,
} from '../../../../vault/index.ts';
import { describeChangedKey, describeKey, keyResponse } from '../keys/describe-key.ts';
import { refused } from '../keys/faults.ts';
import { KEY, type KeyRecord, VERSION, writeKey } from '../keys/key-record.ts';
import { addManagedKey, MANAGED, managedFields } from '../keys/managed-key.ts';
import { keySettingFields, newKeyRecord } from '../keys/new-key-record.ts';
import { addKey } from '../keys/new-version.ts';
import { context, ENGINE, keyFields } from '../messages.ts';

/** The keys of a mount, by name. */
export const keys = new NamedRecords<KeyRecord>({
  type: ENGINE,
  what: 'Key',
  path: '{mount}/keys/{name}',
  request: keyFields,
  store: { ...eachAlone<KeyRecord, 'mount'>(({ mount }) => mount.area(KEY)), put: writeKey },
  readableFields: keyResponse,
  setting: false,
});

export function keyOperations(managed: ManagedKeys): readonly Operation[] {
  return [create(managed), read(), keys.list({}), remove()];
}

function create(managed: ManagedKeys): Operation {
  return defineOperation({
    name: 'transit.createKey',
    summary: 'Creates a key, if none with this name exists',
    pathTemplate: keys.path,
    capability: 'update',
    addsData: true,
    engine: ENGINE,
    request: {
      ...keyFields,
      ...keySettingFields,
      type: { ...keySettingFields.type, about: `${keySettingFields.type.about}; or "${MANAGED}"` },
      convergentEncryption: {
        type: 'bool',
        about: 'For derived keys: equal messages with the same context give the same ciphertext',
      },
      keySize: { type: 'uint32', about: 'Bytes of an HMAC key: 32 to 512; 0: 32' },
      ...managedFields,
    },
    response: keyResponse,
    run: {
      kind: 'write',
      async handle(c, request) {
        const name = keys.spelled(request.name);
        const known = keys.read(c, name);
        if (known === undefined) {
          const key =
            request.type === MANAGED
              ? addManagedKey(c, managed, name, request)
              : await addKey(c, name, newKeyRecord(request, request.keySize));
          return await describeChangedKey(c, name, key);
        }
        const warnings = [`key ${name} already existed, and is unchanged`];
        return { ...(await describeChangedKey(c, name, known)), warnings };
      },
    },
  });
}

function read(): Operation {
  return defineOperation({
    name: 'transit.getKey',
    summary: 'Shows the settings and public keys of a key',
    pathTemplate: keys.path,
    local: { by: 'mount' },
    capability: 'read',
    engine: ENGINE,
    request: { ...keyFields, context },
    response: keyResponse,
    run: {
      kind: 'read',
      handle: (c, request) =>
        describeKey(c, request.name, keys.require(c, request.name), request.context),
    },
  });
}

function remove(): Operation {
  return keys.delete({
    delete:
      'Deletes a key with all versions, if this is allowed; after the waiting time, everything it has encrypted is lost',
    dropped(c, name, { mayDelete = false }) {
      if (!mayDelete) throw refused('delete', 'deletion is not allowed for this key');
      dropVersions(c, name);
    },
    async droppedDamaged(c, name) {
      // Whether this key may be deleted is unknown.
      if (await hasIntactRecord(c.storage, c.mount.area(VERSION), [name]))
        throw refused(
          'delete',
          'its settings cannot be decrypted, but it has intact versions. Restore a backup, or delete the key with all versions by "strongroom operator damaged delete"',
        );
      dropVersions(c, name);
    },
  });
}

export function dropVersions(c: Pick<WriteContext, 'storage' | 'mount'>, name: string): void {
  c.storage.deleteBelow(c.mount.area(VERSION), [name]);
}
