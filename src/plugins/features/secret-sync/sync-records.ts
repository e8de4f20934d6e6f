import { isInMount, kindOfKey, type Uuid } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import {
  changedFields,
  type MountRef,
  pathSegments,
  type SetUp,
  SYSTEM_MOUNT,
} from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';
import type { DueJob } from '../indexing/due-records.ts';
import { connectionFields } from './sync-messages.ts';
import type { Connection, Granularity } from './sync-store.ts';

/** Kinds of the vault's own records. They are on disk, so never renumber them. */
export const syncKinds = {
  /** Destinations, by type and name. */
  destination: 61,
  /** Copied secrets, by mount id and path. */
  copiedSecret: 62,
} as const;

export const syncJob: DueJob = {
  name: 'sync',
  dependsOn: (key) =>
    isInMount(key, SYSTEM_MOUNT) &&
    Object.values(syncKinds).some((kind) => kind === kindOfKey(key)),
};

export interface Destination extends Connection, SetUp {
  /** The key for the digests of the values that were copied to this destination. */
  readonly digestKey: string;
  readonly secretNameTemplate: string;
  readonly granularity: Granularity;
  readonly customTags: Readonly<Record<string, string>>;
  /** Whether to replace changes by others, and not only report them. */
  readonly restoresCopies: boolean;
  readonly ending?: Ending;
}

/** How a destination is deleted: after its copies, or leaving them at the store. */
export type Ending = 'after-copies' | 'without-copies';

/** A copy that the vault has written to a store. */
export interface SyncRecord {
  /** The field of the secret, if it has a copy of its own. */
  readonly key?: string;
  /** Keyed digest of the value. */
  readonly digest: string;
  readonly version: number;
  /** For stores without marks: a value that distinguishes the copy from a later one of the same name. */
  readonly mark?: string | undefined;
  /** The copy's revision at the store. Absent before the write; after a crash, the write may have happened anyway. */
  readonly revision?: string;
  readonly atMs: number;
  readonly trouble?: SyncProblem;
}

/** Why a copy is not in sync. `foreign`: somebody else created it. Otherwise somebody changed the vault's copy. */
export type SyncProblem = 'foreign' | 'changed' | 'deleted';

/** Vault's words for the state of copies, and three more. `PAUSED` is only shown, never stored. */
export type SyncStatus =
  | 'PENDING'
  | 'SYNCED'
  | 'UNSYNCED'
  | 'PAUSED'
  | 'CLIENT_SIDE_ERROR'
  | 'EXTERNAL_SERVICE_ERROR'
  | 'CONFLICT'
  | 'CHANGED_BY_OTHERS';

/** Copies in these states need nothing until their secret changes, or a person does something. */
export const settledStatuses: ReadonlySet<SyncStatus> = new Set([
  'SYNCED',
  'UNSYNCED',
  'CONFLICT',
  'CHANGED_BY_OTHERS',
]);

/** The copies of one secret in one destination. */
export interface Association extends SetUp {
  /** The association's id, with which its copies are marked at the store. */
  readonly id: string;
  /** Grows when a person changes the association, so that work in progress notices it. */
  readonly edition: number;
  /** How the copies are named. This stays the same when the secret is moved or the destination changes. */
  readonly naming: {
    readonly template: string;
    readonly granularity: Granularity;
    readonly namespacePath: string;
    readonly namespaceId: string;
    readonly mountPath: string;
    readonly mountAccessor: string;
    readonly secretPath: string;
  };
  /** The copies, by their names at the store. */
  readonly copies: Readonly<Record<string, SyncRecord>>;
  readonly status: SyncStatus;
  /** Why the status isn't `SYNCED`. */
  readonly reason: string;
  readonly updatedAtMs: number;
  /** The version for which the status holds; 0: the secret has no value, or nothing was copied yet. */
  readonly version: number;
  /** Whether copies that others created may be replaced, once. */
  readonly takesOver?: true;
  readonly ending?: Ending;
  /** The process that is writing copies, and when it will have stopped at the latest. */
  readonly writing?: { readonly by: string; readonly untilMs: number };
}

