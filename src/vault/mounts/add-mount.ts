import { newMountId, type Uuid } from '../../barrier/index.ts';
import { hex, invalidRequest, type Random, StrongroomError } from '../../lib/index.ts';
import type { MountOption, Plugin } from '../plugin/plugin.ts';
import { isReserved } from '../policy/is-reserved.ts';
import { type MountRecord, mountRef } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { describedMount, type Mountable, mountPath } from './mount-path.ts';
import { catalogueOf, refuseVersion } from './plugin-catalogue.ts';
import { type TuningRequest, tuned } from './tuning.ts';

const MOUNTS_MAX = 1000;
/** This name below `auth/` is reserved for the vault itself. */
const TOKENS = 'token';
/** The types of engines by Vault's older names for them. */
const ALIASES = new Map([
  ['generic', 'kv1'],
  ['openldap', 'ldap'],
]);

export async function addMount(
  storage: StorageTransaction,
  request: {
    readonly kind: Mountable;
    readonly path: string;
    readonly type: string;
    readonly pluginVersion?: string | undefined;
    readonly description: string;
    readonly options: Readonly<Record<string, string>>;
    /** Whether the mount's values can only be decrypted with an HSM of the seal. This never changes. */
    readonly sealWrap?: boolean;
    /** Prepares the seal-wrap key. It changes the cluster, so it is called only if the mount can be created. */
    readonly prepareSealWrap?: () => Promise<void>;
    readonly tuning?: TuningRequest;
    /** The first hex digits of the mount's id, which are the end of its accessor; by default random. */
    readonly idStart?: string | undefined;
    readonly plugins: readonly Plugin[];
    readonly namespace: Uuid;
    readonly nowMs: number;
    readonly random: Random;
  },
) {
  const { kind, type: name, plugins, pluginVersion: version = '' } = request;
  const external = catalogueOf(plugins)?.choose(storage, request.namespace, {
    kind,
    name,
    version,
  });
  const aliased = external === undefined && kind === 'secrets' ? ALIASES.get(name) : undefined;
  const plugin = pluginFor(
    external === undefined
      ? {
          kind,
          type: aliased ?? name,
          plugins: plugins.filter(({ hostsExternal }) => !hostsExternal),
        }
      : { kind, type: external.type, plugins },
  );
  if (external === undefined) refuseVersion(version);
  checkOptions(plugin, request.options);
  const tuning = tuned({}, request.tuning ?? {}, request.kind, plugin);
  const path = await requireFreePath(storage, request.namespace, request.kind, request.path);
  if (request.sealWrap === true) await request.prepareSealWrap?.();
  const { idStart = '' } = request;
  const record: MountRecord = {
    uuid:
      idStart + hex(newMountId(request.random, request.sealWrap === true)).slice(idStart.length),
    type: plugin.type,
    ...(aliased !== undefined && { typeAlias: name }),
    description: request.description,
    options: request.options,
    createdAtMs: request.nowMs,
    ...(external === undefined ? {} : { plugin: external.plugin }),
    ...(Object.keys(tuning).length === 0 ? {} : { tuning }),
  };
  const area = systemArea(request.namespace, systemKind.mount);
  storage.put(area, pathSegments(path, 'path'), encodeRecord(record));
  plugin.mounted?.(storage, mountRef(request.namespace, path, record), request.nowMs);
  return describedMount(request.kind, request.path, record);
}

/** The stored form of a free mount path. @throws StrongroomError `request.invalid`, `mount.in-use` */
export async function requireFreePath(
  storage: StorageTransaction,
  namespace: Uuid,
  kind: Mountable,
  request: string,
): Promise<string> {
  const [first = ''] = pathSegments(request, 'path');
  if (kind === 'auth' ? first === TOKENS : isReserved(first))
    throw inUse('paths with this prefix are reserved');
  const path = mountPath(kind, request);
  await refuseOverlap(storage, systemArea(namespace, systemKind.mount), pathSegments(path, 'path'));
  return path;
}

export function pluginFor(
  request: Pick<Parameters<typeof addMount>[1], 'kind' | 'type' | 'plugins'>,
) {
  const fitting = request.plugins.filter((candidate) => candidate.kind === request.kind);
  const plugin = fitting.find(({ type, mountedAs }) => [type, mountedAs].includes(request.type));
  if (plugin !== undefined) return plugin;
  const what = request.kind === 'auth' ? 'auth method' : 'engine';
  const known = fitting.map(({ type, mountedAs = type }) => mountedAs).join(', ');
  throw new StrongroomError(
    'mount.unknown-type',
    `Cannot mount the ${what}: its type is not known, known are: ${known === '' ? 'none' : known}`,
  );
}

/** Validates a mount's options. A type that declares none accepts any, as in Vault. */
export function checkOptions(plugin: Plugin, input: Readonly<Record<string, string>>): void {
  const known = plugin.mountOptions;
  if (known === undefined) return;
  for (const [name, value] of Object.entries(input)) {
    const option = Object.hasOwn(known, name) ? known[name] : undefined;
    if (option !== undefined && isValid(option, value)) continue;
    const choices = Object.entries(known).map(([one, { values }]) =>
      values === undefined ? one : `${one}=${values.join('|')}`,
    );
    throw invalidRequest(
      `Cannot mount the engine: it supports no option${choices.length === 0 ? '' : ` but ${choices.join(', ')}`}`,
      { details: { option: name } },
    );
  }
}

function isValid({ values, form }: MountOption, value: string): boolean {
  return values?.includes(value) !== false && form?.test(value) !== false;
}

/** Rejects a mount whose path equals, contains or lies inside that of another. */
async function refuseOverlap(
  storage: StorageTransaction,
  area: ReturnType<typeof systemArea>,
  segments: readonly string[],
): Promise<void> {
  for (let depth = 1; depth <= segments.length; depth++) {
    if (storage.get(area, segments.slice(0, depth)) !== undefined) {
      throw inUse('another mount exists at this path or above it');
    }
  }
  const below = await storage.list(area, segments, { limit: 1 });
  if (below.names.length > 0) throw inUse('another mount exists below this path');
  const all = await storage.list(area, [], { limit: MOUNTS_MAX });
  if (all.more) throw inUse(`there are ${MOUNTS_MAX} mounts already`);
}

function inUse(why: string): StrongroomError {
  return new StrongroomError('mount.in-use', `Cannot mount the engine: ${why}`);
}
