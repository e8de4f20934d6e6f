import type { Uuid } from '../../barrier/index.ts';
import { equalBytes, fromHex, hex, StrongroomError } from '../../lib/index.ts';
import { type NamespaceRecord, type NamespaceRef, tenantOf } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemKind } from '../records/record-areas.ts';
import {
  noProfiles,
  profileNamed,
  type TenantProfile,
  tenantProfilesKind,
} from '../records/tenant-profile.ts';
import { isNameOfRoot, namespaceSegments } from '../storage/paths.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

export { relativePath } from '../records/namespace-record.ts';

interface KnownNamespace {
  readonly ref: NamespaceRef;
  readonly record: NamespaceRecord;
}

const locationOf = (path: string) => ({
  namespace: ROOT_NAMESPACE,
  mount: SYSTEM_MOUNT,
  kind: systemKind.namespace,
  path: path.split('/'),
});

const byId: RecordKind<string> = {
  prefix: 'namespace-id:',
  location: (id) => ({
    namespace: ROOT_NAMESPACE,
    mount: SYSTEM_MOUNT,
    kind: systemKind.namespaceId,
    path: [id],
  }),
  decode: (bytes) => decodeRecord<{ readonly path: string }>(bytes).path,
};

const forwarded: RecordKind<string> = {
  prefix: 'namespace-moved:',
  location: (path) => ({ ...locationOf(path), kind: systemKind.movedNamespace }),
  decode: (bytes) => decodeRecord<{ readonly address: string }>(bytes).address,
};

export const rootNamespace: NamespaceRef = { uuid: ROOT_NAMESPACE, path: '' };

/** Finds namespaces by path and by id. */
export class NamespaceRegistry {
  readonly #records: RecordCache;
  readonly #byPath: RecordKind<KnownNamespace> = {
    prefix: 'namespace:',
    dropsAll: true,
    location: locationOf,
    decode: (bytes, path) => {
      const record = decodeRecord<NamespaceRecord>(bytes);
      const { incarnation } = record;
      const profile = this.#profileAt(path, record);
      const ref: NamespaceRef = {
        uuid: fromHex(record.uuid),
        path,
        ...(incarnation && { incarnation }),
        ...(profile && { profile }),
        ...(record.leaving && { isLeaving: true }),
      };
      return { record, ref };
    },
  };

  constructor(records: RecordCache) {
    this.#records = records;
  }

  /** Finds a namespace by a client's path. @throws StrongroomError `request.invalid`, `namespace.not-found` */
  resolve(path: string): NamespaceRef {
    const found = this.find(path);
    if (found.isAbsent === true) throw notFound();
    return found;
  }

  /**
   * Like `resolve`, but returns an absent namespace, because not every caller may learn that it doesn't exist.
   * @throws StrongroomError `request.invalid`
   */
  find(path: string): NamespaceRef {
    if (path === '') return rootNamespace;
    const bare = namespaceSegments(path).join('/');
    if (bare === '') return rootNamespace;
    const found = this.#records.read(this.#byPath, bare);
    // The name "root" is checked last, because earlier versions allowed a namespace with this name.
    if (found === undefined && isNameOfRoot(bare)) return rootNamespace;
    if (found === undefined || found.record.deleting === true) {
      const movedTo = this.#newAddressOf(bare);
      return { uuid: NO_NAMESPACE, path: bare, isAbsent: true, ...(movedTo && { movedTo }) };
    }
    const lockedBy = this.#lockOf(bare);
    return lockedBy === undefined ? found.ref : { ...found.ref, lockedBy };
  }

  /** Where an absent namespace has moved, by itself or with one that contained it. */
  #newAddressOf(path: string): string | undefined {
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
      const address = this.#records.read(forwarded, path.slice(0, end));
      if (address !== undefined) return address;
    }
    return undefined;
  }

  /** Whether a namespace is moving to another cluster, or has moved and is still being erased. */
  leavingState(uuid: Uuid): 'leaving' | 'left' | undefined {
    if (equalBytes(uuid, ROOT_NAMESPACE)) return undefined;
    const path = this.#records.read(byId, hex(uuid));
    const record = path === undefined ? undefined : this.#records.read(this.#byPath, path)?.record;
    if (record?.leaving === undefined) return undefined;
    return record.deleting === true ? 'left' : 'leaving';
  }

  /** The locked namespace that blocks this one, which may be the same. */
  #lockOf(path: string): string | undefined {
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1)) {
      const at = path.slice(0, end);
      if (this.#records.read(this.#byPath, at)?.record.unlockHash !== undefined) return at;
    }
    return undefined;
  }

  /** The profile that binds a namespace; undefined if it has none, or is gone. */
  profileOf(uuid: Uuid): TenantProfile | undefined {
    return this.byUuid(uuid)?.profile;
  }

  #profileAt(path: string, { profile: name }: NamespaceRecord): TenantProfile | undefined {
    const tenant = tenantOf({ path });
    if (tenant !== path) return this.#records.read(this.#byPath, tenant)?.ref.profile;
    if (name === undefined) return undefined;
    return profileNamed(this.#records.read(tenantProfilesKind, '') ?? noProfiles, name);
  }

  /** Finds a namespace by id; undefined if it is gone or being deleted. */
  byUuid(uuid: Uuid): NamespaceRef | undefined {
    if (uuid === ROOT_NAMESPACE) return rootNamespace;
    const id = hex(uuid);
    if (id === ROOT_ID) return rootNamespace;
    const path = this.#records.read(byId, id);
    if (path === undefined) return undefined;
    const found = this.#records.read(this.#byPath, path);
    // Another namespace may have taken the path of one whose damaged record was deleted.
    return found?.record.uuid !== id || found.record.deleting === true ? undefined : found.ref;
  }
}

/** The id of absent namespaces. It has no key, so an accidental attempt to encrypt or decrypt something in it fails. */
const NO_NAMESPACE: Uuid = new Uint8Array(16).fill(0xff);
const ROOT_ID = hex(ROOT_NAMESPACE);

export function requireUnlocked({ lockedBy }: NamespaceRef): void {
  if (lockedBy === undefined) return;
  throw new StrongroomError(
    'namespace.locked',
    `API access to this namespace has been locked by an administrator - "${lockedBy}/" must be unlocked to gain access.`,
  );
}

export function notFound(): StrongroomError {
  return new StrongroomError(
    'namespace.not-found',
    'Cannot find the namespace: it does not exist, or is being deleted',
  );
}
