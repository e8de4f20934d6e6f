import {
  defineOperation,
  type GuardedAction,
  type ManagedKeys,
  type MessageOf,
  type Operation,
  quotedNames,
  type ReadContext,
  type WriteContext,
} from '../../../../vault/index.ts';
import { describeChangedKey, describeSettings, keyResponse } from '../keys/describe-key.ts';
import { invalid, refused, unknownKey } from '../keys/faults.ts';
import {
  exportEffect,
  type KeyRecord,
  opensExit,
  readVersion,
  VERSION,
} from '../keys/key-record.ts';
import { addManagedVersion, managedFields } from '../keys/managed-key.ts';
import { requireEffect, requirePeriod } from '../keys/new-key-record.ts';
import { rotated } from '../keys/new-version.ts';
import { ENGINE, keyFields } from '../messages.ts';
import { keys } from './keys.ts';

const number = (about: string) => ({ type: 'uint32', optional: true, about }) as const;
const flag = (about: string) => ({ type: 'bool', optional: true, about }) as const;

const settings = {
  minDecryptionVersion: number('The oldest version that can decrypt and verify'),
  minEncryptionVersion: number('The oldest version that can encrypt and sign; 0: any'),
  deletionAllowed: flag('Whether it can be deleted'),
  exportable: flag("Allow export; this can't be undone"),
  allowPlaintextBackup: flag("Allow plaintext backups; this can't be undone"),
  autoRotatePeriodMs: {
    type: 'uint64',
    optional: true,
    about: 'How often it is rotated automatically; at least an hour; 0: never',
  },
} as const;

/** Operations that change a key. Their responses describe the changed key. */
export const changeOperations = (managed: ManagedKeys): readonly Operation[] => [
  defineOperation({
    ...face('configureKey', 'config'),
    summary: 'Changes the given settings of a key',
    request: { ...keyFields, ...settings },
    consent: exportAction,
    setting: {
      readBy: 'transit.getKey',
      listedBy: 'transit.listKeys',
      isOfKeys: true,
      read: (c, { name }) => describeSettings(String(name), keys.require(c, String(name))),
      defaults: { minDecryptionVersion: 1 },
    },
    run: {
      kind: 'write',
      handle: (c, request) => changed(c, request.name, (key) => configured(key, request)),
    },
  }),
  defineOperation({
    ...face('rotateKey', 'rotate'),
    summary: 'Rotates a key: adds a new version, which is then used to encrypt and sign',
    addsData: true,
    request: { ...keyFields, ...managedFields },
    run: {
      kind: 'write',
      async handle(c, request) {
        const { name } = request;
        const key = usable(requireKey(c, name));
        const changedKey =
          key.isManaged === true
            ? addManagedVersion(c, managed, name, key, request)
            : await rotated(c, name, key);
        return await describeChangedKey(c, name, changedKey);
      },
    },
  }),
  defineOperation({
    ...face('trimKey', 'trim'),
    onlyRemoves: true,
    summary: 'Deletes old versions of a key, which are destroyed after the waiting time',
    request: {
      ...keyFields,
      minAvailableVersion: { type: 'uint32', about: 'The oldest version to keep' },
    },
    run: {
      kind: 'write',
      handle: (c, request) =>
        changed(c, request.name, (key) => {
          requireTrimmable(key, request.minAvailableVersion);
          for (let at = key.minAvailable ?? 1; at < request.minAvailableVersion; at++)
            c.storage.delete(c.mount.area(VERSION), [request.name, String(at)]);
          return { ...key, minAvailable: request.minAvailableVersion };
        }),
    },
  }),
  defineOperation({
    ...face('softDeleteKey', 'soft-delete'),
    capability: 'delete',
    summary: "Marks a key as deleted; it stays stored, but can't be used until it is restored",
    request: keyFields,
    run: {
      kind: 'write',
      handle: (c, { name }) => changed(c, name, (key) => ({ ...key, isDeleted: true })),
    },
  }),
  defineOperation({
    ...face('undeleteKey', 'soft-delete-restore'),
    summary: 'Restores a key that was marked as deleted',
    request: keyFields,
    run: {
      kind: 'write',
      handle: (c, { name }) => changed(c, name, (key) => ({ ...key, isDeleted: false })),
    },
  }),
];

