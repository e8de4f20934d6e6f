import { utf8Bytes } from '../../../../lib/index.ts';
import type { Importer } from '../../../../vault/index.ts';
import { Secret } from '../secret.ts';
import { type ImportedSecret, importSecret, origins, removeImported } from './import-secret.ts';

/** A secret from another vault's snapshot, with the data of its versions as JSON texts. */
interface SecretInSnapshot extends Omit<ImportedSecret, 'overwrite' | 'versions'> {
  readonly versions: readonly (Omit<ImportedSecret['versions'][number], 'data'> & {
    readonly data?: string;
  })[];
}

const secret: Importer<SecretInSnapshot> = {
  exists: (c, _, { path }) =>
    new Secret(c.storage, c.mount, path).record() !== undefined && !origins.isImported(c, path),
  put(c, _, value, overwrite) {
    const versions = value.versions.map(({ data, ...version }) => ({
      ...version,
      data: data === undefined ? undefined : utf8Bytes(data),
    }));
    importSecret(c, { ...value, versions, overwrite });
  },
  remove: (c, path) => removeImported(c, { path, overwrite: false }),
};

/** A secret whose versions are too large for one request arrives in parts, each with a longer history. */
export const kvImporters = { secret, part: { ...secret, remove: () => {} } };
