import { utf8Bytes } from '../../../lib/index.ts';
import { NEEDS_WRITE, type Synced } from '../../../vault/index.ts';
import { resolveContent } from './links/read-linked.ts';
import { versionFor } from './rotation/version-for.ts';
import { isDeleted, kinds, Secret, versionOf } from './secret.ts';

/** Lets versioned secrets be copied to other secret stores. */
export const syncedSecrets: Synced = {
  kinds: [kinds.metadata, kinds.rotationState],
  current(c, path) {
    const secret = new Secret(c.storage, c.mount, path);
    const record = secret.record();
    if (record === undefined) return undefined;
    const wanted = record.isChanging ? versionFor(c, path, record) : record.currentVersion;
    if (wanted === NEEDS_WRITE) return 'changing';
    const version = versionOf(record, wanted);
    if (version === undefined || isDeleted(version, c.nowMs)) return undefined;
    const content = version.writtenAs === undefined ? undefined : secret.content(version);
    if (content === undefined)
      return { version: version.version, data: () => secret.data(version) };
    const { sources, resolution } = resolveContent(c, path, content);
    if (sources.changing.size > 0) return 'changing';
    // A secret with a broken link counts as deleted, so that a withdrawn value doesn't stay in another store.
    if (resolution.problems.size > 0) return undefined;
    return {
      version: version.version,
      sources: [...resolution.uses.keys()],
      data: () => utf8Bytes(resolution.json()),
    };
  },
};
