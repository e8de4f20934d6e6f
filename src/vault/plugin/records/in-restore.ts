/**
 * How a kind of record declares what going back in time means for it. A rule compares one record in a source state with
 * the same record in a target state, and describes what the target lacks. See docs/design/going-back.md.
 */
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { DutyContext } from '../hooks/duty-context.ts';
import type { RecordsDeliveries } from '../hooks/outlet.ts';

export type InRestore =
  /** Ordinary data, which goes back. */
  | 'data'
  /** An index or another dependent record. The rules of the kind with this number move it. */
  | { readonly partOf: number }
  /** A setting or note that mirrors need. Those that the target lacks are copied before the mount's first mirror. */
  | { readonly partOf: number; readonly isBrought: true; readonly isNeededBy?: IsNeededBy }
  | (RestoreRules & { [One in Meaning]: Required<Pick<RestoreRules, One>> }[Meaning]);

export type Meaning = 'key' | 'mirror' | 'revocation';

/**
 * A noun, and a path in policies. There, `{name}` is the record's path, and `{first}` and `{last}` are single segments.
 * Nothing else of it is ever shown, because it may be the hash of a credential.
 */
export type Label = readonly [noun: string, policyPath: string];

/** Records as people know them. A whole restore names them, and only counts all others. */
export interface Item {
  readonly label: Label;
  /** The first segment of their paths, if their kind also has other records. */
  readonly only?: string | undefined;
  /** By default they are settings. */
  readonly sort?: 'secret' | 'credential';
  /** Their name, if it is not their path; undefined if they have none. */
  nameOf?(path: readonly string[], value: Uint8Array): readonly string[] | undefined;
  /** For a setting with passwords: their server. If a restore leaves the mount with another, no exception brings it back. */
  serverOf?(c: MountState, value: Uint8Array): string | undefined;
  /** With `serverOf`: the kinds of records whose rules can replace that server. */
  readonly serverKinds?: readonly number[];
  /** With `serverOf`: whether two states reach the same server, although their settings for it differ. Undefined if it may have moved. */
  sharesServer?(one: MountState, other: MountState, value: Uint8Array): boolean | undefined;
  /** With `serverOf`: whether the source has deleted its server, and the target has a different one. */
  hadOtherServer?(source: MountState, target: MountState, value: Uint8Array): boolean;
  /** With `serverOf`: whether a record manages accounts that another version of it, or its deletion, gives up. */
  readonly losesAccounts?:
    | ((value: Uint8Array, other: Uint8Array | undefined) => boolean)
    | undefined;
  /** Their rule of revocations in a whole restore. A restore of their mount still sets them back. */
  readonly stays?: RestoreRule;
}

export interface RestoreRules {
  /** The record holds key material that cannot be made again. */
  readonly key?: KeyRule;
  /** The record follows something outside the vault, such as a password, an account or a counter. */
  readonly mirror?: MirrorRule;
  /** The record grants or restricts access, so an older version may allow more. */
  readonly revocation?: RevocationRule;
}

export interface RestoreRule {
  /**
   * Returns undefined if the target lacks nothing, which must be so after the change was carried. It is called for each
   * record of the source that differs in the target. A mirror or revocation also gets those that the source has deleted.
   */
  compare(pair: RecordPair): Change | undefined | Promise<Change | undefined>;
}

export interface KeyRule extends RestoreRule {
  /** The secret material in a record, in any stable form; empty if it has none. It is called at each write. */
  material(path: readonly string[], value: Uint8Array): readonly (string | Uint8Array)[];
  describe(c: MountState, path: readonly string[], value: Uint8Array): Described;
  /** Set if rotations discard material that nobody needs again, so that only a deletion is a loss. */
  readonly dropsOldMaterial?: true;
  /** The other records that `compare` and its change read from the source, such as the key's settings. */
  needs?(
    c: MountState,
    path: readonly string[],
    value: Uint8Array,
  ): readonly RecordAddress[] | Promise<readonly RecordAddress[]>;
  /** Removes a record's material as the source did, unless another record needs it. By default the record is deleted. */
  remove?(
    c: MountState<StorageTransaction> & { readonly source: MountState; readonly nowMs: number },
    path: readonly string[],
    value: Uint8Array,
  ): void | Promise<void>;
}

/** In a take-back: whether a record that the restore revived has to stay for a newer lease or password of its mount. */
type IsNeededBy = (revived: RecordPair, newer: RecordAddress) => boolean;

export interface MirrorRule extends RestoreRule {
  /** By default nothing needs it. */
  readonly isNeededBy?: IsNeededBy | undefined;
  /** The static role of a password. A take-back drops both if the restore has revived the role, even after a rotation. */
  readonly roleOf?:
    | ((c: MountState, path: readonly string[]) => RecordAddress | undefined)
    | undefined;
  /** For a record with a password or another credential of an outside server. */
  readonly password?: PasswordRule;
  /**
   * For a counter that must never go back: called for each record after every whole restore.
   * @param replaced the record before the restore; undefined if there was none, or it is unknown.
   */
  continueCounter?(
    c: RestoredMount<StorageTransaction>,
    path: readonly string[],
    replaced: Uint8Array | undefined,
  ): void;
}

