import { invalidRequest } from '../../../lib/index.ts';
import { checkNetworks, decodeRecord, encodeRecord, type Importer } from '../../../vault/index.ts';
import {
  dropSecretId,
  importedKeyOf,
  kinds,
  readSecretId,
  roles,
  type SecretId,
  writeSecretId,
} from './records.ts';

/** A secret id of another vault, which only knows its HMAC. */
interface ImportedSecretId extends SecretId {
  readonly hmac: string;
  readonly hmacKey: string;
}

/** Secret ids, named "ROLE/ACCESSOR". */
export const secretIdImporter: Importer<ImportedSecretId> = {
  // The role may have been deleted and written again.
  isAlwaysStored: true,
  put(c, name, { hmac, hmacKey, ...secretId }) {
    const { storage, mount } = c;
    const [role = ''] = name.split('/');
    if (roles.read(c, role) === undefined) throw invalidRequest('its role was not imported');
    const stored: SecretId = {
      ...secretId,
      cidrList: checkNetworks(secretId.cidrList),
      tokenBoundCidrs: checkNetworks(secretId.tokenBoundCidrs ?? []),
    };
    if (importedKeyOf(storage, mount, role) !== hmacKey)
      storage.put(mount.area(kinds.importedKey), [role], encodeRecord({ key: hmacKey }));
    // A custom secret id that was destroyed and created again has the same HMAC, but another accessor.
    const before = readSecretId(storage, mount, role, hmac);
    if (before !== undefined) dropSecretId(storage, mount, [role, hmac], before);
    writeSecretId(storage, mount, [role, hmac], stored);
    storage.put(mount.area(kinds.accessor), [role, stored.accessor], encodeRecord({ hash: hmac }));
  },
  remove({ storage, mount }, name) {
    const [role = '', accessor = ''] = name.split('/');
    const bytes = storage.get(mount.area(kinds.accessor), [role, accessor]);
    if (bytes === undefined) return;
    const { hash } = decodeRecord<{ readonly hash: string }>(bytes);
    const stored = readSecretId(storage, mount, role, hash);
    if (stored !== undefined) dropSecretId(storage, mount, [role, hash], stored);
  },
};