function face(name: string, path: string) {
  return {
    name: `transit.${name}`,
    pathTemplate: `${keys.path}/${path}`,
    capability: 'update',
    engine: ENGINE,
    response: keyResponse,
  } as const;
}

/** What the custodians must consent to, if the request lets the key leave. */
function exportAction(
  c: ReadContext,
  request: RequestedSettings & { readonly name: string },
): GuardedAction | undefined {
  const name = keys.spelled(request.name);
  const key = requireKey(c, name);
  if (!opensExit(key, configured(key, request))) return undefined;
  const path = [c.namespace.path, c.mount.path, 'keys', name].filter(Boolean).join('/');
  const first = key.minAvailable || 1;
  const oldest = readVersion(c, name, first);
  const newest = readVersion(c, name, key.latest);
  return {
    effects: [exportEffect(c.mount, name, key)],
    terms: {
      grant: `Anybody whose policy allows it can take the transit key ${quotedNames(path)} out of the vault.`,
      lifetime: 'This lasts as long as the key, and they keep their copy for ever.',
    },
    reachesNextRun: true,
    consequence: `The transit key ${path} can then leave the vault in plain text, with all its present and future versions. This cannot be undone.`,
    facts: {
      key: path,
      type: key.type,
      versions: `${first} to ${key.latest}`,
      created: oldest && new Date(oldest.atMs).toISOString(),
    },
    // An administrator could give this name to another key after the custodians have consented.
    secretFacts: { material: [[oldest, newest].map((one) => one?.key ?? one?.publicKey)] },
  };
}

function requireKey(c: ReadContext, name: string): KeyRecord {
  const key = keys.read(c, name);
  if (key === undefined) throw unknownKey();
  return key;
}

async function changed(c: WriteContext, name: string, change: (key: KeyRecord) => KeyRecord) {
  const key = change(requireKey(c, name));
  keys.write(c, name, key);
  return await describeChangedKey(c, name, key);
}

/** @throws StrongroomError `transit.refused` */
export function usable(key: KeyRecord): KeyRecord {
  if (key.isDeleted !== true) return key;
  throw refused('use', 'it is marked as deleted, restore it first');
}

type RequestedSettings = MessageOf<typeof settings>;

function configured(key: KeyRecord, request: RequestedSettings): KeyRecord {
  const { latest, minAvailable = 0 } = key;
  const { minEncryptionVersion: minEncryption = key.minEncryption ?? 0 } = request;
  // A minimum of 0 is stored as 1, because versions start at 1.
  const minDecryption = Math.max(1, request.minDecryptionVersion ?? key.minDecryption);
  if (
    minDecryption > latest ||
    (minEncryption > latest && request.minEncryptionVersion !== undefined)
  )
    throw invalid(`its latest version is ${latest}`);
  if (minEncryption > 0 && minEncryption < minDecryption)
    throw invalid('"minEncryptionVersion" must not be less than "minDecryptionVersion"');
  if (minAvailable > minDecryption || (minEncryption > 0 && minAvailable > minEncryption))
    throw invalid(`versions before ${minAvailable} were deleted`);
  const rotateMs = request.autoRotatePeriodMs ?? key.rotateMs ?? 0;
  requirePeriod(rotateMs);
  const changed = {
    ...key,
    minDecryption,
    hasRetired: request.minDecryptionVersion === undefined ? key.hasRetired : undefined,
    minEncryption,
    mayDelete: request.deletionAllowed ?? key.mayDelete ?? false,
    isExportable: key.isExportable === true || request.exportable === true,
    mayBackUp: key.mayBackUp === true || request.allowPlaintextBackup === true,
    rotateMs,
  };
  requireEffect(changed);
  return changed;
}

function requireTrimmable(key: KeyRecord, wanted: number): void {
  const { minAvailable = 0, minEncryption = 0, minDecryption } = key;
  if (wanted < 1) throw invalid('"minAvailableVersion" is missing, or 0');
  if (wanted < minAvailable) throw invalid(`versions before ${minAvailable} were deleted`);
  if (minEncryption === 0)
    throw invalid('"minEncryptionVersion" must be set before versions can be deleted');
  if (wanted > Math.min(minEncryption, minDecryption))
    throw invalid('"minAvailableVersion" must not be greater than the oldest version in use');
}
