import type { Cancellation } from '../../../lib/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { ReadContext } from '../operations/contexts.ts';

/** The facts by which the inventory filters and sorts secrets. They are only numbers, to save memory. */
export interface SecretFacts {
  readonly createdAtMs: number;
  /** When the secret's current value was written. */
  readonly changedAtMs: number;
  /** When the current value expires; 0: never. A time in the past means that there is no value any more. */
  readonly endsAtMs: number;
  /** Whether the secret has an owner; undefined if this engine has no owners. */
  readonly isOwned: boolean | undefined;
}

/** Everything that the inventory shows about a secret, except for its readers. */
export interface DescribedSecret extends SecretFacts {
  readonly owner: string;
  /** The author of the secret's current value; "" if unknown. */
  readonly changedBy: string;
  /** The secret's current version; 0 if it has none. */
  readonly version: number;
  /** When the vault last rotated the secret; 0: never. */
  readonly rotatedAtMs: number;
  /** When the next rotation is due; 0: none is planned. */
  readonly rotatesAtMs: number;
}

/** Where the inventory finds an engine's secrets. */
export interface InventoryScope {
  readonly storage: StorageView;
  readonly mount: MountRef;
  readonly nowMs: number;
}

/** How an engine's secrets appear in the inventory. */
export interface Inventoried {
  /** Describes the secret at `path` below the mount; undefined if there is none. */
  describe(at: InventoryScope, path: string): DescribedSecret | undefined;
  /** Why the vault hasn't rotated a secret; "" if there is no problem. Only called for secrets that are shown. */
  whyUnchanged?(c: ReadContext, mount: MountRef, path: string): Promise<string>;
  /** Lists all secrets of an engine that has only a few and no search by name. */
  readonly few?: {
    list(at: InventoryScope): AsyncIterable<string>;
    /** The path whose policies decide who may see a secret in the inventory. */
    policyPath(mount: MountRef, path: string): string;
  };
}

/** Something that will expire and that no program renews. */
export interface Ending {
  readonly kind: 'secret' | 'certificate' | 'kmip-certificate' | 'secret-id' | 'token';
  /** The full path of the expiring item, including the mount. */
  readonly path: string;
  /** The permission that is needed to see the item. */
  readonly seenBy: {
    readonly path: string;
    readonly capability: 'read' | 'list';
    readonly sudo?: true;
  };
  /** A name for people, such as the names in a certificate. */
  readonly name: string;
  readonly owner: string;
  readonly createdAtMs: number;
  readonly endsAtMs: number;
}

/** At least everything in a mount that expires before `untilMs`, sorted by time if that is cheap. */
export type Endings = (
  at: InventoryScope & { readonly signal: Cancellation },
  untilMs: number,
) => AsyncIterable<Ending>;