/** The associations of a secret, by the type and name of their destinations: "gh/shop". */
export type SyncedSecret = Readonly<Record<string, Association>>;

export const destinationRecords = new NamespaceRecords<Destination>(syncKinds.destination);
const syncedSecrets = new NamespaceRecords<SyncedSecret>(syncKinds.copiedSecret);

type Reads = Pick<StorageView, 'get'>;

export function destinationAt(
  storage: Reads,
  namespace: Uuid,
  destinationId: string,
): Destination | undefined {
  const stored = destinationRecords.read(storage, namespace, destinationId.split('/'));
  return stored && completed(stored);
}

/** Adds the settings that earlier releases didn't store. */
function completed(stored: Destination): Destination {
  return { ...stored, ...changedFields(connectionFields, {}, stored) };
}

/** All destinations of a namespace, each with its type and name: "gh/shop". */
export async function* destinationsIn(
  storage: StorageView,
  namespace: Uuid,
): AsyncIterable<readonly [id: string, destination: Destination]> {
  for await (const [stored, path] of destinationRecords.walk(storage, namespace))
    yield [path.join('/'), completed(stored)];
}

export function putDestination(
  storage: StorageTransaction,
  namespace: Uuid,
  destinationId: string,
  destination: Destination,
): void {
  destinationRecords.write(storage, namespace, destinationId.split('/'), destination);
}

/** Where a secret is. Its mount is named by its id, which stays if the mount is moved. */
export interface SecretLocation {
  readonly namespace: Uuid;
  /** The mount's id in hex. */
  readonly mountId: string;
  readonly path: string;
}

export function locationOf(mount: MountRef, path: string): SecretLocation {
  return { namespace: mount.area(0).namespace as Uuid, mountId: hex(mount.uuid), path };
}

export function syncsOf(
  storage: Reads,
  { namespace, mountId, path }: SecretLocation,
): SyncedSecret {
  return syncedSecrets.read(storage, namespace, [mountId, ...pathSegments(path, 'path')]) ?? {};
}

export function putSyncs(
  storage: StorageTransaction,
  { namespace, mountId, path }: SecretLocation,
  copies: SyncedSecret,
): void {
  const at = [mountId, ...pathSegments(path, 'path')];
  if (Object.keys(copies).length === 0) syncedSecrets.delete(storage, namespace, at);
  else syncedSecrets.write(storage, namespace, at, copies);
}

/** Changes or removes one association of a secret. */
export function putAssociation(
  storage: StorageTransaction,
  location: SecretLocation,
  destination: string,
  association: Association | undefined,
): void {
  const { [destination]: _, ...others } = syncsOf(storage, location);
  putSyncs(
    storage,
    location,
    association === undefined ? others : { ...others, [destination]: association },
  );
}

/** All copied secrets of a namespace. */
export async function* copiedIn(
  storage: StorageView,
  namespace: Uuid,
): AsyncIterable<{ readonly location: SecretLocation; readonly copies: SyncedSecret }> {
  for await (const [copies, [mountId = '', ...segments]] of syncedSecrets.walk(storage, namespace))
    yield { location: { namespace, mountId, path: segments.join('/') }, copies };
}

/** Lets the copies of a secret follow it to its new path. They keep their names at the stores. */
export function moveSyncs(
  storage: StorageTransaction,
  from: { readonly mount: MountRef; readonly path: string },
  to: { readonly mount: MountRef; readonly path: string },
): void {
  const [before, after] = [locationOf(from.mount, from.path), locationOf(to.mount, to.path)];
  const copies = syncsOf(storage, before);
  if (Object.keys(copies).length === 0) return;
  putSyncs(storage, before, {});
  putSyncs(storage, after, { ...syncsOf(storage, after), ...copies });
}
