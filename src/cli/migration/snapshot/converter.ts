/** What converters are written with. A converter reads the old entries of one mount, and says what to store here. */
import { errorMessage, type Payload, plainNumber, StrongroomError } from '../../../lib/index.ts';
import type { OldEntry, OldStorage } from './reader/old-storage.ts';

export interface Converter {
  /**
   * The entries of the mount that it converts, or that nobody needs, such as indexes: whole paths, and folders that end
   * with "/". All other entries are reported as left out.
   */
  readonly knows: readonly string[] | ((mount: OldMount) => readonly string[]);
  /** For built-in mounts: the same for the namespace's entries, such as "sys/policy/". */
  readonly knowsInNamespace?: readonly string[];
  /** The mount may have existed here before, so a write first reads what it would replace. */
  readonly isShared?: true;
  /** It converts the engine's leases (`leaseItems`). Otherwise they are reported as left out. */
  readonly hasLeases?: true;
  /**
   * Yields the mount's items, each after those that it needs. It must yield the same items for the same entries, because
   * only items that have changed are imported again. Items that an earlier snapshot had and this one lacks are removed.
   */
  convert(mount: OldMount): Iterable<Item> | AsyncIterable<Item>;
}

/** An engine or auth method of the old vault. */
export interface OldMount {
  /** The mount's path as in requests, such as "secret", "auth/approle" or "identity". */
  readonly at: string;
  readonly type: string;
  readonly accessor: string;
  readonly options: Readonly<Record<string, string>>;
  /** The folder in which some engines store their entries. */
  readonly backendUuid: string;
  readonly storage: OldStorage;
  readonly namespace: OldNamespace;
}

export interface OldNamespace {
  /** The path without slashes at its ends; "" for the root. */
  readonly path: string;
  /** The id in the old vault; "root" for the root. */
  readonly id: string;
  /** All entries of the namespace: "sys/…", "core/…" and those of its mounts. */
  readonly storage: OldStorage;
  /** All mounts, also the built-in ones and those that aren't imported. */
  readonly mounts: readonly OldMount[];
  readonly parent: OldNamespace | undefined;
  /** The paths of the mounts that exist here by now. */
  readonly arrived: Set<string>;
  /** The product that wrote the snapshot. Some numbers and paths differ between the two. */
  readonly product: 'openbao' | 'vault';
  /** The accessor that an auth method has here, which is nearly always its old one; undefined if it isn't imported. */
  accessorHere(accessor: string): string | undefined;
}

export type Item = WriteItem | RecordItem | LeftItem;

interface AnyItem {
  /** The kind of items in the report, in the plural: "roles". With "", the item isn't counted. */
  readonly what: string;
  /** Without the item, logins would be less protected, so no auth method is imported. A function is called if it is missing. */
  readonly guardsLogins?: true | (() => boolean);
}

/** A POST to Vault's HTTP API of this cluster. */
export interface WriteItem extends AnyItem {
  readonly kind: 'write';
  /** The path below the mount. */
  readonly path: string;
  readonly body: Payload;
  /** No DELETE is sent to `path` if a newer snapshot lacks the item, because the path has none. */
  readonly stays?: true;
  /**
   * With this, fields that the cluster ignores are reported. If true, the item is then deleted, and also if a change of
   * it is refused, because what remains may allow more than the old vault does.
   */
  readonly grantsAccess?: boolean;
  /** For something that every cluster has: whether it is still as the cluster has made it, so that it can be replaced. */
  readonly isUntouched?: (here: Payload) => boolean;
}

/** Data that the API can't set. The server passes it to the `Importer` that a plug-in declares under this name. */
export interface RecordItem extends AnyItem {
  readonly kind: 'record';
  /** The plug-in's type, a dot, and the key in its `importers`: "userpass.user". */
  readonly importer: string;
  /** Identifies the item among those of its importer in the mount. It appears in reports, so it must not be secret. */
  readonly name: string;
  /** JSON of up to 2 MiB. */
  readonly value: object;
}

/** Something that isn't imported. */
export interface LeftItem extends AnyItem {
  readonly kind: 'left';
  /** The path below the mount, for people. */
  readonly path: string;
  readonly why: string;
  /** What the user can do about it. */
  readonly next?: string;
  /** It is never imported on purpose, like a root token, so it doesn't make the command fail. */
  readonly isExpected?: true;
  /** The number of things that this item stands for; default 1. */
  readonly count?: number;
}

/** Converts each entry of a folder. If `convert` throws, that entry alone is left out. */
export function* eachEntry(
  storage: OldStorage,
  folder: string,
  what: string,
  convert: (entry: OldEntry) => Item | readonly Item[] | undefined,
): Generator<Item> {
  for (const entry of storage.entries(folder)) {
    let items: readonly Item[];
    try {
      items = [convert(entry) ?? []].flat();
    } catch (error) {
      items = [{ kind: 'left', what, path: folder + entry.name, why: whyUnreadable(error) }];
    }
    yield* items;
  }
}

/** The reason for a failed conversion. Only our own messages are shown, because others may quote a secret. */
export function whyUnreadable(error: unknown): string {
  return error instanceof StrongroomError
    ? errorMessage(error).replace(/^Cannot read the snapshot: /, '')
    : 'it has a format that this release does not know';
}

/** Converts a duration of Go, which is in nanoseconds. */
export function msOfNs(ns: number | undefined): number {
  return Math.round(Number(plainNumber(ns ?? 0)) / 1e6);
}

/** Converts a time of Go. Its zero time, in the year 1, becomes 0. */
export function msOfTime(text: string | undefined): number {
  return Math.max(0, Date.parse(text ?? '') || 0);
}

/** The lower of two limits; 0 means no limit. */
export function lesser(a: number, b: number): number {
  return Math.min(a || b, b || a);
}
