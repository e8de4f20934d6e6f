import type { Barrier, Location, Uuid } from '../../../barrier/index.ts';
import { fromHex } from '../../../lib/index.ts';
import { decodeSecret, kvKinds, type SecretRecord } from '../../../plugins/engines/index.ts';
import {
  decodeRecord,
  folderSegments,
  pathSegments,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../vault/index.ts';

/** Reads a sealed record of a state: the present one, or one that was found in a snapshot. */
export type ReadSealed = (key: Uint8Array) => Uint8Array | undefined;

interface Named {
  /** The namespace's id in hex. */
  readonly uuid: string;
  readonly type?: string;
  readonly deleting?: true;
}

/** A mount with secrets, identified by values that do not change when it is renamed. */
export interface SecretMount {
  readonly namespace: Uuid;
  readonly mount: Uuid;
}

/** Finds the secrets of a state. */
export class SecretLocator {
  readonly barrier: Barrier;
  readonly #read: ReadSealed;

  constructor(barrier: Barrier, read: ReadSealed) {
    this.barrier = barrier;
    this.#read = read;
  }

  /** The key of a namespace's record; undefined for the root, which has none. */
  namespaceKey(path: string): Uint8Array | undefined {
    const location = namespacePlace(path);
    return location === undefined ? undefined : this.barrier.sealLocation(location);
  }

  namespace(path: string): Uuid | undefined {
    const location = namespacePlace(path);
    if (location === undefined) return ROOT_NAMESPACE;
    const record = this.#open<Named>(location);
    return record === undefined || record.deleting === true ? undefined : fromHex(record.uuid);
  }

  mountKey(namespace: Uuid, path: string): Uint8Array {
    return this.barrier.sealLocation(mountPlace(namespace, path));
  }

  mount(namespace: Uuid, path: string): SecretMount | undefined {
    const record = this.#open<Named>(mountPlace(namespace, path));
    return record?.type === 'kv' ? { namespace, mount: fromHex(record.uuid) } : undefined;
  }

  history(at: SecretMount, path: readonly string[]): SecretRecord | undefined {
    const place = { ...at, kind: kvKinds.metadata, path };
    const stored = this.#read(this.barrier.sealLocation(place));
    return stored === undefined ? undefined : this.barrier.readValue(place, stored, decodeSecret);
  }

  dataPlace(at: SecretMount, path: readonly string[], position: number): Location {
    return { ...at, kind: kvKinds.data, path: [...path, `v${position}`] };
  }

  data(place: Location): Uint8Array | undefined {
    const stored = this.#read(this.barrier.sealLocation(place));
    return stored === undefined ? undefined : this.barrier.openValue(place, stored);
  }

  #open<T>(place: Location): T | undefined {
    const stored = this.#read(this.barrier.sealLocation(place));
    return stored === undefined
      ? undefined
      : this.barrier.readValue(place, stored, decodeRecord<T>);
  }
}

/** Parses a requested path: one secret, or everything below a folder. */
export function wantedSegments(path: string): {
  readonly segments: readonly string[];
  readonly isFolder: boolean;
} {
  const isFolder = path === '' || path.endsWith('/');
  return {
    isFolder,
    segments: isFolder ? folderSegments(path, 'path') : pathSegments(path, 'path'),
  };
}

function namespacePlace(path: string): Location | undefined {
  const segments = folderSegments(path, 'namespace');
  if (segments.length === 0) return undefined;
  const kind = systemKind.namespace;
  return { namespace: ROOT_NAMESPACE, mount: SYSTEM_MOUNT, kind, path: segments };
}

function mountPlace(namespace: Uuid, path: string): Location {
  const segments = pathSegments(path, 'mount');
  return { namespace, mount: SYSTEM_MOUNT, kind: systemKind.mount, path: segments };
}
