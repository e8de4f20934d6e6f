import { invalidRequest } from '../../../lib/index.ts';
import { checkNetworks, type Importer } from '../../../vault/index.ts';
import {
  accessors,
  dropSecretId,
  importedKeys,
  roles,
  type SecretId,
  secretIds,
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
  isRevoked(c, name) {
    const [role = '', accessor = ''] = name.split('/');
    return roles.read(c, role) !== undefined && accessors.read(c, role, accessor) === undefined;
  },
  put(c, name, { hmac, hmacKey, ...secretId }) {
    const [role = ''] = name.split('/');
    if (roles.read(c, role) === undefined) throw invalidRequest('its role was not imported');
    const stored: SecretId = {
      ...secretId,
      cidrList: checkNetworks(secretId.cidrList),
      tokenBoundCidrs: checkNetworks(secretId.tokenBoundCidrs ?? []),
    };
    if (importedKeys.read(c, role)?.key !== hmacKey)
      importedKeys.write(c, [role], { key: hmacKey });
    // A custom secret id that was destroyed and created again has the same HMAC, but another accessor.
    const before = secretIds.read(c, role, hmac);
    if (before !== undefined) dropSecretId(c, [role, hmac], before);
    // Uses that were spent here stay spent.
    const usesHere = before?.accessor === stored.accessor ? before.usesLeft : stored.usesLeft;
    writeSecretId(c, [role, hmac], { ...stored, usesLeft: Math.min(stored.usesLeft, usesHere) });
    accessors.write(c, [role, stored.accessor], { hash: hmac });
  },
  remove(c, name) {
    const [role = '', accessor = ''] = name.split('/');
    const hash = accessors.read(c, role, accessor)?.hash;
    if (hash === undefined) return;
    const stored = secretIds.read(c, role, hash);
    if (stored !== undefined) dropSecretId(c, [role, hash], stored);
  },
};
