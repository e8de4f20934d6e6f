import type { Uuid } from '../../barrier/index.ts';
import type { ErrorTraits } from '../../lib/index.ts';
import type { ManagedKeys } from '../records/managed-keys.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { DeclaredKeys } from './hooks/declared-keys.ts';
import type { DutyContext, EndedContext } from './hooks/duty-context.ts';
import type { ExternalCatalogue } from './hooks/external-catalogue.ts';
import type { Importer } from './hooks/importer.ts';
import type { InForce } from './hooks/in-force.ts';
import type { Endings, Inventoried } from './hooks/inventoried.ts';
import type { LeaseKind } from './hooks/lease-kind.ts';
import type { Outlets } from './hooks/outlet.ts';
import type { PendingChange, PendingRequest } from './hooks/pending-change.ts';
import type { Recognised } from './hooks/recognised.ts';
import type { RestoredSecrets } from './hooks/restored-secrets.ts';
import type { Revocations } from './hooks/revocations.ts';
import type { Searching } from './hooks/searching.ts';
import type { Synced } from './hooks/synced.ts';
import type { ReadContext } from './operations/contexts.ts';
import type { Operation } from './operations/define-operation.ts';
import type { InRestore, Item, RecordAddress } from './records/in-restore.ts';
import { type Form } from './settings/form.ts';

export interface SecretEvent {
  readonly kind: 'put' | 'delete' | 'undelete' | 'destroy' | 'metadata' | 'purge';
  readonly path: string;
  readonly version: number;
  readonly revision: number;
}

/** A change of one record of an engine. */
export interface RecordChange {
  readonly path: readonly string[];
  /** The record's new value; undefined if it was deleted. */
  readonly value: Uint8Array | undefined;
  readonly revision: number;
}

/**
 * Cheap removal for kinds of records of which thousands may expire within a second. Most need no other cleanup, so a
 * busy node removes them later, many in one transaction.
 */
export interface Leftover {
  /** Whether certainly nothing else has to end with the record. All others are passed to `ended` soon. */
  isAlone(storage: StorageView, namespace: Uuid, path: readonly string[]): boolean;
  /** Removes an expired record on which nothing depends. @returns false if it must be passed to `ended` */
  remove(
    storage: StorageTransaction,
    namespace: Uuid,
    path: readonly string[],
    nowMs: number,
  ): boolean;
}

/** A kind of record that a plug-in stores in each of its mounts. */
export interface RecordKind {
  /** The kind's number. It is part of every record's key, so it must never be changed or reused. */
  readonly number: number;
  /** What an undelete or a restore means for these records. */
  readonly inRestore: InRestore;
  /** The records that a whole restore names. The settings of `NamedRecords` are included, unless an item here matches them. */
  readonly items?: readonly Item[];
  /** The roles that a setting names. If a restore carries the setting forward, those that are newer stay with it. */
  refersTo?(path: readonly string[], value: Uint8Array): readonly RecordAddress[];
  /** For data such as roles: a mount that a restore creates for its keys or passwords gets these records, too. */
  readonly comesWithMount?: true;
  /**
   * For the restore of one mount in its place. `never`: this data is work in progress, which must not run again.
   * `if-missing`: passwords need this mirror, so it returns with them.
   */
  readonly inMerge?: 'never' | 'if-missing';
  /**
   * Where `strongroom export` writes these records, or those from which they follow. It reports every other kind as left
   * behind.
   */
  readonly exportedTo?: 'all' | 'archive' | undefined;
  /** For records that decide what a login gets: the policies in the record. */
  policiesOf?(value: Uint8Array): readonly string[];

  /** The record grants access, and ends when the person who created it (`madeBy`) is offboarded. */
  readonly endsWithMaker?: boolean;

  /** How the list of a compromise counts these credentials. An index of other credentials is not counted. */
  readonly afterLeak?: 'index' | { readonly plural: string; readonly path: string };

  /**
   * Called when the deadline of a record has passed, and again after longer and longer pauses until the record is
   * gone or has a new deadline. To be called again later, it can throw.
   */
  ended?(c: EndedContext, path: readonly string[], value: Uint8Array): Promise<void>;
  /** Whether `ended` changes or revokes credentials at another server. It waits while the mount is on hold. */
  changesOutside?(value: Uint8Array, storage: StorageView): boolean;
  /**
   * If `ended` waits for other servers: how many records are handled at once, in total and in one folder, so that a
   * folder with many records doesn't delay the others.
   */
  readonly atOnce?: { readonly all: number; readonly inFolder: number };
  /** Like `ended`, for a damaged record. The call counts as failed unless the record is repaired or gone afterwards. */
  endedDamaged?(c: DutyContext, path: readonly string[]): Promise<void>;
  /** Deletes what belongs to a damaged record, after an operator has deleted that by its id. */
  droppedDamaged?(
    c: { readonly storage: StorageTransaction; readonly mount: MountRef; readonly nowMs: number },
    name: string,
  ): unknown;
  /** Enables batched removal, for the vault's own records only. `ended` must then check the expiry itself. */
  readonly leftover?: Leftover;
}

/** Periodic work on the leader. Duties run independently of each other, and a new leader continues them. */
export interface Duty {
  readonly name: string;
  /** Does the work. If it throws, it is tried again next time. */
  readonly run: () => Promise<void>;
}

