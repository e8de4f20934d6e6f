import { invalidRequest } from '../../lib/index.ts';
import { type ImportContext, type Importer, setLoginsClosed } from '../../vault/index.ts';
import type { ExternalPlugins } from './external-plugins.ts';
import { kinds } from './mount-messages.ts';
import { mountIdOf, pathOf, VALUE_BYTES_MAX } from './storage-keys.ts';

/** Stores what a plug-in has stored in another vault. In a key, "{mount}" stands for the id that the plug-in is given. */
export function entryImporter(external: ExternalPlugins): Importer<{ readonly base64: string }> {
  const locate = (c: ImportContext, key: string) => {
    const { mount } = c;
    // A running plug-in has cached the previous entries.
    c.afterCommit(() => external.loaded?.stopMount(mount));
    return [mount.area(kinds.entry), pathOf(key.replaceAll('{mount}', mountIdOf(mount)))] as const;
  };
  return {
    put(c, key, { base64 }) {
      const value = Buffer.from(base64, 'base64');
      if (value.length > VALUE_BYTES_MAX)
        throw invalidRequest(`it has over ${VALUE_BYTES_MAX} bytes`);
      c.storage.put(...locate(c, key), value);
    },
    remove: (c, key) => c.storage.delete(...locate(c, key)),
  };
}

/** Opens or closes the logins of an auth method, because a plug-in may admit people without any stored entry. */
export const loginsImporter: Importer<{ readonly isClosed: boolean }> = {
  isAlwaysStored: true,
  put: ({ storage, mount }, _, { isClosed }) => setLoginsClosed(storage, mount, isClosed),
  remove: ({ storage, mount }) => setLoginsClosed(storage, mount, true),
};
