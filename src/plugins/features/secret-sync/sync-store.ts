import { type Clock, type OwnIdentity, type Reach } from '../../../lib/index.ts';
import type { MessageOf } from '../../../vault/index.ts';
import type { StoreRequests } from './store-requests.ts';
import type { connectionFields } from './sync-messages.ts';

/** A copy as the store has it. */
export interface FoundSecret {
  /**
   * The id that `write` has put on the copy; undefined if somebody else created it. A store without marks returns the
   * creation time, or another value that a new copy of the same name doesn't share.
   */
  readonly mark: string | undefined;
  /** Changes whenever somebody changes the value. */
  readonly revision: string;
  /** The store's own id of the copy, if it needs one. */
  readonly id?: string;
  /** How the copy differs from the destination's settings, such as "is not protected". `write` corrects it. */
  readonly deviation?: string | undefined;
  /** Whether the store has deleted the copy, and only reserves its name. */
  readonly isDeleted?: boolean;
}

/** The wanted name and content of a copy. */
export interface WantedSync {
  readonly name: string;
  readonly value: string;
  readonly version: number;
  /** The fields of the secret, for stores that keep them apart. With one copy for each field, there is only that one. */
  readonly fields: Readonly<Record<string, string>>;
  /** Distinguishes the vault's copies from everything else in the store. */
  readonly mark: string;
  readonly tags: Readonly<Record<string, string>>;
}

/** The requests for a location at another store that holds copies. All methods throw `StoreFailure`. */
export interface StoreClient {
  /** Whether the store can mark copies. Otherwise, the vault relies on its own record of what it has created. */
  readonly hasMarks: boolean;
  /**
   * @param mark of the vault's copy, which the store may have put somewhere else.
   * @returns undefined only if the store itself says that there is no such copy.
   */
  find(name: string, mark: string): Promise<FoundSecret | undefined>;
  /**
   * Creates or replaces a copy.
   * @param found what `find` has returned.
   */
  write(copy: WantedSync, found: FoundSecret | undefined): Promise<void>;
  /** Deletes a copy. Does nothing if it is gone. */
  remove(name: string, found: FoundSecret): Promise<void>;
  /** For stores whose revisions are digests of the value: the revision that this copy will have. */
  revisionOf?(copy: WantedSync): string;
}

/** A store whose changes are read back: `write` and `remove` return only after the store has shown their effect. */
export interface SyncStore extends Omit<StoreClient, 'write'> {
  write(copy: WantedSync, found: FoundSecret | undefined): Promise<FoundSecret>;
}

export const granularities = ['secret-path', 'secret-key'] as const;
/** One copy for each secret, or one for each of its fields. */
export type Granularity = (typeof granularities)[number];

/** The fields of a destination that say where the copies are, and with which credentials. */
export type Connection = MessageOf<typeof connectionFields>;

export type ConnectionField = keyof Connection;

export interface StoreDeps {
  readonly requests: StoreRequests;
  /** A keyed digest, which reveals nothing about the value. */
  readonly digest: (value: string) => string;
  /** The addresses that may be contacted, for store clients that send their requests themselves. */
  readonly reach: Reach;
  /** The addresses that may be asked for access tokens. The destination's allowed networks don't limit them. */
  readonly issuers: Reach;
  readonly signal: AbortSignal;
  readonly clock: Clock;
}

/** A kind of store, such as GitHub. Everything about it is in one file. */
export interface StoreKind {
  /** The store's connection settings, besides those that all stores have. */
  readonly fields: readonly ConnectionField[];
  /** Fields that decide who gets the copies. They can't change while there are copies. */
  readonly location: readonly ConnectionField[];
  /** Credentials that select an account, and so decide who gets the copies. Changing them needs more rights. */
  readonly account?: readonly ConnectionField[];
  readonly granularity: Granularity;
  /** The default template for names. */
  readonly template: { readonly [Each in Granularity]: string };
  /** @returns the reason why the fields are unusable, if there is one. */
  faultOf(connection: Connection): string | undefined;
  /** The URL to which the copies are sent. */
  addressOf(connection: Connection): string;
  /** Whether the store is called with the node's own identity at its cloud. */
  usesNode?(connection: Connection): OwnIdentity | undefined;
  /** Reduces a name to the characters that the store accepts. */
  nameOf(text: string): string;
  open(connection: Connection, deps: StoreDeps): StoreClient;
}
