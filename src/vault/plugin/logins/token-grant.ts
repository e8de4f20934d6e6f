/** An entity, with the id of its namespace (hex). */
export interface EntityLocation {
  readonly namespace: string;
  readonly entityId: string;
}

/** The token that a login wants to issue. */
export interface TokenGrant {
  readonly policies: readonly string[];
  /** The token's lifetime; 0: the default. */
  readonly ttlMs?: number;
  /** The maximum lifetime including renewals, unless there is a period; 0: the default. */
  readonly maxTtlMs?: number;
  readonly explicitMaxTtlMs?: number;
  readonly periodMs?: number;
  /** How often the token can be used; 0: unlimited. */
  readonly numUses?: number;
  /** The networks from which the token is accepted; if empty, all. */
  readonly boundCidrs?: readonly string[];
  /** Whether a caller outside `boundCidrs` gets the token, to pass it on. Not for credentials that can be guessed. */
  readonly isIssuedAnywhere?: boolean;
  readonly noDefaultPolicy?: boolean;
  /** The token's type: "service", "batch", or one of these as a default. If empty, the mount's setting applies. */
  readonly type?: string;
  readonly meta?: Readonly<Record<string, string>>;
  readonly displayName: string;
  /** The person's name in the auth method. Without it, the token has no entity and only the policies above. */
  readonly alias?: LoginAlias;
  /** The owner of a token that doesn't get the owner's permissions. The token ends with the owner. */
  readonly holder?: EntityLocation;
  /** Metadata that policies see for this token alone, in addition to that of the alias. */
  readonly aliasMetadata?: Readonly<Record<string, string>>;
  /** The entity that created the credential, such as a secret id. The token ends when that person is offboarded. */
  readonly credentialMadeBy?: string;
  /** For `userpass`: when the user was created; 0 if unknown. The token is revoked with that user. */
  readonly userCreatedAtMs?: number;
  /** Data for the checks at renewals. It is never shown, so it may contain a credential. */
  readonly subject?: string;
  /** The names of all groups of the person in the auth method. If absent, there are none. */
  readonly groups?: readonly string[];
  /** The role that accepted the caller, for methods whose `roleOf` can't always know it. */
  readonly role?: string;
  /** For the method's `afterFactor`, if the login has to wait for a second factor. It is never shown. */
  readonly deferred?: Readonly<Record<string, string>>;
  /** Set by the vault: the name in the path of the login. */
  readonly loginName?: string;
  /** Set by the vault: the role of the login, if a quota counts it. */
  readonly countedRole?: string;
}

/** The name of a person in an auth method. */
export interface LoginAlias {
  /** The name, always in the same spelling, because two spellings would be two people. */
  readonly name: string;
  /** Another letter case is another person, although the method's other names may ignore it. */
  readonly isCaseSensitive?: boolean;
  /** The shortened name under which releases before 0.5.0 stored this person, and possibly others. */
  readonly misreadAs?: string;
  /** Facts about the person that policies can use. */
  readonly metadata?: Readonly<Record<string, string>>;
}
