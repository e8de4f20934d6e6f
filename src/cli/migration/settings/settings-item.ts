import type { Payload } from '../../../lib/index.ts';
import type { SourceVault } from '../source-vault.ts';
import type { TargetVault } from '../target-vault.ts';

/** An item with a few settings, such as a role, a policy or an engine. */
export interface SettingsItem<Settings extends Payload = Payload> {
  /** The item's name in reports, such as "auth/approle/role/web". */
  readonly path: string;
  /**
   * Reads the settings from the source, as the target should have them. Undefined if the source has deleted the item.
   */
  readSource(): Promise<Settings | undefined>;
  /** Reads the current settings from the target. */
  readTarget(): Promise<Settings | undefined>;
  /** @returns the fields that the target doesn't know, if the settings were sent as they are. */
  write(settings: Settings, isNew: boolean): Promise<readonly string[] | void>;
  /** What has to be done at the cut-over. It is known once `readSource` has run. */
  readonly postponed?: Advice | undefined;
  /**
   * The path of the item that creates this one automatically. If an import created that item, it created this one, too.
   */
  readonly partOf?: string;
  /** Whether a person has to supply a part of the item. It is known once `readSource` has run. */
  readonly isByHand?: boolean;
  /** Why the item cannot be imported. It is known once `readSource` has run. */
  readonly obstacle?: Advice | undefined;
}

export interface Advice {
  readonly why: string;
  readonly next: string;
}

/** The items of one kind, such as the roles of one auth method. */
export interface ItemSet {
  /** The set's name in reports, such as "auth/approle/role/*". */
  readonly name: string;
  items(): AsyncIterable<SettingsItem> | Iterable<SettingsItem>;
  /** Advice that is printed once if a person has to complete any new item. */
  readonly byHand?: Advice | undefined;
}

export interface Sides {
  readonly source: SourceVault;
  /** The target of the import. */
  readonly settings: TargetVault;
}
