import type { Payload } from '../../../lib/index.ts';
import type { ReadContext } from '../operations/contexts.ts';
import { type ReadIn } from '../records/record-store.ts';
import { type Credentials } from './credentials.ts';

/**
 * Declares that an operation writes a whole setting, such as a role (docs/design/settings.md). The operations that read,
 * patch and delete it are found at the same path, and its list at the folder above.
 */
export interface Setting {
  /** The names of those operations, if they have other paths. */
  readonly readBy?: string;
  readonly listedBy?: string;
  readonly deletedBy?: string;
  /** The operation that changes an existing one, if this write only creates it. Fields that it lacks are permanent. */
  readonly updatedBy?: string;
  /** If its path has a generated id: the fields by which a write without that id finds or creates it. */
  readonly identifiedBy?: readonly string[];
  /** The names of other operations that change it, such as those for a single field. */
  readonly alsoChangedBy?: readonly string[];
  /** If one of those operations also changes other kinds: whether a request is for this one. */
  concerns?(operation: string, request: Payload): boolean;
  /** The fields of its read that name it in addition to the path, such as a version. */
  readonly alsoNamedBy?: readonly string[];
  /**
   * Returns the request that reads the target of a write, if the write names it with other fields. It is called before
   * and after the write. Undefined means that the target doesn't exist.
   */
  targetOf?(
    c: ReadContext,
    request: Payload,
    response?: Payload,
  ): Payload | undefined | Promise<Payload | undefined>;
  /** If it can be renamed. Rules for its id and its present name also limit its history under earlier names. */
  readonly renamed?: {
    idOf(c: ReadContext, target: Payload): string | undefined;
    pathsOf(c: ReadContext, id: string): readonly string[];
  };
  /** Replaces the read's handler where that would read too much for a transaction. Undefined: the handler runs. */
  read?(c: ReadContext, target: Payload): Payload | undefined;
  /** For a role or group that needs more than its values to return after a deletion. */
  readonly undelete?: {
    /** Saves what no read shows or no write takes, such as an id. The write's handler gets it as `c.undeleted`. */
    save(c: ReadContext, target: Payload): Payload;
    /** Returns the values that must differ now, and says what does not return. */
    adapt?(
      c: Pick<ReadContext, 'storage' | 'namespace'>,
      values: Payload,
      saved: Payload,
    ): Adapted | Promise<Adapted>;
    /** Returns what its deletion has ended in other settings. */
    ended?(
      c: Pick<ReadContext, 'storage' | 'namespace'>,
      saved: Payload,
    ): Promise<readonly EndedTie[]>;
  };
  /** For an entity or group: what its read shows and its deletion ends, besides its values. The history records it. */
  readonly ties?: (c: ReadContext, target: Payload) => IdentityTies | undefined;
  /** Returns the fields that the read shows under other names or in other forms than the write takes them. */
  writtenAs?(response: Payload): Payload;
  /**
   * Returns the stored record that a request writes, with its credentials; undefined if there is none. It blanks fields
   * that change with every write, because the history would take them for a new credential.
   */
  stored?(c: ReadIn<'mount'> & ReadIn<'namespace'>, request: Payload): object | undefined;
  /** Where it is stored, if it has a record of its own. Restores then name it, and leave it deleted or narrowed. */
  readonly record?: {
    readonly kind: number | undefined;
    readonly noun: string;
    /** For a mount's only setting of its kind: the record's name, and the values in force without it. */
    readonly only: string | undefined;
    readonly defaults: object | undefined;
  };
  /** Rejects an invalid name without reading anything, so that a file can be checked first. @throws StrongroomError */
  checkName?(name: string): void;
  /** It configures or names keys, which other operations generate. So a file must neither create nor delete it. */
  readonly isOfKeys?: true;
  /** Returns the fields that make a write remove what `values` lacks, if it would otherwise merge them with `current`. */
  resets?(values: Payload, current: Payload): Payload;
  /**
   * The values of the fields that a first write leaves out, unless they are empty or the field has a `default`.
   * A function gets the fields that are set, with those of the path.
   * For a value that the vault generates or looks up, it returns the `current` one.
   */
  readonly defaults?: Payload | ((values: Payload, current: Payload) => Payload);
  /** The field of its read with the generated id by which other settings refer to it; by default they use its name. */
  readonly referredBy?: string;
  /** The fields that rotations or users change later. A file writes them again only if the field `account` changes. */
  readonly rotated?: { readonly fields: readonly string[]; readonly account?: string };
  /**
   * Says which credential on another server a write replaces at once, such as "the account's password"; undefined if none.
   * @param current undefined if the write creates the setting.
   */
  rotatesNow?(values: Payload, current: Payload | undefined): string | undefined;
  /** The names of those that exist without a write. */
  readonly builtIn?: readonly string[];
  /** The creation of what it names may create it, too, with a default. */
  readonly isImplied?: true;
  /** A field that the values lack differs from an empty one, so a rollback doesn't send it. */
  readonly omitsUnset?: true;
  readonly credentials?: Credentials;
  /** For a write that resets omitted fields: those that limit something. They stay until a write names them. */
  readonly restrictions?: readonly string[];
  /**
   * The restrictions that a write resets after all, because their stored values allow more, or don't fit the request.
   * @param current the stored values, in the form of a request.
   */
  readonly lapsing?: (current: Payload, request: Payload) => readonly string[];
  /** The restrictions that Terraform's provider removes by omitting them, after its plan has shown that. */
  readonly omittedByTerraform?: readonly string[];
  /** Fields that the vault changes by itself, or that steer only one write. Histories and files leave them out. */
  readonly transient?: readonly string[];
  /** The fields that name other settings, each with the operation that writes those. */
  readonly refersTo?: Readonly<Record<string, string>>;
}

export interface IdentityTies {
  readonly id: string;
  /** The groups to which people had added it. */
  readonly groupIds: readonly string[];
  /** The names of its aliases, by the accessors of their auth methods. */
  readonly aliases: Readonly<Record<string, string>>;
}

/** A tie grants access, so it returns only by further requests of the caller. */
export interface EndedTie {
  /** The warning if it does not return. */
  readonly lost: string;
  /** It lets people in, so it stays lost if an earlier tie does, which may have restricted them. */
  readonly needsOthers?: true;
  /** Absent if it must not return. @param written the response of the setting's write. @throws StrongroomError */
  restore?(
    send: (operation: string, request: Payload) => Promise<Payload>,
    written: Payload,
  ): Promise<unknown>;
}

interface Adapted {
  readonly values?: Payload;
  readonly warnings: readonly string[];
}
