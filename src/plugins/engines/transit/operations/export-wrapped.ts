import { createPrivateKey } from 'node:crypto';
import { requireAlgorithmOf } from '../../../../formats/key-pairs/index.ts';
import { defineOperation, type Operation } from '../../../../vault/index.ts';
import { invalid, refused } from '../keys/faults.ts';
import { type KeyRecord, readVersion } from '../keys/key-record.ts';
import { isRsa, pairTypeOf } from '../keys/key-type.ts';
import { useKey } from '../keys/use-key.ts';
import { hashField, wrappedFor, wrappingHash } from '../keys/wrapping-key.ts';
import { ENGINE, keyFields } from '../messages.ts';
import { usable } from './change-key.ts';
import { exportedKeyFields, versionField, versionsRequested } from './export.ts';
import { keys } from './keys.ts';

/**
 * Moves a key to another vault without ever revealing it: import the other vault's wrapping key here, and this
 * operation's result there.
 */
export function exportWrappedOperation(): Operation {
  return defineOperation({
    name: 'transit.exportWrappedKey',
    summary: 'Exports a key, wrapped for an RSA key, so that another vault can import it',
    pathTemplate: '{mount}/byok-export/{destination}/{name}',
    http: { alsoAt: ['{mount}/byok-export/{destination}/{name}/{version}'] },
    capability: 'read',
    engine: ENGINE,
    request: {
      ...keyFields,
      destination: { ...keyFields.name, about: 'An RSA key for wrapping; a public key is enough' },
      version: versionField,
      hash: { ...hashField, about: 'Like `hashFunction` of an import; empty: SHA256' },
    },
    response: {
      ...exportedKeyFields,
      keys: { type: 'map', sensitive: true, about: 'The keys by version, in base64' },
    },
    run: {
      kind: 'read',
      handle(c, request) {
        const key = usable(keys.require(c, request.name));
        if (key.isExportable !== true)
          throw refused('export', 'private key material is not exportable');
        const destination = useKey(c, request.destination);
        if (!isRsa(destination.record.type)) throw invalid('the destination must be an RSA key');
        const target = destination.forMaking(0).version.publicKey;
        const options = { hash: wrappingHash(request.hash), random: c.random };
        const byVersion = versionsRequested(key, request.version).map((number) => {
          const bytes = bytesToWrap(key, readVersion(c, request.name, number)?.key);
          try {
            return [number, wrappedFor(target, bytes, options).toString('base64')] as const;
          } finally {
            bytes.fill(0);
          }
        });
        return { name: request.name, type: key.type, keys: Object.fromEntries(byVersion) };
      },
    },
  });
}

/** Returns a key in the format that an import expects: PKCS#8 for key pairs, and raw bytes for others. */
function bytesToWrap({ type }: KeyRecord, key: string | undefined): Buffer {
  if (key === undefined) throw invalid('only the public key of this version is stored');
  const bytes = Buffer.from(key, 'base64');
  if (pairTypeOf(type) === undefined) return bytes;
  requireAlgorithmOf(bytes);
  // The key pair is encoded again, because one from a backup may have a different encoding.
  const pair = createPrivateKey({ key: bytes, format: 'der', type: 'pkcs8' });
  bytes.fill(0);
  return pair.export({ type: 'pkcs8', format: 'der' });
}