export interface MountOption {
  readonly about: string;
  /** The allowed values; any text if absent. */
  readonly values?: readonly string[];
  /** A pattern for the allowed values, if there are many. */
  readonly form?: RegExp;
}

/** Lets a mount change to another type and keep its data. */
export interface Successor {
  readonly type: string;
  /** The mount option that starts the change. */
  readonly option: { readonly name: string; readonly value: string };
  /** The kind of the records that are converted. */
  readonly kind: number;
  /** The kind of record that marks the change as begun. The old engine checks it at each write (`isGrowing`). */
  readonly closing: number;
  /** Converts a record for the new type. It is called again if the change was interrupted. */
  carry(
    c: { readonly storage: StorageTransaction; readonly mount: MountRef; readonly nowMs: number },
    path: string,
    value: Uint8Array,
  ): void;
}

/** A secrets engine, an auth method, or a group of the vault's own operations. */
export interface Plugin {
  readonly kind: 'secrets' | 'auth' | 'system';
  /** The type of its mounts, and the first part of its operations' names: "kv". */
  readonly type: string;
  /** Another name under which people mount it, if an auth method has the same type. */
  readonly mountedAs?: string;
  /** The names of its built-in database plug-ins, which the catalogue lists. */
  readonly databasePlugins?: readonly string[];
  /** External plug-ins serve its mounts, so people mount it by their names and never by its type. */
  readonly hostsExternal?: true;
  /** Finds external plug-ins for all mounts. Only one plug-in has this. */
  readonly catalogue?: ExternalCatalogue;
  readonly about: string;
  readonly operations: readonly Operation[];
  /** The writes that change no setting, by the last part of their names: "issue". Deletes and patches count, logins don't. */
  readonly actions?: readonly string[];
  /**
   * The console's forms, by the last part of their operations' names. Every setting has one in any case. Without this
   * option, so has each operation below a setting's path.
   */
  readonly forms?: Readonly<Record<string, Form>>;
  /** Lists what a request would change, as far as the caller may know. It yields nothing for unknown operations. */
  readonly changesOf?: (c: ReadContext, request: PendingRequest) => AsyncIterable<PendingChange>;
  /** The plug-in's own error codes, each of which begins with its type. */
  readonly errors?: Readonly<Record<string, ErrorTraits>>;
  /** All kinds of records that the plug-in stores. They are deleted with the mount. */
  readonly records?: Readonly<Record<string, RecordKind>>;
  readonly mountOptions?: Readonly<Record<string, MountOption>>;
  readonly successor?: Successor;
  /** Writes what a new mount needs. @throws StrongroomError to refuse the mount. */
  mounted?(storage: StorageTransaction, mount: MountRef, nowMs: number): void;
  /** @throws StrongroomError if a mount's records cannot return, because other roles have taken over its accounts. */
  requireUndeletable?(storage: StorageView, mount: MountRef): Promise<void>;
  /** Finds keys in HSMs for its mounts (`MountRef.managedKey`). */
  readonly managedKeys?: ManagedKeys;
  readonly duties?: readonly Duty[];
  /** The kinds of leases that the plug-in issues, by the name that is passed to `issueLease`. */
  readonly leases?: Readonly<Record<string, LeaseKind>>;
  /** What the plug-in takes from the snapshot of another vault, by the kind of items. */
  readonly importers?: Readonly<Record<string, Importer>>;
  /** The records that people can search by their names. */
  readonly searching?: Searching;
  /** How the engine's secrets appear in the inventory. */
  readonly inventory?: Inventoried;
  /** Finds what will expire in a mount, so that people can be warned. */
  readonly endings?: Endings;
  /** The plug-in's cryptographic keys and CAs, for the register of keys. */
  readonly keys?: DeclaredKeys;
  /** Says which of the engine's values still work. A leak is over when the leaked value isn't among them. */
  readonly inForce?: InForce;
  /** Which certificates the engine has revoked, so that no login accepts them. */
  readonly revocations?: Revocations;
  /** The engine's values that can be recognised when they leak. */
  readonly recognised?: Recognised;
  readonly restoredSecrets?: RestoredSecrets;
  /** The engine's secrets that can be copied to other stores. */
  readonly copied?: Synced;
  /** Everything in the plug-in that keeps sending secrets to an address that a caller chose. */
  readonly outlets?: Outlets;
  /** Returns the other paths whose readers can get values of the secret at `path`. All are as in policies, below the mount. */
  alsoReadAt?(
    c: { readonly storage: StorageView; readonly mount: MountRef },
    path: string,
  ): readonly string[];
  readonly watching?: {
    /** The kind of record whose changes are reported. */
    readonly kind: number;
    /** The path for the audit log, made of the fields `mount` and `path`. */
    readonly pathTemplate: string;
    /** The path that a watcher must be allowed to read. */
    policyPath(mount: MountRef, folder: string): string;
    /** The path of the value itself, if it is different. Anyone who may read it may also learn that it changed. */
    valuePath?(mount: MountRef, path: string): string;
    /**
     * For records that are not stored under their secret's name: returns the path of a secret's record, if it has one.
     * Such secrets can only be watched by name.
     */
    readonly recordPath?:
      | ((
          c: { readonly storage: StorageView; readonly mount: MountRef },
          path: string,
        ) => string | undefined)
      | undefined;
    events(change: RecordChange): readonly SecretEvent[];
  };
}
