/**
 * Kinds of records that the vault itself stores in the mounts of engines. The engines' own kinds have lower numbers. On
 * disk: never renumber.
 */
export const mountedKind = {
  /** Leases, by the requested path below the mount, followed by random characters. */
  lease: 255,
  /** Leases that couldn't be ended after many attempts, under the same path. */
  stuckLease: 254,
  /** Names with failed logins at an auth method, by the hash of the name. */
  guessedNames: 253,
  /** The encryption context of a seal-wrapped mount's responses to retries. Nothing is stored here. */
  receipt: 252,
  /** Leases that wait for a server that doesn't respond, by the server's id and the lease's path. */
  waitingLease: 251,
  /** Servers that don't respond, by id. Each is due at its next attempt. */
  awayServer: 250,
  /** Digests of leaked values, by the path below the mount and the version. */
  leakedValue: 249,
  /** The hold of an imported mount until the cut-over, and the records that wait for it. */
  hold: 240,
  /** What an import has stored in the mount, by the hash of each item's name. */
  importNote: 241,
  /** The records of deleted keys, by the suffix of their item's id, their kind and their path. */
  deletedKey: 242,
  /** An empty record in a deleted mount that waits. It tells watches and indexes of the deletion. */
  removal: 243,
  /** The versions of each setting, by the hash of its path. The vault's own settings have this kind, too. */
  settingHistory: 244,
  /** The values of deleted roles and groups, by the suffix of their item's id. */
  savedSetting: 245,
} as const;

/** A lease that an engine issued. */
export interface LeaseRecord {
  /** The name of the lease's kind in the engine's `leases`. */
  readonly kind: string;
  /** Data that the engine needs to renew or revoke the lease. */
  readonly data: unknown;
  /**
   * `making`: stored before anything is created outside the vault, so that nothing exists there without a lease.
   * `ending`: the lease was ended early, and can't be renewed.
   */
  readonly state: 'making' | 'live' | 'ending';
  readonly issuedAtMs: number;
  readonly endsAtMs: number;
  readonly ttlMs: number;
  /** The lease's maximum lifetime, counted from `issuedAtMs`. */
  readonly maxTtlMs: number;
  readonly renewable: boolean;
  /** When the lease was last renewed; 0: never. */
  readonly renewedAtMs: number;
  /** The token that the lease ends with, if any: its namespace (hex) and hash. */
  readonly token?: { readonly namespace: string; readonly hash: string };
  /** The region of the node at which the holder obtained or last renewed the lease. */
  readonly region?: string | undefined;
  /** The networks of the tenant's profile when the lease was issued. Its revocation may still use them. */
  readonly networks?: readonly string[] | undefined;
  /** Set if the lease comes from a deleted namespace: the networks of its profile at that time, which may be none. */
  readonly movedUnder?: readonly string[];
  /** For an expired lease that waits for its region: when it is checked again. */
  readonly deferredUntilMs?: number;
  /** The server that didn't respond when the lease was revoked. */
  readonly waitsFor?: string;
  /** The entity that received the lease, if no stored token says so. */
  readonly entityId?: string;
  /** The agent that received the lease for that entity. */
  readonly actorId?: string;
  /** Another vault has issued the lease, and revokes it until the cut-over. */
  readonly isImported?: true;
  /** The number of failed attempts to revoke the lease. */
  readonly failures?: number;
  /** Reason of the last failure. */
  readonly why?: string;
}