export interface PasswordRule extends Pick<KeyRule, 'material'> {
  describe(
    c: MountState,
    path: readonly string[],
    value: Uint8Array,
  ): Described | Promise<Described>;
  /** Whether an outside server knows this password at all; by default it does. */
  isKnownOutside?(c: MountState, path: readonly string[]): boolean;
  /** The command that stores or sets a working password. */
  readonly repair: (mount: string, described: Described) => string;
  /**
   * Logs in with the stored password, and changes nothing at the server. Absent if the server offers no way to try.
   * @returns false if the server refuses it. @throws StrongroomError if the server cannot tell.
   */
  readonly works?: (
    c: DutyContext & RecordsDeliveries,
    path: readonly string[],
    value: Uint8Array,
  ) => Promise<boolean>;
}

export interface RevocationRule extends RestoreRule {
  /**
   * For credentials that can be used up: whether a snapshot may bring back an older version of this one, even if
   * nothing is carried forward. Credentials that no longer exist are never brought back.
   */
  isUnspent?(c: RestoredMount<StorageView>, path: readonly string[], value: Uint8Array): boolean;
  /**
   * For records whose policies add up at a login: whether the one with this name counts for a user. By default a login
   * has only the record of its own user or role.
   */
  readonly appliesTo?: (name: string, user: string) => 'yes' | 'maybe' | 'no';
}

/** One mount in one state. */
export interface MountState<Storage = StorageView> {
  readonly storage: Storage;
  readonly mount: MountRef;
}

/** A mount during a whole restore, when its entry may already be gone. */
interface RestoredMount<Storage> {
  readonly storage: Storage;
  readonly mount: Pick<MountRef, 'area'>;
  readonly nowMs: number;
}

export interface RecordAddress {
  readonly kind: number;
  readonly path: readonly string[];
}

/** A key or password as people know it. The records of one key have the same description. */
export interface Described {
  /** Such as "transit key". */
  readonly noun: string;
  readonly name: string;
  /** Its path in policies, below the mount. */
  readonly policyPath: string;
}

/** One record in both states. The value is undefined where the record is absent, or damaged in the target. */
export interface RecordPair extends RecordAddress {
  readonly source: MountState & { readonly value: Uint8Array | undefined };
  readonly target: MountState & { readonly value: Uint8Array | undefined };
  /** False if the target's record was written after the two states parted. */
  readonly isSourceLater: boolean;
  /** The same for another record of the target's mount. */
  isSourceLaterAt(record: RecordAddress): Promise<boolean>;
  /** Set if a backup adds what a served mount lacks. `copy` then refuses to replace or delete a record. */
  readonly onlyAdds: boolean;
  /** With `onlyAdds`: a static role may get a server that has another address than its last one. */
  readonly followsMoves: boolean;
  /** The name that the operator has chosen for a key. */
  readonly newName: string | undefined;
  readonly nowMs: number;
}

export interface Change {
  /** The thing and what happened to it, without secrets: "entity alice, disabled". */
  readonly what: string;
  /** Its path in policies, below the mount. */
  readonly policyPath: string;
  /** The name that a key gets, because its own is taken. */
  readonly renamedTo?: string | undefined;
  /** A whole restore sees to it even if nothing is carried forward. */
  readonly isAutomatic?: boolean;
  /** `carry` makes only one step, so the record is then compared again. */
  readonly isPartial?: boolean;
  /** Writes the change in one transaction. Absent if the change can only be reported. */
  readonly carry?: ((c: CarryContext) => void | Promise<void>) | undefined;
  /** For a setting: the records that move with it, and differ. */
  readonly parts?: readonly SettingPart[];
}

export interface SettingPart extends RecordAddress {
  /** Whether it also belongs to the source's version of the setting. */
  readonly isRetained: boolean;
}

/** The target, in a transaction. */
export interface CarryContext extends MountState<StorageTransaction> {
  /** Makes a record what it is in the source, with its deadline. It is deleted if the source lacks it. */
  copy(kind: number, path: readonly string[]): Promise<void>;
  /** Like `copy`, unless the target has the record. */
  copyIfAbsent(kind: number, path: readonly string[]): Promise<void>;
  /** Writes a record and leaves its deadline as it is. */
  write(kind: number, path: readonly string[], record: object): Promise<void>;
}

/** The rules of a kind. Data and dependent records have none. */
export function rulesOf({ inRestore }: { readonly inRestore: InRestore }): RestoreRules {
  return inRestore === 'data' || 'partOf' in inRestore ? {} : inRestore;
}
