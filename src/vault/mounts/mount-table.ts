import { hasCode, hex, StrongroomError } from '../../lib/index.ts';
import { closedEgress, type EgressSource } from '../egress/egress.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { withManagedKeys } from '../records/managed-keys.ts';
import {
  isAmongPaths,
  type MountOfPath,
  type MountRef,
  mountRef,
  storedMounts,
} from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { systemKind } from '../records/record-areas.ts';
import { pathSegments, SEGMENTS_MAX } from '../storage/paths.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { lifeTimesKind, withCeiling, withLifeTimes } from './life-times.ts';

/** No release has allowed a mount at these paths. Looking for one would read the store, because misses aren't cached. */
const NEVER_MOUNTED = /^(?:sys|identity|cubbyhole|auth\/token)(?:\/|$)/;
const AUTH = 'auth/';

/** Finds the mount that a request names. */
export class MountTable {
  readonly #records: RecordCache;
  readonly #engines: readonly Plugin[];
  readonly #egress: EgressSource;
  readonly #kinds = new WeakMap<NamespaceRef, RecordKind<MountRef>>();

  constructor(records: RecordCache, engines: readonly Plugin[] = [], egress = closedEgress) {
    this.#egress = egress;
    this.#records = records;
    this.#engines = engines;
  }

  /**
   * Finds the mount of an engine at a path.
   * @throws StrongroomError `request.invalid`; `mount.not-found`, also if the mount has another type.
   */
  find(namespace: NamespaceRef, path: string, engine: string): MountRef {
    // The path isn't normalised, because policies were checked for exactly this spelling.
    const mount = this.#records.read(this.#kindOf(namespace), path);
    if (mount === undefined || mount.type !== engine) throw notMounted(engine);
    return mount;
  }

  /** Whether the mount with this id is still at the path. */
  isThere(namespace: NamespaceRef, path: string, uuid: string): boolean {
    return this.withId(namespace, path, uuid) !== undefined;
  }

  /** The mount at a path, if it has this id. */
  withId(namespace: NamespaceRef, path: string, uuid: string): MountRef | undefined {
    const mount = this.#records.read(this.#kindOf(namespace), path);
    return mount !== undefined && hex(mount.uuid) === uuid ? mount : undefined;
  }

  /**
   * Finds the mount of a secret whose path was split in the wrong place, because clients can't know the mounts: "team"
   * and "kv/db" for `db` in `team/kv`. Mounts never contain each other, so the whole path leads to at most one.
   */
  split(
    namespace: NamespaceRef,
    { mount, path }: { readonly mount: string; readonly path: string },
  ): { readonly mount: string; readonly path: string } | undefined {
    const at = this.mountOf(namespace, `${mount}/${path}`)?.mount;
    return at === undefined || at === mount
      ? undefined
      : { mount: at, path: `${mount}/${path}`.slice(at.length + 1) };
  }

  /** The mount that contains a path. */
  mountOf(namespace: NamespaceRef, path: string): MountOfPath | undefined {
    if (NEVER_MOUNTED.test(path)) {
      // A sealed node fails for these paths as for all others.
      this.#records.barrier();
      return undefined;
    }
    const kind = this.#kindOf(namespace);
    const first = path.startsWith(AUTH) ? AUTH.length - 1 : -1;
    try {
      for (let count = 0, end = first; count < SEGMENTS_MAX; count++) {
        end = path.indexOf('/', end + 1);
        const at = end < 0 ? path : path.slice(0, end);
        const found = at === '' ? undefined : this.#records.read(kind, at);
        if (found?.plugin !== undefined) {
          const { name, openPaths = [] } = found.plugin;
          const isOpen = isAmongPaths(openPaths, path.slice(at.length + 1));
          return { mount: at, type: found.type, external: { name, isOpen } };
        }
        if (found !== undefined) return { mount: at, type: found.type };
        if (end < 0) break;
      }
    } catch (error) {
      // No mount has an invalid path. The request is rejected for it later.
      if (!hasCode(error, 'request.invalid')) throw error;
    }
    return undefined;
  }

  #kindOf(namespace: NamespaceRef): RecordKind<MountRef> {
    let kind = this.#kinds.get(namespace);
    if (kind === undefined) {
      kind = this.#decoding(namespace);
      this.#kinds.set(namespace, kind);
    }
    return kind;
  }

  /** Adds the effective lifetimes and the way out to each decoded mount. */
  #decoding(namespace: NamespaceRef): RecordKind<MountRef> {
    const kind = kindOf(namespace);
    const decode = (bytes: Uint8Array, path: string): MountRef => {
      const found = withManagedKeys(this.#egress.open(kind.decode(bytes, path)), this.#engines);
      const all = this.#records.read(lifeTimesKind, '');
      const tuning = withCeiling(withLifeTimes(found.tuning ?? {}, all), namespace.profile);
      return tuning === found.tuning ? found : { ...found, tuning };
    };
    return { ...kind, decode };
  }
}

function kindOf(namespace: NamespaceRef): RecordKind<MountRef> {
  return {
    // A request that began before the profile changed must not cache its lifetime for later ones.
    prefix: `mount:${namespace.profile?.maxTtlMs ?? 0}:${namespace.path}:`,
    location: (path) => ({
      namespace: namespace.uuid,
      mount: SYSTEM_MOUNT,
      kind: systemKind.mount,
      path: pathSegments(path, 'mount'),
    }),
    decode: (bytes, path) => mountRef(namespace.uuid, path, storedMounts.decode(bytes)),
  };
}

export function notMounted(engine: string): StrongroomError {
  return new StrongroomError(
    'mount.not-found',
    `Cannot route the request: no engine of type "${engine}" is mounted under this name`,
  );
}
