import { type DeclaredKeys, decodeRecord } from '../../../vault/index.ts';
import { isRotatable, KEY, type KeyRecord, readVersion } from './keys/key-record.ts';
import { isFor } from './keys/key-type.ts';
import { hasWrappingKey } from './keys/wrapping-key.ts';

/** Lists every stored version of the transit keys, and the key for imports. */
export const declaredKeys: DeclaredKeys = async function* (at) {
  for await (const { path, value } of at.storage.walk(at.mount.area(KEY), [])) {
    const name = path.join('/');
    const key = decodeRecord<KeyRecord>(value);
    const { type, latest, rotateMs = 0 } = key;
    for (let version = key.minAvailable || 1; version <= latest; version++) {
      const stored = readVersion(at, name, version);
      if (stored === undefined) continue;
      const isActive = version === latest && key.isDeleted !== true;
      yield {
        seenAt: `keys/${name}`,
        version: String(version),
        algorithm:
          type === 'hmac' ? `hmac-${8 * Buffer.byteLength(stored.key ?? '', 'base64')}` : type,
        purpose: purposeOf(key, version),
        place: stored.key === undefined ? 'Outside: only the public key is stored' : undefined,
        managedKey: stored.managedKey,
        state: isActive ? 'active' : 'retired',
        createdAtMs: stored.atMs,
        rotatesAtMs: isActive && rotateMs > 0 && isRotatable(key) ? key.latestAtMs + rotateMs : 0,
      };
    }
  }
  if (hasWrappingKey(at))
    yield {
      seenAt: 'wrapping_key',
      algorithm: 'rsa-4096',
      purpose: 'Wraps keys while they are imported',
      wrapsBits: 256,
    };
};

function purposeOf(key: KeyRecord, version: number): string {
  if (key.isDeleted === true || version < key.minDecryption) return 'Transit: disabled, but stored';
  const uses = (['encrypt', 'sign'] as const).filter((use) => isFor(use, key));
  return `Transit: ${uses.join(', ') || 'HMAC'}${key.isExportable === true ? '; exportable' : ''}`;
}
