import type { PolicyRule } from '../policy/policy-rule.ts';

/** A token as stored, under its keyed hash. The token itself is never stored. */
export interface TokenRecord {
  /** Set for a batch token, which contains this record instead of being stored. */
  readonly type?: 'batch';
  /** For a batch token: the barrier's `secretsVersion` when it was verified; absent: 0. */
  readonly secretsVersion?: number;
  readonly accessor: string;
  /** Keyed hash of the parent and its namespace (hex); absent for an orphan. */
  readonly parent?: { readonly namespace: string; readonly hash: string };
  /** Number of ancestors. It is limited, because each request checks all of them. */
  readonly depth: number;
  readonly policies: readonly string[];
  readonly path: string;
  readonly meta: Readonly<Record<string, string>>;
  readonly displayName: string;
  /** Uses left; 0: unlimited. `SPENT`: the last use was taken. */
  readonly usesLeft: number;
  readonly createdAtMs: number;
  /** When the token expires; 0: never. */
  readonly expiresAtMs: number;
  readonly creationTtlMs: number;
  readonly explicitMaxTtlMs: number;
  readonly periodMs: number;
  readonly renewable: boolean;
  /** Limit on the lifetime with all renewals, or on each period of a periodic token; absent: the default. */
  readonly maxTtlMs?: number;
  /** The networks from which the token may be used. */
  readonly boundCidrs?: readonly string[];
  /** The role that the token was created with. */
  readonly role?: string;
  /** With a role, the period that its creator requested, 0 for none. Absent in older records, where it is unknown. */
  readonly askedPeriodMs?: number;
  /** The login name as the auth method spells it, if the login path contains one. */
  readonly loginName?: string;
  /** The role of the token's login, if a quota counts tokens by role. */
  readonly countedRole?: string;
  /** The mount of the auth method that issued the token, which ends with that mount. */
  readonly issuer?: {
    readonly namespace: string;
    readonly path: string;
    readonly mount: string;
    readonly incarnation?: string;
    /** See `TokenGrant.userCreatedAtMs`. */
    readonly userCreatedAtMs?: number | undefined;
  };
  /** For a batch token: the incarnation of its namespace, if that was ever undeleted. */
  readonly incarnation?: string;
  /** Data for the checks at renewals. It is never shown, so it may contain a credential. */
  readonly subject?: string;
  /** Metadata that policies see for this token alone, in addition to that of its alias. */
  readonly aliasMetadata?: Readonly<Record<string, string>>;
  /** The entity that created the login's credential, such as a secret id. The token ends at their offboarding. */
  readonly credentialMadeBy?: string;
  readonly lastRenewedAtMs: number;
  /** The entity behind the token, in the token's namespace; absent if unknown. */
  readonly entityId?: string;
  /** Set for a batch token whose login found facts that its node couldn't store. */
  readonly carried?: CarriedIdentity;
  /** Set for a batch token that was, or may have been, issued during an outage. */
  readonly outage?: OutageStamp;
  /** Set for a signed token of an OAuth issuer, which is verified instead of being stored. */
  readonly signed?: SignedToken;
  /** The owner of a token that doesn't get the owner's permissions. The token ends with the owner. */
  readonly holder?: { readonly namespace: string; readonly entityId: string };
  /** For an expired token whose leases wait for a cut-off region: when it is checked again. */
  readonly deferredUntilMs?: number;
  /**
   * Set when the token is revoked, which refuses it immediately. Its children are then processed in bounded steps, and
   * the record is deleted last.
   */
  readonly revoked?: 'with-children' | 'leaving-orphans';
}

/** What an auth method reported about a caller. */
export interface CarriedIdentity {
  readonly alias: {
    readonly name: string;
    readonly isCaseSensitive?: boolean;
    readonly metadata?: Readonly<Record<string, string>>;
  };
  /** Only the names that are aliases of groups. */
  readonly groups: readonly string[];
  /** For a first-time caller: see `aliasEpoch`. */
  readonly epoch?: number;
}

/** A location in the mount of an auth method. */
export type LoginRead = readonly [kind: number, path: readonly string[]];

/** What allowed a login on old state. Its token is valid only where that is unchanged. */
export interface OutageStamp {
  readonly role: string;
  /** Whether the role was among the outage roles. */
  readonly isListed: boolean;
  /** Set for a person's login. `role` is then their name, which the mount's own rule must list. */
  readonly needsOwnRoles?: true;
  readonly reads: readonly LoginRead[];
  readonly digest: string;
  /** The issuing node, if it seemed connected. The stamp then counts only if it reports that it was already cut off. */
  readonly onlyIfCutOff?: number;
}

/** The claims of a verified token from an OAuth issuer. */
export interface SignedToken {
  /** The OAuth profile that the token was verified with, as it was then. */
  readonly profile: string;
  readonly configId: string;
  readonly changes: number;
  /** The person or agent, as the issuer names them. */
  readonly subject: string;
  /** The agent that acts for the subject. */
  readonly actor?: { readonly name: string; readonly entityId: string };
  /** The requests that the token is limited to, if it is. Each item allows requests on its own. */
  readonly details?: readonly (readonly PolicyRule[])[];
}

/** The common fields of tokens that aren't stored. Such tokens can't be looked up, renewed or counted. */
export const unstored = {
  type: 'batch',
  accessor: '',
  depth: 0,
  usesLeft: 0,
  explicitMaxTtlMs: 0,
  periodMs: 0,
  renewable: false,
  lastRenewedAtMs: 0,
} as const;

/** `usesLeft` of a token whose last use was taken. */
export const SPENT = -1;

/** Limit on a token's ancestors. */
export const TOKEN_DEPTH_MAX = 32;

/** The longest lifetime of a token: a hundred years, because some clients can't show later dates. */
export const TOKEN_LIFE_MAX_MS = 100 * 365 * 86_400_000;
/** The default lifetime of a token: 768 hours, as in Vault. */
export const TOKEN_TTL_DEFAULT_MS = 768 * 3_600_000;
/** The default maximum lifetime of a token: 768 hours, as in Vault. */
export const TOKEN_TTL_MAX_MS = 768 * 3_600_000;
