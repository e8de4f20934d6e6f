import { SystemRandom } from '../../../lib/index.ts';
import {
  type ManagedKeys,
  type Operation,
  type Plugin,
  requireUnchanged,
} from '../../../vault/index.ts';
import { declaredKeys } from './declared-keys.ts';
import { keyImporter } from './importers.ts';
import { EncryptionSampling } from './keys/encryption-count.ts';
import { keyInRestore, versionInRestore } from './keys/in-restore.ts';
import { KEY, SETTING, VERSION } from './keys/key-record.ts';
import { rotated } from './keys/new-version.ts';
import { ENGINE } from './messages.ts';
import { backupOperations } from './operations/backup.ts';
import { certificateOperations } from './operations/certificates.ts';
import { changeOperations } from './operations/change-key.ts';
import { dataKeyOperation } from './operations/data-key.ts';
import { decryptOperation } from './operations/decrypt.ts';
import { encryptOperation } from './operations/encrypt.ts';
import { exportOperation } from './operations/export.ts';
import { exportWrappedOperation } from './operations/export-wrapped.ts';
import { hmacOperation } from './operations/hmac.ts';
import { importOperations } from './operations/import.ts';
import { dropVersions, keyOperations, keys } from './operations/keys.ts';
import { rewrapOperation } from './operations/rewrap.ts';
import { settingOperations } from './operations/settings.ts';
import { signOperation } from './operations/sign.ts';
import { toolOperations } from './operations/tools.ts';
import { verifyOperation } from './operations/verify.ts';

/**
 * Encrypts, signs and makes HMACs with keys that stay in the vault.
 *
 * @param managed keys in HSMs, which can sign and decrypt, too.
 */
export function transitEngine(managed: ManagedKeys): Plugin {
  const random = new SystemRandom();
  const sampling = new EncryptionSampling();
  return {
    kind: 'secrets',
    type: ENGINE,
    about: 'Encrypts and signs with keys that stay in the vault.',
    forms: {
      configureKey: {
        usedBy: ['encrypt', 'decrypt'],
        title: 'Key',
        common: ['autoRotatePeriodMs', 'minDecryptionVersion', 'deletionAllowed'],
      },
      putSettings: { title: 'Creation of keys' },
      putCacheSettings: { title: 'Cache' },
      createKey: { title: 'Create a key', common: ['name', 'type'] },
    },
    keys: declaredKeys,
    actions: [
      'createKey',
      'deleteKey',
      'rotateKey',
      'trimKey',
      'softDeleteKey',
      'undeleteKey',
      'setCertificate',
      'getWrappingKey',
      'importKey',
      'importVersion',
      'backUpKey',
      'restoreKey',
    ],
    operations: [
      ...keyOperations(managed),
      ...changeOperations(managed),
      ...certificateOperations(managed),
      encryptOperation(sampling),
      decryptOperation(managed),
      signOperation(managed),
      verifyOperation(),
      hmacOperation(),
      rewrapOperation(sampling, managed),
      dataKeyOperation(sampling),
      exportOperation(),
      exportWrappedOperation(),
      ...importOperations,
      ...backupOperations,
      ...settingOperations,
      ...toolOperations,
    ].map(boundToVersions),
    errors: {
      'transit.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'transit.unknown-key': { grpc: 'NOT_FOUND', http: 400, retry: 'never' },
      'transit.refused': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
      // These two errors have the HTTP status of an internal error, because Vault returns it and its clients expect it.
      'transit.exists': { grpc: 'ALREADY_EXISTS', http: 500, retry: 'never' },
      'transit.no-backup': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
    },
    importers: { key: keyImporter },
    records: {
      key: {
        number: KEY,
        items: [{ label: ['transit key', 'keys/{name}'] }],
        inRestore: keyInRestore,
        exportedTo: 'all',
        droppedDamaged: dropVersions,
        // Until the cut-over, the old vault creates the versions of an imported key. They would replace those from here.
        changesOutside: () => true,
        /** Rotates a key automatically when its latest version has reached its maximum age. */
        async ended({ mount, nowMs, settle }, [name = '']) {
          await settle(async (storage) => {
            const c = { storage, mount, nowMs, random };
            const key = keys.read(c, name);
            if (key !== undefined) await rotated(c, name, key);
          });
        },
      },
      version: { number: VERSION, inRestore: versionInRestore, exportedTo: 'all' },
      setting: { number: SETTING, inRestore: 'data', comesWithMount: true, exportedTo: 'all' },
    },
  };
}

/** Binds the approved changes of a key to its versions and settings at the time of the request. */
function boundToVersions(operation: Operation): Operation {
  if (!operation.pathTemplate.startsWith(keys.path)) return operation;
  return {
    ...operation,
    requireAsApproved(storage, mount, { name }, revision) {
      if (typeof name !== 'string' || name === '') return;
      const key = { area: mount.area(KEY), path: [keys.spelled(name)], what: 'key' };
      requireUnchanged(storage, key, revision);
    },
  };
}
