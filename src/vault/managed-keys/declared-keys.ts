import type { DeclaredKeys } from '../plugin/hooks/declared-keys.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { StorageView } from '../storage/storage.ts';
import { type KeyByIdRecord, readKeyById, readNamedKey } from './key-record.ts';

/** Lists the managed keys, including those whose name has passed to another key. */
export const declaredKeys: DeclaredKeys = async function* ({ storage, namespace }) {
  const ids = systemArea(namespace.uuid, systemKind.managedKeyId);
  for await (const { path, value } of storage.walk(ids, [])) {
    const [id = ''] = path;
    const { names, type, uses, hsm, label } = decodeRecord<KeyByIdRecord>(value);
    for (const name of names) {
      const named = readNamedKey(storage, namespace.uuid, name);
      yield {
        seenAt: `sys/managed-keys/pkcs11/${name}`,
        version: id,
        algorithm: type,
        purpose: `Managed key for engines: ${uses.join(', ')}`,
        place: `HSM "${hsm}", key "${label}"`,
        // A replaced key is not retired, because engines that refer to its id still use it.
        createdAtMs: named?.id === id ? named.createdAtMs : 0,
      };
    }
  }
};

/** Says where an engine's managed key is, without the HSM's name, which tenants may not read. */
export function managedKeyPlace(storage: StorageView, id: string): string {
  const isKnown = readKeyById(storage, ROOT_NAMESPACE, id) !== undefined;
  return `HSM, managed key ${id}${isKnown ? '' : ' (no longer registered)'}`;
}
