import { fromHex, invalidRequest } from '../../../lib/index.ts';
import { addMount, pluginFor } from '../../mounts/add-mount.ts';
import { mountAt } from '../../mounts/mount-at.ts';
import { kindOfPath, namedMount, readMount } from '../../mounts/mount-path.ts';
import { refuseNameOfNamespace } from '../../mounts/name-of-namespace.ts';
import { ownMountOf, putOwnMount } from '../../mounts/own-mounts.ts';
import { type TuningRequest, tuned } from '../../mounts/tuning.ts';
import { fullPath, read as readNamespace } from '../../namespaces/stored-namespaces.ts';
import type { ImportContext, Importer } from '../../plugin/importer.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { beginHold, heldFor } from '../../records/hold.ts';
import { mountRef } from '../../records/mount-record.ts';
import {
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../records/record-areas.ts';
import { findMountOfAccessor } from '../identity/mount-of-accessor.ts';

/** An engine or auth method of another vault. Its name is its path, such as "auth/approle". */
interface ImportedMount {
  /** The old vault's id of the mount. */
  readonly id: string;
  readonly accessor: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
  readonly tuning: TuningRequest;
}

/** These engines change nothing outside, and protect each secret that was written here, so they may exist already. */
const SHARED_TYPES: readonly string[] = ['kv', 'kv1'];

/** Creates mounts on hold. A mount isn't removed with a newer snapshot, because it may have data of its own by now. */
export function mountImporter(plugins: () => readonly Plugin[]): Importer<ImportedMount> {
  return {
    isAlwaysStored: true,
    exists(c, path, mount) {
      const isOwn = ownMountOf(c.storage, c.namespace.uuid, path);
      if (isOwn !== undefined) return isOwn.tuning !== undefined;
      requireFit(c, path, mount, plugins());
      return false;
    },
    async put(c, path, mount) {
      const { storage, nowMs, random } = c;
      const namespace = c.namespace.uuid;
      const own = ownMountOf(storage, namespace, path);
      if (own !== undefined) {
        const tuning = tuned({}, mount.tuning, kindOfPath(path), undefined);
        return putOwnMount(storage, namespace, path, { ...own, tuning });
      }
      const named = namedMount('secrets', path);
      const { plugin, isHere } = requireFit(c, path, mount, plugins());
      if (!isHere) {
        if (named.kind === 'secrets') refuseNameOfNamespace(storage, c.namespace, path);
        else await requireFreeAccessor(c, mount);
        // An accessor ends with the start of the mount's id, so policies and clients can go on using the old one.
        const idStart = /_([\da-f]{8})$/.exec(mount.accessor)?.[1];
        const where = { namespace, nowMs, random, plugins: plugins() };
        await addMount(storage, { ...mount, ...named, ...where, idStart });
      }
      const record = {
        ...readMount(storage, namespace, named.kind, named.path),
        description: mount.description,
        tuning: tuned({}, mount.tuning, named.kind, plugin),
      };
      storage.put(systemArea(namespace, systemKind.mount), path.split('/'), encodeRecord(record));
      if (!SHARED_TYPES.includes(plugin.type))
        beginHold(storage, mountRef(namespace, path, record), mount.id);
    },
    remove({ storage, namespace }, path) {
      if (mountAt(storage, namespace.uuid, path)?.path === '') throw goneThere();
    },
  };
}

/** Notes the old id of a namespace that the command has created, because its tokens end with that id. */
export const namespaceImporter: Importer<{ readonly id: string }> = {
  isAlwaysStored: true,
  put({ storage, namespace }, name, { id }) {
    const record = readNamespace(storage, fullPath(namespace, name));
    if (record === undefined) throw invalidRequest('the namespace was not created');
    storage.put(
      systemArea(ROOT_NAMESPACE, systemKind.foreignNamespace),
      [id],
      fromHex(record.uuid),
    );
  },
  remove({ storage, namespace }, name) {
    if (readNamespace(storage, fullPath(namespace, name)) !== undefined) throw goneThere();
  },
};

/** Rejects a mount whose path has something else, so that no key or user of that one is replaced. */
function requireFit(
  { storage, namespace }: ImportContext,
  path: string,
  { id, type }: ImportedMount,
  plugins: readonly Plugin[],
) {
  const plugin = pluginFor({ kind: kindOfPath(path), type, plugins });
  const here = mountAt(storage, namespace.uuid, path)?.mount;
  if (here === undefined) return { plugin, isHere: false };
  const isSame = SHARED_TYPES.includes(here.type) || heldFor(storage, here) === id;
  if (here.path === path && here.type === plugin.type && isSame) return { plugin, isHere: true };
  throw invalidRequest('another mount is at its path: move or remove that one, and import again');
}

/** Rejects a second auth method with the same accessor, because only one of them would have the aliases. */
async function requireFreeAccessor(c: ImportContext, { accessor }: ImportedMount): Promise<void> {
  const other = await findMountOfAccessor(c.storage, c.namespace, accessor);
  if (other === undefined) return;
  throw invalidRequest(`it was imported as ${other.path} before: disable that, and import again`);
}

function goneThere() {
  return invalidRequest('the old vault no longer has it: delete it here, too');
}
