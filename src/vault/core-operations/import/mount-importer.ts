import { isSealWrapped } from '../../../barrier/index.ts';
import { fromHex, hasCode, invalidRequest } from '../../../lib/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { addMount, pluginFor } from '../../mounts/add-mount.ts';
import { mountAt } from '../../mounts/mount-at.ts';
import { kindOfPath, namedMount, readMount } from '../../mounts/mount-path.ts';
import { refuseNameOfNamespace } from '../../mounts/name-of-namespace.ts';
import { ownMountOf, putOwnMount } from '../../mounts/own-mounts.ts';
import { catalogueOf } from '../../mounts/plugin-catalogue.ts';
import { type TuningRequest, tuned } from '../../mounts/tuning.ts';
import { fullPath, read as readNamespace } from '../../namespaces/stored-namespaces.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { beginHold, heldFor, setLoginsClosed } from '../../records/hold.ts';
import { type MountRecord, type MountRef, mountRef } from '../../records/mount-record.ts';
import {
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../records/record-areas.ts';
import { FIRST_DESCRIPTION } from '../bootstrap.ts';
import { findMountOfAccessor } from '../identity/mount-of-accessor.ts';

/** An engine or auth method of another vault. Its name is its path, such as "auth/approle". */
interface ImportedMount extends Pick<MountRecord, 'typeAlias' | 'inertFlags'> {
  /** The old vault's id of the mount. */
  readonly id: string;
  readonly accessor: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
  readonly tuning: TuningRequest;
  /** Whether the operator accepts that the mount only shows the old vault's `seal_wrap`. */
  readonly staysUnwrapped?: boolean;
  /** For an external plug-in, whose name is `type`: what the old vault has run. */
  readonly external?: { readonly version: string; readonly sha256: string };
}

/** These engines change nothing outside, and protect each secret that was written here, so they may exist already. */
const SHARED_TYPES: readonly string[] = ['kv', 'kv1'];

/** Creates mounts on hold. A mount isn't removed with a newer snapshot, because it may have data of its own by now. */
export function mountImporter(deps: {
  readonly plugins: () => readonly Plugin[];
  readonly backend: Pick<VaultBackend, 'prepareSealWrap'>;
}): Importer<ImportedMount> {
  const { plugins } = deps;
  return {
    isAlwaysStored: true,
    exists(c, path, mount) {
      const own = ownMountOf(c.storage, c.namespace.uuid, path);
      if (own !== undefined) return own.tuning !== undefined;
      if (defaultInTheWay(c, path, mount) === undefined) requireFit(c, path, mount, plugins());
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
      await dropUnusedDefault(c, path, mount, plugins());
      const named = namedMount('secrets', path);
      const { plugin, external, isHere } = requireFit(c, path, mount, plugins());
      if (!isHere) {
        if (named.kind === 'secrets') refuseNameOfNamespace(storage, c.namespace, path);
        else await requireFreeAccessor(c, mount);
        // An accessor ends with the start of the mount's id, so policies and clients can go on using the old one.
        const idStart = /_([\da-f]{8})$/.exec(mount.accessor)?.[1];
        const where = { namespace, nowMs, random, plugins: plugins() };
        await addMount(storage, {
          ...mount,
          ...named,
          ...where,
          idStart,
          sealWrap: needsWrap(mount),
          prepareSealWrap: async () =>
            await deps.backend.prepareSealWrap?.(c.signal).catch(explainNoHsm),
          pluginVersion: external?.version,
        });
      }
      const stored = readMount(storage, namespace, named.kind, named.path);
      const [, accessorType = stored.type] = /^auth_(.+)_[\da-f]{8}$/.exec(mount.accessor) ?? [];
      const record = {
        ...stored,
        ...(accessorType !== stored.type && { accessorType }),
        ...(external && { plugin: { ...stored.plugin, ...external } }),
        typeAlias: mount.typeAlias,
        inertFlags: mount.inertFlags?.filter(
          (name) => name !== 'seal_wrap' || !isSealWrapped(fromHex(stored.uuid)),
        ),
        description: mount.description,
        tuning: tuned({}, mount.tuning, named.kind, plugin),
      };
      storage.put(systemArea(namespace, systemKind.mount), path.split('/'), encodeRecord(record));
      if (!SHARED_TYPES.includes(plugin.type))
        beginHold(storage, mountRef(namespace, path, record), mount.id, !isHere);
      if (!isHere && external !== undefined && named.kind === 'auth')
        setLoginsClosed(storage, mountRef(namespace, path, record), true);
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

/** Finds the engine `secret/` of a new cluster, if another mount needs its path and nobody has tuned it. */
function defaultInTheWay(
  { storage, namespace }: ImportContext,
  path: string,
  mount: ImportedMount,
) {
  const here = mountAt(storage, namespace.uuid, path)?.mount;
  if (here?.path !== 'secret' || here.type !== 'kv') return undefined;
  if (path === here.path && mount.type === here.type && !lacksWrap(here, mount)) return undefined;
  const { description, tuning = {} } = readMount(storage, namespace.uuid, 'secrets', here.path);
  const isTuned = description !== FIRST_DESCRIPTION || Object.values(tuning).flat().some(Boolean);
  return isTuned ? undefined : here;
}

/** Removes that engine if nothing was ever stored in it. */
async function dropUnusedDefault(
  c: ImportContext,
  path: string,
  mount: ImportedMount,
  plugins: readonly Plugin[],
): Promise<void> {
  const { storage, namespace } = c;
  const here = defaultInTheWay(c, path, mount);
  if (here === undefined) return;
  const { records = {} } = pluginFor({ kind: 'secrets', type: here.type, plugins });
  for (const { number } of Object.values(records))
    if ((await storage.list(here.area(number), [], { limit: 1 })).names.length > 0) return;
  storage.delete(systemArea(namespace.uuid, systemKind.mount), [here.path]);
}

/** Rejects a mount whose path has something else, so that no key or user of that one is replaced. */
function requireFit(
  c: ImportContext,
  path: string,
  mount: ImportedMount,
  plugins: readonly Plugin[],
) {
  const { storage, namespace } = c;
  const { type = mount.type, plugin: external } = registered(c, path, mount, plugins) ?? {};
  const plugin = pluginFor({ kind: kindOfPath(path), type, plugins });
  const here = mountAt(storage, namespace.uuid, path)?.mount;
  if (here === undefined) return { plugin, external, isHere: false };
  const isSame = SHARED_TYPES.includes(here.type) || heldFor(storage, here) === mount.id;
  if (here.path !== path || here.type !== plugin.type || !isSame)
    throw invalidRequest('another mount is at its path: move or remove that one, and import again');
  if (lacksWrap(here, mount)) throw cannotWrap('the mount here has none: disable that one');
  return { plugin, external, isHere: true };
}

function needsWrap({ inertFlags = [], staysUnwrapped = false }: ImportedMount): boolean {
  return inertFlags.includes('seal_wrap') && !staysUnwrapped;
}

function lacksWrap(here: MountRef, mount: ImportedMount): boolean {
  return needsWrap(mount) && !isSealWrapped(here.uuid);
}

function explainNoHsm(error: unknown): never {
  throw hasCode(error, 'seal.slot-unfit') ? cannotWrap('this cluster has no HSM: add one') : error;
}

function cannotWrap(why: string) {
  return invalidRequest(
    `it has seal_wrap, but ${why} and import again, or add --without-seal-wrap`,
  );
}

/** Finds a mount's external plug-in: the same program under any version, or else the same version. */
function registered(
  { storage, namespace }: ImportContext,
  path: string,
  { type: name, external }: ImportedMount,
  plugins: readonly Plugin[],
) {
  if (external === undefined) return undefined;
  const kind = kindOfPath(path);
  const catalogue = catalogueOf(plugins);
  const named =
    catalogue?.list(storage).filter((one) => one.kind === kind && one.name === name) ?? [];
  const { version } = named.find(({ sha256 }) => sha256 === external.sha256) ?? external;
  // Without a version, the catalogue chooses the newest. That is only right for what the old vault had built in.
  if (external.sha256 !== '' && named.length > 0 && !named.some((one) => one.version === version))
    throw invalidRequest(
      `the plug-in "${name}" is registered with another program and version: register the old vault's, and import again`,
    );
  const found = catalogue?.choose(storage, namespace.uuid, { kind, name, version });
  if (found !== undefined) return found;
  throw invalidRequest(
    `the type "${name}" cannot be imported: register it as an external plug-in and import again, or keep the old vault for it`,
  );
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
