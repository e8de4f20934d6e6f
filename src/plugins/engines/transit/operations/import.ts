import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { anyKeyPairTypeOf, isMlDsa, requireMlDsa } from '../../../../formats/key-pairs/index.ts';
import {
  defineOperation,
  type Operation,
  revision,
  type WriteContext,
} from '../../../../vault/index.ts';
import { invalid, refused, unknownKey } from '../keys/faults.ts';
import {
  type KeyRecord,
  readVersion,
  type VersionRecord,
  writeKey,
  writeVersion,
} from '../keys/key-record.ts';
import { pairTypeOf } from '../keys/key-type.ts';
import {
  keySettingFields,
  newKeyRecord,
  requireEffect,
  requireLength,
} from '../keys/new-key-record.ts';
import { addVersion, bytesMaterial, pairMaterial, publicMaterial } from '../keys/new-version.ts';
import { hashField, pemOf, unwrapped, wrappingHash, wrappingKey } from '../keys/wrapping-key.ts';
import { ENGINE, keyFields } from '../messages.ts';
import { usable } from './change-key.ts';
import { keys } from './keys.ts';

const material = {
  ciphertext: { type: 'bytes', max: 64 * 1024, about: 'The key, wrapped for the mount' },
  publicKey: {
    type: 'string',
    max: 16 * 1024,
    about: 'A public key in PEM, if the private key stays elsewhere or is imported later',
  },
  hashFunction: {
    ...hashField,
    about:
      'The hash with which the AES key was encrypted: "SHA1", "SHA224", "SHA256" (default), "SHA384" or "SHA512"',
  },
} as const;

interface KeyMaterial {
  readonly ciphertext: Uint8Array;
  readonly publicKey: string;
  readonly hashFunction: string;
}

export const importOperations: readonly Operation[] = [
  defineOperation({
    name: 'transit.getWrappingKey',
    summary: 'Returns the public key for wrapping imports, and creates it the first time',
    pathTemplate: '{mount}/wrapping_key',
    capability: 'read',
    engine: ENGINE,
    request: { mount: keyFields.mount },
    response: { revision, publicKey: { type: 'string', about: 'PEM: RSA with 4,096 bits' } },
    run: {
      kind: 'write',
      handle: async (c) => ({ publicKey: pemOf(await wrappingKey(c)) }),
    },
  }),
  defineOperation({
    name: 'transit.importKey',
    summary: 'Imports a key',
    pathTemplate: `${keys.path}/import`,
    capability: 'update',
    addsData: true,
    engine: ENGINE,
    request: {
      ...keyFields,
      ...material,
      ...keySettingFields,
      allowRotation: { type: 'bool', about: 'Let the vault create further versions' },
    },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const name = keys.spelled(request.name);
        if (keys.read(c, name) !== undefined)
          throw refused(
            'import',
            'a key with this name already exists, import a new version instead',
          );
        const key = {
          ...newKeyRecord(request),
          isImported: true,
          mayRotate: request.allowRotation,
        };
        requireEffect(key);
        const imported = await importedMaterial(c, key, request);
        const keyBytes = key.type === 'hmac' ? { keyBytes: bytesIn(imported) } : {};
        addVersion(c, name, { ...key, ...keyBytes }, imported);
        return {};
      },
    },
  }),
  defineOperation({
    name: 'transit.importVersion',
    summary:
      'Imports the next version of an imported key, or the private key for an imported public key',
    pathTemplate: `${keys.path}/import_version`,
    capability: 'update',
    addsData: true,
    engine: ENGINE,
    request: {
      ...keyFields,
      ...material,
      version: { type: 'uint32', about: 'The version of the private key; 0: a new version' },
    },
    response: { revision },
    run: { kind: 'write', handle: importVersion },
  }),
];

async function importVersion(
  c: WriteContext,
  request: KeyMaterial & { readonly name: string; readonly version: number },
): Promise<Record<string, never>> {
  const found = keys.read(c, request.name);
  if (found === undefined) throw unknownKey();
  const key = usable(found);
  if (key.isImported !== true) throw refused('import a version of', 'it is not an imported key');
  const imported = await importedMaterial(c, key, request);
  const number = request.version || key.latest;
  const known = readVersion(c, request.name, number);
  const completes =
    known !== undefined &&
    known.key === undefined &&
    imported.key !== undefined &&
    known.publicKey === imported.publicKey;
  if (completes) {
    writeVersion(c, request.name, number, { ...known, key: imported.key });
    // Writing the key's record makes all nodes drop their cached versions.
    writeKey(c, request.name, key);
  } else if (request.version !== 0)
    throw invalid(
      `version ${request.version} already has a private key, or does not match the supplied key`,
    );
  else addVersion(c, request.name, key, imported);
  return {};
}

/** @throws StrongroomError `request.invalid` */
async function importedMaterial(
  c: WriteContext,
  key: KeyRecord,
  imported: KeyMaterial,
): Promise<VersionRecord> {
  if (isMlDsa(key.type)) requireMlDsa();
  const hasCiphertext = imported.ciphertext.length > 0;
  if (hasCiphertext === (imported.publicKey !== ''))
    throw invalid('either "ciphertext" or "publicKey" is required to import it');
  if (!hasCiphertext) return publicMaterial(publicKeyIn(key, imported.publicKey), c);
  const hash = wrappingHash(imported.hashFunction);
  const bytes = await unwrapped(await wrappingKey(c), imported.ciphertext, hash);
  try {
    if (pairTypeOf(key.type) !== undefined) return pairMaterial(pkcs8In(key, bytes), c);
    requireLength(key.type, bytes.length);
    return bytesMaterial(key.type, bytes, c);
  } finally {
    bytes.fill(0);
  }
}

/** Parses an imported private key, and returns it in the normal PKCS#8 encoding. */
function pkcs8In(key: KeyRecord, bytes: Buffer): Uint8Array {
  const parsed = parsedKey(() => createPrivateKey({ key: bytes, format: 'der', type: 'pkcs8' }));
  requireType(key, parsed);
  return parsed.export({ type: 'pkcs8', format: 'der' });
}

function publicKeyIn(key: KeyRecord, pem: string): KeyObject {
  if (pairTypeOf(key.type) === undefined)
    throw invalid(`keys of the type ${key.type} have no public key`);
  if (key.isDerived === true)
    throw invalid('a derived key cannot be imported without its private key');
  if (!pem.includes('PUBLIC KEY')) throw invalid('"publicKey" is not a public key in PEM');
  const parsed = parsedKey(() => createPublicKey(pem));
  requireType(key, parsed);
  return parsed;
}

function parsedKey(parse: () => KeyObject): KeyObject {
  try {
    return parse();
  } catch {
    throw invalid('the input is not a key in DER (PKCS#8) or PEM');
  }
}

function requireType({ type }: KeyRecord, parsed: KeyObject): void {
  if (anyKeyPairTypeOf(parsed) !== type)
    throw invalid(`the input is not a key of the type ${type}`);
}

function bytesIn({ key = '' }: VersionRecord): number {
  return Buffer.from(key, 'base64').length;
}
